return scenario "slow-fsync" {
  summary  = "The leader's disk is slow: the cluster keeps deciding, and the replica catches up. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 4 },
  attack   = "slow-fsync",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
