local amnesia = schedule.use "amnesia"

local hooks = {
  forge = function(m)
    assert(m.kind == "propose")
    return m:perturb()
  end,
  sign = function(m, traitor) return m:sign(traitor) end,
  stop = function(c, victim) c:kill(victim) end,
}

return attack "amnesia" {
  summary  = "A replica is restarted just after its vote or timeout. The traitor then sends it a different proposal "
    .. "for the same view.",
  source   = "narwhal issue 488; aptos issue 18298; babylon-node issue 243 (what a restart forgot)",
  tags     = { "safety", "durability", "crash" },
  needs    = { "stored votes" },
  kinds    = { "propose", "vote?", "certificate?", "view_change?", "new_view?", "sync?", "request?" },
  args     = {
    after = { "vote", "when the replica is killed: after its \"vote\", or after its \"timeout\" in the "
      .. "traitor's view" },
    down  = { 0.02, "how long the replica stays down, in seconds", min = 0 },
    wait  = { 0.08, "seconds from the restart to the second proposal. The proposal also waits until the replica has "
      .. "reconnected", min = 0 },
    times = { 3, "how many times a replica is killed", min = 1 },
  },
  traitors = function(c) return { c:leader(c.view) } end,
  expect   = { safety = true, liveness = true }, -- after a timeout the traitor signs nothing new
  verdict  = "holds  equivocation  the second proposal had no second vote",

  processes = function() return { "kill", "restart" } end,
  on_start = function(c, a) amnesia.start(c, a, hooks) end,
  on_message = amnesia.on_message,
  on_end = amnesia.on_end,
}
