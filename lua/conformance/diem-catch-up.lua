-- One replica loses all messages of two rounds. A later certificate brings it to the present round, and it must fetch
-- the blocks that it has missed.
local losses = require "conformance.lib.losses"
local quorums = require "conformance.lib.quorums"

return attack "diem-catch-up" {
  summary = "A replica that has missed two blocks votes and commits again.",
  source = "DiemBFT v4, 2021, section 3, Pacemaker",
  tags = { "conformance" },
  needs = { "rules diem", "catch-up" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local behind = quorums.spare(c, c:others(c:leader(0), c:leader(1), c:leader(2)))[1]
    c:drop { to = behind }
    c:given { "prepare", view = 1 }
    losses.heal(c, behind)
    c:must { "prepare", by = behind }
    c:must { "decide", by = behind }
  end,
}
