return scenario "cometbft-silent-leader" {
  summary  = "A CometBFT proposer stays silent. Its rounds time out, and the other validators decide in the following "
    .. "round.",
  protocol = "cometbft",
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1 },
  attack   = "silent-leader",
  phases   = { before = 1, during = 5, after = 2 },
  expect   = { verdict = "holds" },
}
