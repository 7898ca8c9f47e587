return suite "tendermint" {
  summary   = "Tendermint under every general attack of the library that affects it.",
  protocols = "tendermint",
  scenarios = {
    "six-replicas", "correct", "equivocate-half", "conflicting-votes", "few-votes", "amnesia", "silent-leader",
    "slow-leader", "slow-replica", "starve-replica", "replay-old-view", "late-delivery", "leap-sequence",
    "tendermint-double-vote", "partition-and-heal", "crash-restart", "reorder-and-duplicate", "corrupt-bytes",
    { "small-window", attacks = { "conflicting-proposals", "invalid-precommit", "perturb-node", "relabel", "split-vote",
                                  "three-generals", "timer-desync", "withheld-votes" } },
    { "small-window", attacks = "poison-state", args = { cut = 4, every = 8 } }, -- long enough to need a state
  },
}
