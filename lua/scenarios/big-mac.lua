return scenario "big-mac" {
  summary  = "A client sends invalid signatures. The replicas reject its requests without a view change.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4 },
  attack   = "big-mac",
  phases   = { before = 2, during = 4, after = 2 },
  thresholds = { ["view_changes{phase:during}"] = { "count<1" } },
  expect   = { verdict = "holds" },
}
