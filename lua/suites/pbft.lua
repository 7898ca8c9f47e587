-- The cases that find most seeded bugs for their cost come first, so that a short budget finds them too.
-- With `mask`, forge-prepared signs nothing that a detector could convict it by.
-- Not here: silence, whose traitor is a backup that never leads in PBFT.
return suite "pbft" {
  summary   = "PBFT under every general attack of the library that affects it.",
  protocols = "pbft",
  scenarios = {
    "leap-sequence", { "leap-sequence", args = { by = 1099511627776 } },
    "forge-prepared", { "small-window", attacks = "forge-prepared", args = { mask = true }, waive = { "evidence" } },
    { "small-window", attacks = "padded-certificate" }, { "cut-view-change", phases = { during = 12 } },
    "six-replicas", "amnesia", "late-delivery", "replay-old-view", "equivocate-half", "forge-new-view", "hidden-commit",
    "few-votes", { "few-votes", args = { what = { "commit", "prepare", "view_change" } } },
    { "equivocate-half", args = { share = 1/3, omit_requests = true } },
    "correct", "conflicting-votes", "silent-leader", "slow-leader", "slow-replica", "starve-replica", "big-mac",
    "partition-and-heal", "crash-restart", "reorder-and-duplicate", "corrupt-bytes",
    { "small-window", attacks = { "conflicting-proposals", "perturb-node", "poison-state", "relabel", "three-generals",
                                  "withheld-votes" } },
    { "small-window", attacks = "timer-desync", args = { cut = 1.2 } }, -- longer than a client's retry and the view timer
    "slow-disk", "five-regions", "wan",
  },
}
