return scenario "cometbft-equivocate-half" {
  summary  = "A CometBFT proposer sends half of its peers another block, and votes for each block where it was sent.",
  protocol = "cometbft",
  -- Not kvstore, which changes the voting powers for each piece of evidence.
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1, application = "noop" },
  attack   = "equivocate-half",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds", evidence = true },
}
