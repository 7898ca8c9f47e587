return scenario "shards-live" {
  summary = "The shards as processes, with timers that a busy machine can keep.",
  protocol = "shards",
  cluster = reference { n = 8, clients = 3, view_timeout = 1, settings = { pace = 0.1 } },
  attack = "collude",
  phases = { before = 1, during = 3, after = 1 },
  expect = { verdict = "holds" },
}
