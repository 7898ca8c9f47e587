return scenario "diem-reputation" {
  summary  = "Three of ten replicas are down. Leaders are elected by reputation, so only a few rounds have a dead "
    .. "leader.",
  protocol = "diem",
  cluster  = reference {
    n = 10, clients = 1, view_timeout = 0.05, view_timeout_max = 0.1,
    settings = { leaders = "reputation", spare = 0, epoch_length = 1000, pace = 0.3 },
  },
  attack   = "leaders-down",
  phases   = { before = 0.3, during = 6, after = 0.5 },
  expect   = { verdict = "holds" },
  require  = { "dead-leaders", "leader-agreement" },
  thresholds = { dead_leader_rounds = { "value<=7" } },
}
