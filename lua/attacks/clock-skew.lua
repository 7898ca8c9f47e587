return attack "clock-skew" {
  summary  = "One replica's clock shows the wrong time, and runs too fast or too slowly. Needs --world virtual.",
  source   = "Jepsen, jepsen/faketime.clj (a clock with an offset and a rate)",
  tags     = { "liveness", "clock", "machine" },
  args     = {
    victim = { -1, "the affected replica (-1: the leader)" },
    offset = { 1.0, "how far the replica's wall clock is ahead, in seconds. A negative number sets "
      .. "it behind", min = -630720000, max = 630720000 },
    rate   = { 1.5, "the speed of the replica's clocks and timers (1: normal speed)", min = 0.01, max = 100 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  the replica with the wrong clock decides as the others do",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    c:skew(victim, a.offset, a.rate)
    c:note(("the clock of replica %d is off by %g s, and runs at %g times the true speed"):format(victim, a.offset, a.rate))
  end,
}
