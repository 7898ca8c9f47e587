return scenario "long-outage" {
  summary  = "All links fail for three minutes, and the replicas connect again afterwards. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "long-outage",
  phases   = { before = 1, during = 1, after = 2 },
  expect   = { verdict = "holds" },
}
