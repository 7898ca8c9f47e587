return attack "slow-fsync" {
  summary  = "One replica's disk is slow: each fsync takes long. Needs --world virtual.",
  source   = "Gunawi et al., Fail-slow at scale, FAST'18",
  tags     = { "liveness", "performance", "disk", "machine" },
  args     = {
    victim = { -1, "the affected replica (-1: the leader)" },
    sync   = { 0.2, "seconds that an fsync takes", min = 0, max = 3600 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  replica-progress  the replica with the slow disk has caught up",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:slow_sync(victim, a.sync)
    c:note(("each fsync of replica %d takes %g s"):format(victim, a.sync))
  end,
}
