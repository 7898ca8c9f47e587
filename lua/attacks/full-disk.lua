return attack "full-disk" {
  summary  = "One replica's disk is full; it may stop, is restarted afterwards, and must not contradict itself. Needs --world virtual.",
  source   = "Ganesan et al., Redundancy does not imply fault tolerance, FAST'17",
  tags     = { "durability", "disk", "machine" },
  args     = { victim = { -1, "the replica; -1: the leader" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  replica 0 stopped after an injected disk error",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:fill_disk(victim)
    c:note(("the disk of replica %d is full"):format(victim))
  end,
}
