return scenario "shards-replay" {
  summary  = "Old refusals of a shard are replayed. Each refusal names the attempt that it belongs to, so the other "
    .. "shard ignores it.",
  protocol = "shards",
  cluster  = reference { n = 8, clients = 3, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "replay-refusal",
  phases   = { before = 0.1, during = 0.6, after = 0.1 },
  expect   = { verdict = "holds" },
}
