return scenario "casper-bouncing-repaired" {
  summary  = "Validators switch forks only early in an epoch, so they keep finalizing under the bouncing attack.",
  protocol = "casper",
  cluster  = reference { n = 10, view_timeout = 0.4, recovery_bound = 3, settings = { epoch_length = 10 } },
  attack   = "ffg-bouncing",
  phases   = { before = 0.6, during = 6, after = 0.4 },
  expect   = { verdict = "holds" },
  thresholds = { slashable_stake = { "value<=0" }, finality_lag = { "value<15" } },
}
