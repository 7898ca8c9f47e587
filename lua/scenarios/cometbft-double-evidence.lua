return scenario "cometbft-double-evidence" {
  summary  = "A CometBFT validator doubles both its prevotes and its precommits, to test how the application handles the evidence.",
  protocol = "cometbft",
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1, application = "kvstore" },
  attack   = "double-vote",
  args     = { times = 40, phase = "both" },
  phases   = { before = 1, during = 6, after = 2 },
  expect   = { verdict = "violated", evidence = true },
}
