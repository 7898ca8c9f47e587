return scenario "diem-stake" {
  summary  = "Leaders are drawn at random, and each replica leads in proportion to its stake.",
  protocol = "diem",
  cluster  = reference {
    n = 4, clients = 0, powers = { 30, 30, 30, 10 }, view_timeout = 0.05, view_timeout_max = 0.4,
    settings = { leaders = "stake", epoch_length = 50 },
  },
  phases   = { before = 1, during = 4, after = 1 },
  expect   = { verdict = "holds" },
  require  = { "leader-shares" },
}
