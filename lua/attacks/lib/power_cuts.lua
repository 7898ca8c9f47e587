-- The handlers of the attacks blackout and power-loss that cut the power just after a reply. If no reply passes
-- turncoat, a decision stands for it. The attack has the arguments lose, down, times and inside.
local Tries = require "experiment.tries"
local cuts = {}

local RESTED = 2 -- sequence numbers that a victim decides before its power is cut
-- The names of two points: the losses after a message or a decision, and all those inside writes.
local BETWEEN, INSIDE = "a loss of power between writes", "the losses of power inside writes"

---Cuts the power now. Unless the argument `lose` says otherwise, the first cut loses all unsynced data.
---@param c table the context
---@param victims integer[]
function cuts.power_off(c, victims)
  local s = c.state
  s.cuts = (s.cuts or 0) + 1
  if s.tries then s.tries:make(c, BETWEEN) end
  for _, id in ipairs(victims) do
    c:power_off(id, c.args.lose == "" and s.cuts == 1 and "all" or c.args.lose)
  end
end

---Lets a loss inside a replica's writes come next, unless the user wants none. See write_cuts.lua for the arguments.
---@param c table the context
---@param node integer
---@param victims integer[]
---@param seconds number
---@param is_free fun(): boolean
function cuts.go_inside(c, node, victims, seconds, is_free)
  local s = c.state
  local tries = s.tries or Tries.new()
  if not c.args.inside or #tries.names == 1 and tries:is_wanted(BETWEEN) then return end
  s.inside = s.inside or schedule.use "write_cuts".start(c, node, victims, is_free, tries, tries:is_wanted(INSIDE))
  s.inside:take_turn(c, seconds)
end

---Call it first in an attack with the arguments `point` and `cells`. If these leave only losses inside writes, it
---starts those, and sets c.state.is_inside_only.
---@param c table the context
---@param node integer whose writes count then
---@param victims integer[]
function cuts.read_points(c, node, victims)
  local s = c.state
  s.tries = Tries.new(c.args)
  s.is_inside_only = not s.tries:is_wanted(BETWEEN)
  if not s.is_inside_only then return end
  premise_shown(c, "only losses of power inside writes were left to try")
  cuts.go_inside(c, node, victims, 0, function() return true end)
end

---@param c table the context
function cuts.report(c)
  local s, tries = c.state, c.state.tries
  local has_list = s.inside and s.inside:has_list()
  if has_list then tries:settle(INSIDE, "done") end
  local is_finished = not c.args.inside or s.inside and s.inside.left == 0 and not tries.has_crash
  if is_finished or tries.is_aimed or #tries.names == 1 and tries:is_wanted(BETWEEN) then return tries:report(c) end
  local rest = {}
  if tries:is_wanted(INSIDE) then rest = has_list and s.inside:list_rest(c) or { { name = INSIDE } } end
  if s.cuts and s.cuts < c.args.times then tries:settle(BETWEEN, nil) end
  tries:blame_latest()
  if tries:is_wanted(BETWEEN) and not tries:is_tried(BETWEEN) then table.insert(rest, { name = BETWEEN }) end
  tries:report(c, rest)
end

---@param c table the context
---@return boolean
function cuts.is_inside(c) return c.state.inside and c.state.inside.has_turn or false end

---@param c table the context
---@param e table the event
function cuts.on_write(c, e) c.state.inside:handle_point(c, e) end

-- A client accepts a result from f + 1 replicas.
local function count_witness(c, key, replica, what)
  local s = c.state
  if not s.is_rested[replica] or s.cuts == c.args.times or s.is_inside_only then return end
  local witnesses = s.witnesses[key] or { count = 0 }
  s.witnesses[key] = witnesses
  witnesses.count, witnesses[replica] = witnesses.count + (witnesses[replica] and 0 or 1), true
  if witnesses.count < math.min(c.f + 1, #s.victims) then return end
  s.is_rested, s.witnesses, s.base = {}, {}, s.highest
  cuts.power_off(c, s.victims)
  premise_shown(c, "%s lost power just after a %s", #s.victims == 1 and "replica " .. replica or "all replicas", what)
  s.is_down = true
  c:after(c.args.down, function()
    s.is_down = false
    for _, id in ipairs(s.victims) do
      c:restart(id)
    end
    if s.cuts == c.args.times then cuts.go_inside(c, replica, s.victims, 0, function() return true end) end
  end)
end

---@param c table the context
---@param victims integer[] one replica, or all
function cuts.start(c, victims)
  local s = c.state
  s.victims, s.is_rested, s.witnesses, s.highest = victims, {}, {}, 0
  premise_open(c, "no victim replied or decided often enough to lose its power")
end

---@param c table the context
---@param m table a message
function cuts.on_message(c, m)
  if m.kind ~= "reply" then return end
  c.state.has_replies = true
  count_witness(c, "client " .. m.to, m.from, "reply")
end

---@param c table the context
---@param e table the event
function cuts.on_decide(c, e)
  local s = c.state
  if s.inside then s.inside:handle_decision(c, e) end
  s.highest, s.base = math.max(s.highest, e.sequence), s.base or e.sequence - 1
  if s.is_down or (#s.victims == 1 and e.node ~= s.victims[1]) then return end
  s.is_rested[e.node] = e.sequence >= s.base + RESTED
  if not s.has_replies then count_witness(c, e.sequence, e.node, "decision") end
end

return cuts
