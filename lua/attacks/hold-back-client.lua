return attack "hold-back-client" {
  summary  = "Whenever the traitor leads, it ignores one client's requests, so that later requests overtake them.",
  source   = "Kelkar et al., Order-Fairness for Byzantine Consensus, CRYPTO'20",
  tags     = { "performance", "fairness" },
  kinds    = { "request", "propose" },
  needs    = { "family fairness" },
  args     = { client = { 128, "the client that is ignored. Clients are numbered from 128", min = 128 } },
  traitors = function(c) return { c:traitor(c:leader(c.view)) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  client-progress  correct leaders include the requests; the measure unfair_pairs counts those that were overtaken",

  on_start = function(c)
    premise_open(c, "replica %d made no proposal after the ignored client had sent a request", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "request" and m.from == a.client and c:is_traitor(m.to) then
      s.has_ignored = true
      return drop("ignored")
    end
    if m.kind ~= "propose" or not s.has_ignored or not (c:is_traitor(m.from) and is_own(m)) then return end
    premise_shown(c, "replica %d proposed without the requests of client %d", m.from, a.client)
    -- One forged proposal makes it a traitor, whose order of arrival does not count.
    s.slot = s.slot or m.slot
    local second = m.slot == s.slot and m:perturb()
    if second then return replace(second:sign(m.from), "a second proposal") end
  end),
}
