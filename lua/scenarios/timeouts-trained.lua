return scenario "timeouts-trained" {
  summary  = "A leader becomes a little slower each time. A fixed timeout replaces it eventually, but an adaptive timeout "
    .. "grows with the delay.",
  protocol = "timeouts",
  cluster  = reference { n = 4, view_timeout = 0.1, view_timeout_max = 1.6, settings = { term = 1000 } },
  attack   = "train-timer",
  args     = { most = 2 },
  phases   = { before = 0.5, during = 1, after = 2.5 },
  require  = { "timers-return" },
  sweep    = {
    vary    = { { "args.step", 0.02, 0.05, 0.1, 0.2, 0.5, 1 }, { "settings.policy", "fixed", "doubling", "adaptive", "predictive" } },
    measure = { "wait_tolerated" },
  },
}
