return scenario "fast-quorum-fork-7" {
  summary  = "Like fast-quorum-fork, but with seven replicas. No rule for the view change can then prevent the fork.",
  protocol = "zyzzyva",
  cluster  = reference { n = 7, clients = 2, window = 12, checkpoint_interval = 5, view_timeout = 0.2, bug = "fast-quorum-2f-plus-1" },
  attack   = "zyzzyva-fork",
  args     = { certificate = false },
  phases   = { before = 0, during = 3, after = 0.5 },
  expect   = { verdict = "violated" },
}
