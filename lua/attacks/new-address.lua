return attack "new-address" {
  summary = "Replicas come back under new IP addresses with their old host names, one after the other. Their peers must "
    .. "find them again.",
  source = "gno issue 2580 (peers keep the first address of a name)",
  tags = { "liveness", "network", "operations" },
  args = {
    victim = { -1, "the only replica that moves, or -1 for each in turn", min = -1 },
    down = { 0.2, "how long each replica is down, in seconds", min = 0, max = 600 },
  },
  expect = { safety = true, liveness = true },
  verdict = "violated  replica-progress  replica 3 has decided nothing since it came back under a new address",
  processes = function() return { "kill", "move" } end,

  run = function(c, a)
    for i = 1, a.victim >= 0 and 1 or c.n do
      local victim = a.victim >= 0 and a.victim or c.n - i
      premise_open(c, "the attack ended before replica %d was back. Raise --during", victim)
      c:prolong(a.down + 1)
      c:kill(victim)
      c:await(a.down)
      c:move(victim)
      premise_shown(c, "replica %d came back under a new address", victim)
      if not schedule.use "recovery"(c, victim, a.down) then break end
    end
    c:finish()
  end,
}
