return scenario "clock-skew" {
  summary  = "The leader's clock is a second ahead, and runs too fast. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "clock-skew",
  phases   = { before = 1, during = 4, after = 5 },
  expect   = { verdict = "holds" },
}
