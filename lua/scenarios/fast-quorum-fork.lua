return scenario "fast-quorum-fork" {
  summary  = "Clients accept 2f + 1 speculative replies. The next view gives the sequence number of a completed "
    .. "request to another request.",
  protocol = "zyzzyva",
  cluster  = reference { n = 4, clients = 2, window = 12, checkpoint_interval = 5, view_timeout = 0.2, bug = "fast-quorum-2f-plus-1" },
  attack   = "zyzzyva-fork",
  args     = { certificate = false },
  phases   = { before = 0, during = 3, after = 0.5 },
  expect   = { verdict = "violated" },
}
