return scenario "hunt-diem-reputation" {
  summary  = "A small cluster of the model diem that elects leaders by reputation, for 'turncoat hunt'.",
  protocol = "diem",
  cluster  = reference {
    n = 4, clients = 2, view_timeout = 0.02, view_timeout_max = 0.16,
    settings = { leaders = "reputation", epoch_length = 8 },
  },
  phases   = { before = 0, during = 1, after = 2 },
  expect   = { verdict = "holds" },
}
