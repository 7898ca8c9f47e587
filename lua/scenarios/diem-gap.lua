return scenario "diem-gap" {
  summary  = "Two isolated leaders certify rival blocks. Neither block has a child in the next round, so neither is "
    .. "committed early.",
  protocol = "diem",
  cluster  = reference {
    n = 4, clients = 2, view_timeout = 0.05, view_timeout_max = 0.4,
    settings = { epoch_length = 100, dictated = { 0, 0, 0, 0, 1, 0, 2, 1, 1, 2, 2 } },
  },
  attack   = "isolate-by-view",
  phases   = { before = 0, during = 2, after = 0.5 },
  expect   = { verdict = "holds" },
  require  = { "agreement", "justification" },
}
