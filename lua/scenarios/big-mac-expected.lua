return scenario "big-mac-expected" {
  summary  = "Requests carry MACs, so a single client can force repeated view changes. This is a known weakness of "
    .. "MACs, not a bug.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, authentication = "mac" },
  attack   = "big-mac",
  phases   = { before = 2, during = 4, after = 2 },
  thresholds = { ["view_changes{phase:during}"] = { "count<1" } },
  expect   = { verdict = "expected" },
}
