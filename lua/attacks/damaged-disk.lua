local HOWS = { "truncate", "flip", "wipe", "restore" }
local DECISIONS = 2 -- that the victim makes before the fault, so that it has something to lose
local DONE = {
  truncate = "a file of replica %d was truncated", flip = "a bit was flipped in a file of replica %d",
  wipe = "the data of replica %d was wiped", restore = "the data of replica %d was put back to an earlier copy",
}

local function state_premise(c)
  local s = c.state
  if not c:is_damaged(s.victim) then return premise_open(c, "replica %d had no data to %s (--verbose says why)", s.victim, s.how) end
  premise_shown(c, DONE[s.how], s.victim)
end

local function strike(c, a)
  local s = c.state
  if s.has_struck then return end
  s.has_struck = true
  if s.how == "wipe" then
    c:wipe(s.victim)
  elseif s.how == "restore" then
    c:restore(s.victim)
  else
    c:damage(s.victim, s.how, a.files ~= "" and a.files or nil)
  end
  c:after(a.down, function(c)
    c:restart(s.victim)
    state_premise(c)
    -- A replica that appends to a truncated record fails only at its next start.
    s.restarts_at = s.how == "truncate" and (c:decided(peer_of(c, s.victim)) or 0) + DECISIONS or nil
  end)
end

return attack "damaged-disk" {
  summary  = "A replica is killed, and finds a file truncated, a bit flipped, its data wiped or an earlier copy restored. "
    .. "It must recover, or refuse to start with an error.",
  source   = "Ganesan et al., Redundancy does not imply fault tolerance, FAST'17",
  tags     = { "operations", "durability", "disk", "crash" },
  args     = {
    how    = { "any", "\"truncate\", \"flip\", \"wipe\" or \"restore\" (\"any\": the seed decides)" },
    victim = { -1, "the affected replica (-1: one that does not lead)" },
    files  = { "", "truncate or flip only a file whose path ends in this pattern, such as \"wal/*\"" },
    down   = { 0.2, "how long the replica stays down, in seconds", min = 0.01 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  5 processes started, 1 ended as asked",

  on_start = function(c, a)
    local s = c.state
    s.how = a.how == "any" and HOWS[c:random("how", a.files == "" and #HOWS or 2)] or a.how
    assert(DONE[s.how], "how: expected truncate, flip, wipe, restore or any, found " .. s.how)
    s.victim = a.victim >= 0 and a.victim or (c:leader(c.view) + c.n - 1) % c.n
    s.decisions = 0
    if s.how == "restore" then c:back_up(s.victim) end
    premise_open(c, "the attack ended before replica %d had made %d decisions", s.victim, DECISIONS)
    c:after(2 * c.view_timeout, strike) -- its decisions may not be seen
  end,

  on_decide = function(c, e, a)
    local s = c.state
    if e.node ~= s.victim then return end
    s.decisions = s.decisions + 1
    if s.decisions == DECISIONS then strike(c, a) end
    if s.restarts_at and e.sequence >= s.restarts_at then
      s.restarts_at = nil
      c:restart(s.victim)
    end
  end,

  on_end = function(c)
    local s = c.state
    if not s.has_struck then return end
    state_premise(c)
    if not c:is_damaged(s.victim) then c:check("applicable", nil, ("replica %d had no data to %s"):format(s.victim, s.how)) end
  end,
}
