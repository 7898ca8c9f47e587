-- Not here: hidden-commit and leap-sequence, which find no message of HotStuff to change.
return suite "hotstuff" {
  summary   = "HotStuff under every general attack of the library that affects it.",
  protocols = "hotstuff",
  scenarios = {
    { "small-window", attacks = "few-votes", args = { what = "prepare", victim = 1 } },
    { "small-window", attacks = "forking", args = { depth = 2 } },
    { "small-window", attacks = "forking", args = { genesis = true } },
    { "small-window", attacks = "hidden-certificate", args = { phase = "precommit", from_next = true } },
    { "small-window", attacks = "amnesia", args = { after = "timeout" } },
    { "small-window", attacks = { "amnesia", "padded-certificate", "late-delivery" } },
    "six-replicas", "poison-state",
    "correct", "equivocate-half", "conflicting-votes", "hotstuff-few-votes", "silent-leader", "hotstuff-slow-leader",
    "slow-replica", "starve-replica", "hotstuff-silence", "hotstuff-forking", "hotstuff-hidden-certificate",
    "hotstuff-timer-desync", "hotstuff-withheld-votes", "replay-old-view", "partition-and-heal", "crash-restart",
    "reorder-and-duplicate", "corrupt-bytes",
    { "small-window", attacks = { "big-mac", "conflicting-proposals", "cut-view-change", "perturb-node", "three-generals" } },
    { "small-window", attacks = "relabel", args = { to = "precommit" } }, "five-regions",
  },
}
