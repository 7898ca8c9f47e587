return scenario "cometbft-partition-and-heal" {
  summary  = "The network repeatedly splits four CometBFT validators into two groups, and heals.",
  protocol = "cometbft",
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1 },
  attack   = "partition-and-heal",
  phases   = { before = 1, during = 4, after = 10 },
  expect   = { verdict = "holds" },
}
