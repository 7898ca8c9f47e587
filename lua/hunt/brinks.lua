-- The strategy brink. An experiment disturbs one step, and then lets the cluster recover. This strategy disturbs the
-- next steps as well, so a replica meets them with what the first disturbance has left behind. It needs no table of
-- states, because a step that is held long enough brings about the next view.
local lists = require "lists"

-- Multiples of the view timer: no timer expires, that of a step may, and the view ends.
local HOLDS = { 0.1, 0.1, 0.6, 1.5 }
local RECOVERY_KINDS = { "view_change", "new_view", "certificate" }
local RECOVERY_SHARE = 0.3 -- of the later moves, if the protocol has such steps
local LIE_SHARE, ASSEMBLING_SHARE = 0.75, 0.4

---@alias BrinkKeys table<string, any> of a fault, apart from its kind and its event

---@class BrinkStep an event of a schedule
---@field kind string
---@field phase? string
---@field nth integer

---@param d Draft
---@param place integer counts the steps of the normal case from 0, over all views and heights
---@return BrinkStep
local function make_step(d, place)
  local count = #d.cast.phases + 1
  local phase = d.cast.phases[place % count]
  return { kind = phase and "vote" or "propose", phase = phase ~= "" and phase or nil, nth = place // count + 1 }
end

---@param d Draft
---@return integer[] replicas all correct ones, one of them, or some
local function draw_receivers(d)
  local correct = d.c:others(d.cast.traitor)
  local which = d.r:weighted { all = 6, one = 2.5, some = 1.5 }
  if which == "one" then return { d.r:pick(correct) } end
  return which == "some" and d.r:subset(correct) or correct
end

---Adds a fault that begins with the step, and lasts for just this time.
---@param d Draft
---@param name string
---@param step BrinkStep
---@param f BrinkKeys
local function add_at(d, name, step, f)
  local wait, lasts = f.wait, f.lasts
  if d:add(name, f) then
    f.at, f.wait, f.lasts, f.ends = step, wait, lasts, nil
  end
end

---@param d Draft
---@param step BrinkStep
---@param to integer[]
---@param lasts number
local function add_lie(d, step, to, lasts)
  local r, f = d.r, { to = to, lasts = lasts }
  if step.kind == "vote" then
    f.phase, f.value = step.phase, d.c.rules and d.c.rules.rounds and r:pick { "nil", "other" } or "other"
    add_at(d, "double_vote", step, f)
  elseif step.kind == "propose" and d.c.catches_up then -- else a replica that gets the other value stays behind
    f.to = r:subset(to)
    add_at(d, "equivocate", step, f)
  elseif step.kind == "view_change" then
    f.what, f.hide = step.kind, r:chance(0.5) or nil
    add_at(d, "stale", step, f)
  end
end

---@alias BrinkMove fun(d: Draft, step: BrinkStep)

---@type table<string, BrinkMove>
local moves = {}

---The lie comes first in the schedule, so that the brink neither counts nor holds it.
---@type BrinkMove
function moves.late(d, step)
  local to, lasts = draw_receivers(d), d.cast.time(d.r, HOLDS)
  if d.r:chance(LIE_SHARE) then add_lie(d, step, to, lasts) end
  add_at(d, "brink", step, { to = to, lasts = lasts })
end

---@type BrinkMove
function moves.timer(d, step)
  local f = { to = draw_receivers(d), timer = d.cast.time(d.r, { 0.2, 0.8 }), lasts = d.cast.time(d.r, { 2 }) }
  add_at(d, "brink", step, f)
end

---@type BrinkMove
function moves.restart(d, step)
  if not d.c.catches_up then return end -- it would never get what it has missed
  local node = d.r:chance(0.4) and d.c.replicas or draw_receivers(d)
  local wait = d.cast.time(d.r, { 0.05, 0.3 })
  add_at(d, "brink", step, { lasts = 2 * wait })
  add_at(d, "kill", step, { node = node, wait = wait, lasts = d.cast.time(d.r, { 0.02, 0.3 }) })
end

---@type BrinkMove
function moves.deafen(d, step)
  add_at(d, "hold", step, { to = d.r:pick(d.c:others(d.cast.traitor)), lasts = d.cast.time(d.r, { 0.6, 1.5 }) })
end

---From then on the cluster needs each correct replica.
---@type BrinkMove
function moves.stop(d, step)
  if d.c.f > 0 then add_at(d, "drop", step, { by = d.cast.traitor }) end
end

local FIRST_MOVES = { late = 6, timer = 1, restart = 0.5, deafen = 1.5 }
local LATER_MOVES = { late = 6, timer = 1, restart = 1.5, deafen = 1, stop = 2 }

---@param d Draft
---@param place integer
local function add_later_move(d, place)
  local kinds = lists.filter(RECOVERY_KINDS, function(name) return d.cast.has[name] end)
  local is_recovery = kinds[1] and d.r:chance(RECOVERY_SHARE)
  local step = is_recovery and { kind = d.r:pick(kinds), nth = d.r:pick { 1, 1, 2 } } or make_step(d, place)
  moves[d.r:weighted(LATER_MOVES)](d, step)
end

---@type Strategy
local strategy = {
  needs = { "brink" },
  uses = { "double_vote", "equivocate", "stale", "assemble", "kill" },
  draw = function(d)
    local r, count = d.r, #d.cast.phases + 1
    local place = r:int(0, count - 1)
    if r:chance(ASSEMBLING_SHARE) then d:add("assemble", { at = 0 }) end
    moves[r:weighted(FIRST_MOVES)](d, make_step(d, place))
    for _ = 1, r:int(1, 3) do
      place = place + r:int(1, count)
      add_later_move(d, place)
    end
  end,
  vary = function(d)
    if d.faults[3] and d.r:chance(0.5) then table.remove(d.faults, d.r:int(1, #d.faults)) end
    add_later_move(d, d.r:int(0, 3 * (#d.cast.phases + 1) - 1))
  end,
}

return strategy
