-- The library's suites run attacks that have no scenario of their own on this cluster.
return scenario "small-window" {
  summary  = "No attack, on a cluster that checkpoints often, so that a replica that falls behind needs a state transfer.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 4, checkpoint_interval = 4, window = 16 },
  phases   = { before = 0.5, during = 3, after = 2 },
  expect   = { verdict = "holds" },
}
