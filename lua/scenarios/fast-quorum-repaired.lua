return scenario "fast-quorum-repaired" {
  summary  = "The same faults as in fast-quorum-fork, but clients wait for all 3f + 1 replies.",
  protocol = "zyzzyva",
  cluster  = reference { n = 4, clients = 2, window = 12, checkpoint_interval = 5, view_timeout = 0.2 },
  attack   = "zyzzyva-fork",
  args     = { certificate = false },
  phases   = { before = 0, during = 3, after = 0.5 },
  expect   = { verdict = "holds" },
}
