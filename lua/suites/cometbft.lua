-- Not here: relabel, which cannot change CometBFT's votes.
return suite "cometbft" {
  summary   = "Stock CometBFT validators under every attack of the library that fits them. They are real processes, so the runs do not overlap.",
  scenarios = {
    "cometbft-correct", "cometbft-equivocate-half", "cometbft-double-prevote", "cometbft-conflicting-proposals",
    "cometbft-silent-leader", "cometbft-partition-and-heal", "cometbft-crash-restart",
    "cometbft-split-prevote", "cometbft-invalid-precommit", "cometbft-oversized-part-set", "cometbft-auth-bad",
    "cometbft-corrupt-bytes", "cometbft-kill", "cometbft-slow-leader", "cometbft-starve-replica",
    { "cometbft-equivocate-half", attacks = "conflicting-votes" }, -- this scenario runs noop, not kvstore
    { "cometbft-correct", attacks = "late-delivery", args = { every = 8 } },
    { "cometbft-correct",
      attacks = { "amnesia", "few-votes", "leap-sequence", "reorder-and-duplicate", "replay-old-view", "slow-replica",
                  "three-generals", "timer-desync", "withheld-votes" } },
  },
}
