-- GoQuorum with QBFT. reference/manual/systems.md shows how to use this file.
local describe = require "protocols.lib.qbft"

return protocol "goquorum"(describe {
  summary = "GoQuorum: QBFT over RLPx",
  ---@diagnostic disable-next-line: undefined-global
  rules = ibft { catch_up = { "eth/4", "eth/7" } },
})
