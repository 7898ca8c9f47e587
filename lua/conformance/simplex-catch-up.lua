-- One replica loses all messages of two views. The others do not vote in these views again, so it must move on by their
-- certificates.
local losses = require "conformance.lib.losses"
local quorums = require "conformance.lib.quorums"

return attack "simplex-catch-up" {
  summary = "A replica that has missed two views votes and finalizes again.",
  source = "Chan and Pass, ePrint 2023/463, sections 2 and 3",
  tags = { "conformance" },
  needs = { "rules simplex", "catch-up" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local behind = quorums.spare(c, c:others(c:leader(0), c:leader(1), c:leader(2)))[1]
    c:drop { to = behind }
    local missed = c:given { "commit", view = { min = 1 } }
    losses.heal(c, behind)
    c:must { "prepare", view = { min = missed.view + 1 }, by = behind }
    c:must { "decide", by = behind }
  end,
}
