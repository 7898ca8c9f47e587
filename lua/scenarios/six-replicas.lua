return scenario "six-replicas" {
  summary  = "Six replicas with f = 1 are split into halves. A quorum here needs more than 2f+1 replicas, so neither "
    .. "half decides.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 6, f = 1, clients = 4, checkpoint_interval = 4, window = 16 },
  attack   = "partition-and-heal",
  args     = { cut = 2.0 },
  phases   = { before = 0.5, during = 3, after = 2 },
  expect   = { verdict = "holds" },
}
