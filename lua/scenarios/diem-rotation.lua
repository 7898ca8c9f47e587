return scenario "diem-rotation" {
  summary  = "Three of ten replicas are down. Leaders take turns, so three of ten rounds have a dead leader, and the "
    .. "run misses its threshold.",
  protocol = "diem",
  cluster  = reference {
    n = 10, clients = 1, view_timeout = 0.05, view_timeout_max = 0.1,
    settings = { leaders = "rotation", spare = 0, epoch_length = 1000, pace = 0.3 },
  },
  attack   = "leaders-down",
  phases   = { before = 0.3, during = 6, after = 0.5 },
  expect   = { verdict = "holds" },
  thresholds = { dead_leader_rounds = { "value<=7" } },
}
