-- Only the next proposer sees a quorum of prevotes, as in tendermint-lock. It cannot know how many validators have
-- locked that block, and those would refuse a new one.
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-carry-over" {
  summary = "A proposer that has locked a block proposes it again.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 15 to 19 and 42",
  tags = { "conformance" },
  needs = { "rules tendermint lock" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local proposer = quorums.spare(c, { c:leader(1) })[1]
    rounds.lock_alone(c, proposer)
    local first = c:given { "commit", view = 0, by = proposer, unlike = NIL }
    c:must({ "propose", view = 1, by = proposer }, { value = first.value })
  end,
}
