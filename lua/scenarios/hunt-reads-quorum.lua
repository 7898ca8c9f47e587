-- As hunt-pbft, with few keys, so that reads meet writes.
return scenario "hunt-reads-quorum" {
  summary  = "A small pbft cluster whose clients need a quorum of equal answers to a read, for 'turncoat hunt'.",
  protocol = "pbft",
  cluster  = reference {
    n = 4, clients = 2, checkpoint_interval = 4, window = 6, batch_max = 2, pipeline_max = 4,
    view_timeout = 0.02, view_timeout_max = 0.16, load = { keys = 2 }, reads = "quorum",
  },
  phases   = { before = 0, during = 1, after = 2 },
  expect   = { verdict = "holds" },
}
