-- A quorum votes for a child of a block, so that block may be committed. The next leader misses the child, and can
-- learn of the block's certificate only from the timeouts.
local chains = require "conformance.lib.chains"
local quorums = require "conformance.lib.quorums"

return attack "diem-carry-over" {
  summary = "The next leader extends the highest certificate that the timeouts report.",
  source = "DiemBFT v4, 2021, section 3, Pacemaker",
  tags = { "conformance" },
  needs = { "rules diem reports", "rules diem adopts", "parent" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local leader = quorums.spare(c, { c:leader(2) })[1]
    c:drop { "propose", view = 1, to = leader }
    c:drop { "prepare", view = 1 }
    local first = chains.given(c, 1)
    local child = c:given { "prepare", view = 1, by = c:others(c:leader(1), leader) }
    local function keeps_block(m) return m.parent == first.value or m.parent == child.value end
    c:must({ "propose", view = 2 }, { where = keeps_block })
  end,
}
