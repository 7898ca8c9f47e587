-- A replica votes and restarts. The leader then sends it a second block for the same round. Two quorums share a correct
-- replica, which prevents two certificates only if it remembers its vote.
local applies = require "conformance.lib.applies"

return attack "diem-vote-once" {
  summary = "A replica votes for one block in a round, even after a restart.",
  source = "DiemBFT v4, 2021, section 3, Safety",
  tags = { "conformance" },
  needs = { "rules diem", "stored votes" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local leader, voter = c:leader(0), c:others(c:leader(0), c:leader(1))[1]
    applies.betray(c, leader)
    c:equivocate { "propose", view = 0, to = voter }
    c:hold { "prepare", view = 0, carried = true }
    local vote = c:given { "prepare", view = 0, by = voter }
    local second = c:given { "propose", view = 0, unlike = vote.value }
    c:kill(voter)
    c:restart(voter)
    c:await(function() return not c:is_connected(leader, voter) end)
    c:await(function() return c:is_connected(leader, voter) end)
    c:send(second.message, { from = leader, to = voter })
    c:never { "prepare", view = 0, by = voter, value = second.value, within = c.view_timeout / 2 }
  end,
}
