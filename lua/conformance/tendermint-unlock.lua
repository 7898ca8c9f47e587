-- One validator locks the first block, as in tendermint-lock. The others prevote a second block in round 1, but their
-- quorum arrives too late for a decision. If the older lock did not yield to that quorum, the chain could halt.
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-unlock" {
  summary = "A locked validator prevotes another block that had a quorum of prevotes in a later round.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 28 to 30",
  tags = { "conformance" },
  needs = { "rules tendermint lock" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    rounds.if_broadcast(c)
    local locked = quorums.spare(c, c:others(c:leader(1), c:leader(2)))[1]
    rounds.lock_alone(c, locked)
    local first = c:given { "commit", view = 0, by = locked, unlike = NIL }
    local slow = quorums.spare(c, c:others(locked), "prepare")
    local late = c:hold { "prepare", view = 1, by = slow, to = c:others(c:leader(2)) }
    local second = c:given { "commit", view = 1, unlike = { first.value, NIL } }
    c:given { "commit", view = 1, by = c:others() }
    c:heal(late)
    c:given { "prepare", view = 2, by = c:others(locked), value = second.value }
    c:must({ "prepare", view = 2, by = locked }, { value = second.value })
  end,
}
