-- The next leader gets one timeout too few. For all it knows, the other replicas have notarized a block in that view.
-- The test uses view 1, because a replica may have given up view 0 before its proposal was sent.
-- The leader of view 1 is among the unheard replicas, because it may have no timer in its own view.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"

return attack "simplex-timeout-quorum" {
  summary = "The next leader proposes only after a quorum of timeouts.",
  source = "Chan and Pass, ePrint 2023/463, sections 2 and 3",
  tags = { "conformance" },
  needs = { "rules simplex enter" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    applies.if_needed(c, "enter", "quorum view_change", "previous prepare", "previous commit")
    local unheard = quorums.blocking(c, { c:leader(1), table.unpack(c:others(c:leader(1), c:leader(2))) })
    local few = c:others(unheard)
    c:hold { view = { min = 1 }, from = unheard, to = few }
    c:hold { "sync", to = few, optional = true }
    c:given { "commit", view = 0, count = c.quorum }
    c:given { "view_change", view = 2, by = few }
    c:never { "propose", view = 2, by = few, within = c.view_timeout / 2 }
  end,
}
