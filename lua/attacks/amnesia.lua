local RESTED = 5 -- sequence numbers between a restart and the next kill

-- Without votes, a replica's promise is its proposal. Only the traitor receives that one, and keeps it to itself: the replica has
-- nothing but its disk to keep it from making another. After the restart the traitor sends it a second proposal of its own.
local function kill_proposer(c, m, a)
  local s = c.state
  if m.from == s.traitor and m.to == s.victim and s.value then
    for _, part in ipairs(m.statements) do
      if part:has("value") and part.value == s.value then return drop("the traitor does not remind it") end
    end
  end
  if m.kind ~= "propose" or not is_own(m) or not m:has("sequence") then return end
  if s.is_restarted and m.from == s.traitor and m.to == s.victim then
    local second = m:perturb()
    s.is_restarted = not second
    return second and replace(second:sign(s.traitor), "a second proposal") or nil
  end
  if m.from ~= s.victim then return end
  if s.is_down then return m.to ~= s.traitor and m.sequence >= s.sequence and drop("only the traitor gets it") or nil end
  if s.value and m.sequence >= s.sequence then
    premise_shown(c, "replica %d was restarted after its proposal for sequence %d, and proposed again", s.victim, s.sequence)
    s.value, s.sequence, s.is_restarted = nil, m.sequence + RESTED, true
  end
  if s.value or s.left == 0 or m.occurrence > 0 or m.sequence < (s.sequence or 0) then return end
  s.value, s.sequence, s.is_down, s.left = m.value, m.sequence, true, s.left - 1
  premise_open(c, "replica %d was killed, and made no further proposal before the attack ended", s.victim)
  c:kill(s.victim)
  c:after(a.down, function(c)
    s.is_down = false
    c:restart(s.victim)
  end)
  return m.to ~= s.traitor and drop("only the traitor gets it") or nil
end

return attack "amnesia" {
  summary  = "A replica is restarted just after its vote or timeout. The traitor then sends it a different proposal "
    .. "for the same view.",
  source   = "narwhal issue 488; aptos issue 18298; babylon-node issue 243 (what a restart forgot)",
  tags     = { "safety", "durability", "crash" },
  kinds    = { "propose", "vote?", "view_change?", "sync?", "request?" },
  args     = {
    after = { "vote", "when the replica is killed: after its \"vote\", or after its \"timeout\" in the "
      .. "traitor's view" },
    down  = { 0.02, "how long the replica stays down, in seconds", min = 0 },
    wait  = { 0.08, "seconds from the restart to the second proposal. The proposal also waits until the replica has "
      .. "reconnected", min = 0 },
    times = { 3, "how many times a replica is killed", min = 1 },
  },
  traitors = function(c) return { c:leader(c.view) } end,
  expect   = { safety = true, liveness = true }, -- after a timeout the traitor signs nothing new
  verdict  = "holds  equivocation  the second proposal had no second vote",

  on_start = function(c, a)
    local s = c.state
    s.left = a.times
    -- Not the one that collects the traitor's votes.
    s.traitor = c.traitors[1]
    s.victim = peer_of(c, s.traitor, 2)
    s.has_votes = has_votes(c)
    if not s.has_votes then return premise_open(c, "replica %d made no proposal with a sequence number", s.victim) end
    premise_open(c, "replica %d sent no %s in a view that replica %d led", s.victim, a.after, s.traitor)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if not s.has_votes then return kill_proposer(c, m, a) end
    if s.deaf and m.to == s.victim then return hold("deaf", "until the traitor's second proposal has arrived") end
    if m.kind == "sync" or m.kind == "request" then return end
    -- Once it has given up that view by itself, it has no reason to vote in it.
    if s.deaf and a.after == "vote" and m.from == s.victim and m.kind == "view_change" then
      s.is_late = s.is_late or (m:has("view") and m.view > s.first.view)
    end
    if m.kind == "propose" then
      -- With a vote of a later view on its disk it could not vote in this one, whatever else it forgot.
      if a.after == "timeout" and s.view and m.view > s.view and m.to == s.victim and (s.is_restarting or not s.killed) then
        return drop("it is to be killed before it votes again")
      end
      if m.signer ~= s.traitor or (m.phase ~= "" and m.phase ~= "prepare") then return end
      if s.view == nil and not s.is_restarting and s.left > 0 and m.occurrence == 0 then
        local second, why = m:perturb()
        if not second then return premise_open(c, "no second proposal: %s", why) end
        s.view, s.slot, s.value, s.killed, s.told = m.view, m.slot, m.value, false, 0
        s.second, s.left = second:sign(s.traitor), s.left - 1
        s.first = m:copy()
        c:after(math.max(3, 1.5 * c.view_timeout, 2 * c.start_time), function(c) s.view = nil end)
      end
      -- No other replica receives it, and the view decides nothing more.
      if m.view ~= s.view then return end
      if m.to == s.victim and m.slot == s.slot and a.after == "vote" and not s.killed then return end
      return drop("only the victim gets the proposal")
    end
    if s.view == nil or s.killed or m.from ~= s.victim then return end
    local voted = a.after == "vote" and m.kind == "vote" and m.view == s.view and m.value == s.value
    local left = a.after == "timeout" and m.kind == "view_change" and m.view > s.view
    if not voted and not left then return end
    -- Its timeout messages must be on their way to all others first.
    s.told = s.told + 1
    if left and s.told < c.n - 1 then return end
    s.killed = true
    premise_open(c, "replica %d was killed, and did not reconnect to the traitor before the attack ended", s.victim)
    local victim, second = s.victim, voted and s.second or s.first
    local function send_second(c, a)
      if not c:is_connected(s.traitor, victim) then return c:after(0.01, send_second) end
      c:send(second, { from = s.traitor, to = victim })
      s.deaf, s.is_restarting = false, false
      c:after(0.02, function(c) c:release("deaf") end)
      if s.is_late then return premise_open(c, "replica %d left the view before it had reconnected to "
        .. "the traitor", victim) end
      premise_shown(c, "replica %d was restarted after its %s, and then sent a proposal for that view", victim, a.after)
    end
    s.is_restarting, s.is_late = true, false
    c:kill(victim)
    c:after(a.down, function(c, a)
      c:restart(victim)
      -- The traitor's message must arrive first, not those of replicas that are further.
      s.deaf = true
      c:after(a.wait, send_second)
    end)
  end,

  on_end = function(c)
    c:release("deaf")
  end,
}
