return scenario "late-delivery" {
  summary  = "A correct replica receives the messages for a decision after a state transfer that included it. It does "
    .. "not execute the decision twice.",
  protocol = { "pbft", "tendermint" },
  cluster  = reference { n = 4, clients = 4, checkpoint_interval = 4, window = 16 },
  attack   = "late-delivery",
  phases   = { before = 0.5, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
