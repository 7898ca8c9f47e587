return scenario "clock-step" {
  summary  = "The leader's wall clock jumps back by a minute and forward again. Needs --world virtual.",
  protocol = { "pbft", "hotstuff", "chained-hotstuff", "tendermint" },
  cluster  = reference { n = 4, clients = 2 },
  load     = { think = 0.02 }, -- clients without pauses are costly in virtual time
  attack   = "clock-step",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
