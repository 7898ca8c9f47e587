return scenario "hierarchy-one-group" {
  summary  = "16 replicas form one group instead of a hierarchy. They withstand four traitors that "
    .. "equivocate together.",
  protocol = "hierarchy",
  cluster  = reference { n = 16, view_timeout = 0.02, view_timeout_max = 0.16, settings = { group_size = 16 } },
  attack   = "collude",
  args     = { placement = "4" },
  phases   = { before = 0.05, during = 0.3, after = 0.1 },
  expect   = { verdict = "holds" },
}
