local Tries = require "experiment.tries"
local amnesia, cuts = schedule.use "amnesia", schedule.use "power_cuts"

local function stop(c, victim)
  cuts.power_off(c, { victim })
  cuts.go_inside(c, victim, { victim }, amnesia.get_round_time(c), function() return not amnesia.is_tempting(c) end)
end

local hooks = {
  forge = function(m)
    assert(m.kind == "propose")
    return m:perturb()
  end,
  sign = function(m, traitor) return m:sign(traitor) end,
  stop = stop,
  is_busy = cuts.is_inside,
  may_fall_behind = true,
}

return attack "power-loss" {
  summary  = "A replica loses power just after its vote, and with it all data that it has not synced. After its restart, the traitor "
    .. "sends it a different proposal for the same view. It also loses power inside its writes. Needs --world virtual.",
  source   = "Pillai et al., All file systems are not created equal, OSDI'14",
  tags     = { "safety", "durability", "operations", "disk", "machine", "walk" },
  needs    = { "stored votes" },
  kinds    = { "propose", "vote?", "certificate?", "view_change?", "new_view?", "sync?", "request?", "reply?" },
  args     = Tries.add_args {
    after = { "vote", "when the replica loses power: after its \"vote\", its \"timeout\", or its \"reply\" to a client" },
    lose  = { "", "which unsynced data is lost: \"all\", \"suffix\" or \"torn\". By default all at first, and then the seed decides" },
    down  = { 0.02, "how long the replica stays down, in seconds", min = 0 },
    wait  = { 0.08, "seconds from the restart to the second proposal", min = 0 },
    times = { 3, "how many times the replica loses power", min = 1 },
    inside = { true, "it loses power as many more times inside its writes" },
  },
  traitors = function(c, a) return a.after == "reply" and {} or { c:leader(c.view) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "violated  equivocation  replica 2 voted twice after it had lost 67 unsynced bytes",

  processes = function() return { "power_off", "restart", "watch_writes" } end,
  on_start = function(c, a)
    assert(a.after == "vote" or a.after == "timeout" or a.after == "reply", 'after: expected "vote", "timeout" or "reply"')
    local victim = a.after == "reply" and peer_of(c, c:leader(c.view)) or peer_of(c, c.traitors[1], 2)
    cuts.read_points(c, victim, { victim })
    if a.after == "reply" then return cuts.start(c, { victim }) end
    amnesia.start(c, a, hooks)
  end,
  on_message = function(c, m, a)
    if a.after == "reply" then return cuts.on_message(c, m) end
    if m.kind ~= "reply" and not c.state.is_inside_only then return amnesia.on_message(c, m, a) end
  end,
  on_decide = function(c, e, a)
    if a.after == "reply" then return cuts.on_decide(c, e) end
    if c.state.inside then c.state.inside:handle_decision(c, e) end
  end,
  on_write = cuts.on_write,
  on_end = function(c)
    amnesia.on_end(c)
    cuts.report(c)
  end,
}
