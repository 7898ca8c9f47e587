local amnesia = schedule.use "amnesia"

local hooks = {
  forge = function(m)
    assert(m.kind == "propose")
    return m:perturb()
  end,
  sign = function(m, traitor) return m:sign(traitor) end,
  may_fall_behind = true,
}

-- A replica that does not vote has done the right thing, and must recover from the loss like one that did.
function hooks.prepare(c, victim)
  c:fail_sync(victim)
  c:after(math.min(1, c.view_timeout), function()
    if c.state.killed then return end
    c.state.killed, c.state.view = true, nil
    hooks.stop(c, victim)
    c:after(c.args.down, function() c:restart(victim) end)
    if c.state.gap then return premise_open(c, "%s", c.state.gap) end
    premise_shown(c, "replica %d got a proposal while its fsync failed, and did not vote for it", victim)
  end)
end

function hooks.stop(c, victim)
  if not c:is_damaged(victim) then c.state.gap = ("replica %d synced nothing after the proposal, so no fsync failed"):format(victim) end
  c:power_off(victim, "all")
  c:repair(victim)
end

return attack "lost-fsync" {
  summary  = "A replica's fsync fails while it handles a proposal, and the data is lost. If it votes anyway, it loses power, and the "
    .. "traitor sends it a different proposal for the same view. Needs --world virtual.",
  source   = "Rebello et al., Can applications recover from fsync failures?, ATC'20",
  tags     = { "safety", "durability", "operations", "disk", "machine" },
  needs    = { "stored votes" },
  kinds    = { "propose", "vote", "certificate?", "view_change?", "new_view?", "sync?", "request?" },
  args     = {
    down  = { 0.02, "how long the replica stays down, in seconds", min = 0 },
    wait  = { 0.08, "seconds from the restart to the second proposal", min = 0 },
  },
  traitors = function(c) return { c:leader(c.view) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "violated  equivocation  replica 2 voted twice after it had ignored a failed fsync",

  on_start = function(c, a) amnesia.start(c, a, hooks) end,
  on_message = amnesia.on_message,
  on_end = amnesia.on_end,
}
