return scenario "shards-whole-committee" {
  summary  = "All seven replicas of a shard vote. The shard then withstands two traitors, which could fork a committee "
    .. "of four.",
  protocol = "shards",
  cluster  = reference { n = 14, clients = 2, view_timeout = 0.02, view_timeout_max = 0.16,
                         settings = { epoch_length = 4, committee = 7 } },
  attack   = "collude",
  args     = { placement = "2+0" },
  phases   = { before = 0.1, during = 0.8, after = 0.1 },
  expect   = { verdict = "holds" },
}
