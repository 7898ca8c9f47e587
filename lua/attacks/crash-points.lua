local Tries = require "experiment.tries"
local Walk = schedule.use "crash_walk"

local function note_decision(c, e) c.state.walk.survey:note_decision(c, e) end

return attack "crash-points" {
  summary = "One replica after another is killed or loses power just before and just after each distinct write, sync "
    .. "and renaming. It must start again, keep its promises and catch up. Needs --world virtual.",
  source = "Pillai et al., All file systems are not created equal, OSDI'14; Mohan et al., Finding crash-consistency "
    .. "bugs with bounded black-box crash testing, OSDI'18",
  tags = { "safety", "durability", "operations", "disk", "machine", "walk" },
  kinds = "all",
  args = Tries.add_args {
    only = { "", 'try only the crashes whose names contain this text, such as "recovery" or "wal"' },
    skip = { "", "leave out the crashes whose names contain this text; `skipped` in result.json lists them" },
    every = { false, "also try the crashes that leave the same state as another one" },
    patience = { 20, "how many decisions the walk waits for a new or a rare point", min = 2 },
  },
  expect = { safety = true, liveness = true },
  phases = { before = 1, during = 0.1, after = 0.5 },
  brief = true,
  verdict = "violated  crashes  replica 2 cannot start after it lost power just after its write to data/journal",

  processes = function() return { "watch_writes", "kill", "power_off", "restart" } end,
  on_start = function(c, a) c.state.walk = Walk.new(c, Tries.new(a)) end,
  run = function(c) c.state.walk:run(c) end,
  on_write = function(c, e) c.state.walk:handle_point(c, e) end,
  on_message = function(c, m) return c.state.walk:handle_message(c, m) end,
  on_decide = note_decision,
  on_transfer = note_decision,
  on_end = function(c)
    c.state.walk:report(c)
    c.state.walk:report_tries(c)
  end,
}
