-- One backup hears nothing while the others execute three requests. It must then get what it has missed, from their
-- old messages or from their state. If the protocol has checkpoints, it may wait for the next one.
local applies = require "conformance.lib.applies"
local losses = require "conformance.lib.losses"
local quorums = require "conformance.lib.quorums"

return attack "pbft-catch-up" {
  summary = "A backup that has missed three sequence numbers catches up.",
  source = "Castro and Liskov, OSDI'99, section 4.3",
  tags = { "conformance" },
  needs = { "rules pbft", "catch-up" },
  phases = { before = 0.1, during = 0.1, after = 0.1 },
  brief = true,
  run = function(c)
    local behind = quorums.spare(c, c:others(c:leader(0), c:leader(1)))[1]
    c:drop { to = behind }
    c:given { "decide", sequence = 2 }
    losses.heal(c, behind)
    local caught_up = { "decide", sequence = { min = 2 }, by = behind, timeout = c.recovery_bound }
    if applies.has_kind(c, "checkpoint") and not c:await(caught_up) then
      c:given { "checkpoint", sequence = "any", by = c:others(behind), within = math.min(256 * c.view_timeout, 1800) }
      c:must { "decide", sequence = "any", by = behind }
    else
      c:must { "decide", sequence = { min = 2 }, by = behind }
    end
  end,
}
