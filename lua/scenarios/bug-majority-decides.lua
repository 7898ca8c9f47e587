return scenario "bug-majority-decides" {
  summary  = "Like hashgraph-asynchrony, but a simple majority decides whether a witness is famous. The replicas' "
    .. "outputs diverge.",
  protocol = "hashgraph",
  cluster  = reference { n = 4, view_timeout = 0.1, bug = "majority-decides" },
  attack   = "dag-asynchrony",
  args     = { share = 0.6, period = 0.03 },
  phases   = { before = 0.1, during = 15, after = 0.2 },
  expect   = { verdict = "holds" },
}
