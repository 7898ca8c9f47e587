return scenario "reads-local-session" {
  summary  = "Like reads-local, but clients are promised that they read their own writes. A lagging replica breaks "
    .. "this promise.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "local", consistency = "session" },
  attack   = "lagging-replica",
  phases   = { before = 0.5, during = 2, after = 0.5 },
  expect   = { verdict = "holds" },
}
