local lone = attack.use "lone"

local function report(c, s)
  lone.check(c, s)
  if s.verdict ~= nil or s.request and not s.must_forward then
    premise_shown(c, "%s", s.outcome)
  else
    premise_open(c, "%s", s.outcome)
  end
  c:finish()
end

-- It must have caught up, or its request would wait for that.
local function restart_replica(c, id)
  local seconds = c.start_time + 2 * c.recovery_bound
  c:prolong(seconds + 1)
  c:restart(id)
  local peer = peer_of(c, id)
  local sequence = c:await(function() return c:decided(peer) end, c.recovery_bound) or 0
  c:await(function() return (c:decided(id) or 0) > sequence + 1 end, seconds - c.recovery_bound)
end

return attack "lone-request" {
  summary = "A request reaches only one backup: each in turn under a steady leader, and then one just before a view change.",
  source = "Castro and Liskov, Practical Byzantine Fault Tolerance, OSDI'99",
  tags = { "liveness", "selective" },
  kinds = "all",
  args = {
    forwards = { false, "your backups promise to get each request served, even if its client never repeats it" },
    restart = { -1, "a replica that restarts before the first request, or -1 for none", min = -1, replica = true },
  },
  processes = function() return {} end,
  expect = { safety = true, liveness = true },
  verdict = "holds  checks  the backup forwards both requests, and they are decided",

  run = function(c, a)
    premise_open(c, "the attack ended before it was known whether the request is served")
    if a.restart >= 0 then restart_replica(c, a.restart) end
    c.state.lone = lone.begin(c, a.forwards, report, true)
    c:prolong(math.min(c.n * lone.patience(c), 3600))
  end,

  on_message = function(c, m) return c.state.lone and lone.handle_message(c, c.state.lone, m) end,

  on_decide = function(c, e)
    if e.first and c.state.lone then lone.handle_decision(c, c.state.lone) end
  end,

  on_end = function(c)
    if c.state.lone then lone.finish(c, c.state.lone) end
  end,
}
