-- Faults name replicas by their numbers, but mean their roles: the leader, the next leader, and so on. In a long life
-- the leader moves on, so faults are renamed between a fresh cluster and the present one.

local lists = require "lists"

local roles = {}

local REPLICA_KEYS = { by = true, node = true, from = true, to = true, except = true, sees = true }

---@param c table the context
---@return integer[] leaders of the present view and the n - 1 next ones
function roles.list(c)
  local leaders = {}
  for ahead = 0, c.n - 1 do
    leaders[ahead + 1] = c:leader(c.view + ahead)
  end
  return leaders
end

---@param from integer[] of roles.list
---@param to integer[] likewise
---@return table<integer, integer> names for each replica, the one that has its role in `to`; empty unless leaders
---  simply take turns
function roles.match(from, to)
  local names, is_named = {}, {}
  for ahead, id in ipairs(from) do
    if names[id] or is_named[to[ahead]] then return {} end
    names[id], is_named[to[ahead]] = to[ahead], true
  end
  return names
end

local function rename_value(value, names)
  if type(value) ~= "table" then return names[value] or value end
  return lists.map(value, function(id) return names[id] or id end)
end

local function rename_fault(f, names)
  local copy = {}
  for key, value in pairs(f) do
    local is_event = (key == "at" or key == "ends") and type(value) == "table"
    copy[key] = REPLICA_KEYS[key] and rename_value(value, names) or is_event and rename_fault(value, names) or value
  end
  return copy
end

---@param faults table[]
---@param names table<integer, integer> replicas that it lacks keep their numbers
---@return table[] copies
function roles.rename(faults, names)
  return lists.map(faults, function(f) return rename_fault(f, names) end)
end

return roles
