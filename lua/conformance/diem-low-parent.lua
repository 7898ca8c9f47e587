-- A quorum votes for a child of a block, and then times out. The next leader proposes a rival of that block, although
-- its timeout certificate reports the block as certified.
local chains = require "conformance.lib.chains"

return attack "diem-low-parent" {
  summary = "After a timeout, a replica refuses a block whose certificate is older than a reported one.",
  source = "DiemBFT v4, 2021, section 3, Safety",
  tags = { "conformance" },
  needs = { "rules diem reports", "rules diem adopts", "parent" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    c:drop { "prepare", view = 1 }
    local first = chains.given(c, 1)
    c:given { "prepare", view = 1, by = c:others(c:leader(1), c:leader(2)) }
    local rival = chains.forge_rival(c, 2, first)
    c:never { "prepare", value = rival.value, within = c.view_timeout / 2 }
  end,
}
