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

  run = function(c, a)
    if not pcall(c.matcher, c, { "measurement" }) then return premise_open(c, "the protocol has no `measurement`") end
    c:forge({ "measurement", by = c.traitors }, function(m)
      return assert(m:with { microseconds = math.floor(a.seconds * 1e6) }):sign(m.from)
    end)
  end,
}
