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

  run = function(c, a)
    local traitor = c.traitors[1]
    c:drop { "request", from = a.client, to = traitor }
    c:given { "request", from = a.client, to = traitor }
    local proposal = c:given({ "propose", sequence = "any", by = traitor }).message
    -- One forged proposal makes it a traitor, whose order of arrival does not count.
    c:forge({ "propose", slot = proposal.slot, by = traitor }, function(m) return assert(m:perturb()):sign(traitor) end)
  end,
}
