return attack "slow-processor" {
  summary  = "One replica has a slow processor. Its threads lose extra time whenever they are scheduled. Needs --world "
    .. "virtual.",
  source   = "Gunawi et al., Fail-slow at scale, FAST'18",
  tags     = { "liveness", "performance", "machine" },
  args     = {
    victim = { -1, "the affected replica (-1: the leader)" },
    turn   = { 0.005, "the time that a thread loses whenever it is scheduled, in seconds", min = 0, max = 3600 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  replica-progress  the slow replica has caught up",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:slow_down(victim, a.turn)
    c:note(("each turn of replica %d takes %g s longer"):format(victim, a.turn))
  end,
}
