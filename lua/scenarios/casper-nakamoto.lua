return scenario "casper-nakamoto" {
  summary  = "A miner with 30 % of the work tries to undo 5 confirmations on a chain without finality. It wins as "
    .. "often as theory predicts.",
  protocol = "casper",
  cluster  = reference {
    n = 4, powers = { 3, 3, 2, 2 }, view_timeout = 10, view_timeout_max = 10, recovery_bound = 60,
    settings = { finality = false, lottery = "work", difficulty = 25, slot = 0.002, confirmations = 5 },
  },
  attack   = "private-chain",
  args     = { races = 100 },
  phases   = { before = 1, during = 20000, after = 1 },
  expect   = { verdict = "expected" },
  thresholds = { reorganisation_depth = { "value>=5" } },
}
