-- The proposal reaches one validator too few. If its prevotes were enough, two blocks could be locked in one round.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-prevote-quorum" {
  summary = "Validators precommit nil if a block lacks one prevote for a quorum.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 34 to 36 and 61 to 64",
  tags = { "conformance" },
  needs = { "rules tendermint" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_needed(c, "commit", "quorum prepare")
    local uninformed = quorums.blocking(c, c:others(c:leader(0)), "prepare")
    c:drop { "propose", view = 0, to = uninformed }
    c:given { "prepare", view = 0, by = c:others(uninformed, rounds.list_collectors(c)), unlike = NIL }
    c:given { "prepare", view = 0, by = uninformed, value = NIL }
    c:must({ "commit", view = 0 }, { value = NIL })
  end,
}
