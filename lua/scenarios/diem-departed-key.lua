return scenario "diem-departed-key" {
  summary  = "A former member votes in both halves of a partition. Neither half decides.",
  protocol = "diem",
  cluster  = reference {
    n = 5, clients = 2, view_timeout = 0.05, view_timeout_max = 0.1,
    settings = { leaders = "stake", epoch_length = 20 },
  },
  attack   = "departed-key",
  phases   = { before = 0, during = 6, after = 1 },
  expect   = { verdict = "holds" },
  require  = { "certificate-validity" },
}
