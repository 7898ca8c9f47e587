-- The cost of signatures is modelled, as reference/manual/measure.md explains.
-- View 1 replaces the silent primary; a higher view means that a view change outlasted the timer.
-- View changes carry a certificate for each decision since the last checkpoint, here some ten. Without `cache`, each repeated new-view
-- would be verified again, and that backlog would hide the differences between the schemes. The attack lasts until the cluster recovers.
return scenario "post-quantum-view-change" {
  summary    = "Estimates for each signature scheme the cluster size at which a view change takes longer than the view "
    .. "timeout.",
  cluster    = reference { view_timeout = 0.5, links = { latency = 0.001 } },
  signatures = { scheme = parameter("signatures", "ed25519"), cache = true },
  load       = { clients = 1, think = 0.1 },
  attack     = "silent-leader",
  phases     = { before = 1, after = 0 },
  sweep      = {
    vary    = { { "n", 4, 7, 10, 13, 16, 19, 22 }, { "signatures", "ed25519", "bls", "falcon-512", "ml-dsa-44", "slh-dsa-128f" },
                { "links.uplink", 125e6 } },
    measure = { "highest view: view", "recovery: recovery_time" },
  },
}
