return scenario "timeouts-false-suspicion" {
  summary  = "f replicas ask for a view change at every height. The leader stays, unless --bug f-requests-joined is "
    .. "given.",
  protocol = "timeouts",
  cluster  = reference { n = 7, view_timeout = 0.1, view_timeout_max = 1.6, settings = { policy = "predictive" } },
  attack   = "false-suspicion",
  phases   = { before = 0.3, during = 0.5, after = 0.2 },
  require  = { "leader-kept" },
  expect   = { verdict = "holds" },
  thresholds = { leaders_deposed = { "value<=0" } },
}
