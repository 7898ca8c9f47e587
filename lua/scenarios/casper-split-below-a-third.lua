return scenario "casper-split-below-a-third" {
  summary  = "Traitors with 32 % of the stake vote on both sides of a partition. Both chains grow, but neither is "
    .. "finalized.",
  protocol = "casper",
  cluster  = reference { n = 4, powers = { 16, 16, 34, 34 }, view_timeout = 0.4, recovery_bound = 10 },
  attack   = "ffg-split",
  phases   = { before = 1, during = 3, after = 2 },
  traitors = 2,
  expect   = { verdict = "holds", evidence = true },
  thresholds = { finality_lag = { "value>=10" } },
}
