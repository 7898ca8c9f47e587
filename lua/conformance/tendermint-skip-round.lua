-- One validator gets no votes of round 0, so no timer takes it out of that round. The paper lets it follow f + 1
-- validators into a later round. CometBFT follows only a quorum, so this test shows it the prevotes of all others.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"
local rounds = require "conformance.lib.rounds"

return attack "tendermint-skip-round" {
  summary = "A validator that is stuck in a round joins the later round of the others.",
  source = "Buchman et al., arXiv 1807.04938 (November 2019), algorithm 1, lines 55 and 56",
  tags = { "conformance" },
  needs = { "rules tendermint enter" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_views_are_skipped(c)
    rounds.if_broadcast(c)
    local behind = quorums.spare(c, c:others(c:leader(0), c:leader(1)))[1]
    c:hold { "propose", view = 0 }
    c:hold { "vote", to = behind }
    c:hold { "commit", view = 1, optional = true } -- the others stay in round 1
    c:given { "prepare", view = 1, by = c:others(behind) }
    for _, id in ipairs(c:others(behind)) do -- some programs send a peer only the votes of that peer's round
      local prevote = c:given { "prepare", view = 1, by = id }
      c:send(prevote.message, { from = id, to = behind })
    end
    c:must { "vote", view = 1, by = behind }
  end,
}
