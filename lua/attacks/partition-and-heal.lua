local Batch, Tries = require "experiment.batch", require "experiment.tries"

local PARTITIONS_SECONDS = 6 -- of partitions at arbitrary moments, before those at steps

local function cut(c, a)
  local s = c.state
  if s.is_at_steps then return end
  s.round = s.round + 1
  local side = c:split(c.replicas, a.share, s.round)
  local left, right = {}, {}
  for _, id in ipairs(c.replicas) do
    table.insert(side[id] and left or right, id)
  end
  if #left == 0 or #right == 0 then return c:note("a partition needs two sides: choose another share") end
  c:partition{ left, right }
  c:after(a.cut, function(c, a)
    c:heal()
    c:after(a.healed, cut)
  end)
end

local function is_selected(cell)
  return (cell.state.name == "steady" or cell.state.name == "lost") and not cell.lie
    and (not cell.incident or cell.incident.name == "cut-half")
end

-- A partition at an arbitrary moment hardly ever falls into a view change. Waiting for each step is free only in virtual
-- time.
local function cut_at_steps(c, a)
  local s = c.state
  if not a.at_steps or Batch.find_obstacle(c) or not c:can "skew" then return end
  local period = a.cut + a.healed
  local seconds = period * math.max(2, PARTITIONS_SECONDS // period)
  c:prolong(seconds + 0.1, true)
  c:await(seconds - a.healed / 2)
  s.is_at_steps = true
  c:await(a.healed / 2 + 0.01)
  s.batch = Batch.new(c, Tries.new(), { is_whole = true, selects = is_selected })
  s.batch:run()
  s.is_at_steps = s.batch.is_spent
  c:prolong(0)
  c:after(a.healed, cut)
end

return attack "partition-and-heal" {
  summary  = "The network repeatedly splits the replicas into two groups and heals. The groups are chosen anew each "
    .. "time.",
  source   = "Gilbert & Lynch 2002; fabric issue 1917 (a view change that never ended after a partition)",
  tags     = { "liveness", "safety", "network" },
  args     = {
    share  = { 1/2, "share of the replicas on one side, 0 to 1", min = 0, max = 1 },
    cut    = { 0.8, "seconds that a partition lasts", min = 0, timers = 1.6 },
    healed = { 1.2, "seconds between two partitions", min = 0, timers = 2.4 },
    at_steps = { true, "in virtual time, then cut half of the replicas off at each protocol step of a decision and of a view change" },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  first decision 0.6 s after the last partition healed",

  on_start = function(c, a)
    c.state.round = 0
    cut(c, a)
  end,
  run = cut_at_steps,
  on_end = function(c)
    if c.state.batch then c.state.batch:report() end
  end,
}
