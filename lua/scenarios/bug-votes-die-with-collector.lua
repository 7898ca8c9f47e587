return scenario "bug-votes-die-with-collector" {
  summary  = "One leader stays silent, and the votes sent to it are lost. The cluster never again certifies three "
    .. "consecutive views.",
  protocol = "chained-hotstuff",
  cluster  = reference { n = 4, clients = 4, checkpoint_interval = 4, window = 16, bug = "votes-die-with-collector" },
  attack   = "silent-leader",
  phases   = { before = 0.5, during = 8, after = 2 },
  recovery_bound = 4,
  expect   = { verdict = "holds" },
}
