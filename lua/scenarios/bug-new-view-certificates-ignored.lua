return scenario "bug-new-view-certificates-ignored" {
  summary  = "The next leader learns of a certificate only from new-view messages. It ignores them, and builds on an "
    .. "older certificate.",
  protocol = "hotstuff",
  cluster  = reference { n = 4, clients = 4, checkpoint_interval = 4, window = 16, bug = "new-view-certificates-ignored" },
  attack   = "hidden-certificate",
  args     = { phase = "precommit", from_next = true },
  phases   = { before = 0.5, during = 3, after = 2 },
  expect   = { verdict = "holds" },
}
