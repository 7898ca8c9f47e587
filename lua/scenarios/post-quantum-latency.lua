-- The cost of signatures is modelled, as reference/manual/measure.md explains.
-- The first decisions are left out, because the leader has no new-views to verify yet.
-- The uplink is a variable, so that it applies to --cluster, too.
return scenario "post-quantum-latency" {
  summary = "Estimates the latency for each cluster size and signature scheme, from a model of what signatures cost.",
  cluster = reference { protocol = "hotstuff", clients = 1, view_timeout = 5, links = { latency = 0.001 } },
  phases  = { before = 3, during = 6, after = 0 },
  sweep   = {
    vary    = { { "n", 4, 16, 40, 64 }, { "signatures", "ed25519", "bls", "falcon-512", "ml-dsa-44", "xmss", "slh-dsa-128f" },
                { "links.uplink", 125e6 } },
    measure = { "latency: decision_latency{phase:during}=p(50)" },
  },
}
