-- Not here: leap-sequence and relabel, which find no message of HotStuff to change.
return suite "chained-hotstuff" {
  summary   = "Chained HotStuff under every general attack of the library that affects it.",
  protocols = "chained-hotstuff",
  scenarios = {
    { "small-window", attacks = "silent-leader", phases = { during = 8 } },
    { "small-window", attacks = { "forking", "amnesia", "late-delivery" } },
    { "small-window", attacks = "forking", args = { depth = 2 } },
    { "small-window", attacks = "forking", args = { genesis = true } },
    { "small-window", attacks = "amnesia", args = { after = "timeout" } },
    "padded-certificate", "six-replicas",
    "correct", "equivocate-half", "conflicting-votes", "chained-hotstuff-few-votes", "silent-leader",
    "hotstuff-slow-leader", "starve-replica", "chained-hotstuff-silence", "hotstuff-forking",
    "hotstuff-hidden-certificate", "hotstuff-timer-desync", "hotstuff-withheld-votes", "replay-old-view",
    "partition-and-heal", "crash-restart", "reorder-and-duplicate", "corrupt-bytes",
    { "small-window", attacks = { "big-mac", "conflicting-proposals", "cut-view-change", "perturb-node", "slow-replica",
                                  "three-generals" } },
    { "small-window", attacks = "poison-state", args = { cut = 10, every = 15 } }, -- long enough to need a state
    { "small-window", attacks = "hidden-commit", args = { phase = "" } }, "loss-before-gst",
  },
}
