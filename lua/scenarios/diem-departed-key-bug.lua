return scenario "diem-departed-key-bug" {
  summary  = "Votes of the previous epoch's members still count. A former member gives both halves of a partition a "
    .. "quorum, and they fork.",
  protocol = "diem",
  cluster  = reference {
    n = 5, clients = 2, view_timeout = 0.05, view_timeout_max = 0.1,
    settings = { leaders = "stake", epoch_length = 20 },
    bug = "departed-key-counts",
  },
  attack   = "departed-key",
  phases   = { before = 0, during = 6, after = 1 },
  expect   = { verdict = "holds" },
}
