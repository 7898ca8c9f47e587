return attack "failing-fsync" {
  summary  = "One replica's fsync calls fail. The replica may stop, but after its restart it must not contradict its "
    .. "earlier messages. Needs --world virtual.",
  source   = "Rebello et al., Can applications recover from fsync failures?, ATC'20",
  tags     = { "durability", "disk", "machine" },
  args     = { victim = { -1, "the affected replica (-1: the leader)" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  replica 0 stopped after an injected disk error",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:fail_sync(victim)
    c:note(("each fsync of replica %d fails"):format(victim))
  end,
}
