-- All validators send a commit, so the value may have been decided. The next leader is a traitor. It attaches the true
-- round changes to a proposal of another value.
local applies = require "conformance.lib.applies"

return attack "ibft-unjustified-proposal" {
  summary = "Validators refuse a proposal that contradicts its own round changes.",
  source = "Moniz, arXiv 2002.03613, algorithm 4",
  tags = { "conformance" },
  needs = { "rules ibft reports", "rules ibft adopts", "view_change in propose" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    c:hold { "commit", view = 0 }
    local first = c:given { "commit", view = 0, by = c:others() }
    applies.betray(c, c:leader(1))
    c:forge({ "propose", view = 1 }, function(m) return m:perturb() end)
    c:given { "propose", view = 1 }
    c:never { "prepare", view = 1, unlike = first.value, within = c.view_timeout / 4 }
  end,
}
