-- Some validators get one precommit too few, and the rest get none. Only a full quorum shows that enough validators are
-- locked to keep every other block from being decided.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-precommit-quorum" {
  summary = "No validator decides a block that lacks one precommit for a quorum.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, line 49",
  tags = { "conformance" },
  needs = { "rules tendermint decide" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_needed(c, "decide", "quorum commit")
    local cut_off = quorums.blocking(c, c:others(c:leader(0)), "commit")
    c:hold { "commit", by = cut_off }
    c:hold { "commit", to = cut_off, optional = true } -- a collector has nothing to send them
    c:given { "commit", view = 0, by = c:others(cut_off, rounds.list_collectors(c)), unlike = NIL }
    c:never { "decide", within = c.view_timeout / 4 }
    c:heal()
    c:must { "decide" }
  end,
}
