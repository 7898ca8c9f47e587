return scenario "cometbft-request-burst" {
  summary  = "A validator gets bursts of transactions and queries, also across a cut and a restart: each transaction is decided once.",
  protocol = "cometbft",
  cluster  = reference { n = 4, clients = 0, id = "turncoat", view_timeout = 1 },
  attack   = "request-burst",
  phases   = { before = 1, during = 4, after = 2 },
  expect   = { verdict = "holds" },
}
