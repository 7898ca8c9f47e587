return scenario "bug-any-quorum-decides" {
  summary  = "Like aleph-split-vote, but any quorum of equal votes decides an election. The replicas' outputs diverge.",
  protocol = "aleph",
  cluster  = reference { n = 4, view_timeout = 0.1, bug = "any-quorum-decides" },
  attack   = "dag-split-vote",
  phases   = { before = 0.1, during = 0.3, after = 0.2 },
  expect   = { verdict = "holds" },
}
