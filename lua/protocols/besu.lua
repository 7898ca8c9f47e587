-- Besu with QBFT, from its source at commit 3fd224e2e4. Besu was never run with this file. If the round changes of an
-- older release do not decode, copy this file and leave out `has_access_lists`.
local describe = require "protocols.lib.qbft"

return protocol "besu"(describe {
  summary = "Besu: QBFT over RLPx; never run",
  ---@diagnostic disable-next-line: undefined-global
  rules = ibft { catch_up = { "eth/4", "eth/7" } },
  has_access_lists = true,
  votes_in_round = true,
})
