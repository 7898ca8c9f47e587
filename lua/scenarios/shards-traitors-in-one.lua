return scenario "shards-traitors-in-one" {
  summary  = "Two traitors in the same shard fork that shard. A single group of all eight replicas would withstand "
    .. "them.",
  protocol = "shards",
  cluster  = reference { n = 8, clients = 3, view_timeout = 0.02, view_timeout_max = 0.16 },
  attack   = "collude",
  args     = { placement = "2+0" },
  traitors = 2,
  phases   = { before = 0.1, during = 0.2, after = 0.1 },
  expect   = { verdict = "expected" },
}
