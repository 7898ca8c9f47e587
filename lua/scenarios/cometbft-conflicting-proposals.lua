return scenario "cometbft-conflicting-proposals" {
  summary  = "A CometBFT proposer sends one block to an isolated validator, and another block to the rest. After the "
    .. "network heals, all four agree.",
  protocol = "cometbft",
  -- Not kvstore: see cometbft-equivocate-half.
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1, application = "noop" },
  attack   = "conflicting-proposals",
  phases   = { before = 1, during = 6, after = 9 },
  expect   = { verdict = "holds", evidence = true },
}
