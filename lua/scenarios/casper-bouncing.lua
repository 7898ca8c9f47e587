return scenario "casper-bouncing" {
  summary  = "One of ten validators publishes its votes late. Two forks are justified in turn and never finalized, yet "
    .. "no vote is slashable.",
  protocol = "casper",
  cluster  = reference { n = 10, view_timeout = 0.4, recovery_bound = 3, settings = { epoch_length = 10 }, bug = "switch-any-time" },
  attack   = "ffg-bouncing",
  phases   = { before = 0.6, during = 6, after = 0.4 },
  expect   = { verdict = "violated" },
  thresholds = { slashable_stake = { "value<=0" }, finality_lag = { "value>=15" } },
}
