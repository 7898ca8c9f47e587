return scenario "reads-quorum" {
  summary  = "Clients need a quorum of equal answers. When two answers are outdated, the client repeats its read "
    .. "through consensus.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "quorum" },
  attack   = "stale-read",
  phases   = { before = 0.5, during = 2, after = 0.5 },
  thresholds = { stale_reads = { "count==0" } },
  expect   = { verdict = "holds" },
}
