return scenario "diem-held-back" {
  summary  = "A leader ignores one client. Later requests overtake that client's transfers, and the run misses its "
    .. "fairness threshold.",
  protocol = "diem",
  cluster  = reference { n = 4, clients = 8, view_timeout = 0.05, view_timeout_max = 0.4 },
  attack   = "hold-back-client",
  phases   = { before = 0.1, during = 1, after = 0.1 },
  expect   = { verdict = "holds" },
  thresholds = { unfair_pairs = { "value<=0" } },
}
