return attack "amnesia" {
  summary  = "A replica is killed just after it voted or gave up its view, and restarted; then the traitor sends it another proposal for the same view.",
  source   = "narwhal issue 488; aptos issue 18298; babylon-node issue 243 (what a restart forgot)",
  tags     = { "safety", "durability", "crash" },
  kinds    = { "propose", "vote", "view_change?", "sync?", "request?" },
  args     = {
    after = { "vote", "what it is killed after: its \"vote\", or its \"timeout\" in the traitor's view" },
    down  = { 0.02, "seconds that it is down", min = 0 },
    wait  = { 0.08, "seconds between its restart and the second proposal, which also waits for its link", min = 0 },
    times = { 3, "how often", min = 1 },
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
    premise_open(c, "replica %d sent no %s in a view that replica %d led", s.victim, a.after, s.traitor)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if s.deaf and m.to == s.victim then return hold("deaf", "later than the traitor's word") end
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
        c:after(3, function(c) s.view = nil end)
      end
      -- No other replica receives it, and the view decides nothing more.
      if m.view ~= s.view then return end
      if m.to == s.victim and m.slot == s.slot and a.after == "vote" and not s.killed then return end
      return drop("only the victim is to know")
    end
    if s.view == nil or s.killed or m.from ~= s.victim then return end
    local voted = a.after == "vote" and m.kind == "vote" and m.view == s.view and m.value == s.value
    local left = a.after == "timeout" and m.kind == "view_change" and m.view > s.view
    if not voted and not left then return end
    -- Its timeout messages must be on their way to all others first.
    s.told = s.told + 1
    if left and s.told < c.n - 1 then return end
    s.killed = true
    premise_open(c, "replica %d was killed, and not connected with the traitor again before the attack ended", s.victim)
    local victim, second = s.victim, voted and s.second or s.first
    local function send_second(c, a)
      if not c:is_connected(s.traitor, victim) then return c:after(0.01, send_second) end
      c:send(second, { from = s.traitor, to = victim })
      s.deaf, s.is_restarting = false, false
      c:after(0.02, function(c) c:release("deaf") end)
      if s.is_late then return premise_open(c, "replica %d left the view before the traitor was connected with it again", victim) end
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
