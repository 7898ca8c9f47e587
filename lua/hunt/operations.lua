-- The strategy operations: each run has one incident of incidents.lua, and often other faults beside it.
--
-- The kind of incident follows from the number of the run, because some kinds must be known before the cluster starts.

local TURNS = { "power_off", "damage", "join", "upgrade", "requests", "wrong_time", "outage", "restore", "power_off", "fail_sync",
                "join", "damage", "upgrade", "power_off", "requests", "power_off", "exhaust" }
local LATE_TURN = 3 -- in which the replica that joins has not started with the others
-- Swarm draws only the incidents that any replica with a disk must bear. These runs are no part of its sweep.
local SWARM_PERIOD, SWARM_FIRST = 32, 10
local SWARM_TURNS = { [SWARM_FIRST] = "power_off", [18] = "upgrade", [26] = "power_off" }
local SUBSTITUTES = { "damage", "restore", "join", "upgrade" } -- which need nothing before the start

---@class Incident
---@field [1] string its kind
---@field late boolean?
---@field is_total boolean? all replicas lose all unsynced data, which shows a missing fsync soonest

local NETWORK = { "drop", "delay", "hold", "reorder" }
local ANY = { "drop", "delay", "hold", "cut", "kill", "down", "equivocate", "double_vote", "stale", "replay" }
-- A replica that has lost its votes or has a wrong clock counts as faulty, so it leaves no room for a traitor.
local BESIDE = { power_off = ANY, fail_sync = ANY, upgrade = ANY, damage = NETWORK, restore = NETWORK, join = NETWORK,
                 requests = { "delay", "cut" }, wrong_time = NETWORK }

local operations = { needs = {}, uses = {} }

for name in pairs(schedule.use "incidents") do table.insert(operations.needs, name) end

---The incident of a drawn run, as far as it is known before the cluster starts.
---@param draw { strategy: string?, run: integer? }
---@return Incident? incident
function operations.foresee(draw)
  if draw.strategy == "operations" then
    local turn = draw.run % #TURNS + 1
    return { TURNS[turn], late = turn == LATE_TURN, is_total = draw.run == 0 }
  end
  local name = draw.strategy == "swarm" and SWARM_TURNS[draw.run % SWARM_PERIOD]
  return name and { name, is_total = draw.run == SWARM_FIRST } or nil
end

local function add_false_history(d, joiner)
  local by = d.c:traitor(peer_of(d.c, joiner))
  for _, row in ipairs(by ~= joiner and d.cast.types or {}) do
    if row.kind == "sync" and d.r:chance(0.5) then
      d:add("set", { by = by, type = row.name, to = joiner, at = { kind = "sync", from = joiner }, lasts = d.cast.time(d.r, { 2 }) })
    end
  end
end

---Adds the incident and the faults beside it.
---@param d Draft
---@param incident Incident
---@return boolean is_added false if the cluster cannot have it
function operations.add(d, incident)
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
