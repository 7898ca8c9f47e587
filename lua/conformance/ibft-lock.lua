-- In IBFT 1.0, a lock protects a value that may have been decided. Only one validator sees a quorum of prepares here,
-- so the next leader proposes another value.
local quorums = require "conformance.lib.quorums"

return attack "ibft-lock" {
  summary = "A locked validator does not prepare another value.",
  source = "EIP-650, block locking mechanism",
  tags = { "conformance" },
  needs = { "rules ibft lock" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local locked = quorums.spare(c, c:others(c:leader(1)))[1]
    c:hold { "prepare", view = 0, to = c:others(locked) }
    local first = c:given { "commit", view = 0, by = locked }
    c:hold { "view_change", view = 1, by = locked, optional = true } -- in dBFT, it stays in its round
    c:hold { "vote", view = 1, to = locked } -- a newer quorum may end the lock
    local second = c:given { "propose", view = 1, unlike = first.value }
    c:never { "prepare", view = 1, by = locked, value = second.value, within = c.view_timeout / 4 }
  end,
}
