return scenario "hierarchy-four-traitors" {
  summary  = "Four traitors among 16 replicas control two of the four groups. This lets them fork the upper level.",
  protocol = "hierarchy",
  cluster  = reference { n = 16, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "fork-upper-level",
  args     = { placement = "2+2" },
  traitors = 4,
  phases   = { before = 0.05, during = 0.2, after = 0.1 },
  expect   = { verdict = "expected" },
}
