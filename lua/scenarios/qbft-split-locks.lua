return scenario "qbft-split-locks" {
  summary  = "The same faults as in ibft-lock-up, but on QBFT. A later round adopts the highest prepared value, and "
    .. "decides it.",
  protocol = "qbft",
  cluster  = reference { n = 4, view_timeout = 0.1, view_timeout_max = 0.4 },
  attack   = "split-locks",
  phases   = { before = 0.3, during = 4, after = 0.5 },
  expect   = { verdict = "holds" },
}
