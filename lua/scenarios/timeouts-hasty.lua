return scenario "timeouts-hasty" {
  summary  = "A leader proposes unusually fast. Adaptive timeouts shrink so far that the next, correct leader is "
    .. "replaced.",
  protocol = "timeouts",
  cluster  = reference { n = 4, view_timeout = 0.1, view_timeout_max = 1.6, settings = { term = 96 } },
  attack   = "hasty-leader",
  phases   = { before = 0.5, during = 1, after = 2.5 },
  sweep    = { vary = { { "settings.policy", "fixed", "doubling", "adaptive", "predictive" } }, measure = { "leaders_deposed" } },
}
