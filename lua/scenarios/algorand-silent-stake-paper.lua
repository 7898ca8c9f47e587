-- 80 % of the stake stay below 68.5 % of 2,000 seats with probability 2.1e-9.
return scenario "algorand-silent-stake-paper" {
  summary    = "20 % of the stake is silent. Every step still reaches its threshold, which is 68.5 % of 2,000 seats.",
  protocol   = "algorand",
  cluster    = reference {
    n = 5, view_timeout = 0.02, view_timeout_max = 0.16,
    settings = {
      soft_size = 2000, cert_size = 2000, next_size = 2000, soft_threshold = 1371, cert_threshold = 1371, next_threshold = 1371,
    },
  },
  attack     = "silent-stake",
  phases     = { before = 0, during = 20, after = 0.1 },
  thresholds = { steps_missed = { "value==0" } },
  expect     = { verdict = "holds" },
}
