return scenario "hierarchy-cut-apart" {
  summary  = "The groups of a hierarchy are cut off from each other for a while. Afterwards the upper level decides "
    .. "again.",
  protocol = "hierarchy",
  cluster  = reference { n = 16, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "cut-groups-apart",
  phases   = { before = 0.1, during = 0.6, after = 0.1 },
  expect   = { verdict = "holds" },
}
