local Tries = require "experiment.tries"
local cuts = schedule.use "power_cuts"

return attack "blackout" {
  summary  = "All replicas lose power at once, just after a reply or a decision, and then inside the writes of one. They must "
    .. "start again and keep what they have acknowledged. Needs --world virtual.",
  source   = "Alagappan et al., Correlated crash vulnerabilities, OSDI'16",
  tags     = { "durability", "operations", "disk", "machine", "walk" },
  needs    = { "stored votes" },
  kinds    = "all",
  args     = Tries.add_args {
    lose  = { "", "which unsynced data is lost: \"all\", \"suffix\" or \"torn\". By default all at first, and then the seed decides" },
    down  = { 0.1, "how long the replicas stay down, in seconds", min = 0 },
    times = { 2, "how many times the replicas lose power", min = 1 },
    inside = { true, "they lose power as many more times inside the writes of one of them" },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  durability  8 restarts, 412 acknowledged operations",

  processes = function() return { "power_off", "restart", "watch_writes" } end,
  on_start = function(c)
    cuts.read_points(c, peer_of(c, c:leader(c.view)), c.replicas)
    cuts.start(c, c.replicas)
  end,
  on_message = cuts.on_message,
  on_decide = cuts.on_decide,
  on_write = cuts.on_write,
  on_end = cuts.report,
}
