return scenario "reads-forwarded" {
  summary  = "The leader sends one backup nothing. The other backups forward decisions to it, so every read gets its "
    .. "quorum.",
  protocol = "pbft",
  cluster  = reference { n = 4, clients = 4, reads = "quorum", view_timeout = 0.1 },
  attack   = "starve-reader",
  phases   = { before = 0.5, during = 4, after = 1 },
  expect   = { verdict = "holds" },
}
