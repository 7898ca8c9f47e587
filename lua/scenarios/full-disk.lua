return scenario "full-disk" {
  summary  = "The leader's disk is full: the others go on, and it catches up after a restart. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "full-disk",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
