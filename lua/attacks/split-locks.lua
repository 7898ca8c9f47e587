local locks = schedule.use "locks"

-- Once the held messages are delivered, the oracles keep the attack up until the cluster decides or their bound is over.
local function follow(c)
  local s = c.state.split
  if s.down then premise_shown(c, "%s", s.outcome) elseif s.outcome ~= c.state.outcome then premise_open(c, "%s", s.outcome) end
  if s.due ~= c.state.due then c:prolong(s.due and math.min(s.due - c.now, 3600) or c.view_timeout) end
  c.state.outcome, c.state.due = s.outcome, s.due
end

return attack "split-locks" {
  summary   = "turncoat holds votes back so that correct replicas prepare different values in two rounds. Then f "
    .. "other replicas crash.",
  source    = "Saltini and Hyland-Wood, Correctness Analysis of IBFT, arXiv 1901.07160",
  tags      = { "liveness", "selective" },
  kinds     = { "propose", "vote", "view_change" },
  needs     = { "rules ibft or commit votes", "rounds", "two phases" },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  bounded-recovery  a later proposal repeats the value of round 1, and all prepare it",
  processes = function() return { "kill" } end,

  on_start = function(c)
    c.state.split = locks.begin(c)
    local can, why = locks.can(c)
    if not can then c.state.split = { outcome = "the locks cannot be split: " .. why } end
    follow(c)
  end,

  on_message = function(c, m)
    local action = locks.handle_message(c, c.state.split, m)
    follow(c)
    return action
  end,

  on_end = function(c) locks.finish(c, c.state.split) end,
}
