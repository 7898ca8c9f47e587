return attack "false-measurements" {
  summary   = "f traitors report false decision times, to mislead replicas that adapt their timeouts to shared "
    .. "measurements.",
  source    = "Amir et al., Prime, DSN'08 (replicas share their measurements)",
  tags      = { "performance", "liveness" },
  needs     = { "family timers" },
  kinds     = { "other" },
  args      = { seconds = { 3600.0, "the time that the traitors report, in seconds", min = 0, max = 1e6 } },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  timers-return  the median of the measurements stays among those of correct replicas",

  traitors = function(c) return { table.unpack(c:backups(0), 1, c.f) } end,

  on_start = function(c) premise_open(c, "no traitor sent a message `measurement`") end,

  on_message = by_signer(function(c, m, a)
    if m.type ~= "measurement" or not c:is_traitor(m.from) then return end
    premise_shown(c, "replica %d reported %g s for a height", m.from, a.seconds)
    return replace(assert(m:with { microseconds = math.floor(a.seconds * 1e6) }):sign(m.from), "a false measurement")
  end),
}
