-- A validator starts the timer for the next round only after a quorum of precommits. Validators that went on by their
-- own timers could drift apart, and never meet in one round.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-stay-in-round" {
  summary = "No validator leaves a round while it lacks one precommit for a quorum.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 47, 48 and 65 to 67",
  tags = { "conformance" },
  needs = { "rules tendermint enter" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_needed(c, "enter", "previous commit", "some anything", "quorum anything", "quorum view_change")
    local cut_off = quorums.blocking(c, c:others(c:leader(0)), "commit")
    c:hold { "commit", by = cut_off }
    c:hold { "commit", to = cut_off, optional = true } -- a collector has nothing to send them
    c:hold { "view_change", optional = true } -- some programs also end a round by a quorum of timeouts
    c:must({ { "propose", "vote" } }, { view = 0 })
    c:given { "commit", view = 0, by = c:others(rounds.list_collectors(c)) }
    c:await(c.view_timeout) -- the assertion above stays in force
  end,
}
