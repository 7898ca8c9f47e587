return scenario "cometbft-split-prevote" {
  summary  = "A CometBFT validator prevotes for the block to half of its peers, and for nil to the rest. The chain "
    .. "records the evidence.",
  protocol = "cometbft",
  -- Not kvstore: see cometbft-equivocate-half.
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1, application = "noop" },
  attack   = "split-vote",
  phases   = { before = 0.5, during = 9, after = 2 },
  expect   = { verdict = "holds", evidence = true },
}
