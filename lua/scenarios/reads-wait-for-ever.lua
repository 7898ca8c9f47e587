return scenario "reads-wait-for-ever" {
  summary  = "Backups do not forward decisions, so the leader can block a read indefinitely without causing a view "
    .. "change.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "quorum", forwarding = false, view_timeout = 0.1 },
  attack   = "starve-reader",
  phases   = { before = 0.5, during = 4, after = 1 },
  expect   = { verdict = "holds" },
}
