return scenario "slow-fsync" {
  summary  = "The leader's disk is slow: the cluster keeps deciding, and the replica catches up. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "slow-fsync",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
