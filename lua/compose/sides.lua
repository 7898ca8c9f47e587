-- Finds the side services: containers that belong to one node, such as its application, signer or database.
--
-- A container belongs to a node if one of the TIES joins it to that node alone, or to that node's side services. Unless
-- it shares the node's network, another node must have a namesake of it. A single database stays a shared service.
local host = ...
local mentions, roles = host.import("mentions"), host.import("roles")
local lists = require "lists"

local sides = {}
local SIDES_MAX, CHAIN_MAX = 16, 3

local function depends(user, other) return user.service.depends_on[other.service.name] end
local function needs(user, other) return depends(user, other) or user.mentions[other.name] end
local function shares_network(side, part) return side.service.network_of == part.service.name end

-- Their configuration is in a file that all share, or in none that turncoat reads.
local function has_same_number(side, part)
  local number = side.name:match("%d+")
  local is_client = needs(side, part) and not needs(part, side)
  return number and number == part.name:match("%d+") and not is_client and not part.owner
end

-- The strongest comes first.
local TIES = {
  shares_network,
  function(side, part) return depends(part, side) end,
  function(side, part) return part.mentions[side.name] end,
  function(side, part) return side.mentions[part.name] end,
  depends,
  function(side, part) return roles.shares_mount(side, part, 2) end,
  has_same_number,
}

local function list_parts(node) return { node, table.unpack(node.sides) } end

local function has_part(node, fits) return lists.any(node.sides, fits) or fits(node) end

local function find_owner(plan, side)
  for _, is_tied in ipairs(TIES) do
    local function fits(part) return is_tied(side, part) end
    local owners = lists.filter(plan.nodes, function(node) return has_part(node, fits) end)
    if #owners == 1 then return owners[1], is_tied end
  end
end

local function is_needed(side, owner)
  return has_part(owner, function(part) return part ~= side and needs(part, side) end)
end

-- It would share its node's ports, and start after all steps of the set-up.
local function can_join(plan, side, owner)
  if side.service.lacks or side.is_like_setup or #owner.sides == SIDES_MAX then return false end
  for _, other in ipairs(plan.containers) do
    local is_step = other.role == "setup" or other.is_finite or other.is_like_setup
    if is_step and depends(other, side) then return false end
  end
  side.dialled = mentions.dialled(side, plan.containers)
  side.port = roles.choose_port(side, {})
  return not (side.port and has_part(owner, function(part) return part.port == side.port end))
end

local function is_client_or_tool(side, owner)
  if roles.is_called_client(side) then return not depends(owner, side) end
  if is_needed(side, owner) then return false end
  return roles.is_tool(side) or (side.mentions[owner.name] or {})[owner.port or 0]
end

--- Makes a container the side service of a node.
---@type fun(side: Container, owner: Container)
function sides.add(side, owner)
  side.role, side.owner = "side", owner
  table.insert(owner.sides, side)
end

local function get_family(side, owner) return (side.name:gsub(owner.name:gsub("%p", "%%%0"), ""):gsub("%d+", "")) end

-- Returns whether it has added any.
local function add_round(plan)
  local found, owners, has_strays, has_added = {}, {}, {}, false
  for _, side in ipairs(roles.list_free(plan.containers)) do
    local owner, tie = find_owner(plan, side)
    if owner and not is_client_or_tool(side, owner) then
      local family = get_family(side, owner)
      owners[family] = owners[family] or {}
      roles.add_once(owners[family], owner)
      table.insert(found, { side = side, owner = owner, tie = tie, family = family })
    else
      has_strays[side.name:gsub("%d+", "")] = true
    end
  end
  for _, match in ipairs(found) do
    local side, owner = match.side, match.owner
    local is_used = match.tie ~= has_same_number and is_needed(side, owner)
    local is_usual = #owners[match.family] >= 2
    if not is_used then is_usual = #owners[match.family] >= #plan.replicas and not has_strays[match.family] end
    if (is_usual or match.tie == shares_network) and can_join(plan, side, owner) then
      side.is_optional, has_added = not is_needed(side, owner), true
      sides.add(side, owner)
    end
  end
  return has_added
end

--- Adds the free containers that belong to a node. Each round finds those that are tied to the last round's.
---@param plan Plan
function sides.find(plan)
  for _ = 1, CHAIN_MAX do
    if not add_round(plan) then return end
  end
end

local function get_only(scores)
  local port = next(scores)
  return port and not next(scores, port) and port or nil
end

--- The entries that name a side service, and tell what is awaited. Nothing waits for one that needs its node.
---@type fun(side: Container): table
function sides.make_entries(side)
  local owner = side.owner
  local entries = { name = side.name, host = side.service.addresses[1], optional = side.is_optional }
  if depends(side, owner) or side.is_optional then
    entries.awaits = get_only(side.mentions[owner.name] or {})
    return entries
  end
  for _, part in ipairs(list_parts(owner)) do
    if (depends(part, side) or {}).condition == "service_healthy" then
      entries.healthy = side.service.process.healthy
    end
  end
  if not entries.healthy and not side.mentions[owner.name] then
    entries.ready = get_only(mentions.dialled(side, list_parts(owner)))
  end
  return entries
end

--- The side services of a node, each after those that it needs.
---@type fun(node: Container): Container[]
function sides.order(node)
  local ordered, is_seen = {}, {}
  local function add(side)
    if is_seen[side.name] then return end
    is_seen[side.name] = true
    for _, other in ipairs(node.sides) do
      if needs(side, other) and not depends(other, side) then add(other) end
    end
    table.insert(ordered, side)
  end
  for _, side in ipairs(node.sides) do
    add(side)
  end
  return ordered
end

return sides
