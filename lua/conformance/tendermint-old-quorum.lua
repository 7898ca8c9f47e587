-- Round 0 has a quorum of prevotes for nil, of which one validator misses a part. It locks a block in round 1, as in
-- tendermint-lock, and then gets the missing prevotes. Only a quorum of a later round may end its lock.
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-old-quorum" {
  summary = "A locked validator keeps its lock when a quorum of prevotes from an earlier round arrives late.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 22 to 33",
  tags = { "conformance" },
  needs = { "rules tendermint lock" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    rounds.if_broadcast(c)
    local locked = quorums.spare(c, c:others(c:leader(0), c:leader(1), c:leader(2)))[1]
    c:hold { "propose", view = 0 }
    local late = c:hold { "prepare", view = 0, by = quorums.spare(c, c:others(c:leader(0), locked)), to = locked }
    rounds.lock_alone(c, locked, 1)
    local first = c:given { "commit", view = 1, by = locked, unlike = NIL }
    c:heal(late)
    c:hold { "vote", view = 2, to = locked, optional = true } -- a newer quorum would end the lock
    local second = c:given { "propose", view = 2, unlike = first.value }
    c:must({ "prepare", view = 2, by = locked }, { unlike = second.value })
  end,
}
