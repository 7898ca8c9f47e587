-- The strategy operations: each run has one incident of incidents.lua, and often other faults beside it.
--
-- The kind of incident follows from the number of the run, because some kinds must be known before the cluster starts.

local lists = require "lists"

local TURNS = {
  "power_off",
  "damage",
  "join",
  "upgrade",
  "requests",
  "wrong_time",
  "outage",
  "restore",
  "power_off",
  "fail_sync",
  "join",
  "damage",
  "upgrade",
  "power_off",
  "requests",
  "power_off",
  "exhaust",
  "fill_disk",
}
local LATE_TURN = 3 -- in which the replica that joins has not started with the others
-- One of every eight runs of swarm has an incident. The cheap ones, and those that any replica must bear, come more
-- often. Each kind has a turn within 200 runs.
local SWARM_PERIOD, SWARM_FIRST = 8, 10
-- "late" is a join of a replica that has not started with the others, and "pair" a loss of power at an event of
-- pairs.lua.
local SWARM_TURNS = {
  "power_off",
  "upgrade",
  "power_off",
  "join",
  "fail_sync",
  "pair",
  "damage",
  "fill_disk",
  "power_off",
  "pair",
  "late",
  "power_off",
  "pair",
  "wrong_time",
  "restore",
  "requests",
  "fail_sync",
  "power_off",
  "pair",
  "damage",
  "power_off",
  "pair",
  "exhaust",
  "outage",
  "power_off",
  "pair",
  "fill_disk",
  "power_off",
  "pair",
  "join",
  "restore",
  "upgrade",
}
local SWARM_KINDS = { late = "join", pair = "power_off" }
local SUBSTITUTES = { "damage", "restore", "join", "upgrade" } -- which need nothing before the start
-- Faults of side services and new addresses take the place of other runs, where the cluster can have them. In
-- operations these are turns that repeat an earlier kind. In swarm they are those without another plan.
local SIDES = { "kill_side", "cut_side", "move", "pause_side" }
local SIDE_TURNS, SWARM_SIDE = { [8] = 0, [10] = 1, [11] = 2, [12] = 3 }, 6

---@class Incident
---@field [1] string its kind
---@field is_foreseen true
---@field late boolean?
---@field pair integer? the turn for pairs.lua, which chooses the event and the way in which the power is cut
---@field is_total boolean? all replicas lose all unsynced data, which shows a missing fsync soonest

local NETWORK = { "drop", "delay", "hold", "reorder" }
local ANY = { "drop", "delay", "hold", "cut", "kill", "down", "equivocate", "double_vote", "stale", "replay" }
-- A replica that has lost its votes or has a wrong clock counts as faulty, so it leaves no room for a traitor.
local BESIDE = {
  power_off = ANY,
  fail_sync = ANY,
  fill_disk = ANY,
  upgrade = ANY,
  damage = NETWORK,
  restore = NETWORK,
  join = NETWORK,
  requests = { "delay", "cut" },
  wrong_time = NETWORK,
}

local operations = { needs = lists.keys(schedule.use "incidents"), uses = {} }

---The incident of a drawn run, as far as it is known before the cluster starts.
---@param draw OfferedRun
---@return Incident? incident
function operations.foresee(draw)
  if draw.strategy == "operations" then
    local turn = draw.run % #TURNS + 1
    return { TURNS[turn], is_foreseen = true, late = turn == LATE_TURN, is_total = draw.run == 0 }
  end
  local later = draw.run - SWARM_FIRST
  if draw.strategy ~= "swarm" or not draw.has_processes or later < 0 or later % SWARM_PERIOD ~= 0 then return nil end
  local name = SWARM_TURNS[later // SWARM_PERIOD % #SWARM_TURNS + 1]
  return {
    SWARM_KINDS[name] or name,
    is_foreseen = true,
    late = name == "late",
    is_total = later == 0,
    pair = name == "pair" and later // SWARM_PERIOD or nil,
  }
end

local function add_false_history(d, joiner)
  local by = d.c:traitor(peer_of(d.c, joiner))
  for _, row in ipairs(by ~= joiner and d.cast.types or {}) do
    if row.kind == "sync" and d.r:chance(0.5) then
      d:add("set", {
        by = by,
        type = row.name,
        to = joiner,
        at = { kind = "sync", from = joiner },
        lasts = d.cast.time(d.r, { 2 }),
      })
    end
  end
end

---After a round of SIDES, swarm gives them only every second of their runs.
---@return integer? turn counts these runs from 0; nil if this is none
local function find_side_turn(offered)
  local turn, slot = SIDE_TURNS[offered.run % #TURNS], offered.run // SWARM_PERIOD
  if offered.strategy == "operations" then return turn and offered.run // #TURNS * #SIDES + turn end
  if offered.strategy ~= "swarm" or offered.run % SWARM_PERIOD ~= SWARM_SIDE then return nil end
  return slot < #SIDES and slot or slot % 2 == 0 and (slot + #SIDES) // 2 or nil
end

---Adds the incident of a run, and the faults beside it.
---@param d Draft
---@param offered OfferedRun
---@return boolean is_added false if the run has none, or the cluster cannot have it
function operations.add(d, offered)
  local turn, sides = find_side_turn(offered), lists.filter(SIDES, function(name) return d.able[name] end)
  if turn and sides[1] then
    d:add(sides[turn % #sides + 1])
    if turn >= #sides then d:add_some({ "drop", "delay", "hold", "cut", "kill" }, d.r:pick { 0, 1, 1, 2 }) end
    return true
  end
  local incident = operations.foresee(offered)
  if not incident then return false end
  if incident.pair and schedule.use "pairs".draw(d, incident.pair) then return true end
  local f = d:add(incident[1])
  if not f then return false end
  if incident.is_total then
    f.node, f.how = d.c.replicas, "all"
  elseif incident.late then
    f.node, f.late = d.c.n - 1, true
    if d.r:chance(0.5) then add_false_history(d, f.node) end
  else
    d:add_some(BESIDE[f[1]] or {}, d.r:pick { 0, 1, 1, 2 })
  end
  return true
end

---For a turn whose incident the cluster cannot have.
---@param d Draft
function operations.draw(d)
  d:add_some(SUBSTITUTES, 1)
  d:add_some({ "burst", table.unpack(NETWORK) }, d.r:int(0, 2))
end

return operations
