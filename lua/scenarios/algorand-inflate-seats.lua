return scenario "algorand-inflate-seats" {
  summary  = "A traitor claims the seats of a whole committee. The replicas check its proof, and its vote is evidence "
    .. "against it.",
  protocol = "algorand",
  cluster  = reference { n = 5, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "inflate-seats",
  phases   = { before = 0.1, during = 0.5, after = 0.2 },
  expect   = { verdict = "holds", evidence = true },
}
