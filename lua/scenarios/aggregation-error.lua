return scenario "aggregation-error" {
  summary  = "Measures how far two poisoned vectors out of seven move the result, for each aggregation rule and "
    .. "strength of the poison.",
  protocol = "federated",
  cluster  = reference { n = 7, view_timeout = 0.05, view_timeout_max = 0.4 },
  attack   = "poison-vectors",
  phases   = { before = 0, during = 1, after = 0.1 },
  waive    = { "aggregate-range" }, -- the mean breaks it; any other finding fails the sweep
  sweep    = {
    vary    = { { "args.strength", 0.25, 0.5, 1, 2, 4, 8, 16, 64 }, { "settings.rule", "mean", "median", "trimmed", "krum" },
                { "args.poison", "shift", "spike" } },
    measure = { "error: aggregate_error" },
    plot    = { "error against args.strength by args.poison" },
  },
}
