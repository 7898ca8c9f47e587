-- The leader gives one backup a different proposal. That backup receives a quorum of prepares, but most of them name
-- another digest.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"

return attack "pbft-matching-votes" {
  summary = "A backup counts only the prepares that match the proposal it has accepted.",
  source = "Castro and Liskov, OSDI'99, section 4.2",
  tags = { "conformance" },
  needs = { "rules pbft" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_needed(c, "commit", "quorum prepare")
    applies.betray(c, c:leader(0))
    local victim = quorums.spare(c, c:others(c:leader(0)))[1]
    c:equivocate { "propose", view = 0, to = victim }
    local first = c:given { "commit", view = 0, by = c:others(c:leader(0), victim) }
    c:given { "prepare", view = 0, by = victim, unlike = first.value }
    c:never { "commit", view = 0, by = victim, unlike = first.value, within = c.view_timeout / 2 }
  end,
}
