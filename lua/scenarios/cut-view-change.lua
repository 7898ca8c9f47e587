return scenario "cut-view-change" {
  summary  = "A link of a correct cluster is cut during a view change. The replicas send the lost messages again.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, checkpoint_interval = 4, window = 16 },
  attack   = "cut-view-change",
  phases   = { before = 0.5, during = 6, after = 2 },
  expect   = { verdict = "holds" },
}
