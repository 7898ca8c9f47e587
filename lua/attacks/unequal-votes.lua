return attack "unequal-votes" {
  summary  = "The traitors send their votes to most peers on time, and to the remaining peers late or never.",
  source   = "Berger, Reiser, Bessani, arXiv 2107.11144 (a faulty replica leaves some of its peers out)",
  tags     = { "performance", "selective", "suspects" },
  kinds    = { "vote" },
  args     = {
    peers    = { 0.3, "the share of each traitor's peers that get its votes late or never, 0 to 1", min = 0, max = 1 },
    delay    = { 0.0, "the delay of the votes to these peers, in seconds (0: the votes "
      .. "are dropped)", min = 0, max = 60 },
    traitors = { 1, "the number of traitors, at most f. The seed chooses the replicas", min = 1 },
  },
  traitors = require "attacks.lib.random_traitors",
  expect   = { safety = true, liveness = true },
  verdict  = "suspect  replica 2  100 % of its votes leave some peers out",

  on_start = function(c, a)
    for _, id in ipairs(c.traitors) do c.state[id] = c:split(c:peers(id), a.peers, id) end
  end,

  on_message = by_signer(function(c, m, a)
    if not (c:is_traitor(m.from) and is_own(m) and c.state[m.from][m.to]) then return end
    return a.delay > 0 and delay(a.delay, "late for this peer") or drop("not for this peer")
  end),
}
