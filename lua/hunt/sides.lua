-- Which runs have a fault of a side service or a new address (incidents.lua). They take the place of other runs only
-- where the cluster can have such a fault, so that all other clusters get the same schedules from a seed.

local KINDS = { "kill_side", "cut_side", "move", "pause_side" }
local OPERATIONS_PERIOD, OPERATIONS_TURNS = 18, { [8] = 0, [10] = 1, [11] = 2, [12] = 3 } -- each has an earlier like it
local SWARM_FIRST, SWARM_PERIOD = 6, 8 -- the runs that have no other plan; after a round of KINDS, every second one

local sides = {}

---@param offered OfferedRun
---@return integer? turn counts these runs from 0; nil if this is none
local function find_turn(offered)
  if offered.strategy == "operations" then
    local turn = OPERATIONS_TURNS[offered.run % OPERATIONS_PERIOD]
    return turn and offered.run // OPERATIONS_PERIOD * #KINDS + turn
  end
  if offered.strategy ~= "swarm" or offered.run % SWARM_PERIOD ~= SWARM_FIRST then return nil end
  local slot = offered.run // SWARM_PERIOD
  if slot < #KINDS then return slot end
  return slot % 2 == 0 and (slot + #KINDS) // 2 or nil
end

---@param d Draft
---@param offered OfferedRun
---@return boolean is_added
function sides.add(d, offered)
  local turn, able = find_turn(offered), {}
  for _, name in ipairs(KINDS) do
    able[#able + 1] = d.able[name] and name or nil
  end
  if not turn or #able == 0 or not d:add(able[turn % #able + 1]) then return false end
  if turn >= #able then d:add_some({ "drop", "delay", "hold", "cut", "kill" }, d.r:pick { 0, 1, 1, 2 }) end
  return true
end

return sides
