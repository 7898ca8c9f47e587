return scenario "failing-fsync" {
  summary  = "The leader's fsync fails: the others go on, and it catches up after a restart. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "failing-fsync",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
