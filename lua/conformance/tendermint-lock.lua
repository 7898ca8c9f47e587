-- One validator sees a quorum of prevotes for the first block, and locks it. The next proposer knows of no lock, and
-- proposes another block.
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-lock" {
  summary = "A locked validator does not prevote another block.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 22 to 26",
  tags = { "conformance" },
  needs = { "rules tendermint lock" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local locked = quorums.spare(c, c:others(c:leader(1), rounds.list_collectors(c)))[1]
    rounds.lock_alone(c, locked)
    local first = c:given { "commit", view = 0, by = locked, unlike = NIL }
    c:hold { "vote", view = 1, to = locked, optional = true } -- a newer quorum would end the lock
    local second = c:given { "propose", view = 1, unlike = first.value }
    c:must({ "prepare", view = 1, by = locked }, { unlike = second.value })
  end,
}
