return scenario "zyzzyva-repaired" {
  summary  = "The same faults as in zyzzyva-fork, but the view change prefers the evidence from the newest view.",
  protocol = "zyzzyva",
  cluster  = reference { n = 4, clients = 2, window = 12, checkpoint_interval = 5, view_timeout = 0.2 },
  attack   = "zyzzyva-fork",
  args     = { certificate = true },
  phases   = { before = 0, during = 3, after = 0.5 },
  expect   = { verdict = "holds" },
}
