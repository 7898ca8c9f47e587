local CUT_PERIOD = 0.25 -- seconds between two cuts
local ANSWER = 0.2 -- seconds within which it is known whether an action took effect
local MISSED = "%s of replica %d was not %s: it must run in the foreground, and a cut needs a connection"

---@class SideFault
---@field done string what was done to the side service
---@field actions string[]
---@field strike fun(c: table, victim: integer, side: string, seconds: number): boolean? whether it took effect

local function await_effect(c, victim)
  c:await(0)
  return c:await(function() return c:is_damaged(victim) end, ANSWER)
end

local function kill(c, victim, side, seconds)
  local ends = c.now + seconds
  c:kill_side(victim, side)
  local is_hit = await_effect(c, victim)
  c:await(math.max(0, ends - c.now))
  if is_hit then c:restart_side(victim, side) end
  return is_hit
end

---@type table<string, SideFault>
local FAULTS = {
  kill = { done = "killed", actions = { "kill_side", "restart_side" }, strike = kill },
  restart = {
    done = "restarted",
    actions = { "kill_side", "restart_side" },
    strike = function(c, victim, side) return kill(c, victim, side, 0) end,
  },
  pause = {
    done = "paused",
    actions = { "pause_side" },
    strike = function(c, victim, side, seconds)
      local ends = c.now + seconds
      c:pause_side(victim, side)
      local is_hit = await_effect(c, victim)
      c:await(math.max(0, ends - c.now))
      c:resume_side(victim, side)
      return is_hit
    end,
  },
  cut = {
    done = "cut off",
    actions = { "cut_side" },
    strike = function(c, victim, side, seconds)
      local is_hit
      for cut = 0, math.floor(seconds / CUT_PERIOD) do
        local next_cut = c.now + CUT_PERIOD
        c:cut_side(victim, side)
        is_hit = is_hit or await_effect(c, victim)
        if cut + 1 <= seconds / CUT_PERIOD then c:await(math.max(0, next_cut - c.now)) end
      end
      return is_hit
    end,
  },
}

local function list_sides(c, replica, wanted)
  local names = {}
  for _, name in ipairs(c:sides(replica)) do
    if wanted == "" or wanted == name then table.insert(names, name) end
  end
  return names
end

-- The last validator that has such a side service, or else the last full node.
local function choose_victim(c, side)
  local chosen
  for _, id in ipairs(c.replicas) do
    local is_better = not chosen or c:power(id) > 0 or c:power(chosen) == 0
    if is_better and list_sides(c, id, side)[1] then chosen = id end
  end
  return chosen or c.n - 1
end

return attack "side-service" {
  summary = "A replica's signer, application or database is killed, restarted, paused or cut off, and the replica must "
    .. "work again afterwards.",
  source = "tmkms issue 116 and horcrux issue 296 (no new connection between a validator and its signer)",
  tags = { "liveness", "crash", "operations" },
  args = {
    how = { "kill", "kill, restart, pause, or cut (its connections are closed four times a second)" },
    victim = { -1, "the replica, or -1 for the last one that has the side service", min = -1 },
    side = { "", "the name of the side service. By default each of the replica's, one after the other" },
    down = { 2.0, "how long the fault lasts, in seconds", min = 0, max = 600 },
  },
  expect = { safety = true, liveness = true },
  verdict = "violated  replica-progress  replica 3 decides, but has not voted since its signer was restarted",
  processes = function(a)
    if not FAULTS[a.how] then error(("how: expected kill, restart, pause or cut, found '%s'"):format(a.how), 0) end
    return FAULTS[a.how].actions
  end,

  run = function(c, a)
    local victim = a.victim >= 0 and a.victim or choose_victim(c, a.side)
    local sides = list_sides(c, victim, a.side)
    if #sides == 0 then
      local found = c:sides(victim)[1] and table.concat(c:sides(victim), ", ") or "none"
      c:check("applicable", nil, ("replica %d has no such side service: it has %s"):format(victim, found))
    end
    local hit = {}
    for i, side in ipairs(sides) do
      premise_open(c, "the attack ended before %s of replica %d was back. Raise --during", side, victim)
      c:prolong(a.down + 1)
      if FAULTS[a.how].strike(c, victim, side, a.down) then
        table.insert(hit, side)
        -- The next fault might restart the replica, and so hide that it has not recovered from this one.
        if i < #sides and not schedule.use "recovery"(c, victim, a.down) then break end
      else
        premise_open(c, MISSED, side, victim, FAULTS[a.how].done)
        c:note(MISSED:format(side, victim, FAULTS[a.how].done))
      end
    end
    if hit[1] then premise_shown(c, "replica %d had %s %s", victim, table.concat(hit, " and "), FAULTS[a.how].done) end
    c:finish()
  end,
}
