return scenario "diem-fair" {
  summary  = "Correct leaders propose transfers in the order of arrival. No transfer overtakes a transfer that all "
    .. "replicas received earlier.",
  protocol = "diem",
  cluster  = reference { n = 4, clients = 8, view_timeout = 0.05, view_timeout_max = 0.4 },
  phases   = { before = 0.1, during = 1, after = 0.1 },
  expect   = { verdict = "holds" },
  thresholds = { unfair_pairs = { "value<=0" }, inclusion_delay_max = { "value<50" } },
}
