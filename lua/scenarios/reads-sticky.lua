return scenario "reads-sticky" {
  summary  = "Each client reads from the replica that answered it last. That replica has every write that the client "
    .. "has seen.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "sticky", consistency = "session" },
  attack   = "lagging-replica",
  phases   = { before = 0.5, during = 2, after = 0.5 },
  expect   = { verdict = "holds" },
}
