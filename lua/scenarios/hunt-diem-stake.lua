return scenario "hunt-diem-stake" {
  summary  = "A small cluster of the model diem that draws leaders by stake, for 'turncoat hunt'.",
  protocol = "diem",
  cluster  = reference {
    n = 4, clients = 2, powers = { 30, 30, 30, 10 }, view_timeout = 0.02, view_timeout_max = 0.16,
    settings = { leaders = "stake", epoch_length = 8 },
  },
  phases   = { before = 0, during = 1, after = 2 },
  expect   = { verdict = "holds" },
  recovery_bound = 12, -- a commit needs three working leaders in a row, and draws give them only with some probability
}
