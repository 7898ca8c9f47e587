return scenario "algorand-pinned-value-ignored" {
  summary  = "Replicas propose new values in the second period, and certify a different value than in the "
    .. "first period.",
  protocol = "algorand",
  cluster  = reference { n = 5, view_timeout = 0.02, view_timeout_max = 0.16, bug = "pinned-value-ignored" },
  attack   = "hidden-bundle",
  phases   = { before = 0.05, during = 0.2, after = 0.1 },
  expect   = { verdict = "holds" },
}
