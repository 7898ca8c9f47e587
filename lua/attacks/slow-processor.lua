return attack "slow-processor" {
  summary  = "One replica computes slowly: each turn of one of its threads takes longer. Needs --world virtual.",
  source   = "Gunawi et al., Fail-slow at scale, FAST'18",
  tags     = { "liveness", "performance", "machine" },
  args     = {
    victim = { -1, "the replica; -1: the leader" },
    turn   = { 0.005, "seconds added to each turn", min = 0, max = 3600 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  replica-progress  the slow replica has caught up",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:slow_down(victim, a.turn)
    c:note(("each turn of replica %d takes %g s longer"):format(victim, a.turn))
  end,
}
