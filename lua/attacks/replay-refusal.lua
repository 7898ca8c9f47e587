return attack "replay-refusal" {
  summary   = "turncoat records a shard's refusal of a transfer. When the client retries the transfer, the other shard "
    .. "gets the old refusal again.",
  source    = "Sonnino et al., Replay Attacks and Defenses Against Cross-shard Consensus in Sharded Distributed Ledgers, arXiv:1901.11218",
  tags      = { "safety", "replay", "groups" },
  protocols = { "shards" },
  kinds     = { "request", "other" },
  -- No traitor: replayed messages are genuine, and need no key.
  expect    = { safety = true, liveness = true },
  verdict   = "holds  double-spend  old refusals name another attempt, and no shard counts them",

  on_start = function(c)
    c.state.latest = {} -- by client: its latest attempt
    premise_open(c, "no refused transfer was retried and then locked by both shards")
  end,

  on_message = function(c, m)
    if m.type == "request" and m.from == m.signer then
      local name, before = ("c%d:%d+%d"):format(m.from - 128, m.fields.first, m.fields.second), c.state.latest[m.from]
      if before and before.number == m.fields.attempt then return end
      local is_replayed = before and before.name == name and before.refuser
      c.state.latest[m.from] = { name = name, number = m.fields.attempt, is_replayed = is_replayed, refusals = {}, locked = {} }
      for _, refusal in pairs(is_replayed and before.refusals or {}) do c:send(refusal) end
    end
    for _, attempt in pairs(m.type == "verdict" and c.state.latest or {}) do
      local shard = m.from < c.n // 2 and 1 or 2
      if attempt.name == m.fields.transfer and m.fields.has_locked then
        attempt.locked[shard] = true
        if attempt.is_replayed and attempt.locked[3 - shard] then
          premise_shown(c, "both shards locked %s, after one of them was sent the other's earlier refusal", attempt.name)
        end
      elseif attempt.name == m.fields.transfer and (attempt.refuser or shard) == shard then
        attempt.refuser, attempt.refusals[m.from * c.n + m.to] = shard, m:copy()
      end
    end
  end,
}
