return scenario "shards-traitor-in-each" {
  summary  = "Each of two shards has four replicas, including one traitor that equivocates. Both shards stay safe.",
  protocol = "shards",
  cluster  = reference { n = 8, clients = 3, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "collude",
  phases   = { before = 0.1, during = 0.5, after = 0.1 },
  expect   = { verdict = "holds" },
}
