return scenario "algorand-hidden-bundle" {
  summary  = "Only one replica decides in the first period. Algorand's next-votes carry its value into the second "
    .. "period.",
  protocol = "algorand",
  cluster  = reference { n = 5, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "hidden-bundle",
  phases   = { before = 0.05, during = 0.2, after = 0.1 },
  expect   = { verdict = "holds" },
}
