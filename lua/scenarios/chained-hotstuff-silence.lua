return scenario "chained-hotstuff-silence" {
  summary  = "A leader of a correct chained-hotstuff cluster withholds the certificate that it collected. The other "
    .. "replicas replace the leader.",
  protocol = "chained-hotstuff",
  cluster  = reference { n = 4, clients = 4 },
  attack   = "silence",
  phases   = { before = 2, during = 6, after = 4 },
  expect   = { verdict = "holds" },
}
