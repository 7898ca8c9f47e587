return scenario "six-replicas" {
  summary  = "Six replicas with f = 1 are cut in halves: 2f+1 of them are no quorum, so neither half decides.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 6, f = 1, clients = 4, checkpoint_interval = 4, window = 16 },
  attack   = "partition-and-heal",
  args     = { cut = 2.0 },
  phases   = { before = 0.5, during = 3, after = 2 },
  expect   = { verdict = "holds" },
}
