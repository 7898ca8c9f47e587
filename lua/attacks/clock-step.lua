return attack "clock-step" {
  summary  = "One replica's wall clock repeatedly jumps to a wrong time and back. Needs --world virtual.",
  source   = "Jepsen, jepsen/nemesis/time.clj (bump and strobe)",
  tags     = { "liveness", "clock", "machine" },
  args     = {
    victim = { -1, "the affected replica (-1: the leader)" },
    by     = { -60.0, "how far the clock jumps, in seconds. A negative number sets "
      .. "it back", min = -630720000, max = 630720000 },
    every  = { 1.0, "the mean time between two jumps, in seconds", min = 0.001 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  replica-progress  no correct replica fell behind in deciding or voting",

  on_start = function(c, a)
    local victim = a.victim >= 0 and a.victim or c:leader(c.view)
    local steps = 0
    local function step()
      steps = steps + 1
      c:step_clock(victim, steps % 2 == 1 and a.by or -a.by)
      c:after(a.every * (0.5 + c:random(steps)), step)
    end
    step()
    c:note(("the wall clock of replica %d jumps by %g s"):format(victim, a.by))
  end,
}
