-- A replica votes and restarts. The leader then sends it a second block for the same view. Two quorums share a correct
-- replica, which prevents two certificates only if it remembers its vote. Three blocks pass first, because the second
-- version of an empty block needs the requests of an earlier one.
local applies = require "conformance.lib.applies"

return attack "hotstuff-vote-once" {
  summary = "A replica votes for one block in a view, even after a restart.",
  source = "Yin et al., arXiv 1803.05069, section 4, lemma 1",
  tags = { "conformance" },
  needs = { "rules hotstuff", "stored votes" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local leader, voter = c:leader(3), c:others(c:leader(3), c:leader(4))[1]
    applies.betray(c, leader)
    c:equivocate { "propose", view = 3, to = voter }
    c:hold { "prepare", view = 3, carried = true }
    local vote = c:given { "prepare", view = 3, by = voter }
    local second = c:given { "propose", view = 3, unlike = vote.value }
    c:kill(voter)
    c:restart(voter)
    c:await(function() return not c:is_connected(leader, voter) end)
    c:await(function() return c:is_connected(leader, voter) end)
    c:send(second.message, { from = leader, to = voter })
    c:never { "prepare", view = 3, by = voter, value = second.value, within = c.view_timeout / 2 }
  end,
}
