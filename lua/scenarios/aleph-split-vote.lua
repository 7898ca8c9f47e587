return scenario "aleph-split-vote" {
  summary  = "One replica sees a quorum against a unit that the others elect. It waits for the common vote, and then "
    .. "follows the others.",
  protocol = "aleph",
  cluster  = reference { n = 4, view_timeout = 0.1 },
  attack   = "dag-split-vote",
  phases   = { before = 0.1, during = 0.3, after = 0.2 },
  expect   = { verdict = "holds" },
}
