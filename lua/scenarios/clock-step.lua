return scenario "clock-step" {
  summary  = "The leader's wall clock jumps back by a minute and forward again. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 4 },
  attack   = "clock-step",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
