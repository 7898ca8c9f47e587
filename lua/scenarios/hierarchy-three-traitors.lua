return scenario "hierarchy-three-traitors" {
  summary  = "Three randomly placed traitors among 16 replicas control at most one group. The upper level stays safe.",
  protocol = "hierarchy",
  cluster  = reference { n = 16, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "fork-upper-level",
  args     = { count = 3 },
  traitors = 3,
  phases   = { before = 0.05, during = 0.2, after = 0.1 },
  expect   = { verdict = "holds" },
}
