return scenario "reads-local" {
  summary  = "Each read goes to a single replica, and only prefix consistency is promised. A lagging replica returns "
    .. "old values.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "local", consistency = "prefix" },
  attack   = "lagging-replica",
  phases   = { before = 0.5, during = 2, after = 0.5 },
  thresholds = { staleness = { "max>50ms", "max<150ms" } },
  expect   = { verdict = "holds" },
}
