return scenario "shards-cut-apart" {
  summary  = "The shards are cut off from each other while they hold locks. Afterwards they repeat their requests, and "
    .. "release every lock.",
  protocol = "shards",
  cluster  = reference { n = 8, clients = 3, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "cut-groups-apart",
  phases   = { before = 0.1, during = 0.1, after = 0.1 },
  expect   = { verdict = "holds" },
}
