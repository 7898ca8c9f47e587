-- Orders the containers that are no nodes, side services or load as steps of `setup`, which share the load's network.
--
--  - A service always runs to its end first if another service awaits it with service_completed_successfully. So
--    does a replica's dependency with a name like keygen or genesis, and such a service that shares its files.
--  - A further client has a client's name, or mentions or depends on replicas. It starts with the load, unless
--    `load` names other services or its port is taken. Clients do not wait for each other.
--  - A failure or a missing image ends the run if a replica depends on the service, or if the load waits for it to
--    finish. Otherwise it is only noted.
--  - A `setup` beside `compose` in a cluster file replaces all these steps.
local host = ...
local nodes, mentions, roles = host.import("nodes"), host.import("mentions"), host.import("roles")
local lists = require "lists"

local steps = {}
local STEPS_MAX = 16
local COMPLETED = "service_completed_successfully"
local SETUP_NAMES = { keygen = true, genkeys = true, keygenerator = true, init = true, setup = true, migrate = true }
local IS_EARLY = { setup = true, service = true }
local IS_LATE = { replica = true, follower = true, side = true, load = true, client = true }

---@class Plan
---@field containers Container[]
---@field replicas Container[]
---@field followers Container[]
---@field nodes Container[] the replicas, then the followers
---@field unclear Container[] those that may or may not vote
---@field load? Container
---@field steps Container[] in the order of their starts
---@field advise fun(entry: string): string how to add an entry to `compose`

local function refuse(plan, node, container, why)
  nodes.refuse(
    node,
    "%s; to leave %s out, %s",
    why,
    container.name,
    plan.advise(('without = "%s"'):format(container.service.name))
  )
end

--- Why the container cannot run in a laboratory, if it cannot.
---@type fun(container: Container): { at: string, why: string }?
function steps.find_lack(container)
  local service, owner = container.service, container.owner
  if service.lacks or not service.network_of then return service.lacks end
  if owner and owner.service.name == service.network_of then return nil end
  local why = ("it shares the network of %s, but is no side service of that"):format(service.network_of)
  return { at = service.depends_on[service.network_of].at, why = why }
end

local function list_dependencies(plan, container)
  local depends_on = container.service.depends_on
  return lists.filter(
    next(depends_on) and plan.containers or {},
    function(other) return depends_on[other.service.name] end
  )
end

local function is_needed(container, users)
  for _, user in ipairs(users) do
    if user ~= container and (user.mentions[container.name] or user.service.depends_on[container.service.name]) then
      return true
    end
  end
  return false
end

local function list_sharers(plan) return table.move(plan.steps, 1, #plan.steps, plan.load and 2 or 1, { plan.load }) end

-- Sets its port, and names another service that has it.
-- A client's own settings often are those of the replicas, and do not count.
local function find_clash(plan, container, role)
  container.dialled = mentions.dialled(container, role == "service" and plan.containers or plan.replicas)
  container.port = role == "service" and roles.choose_port(container, {})
    or role ~= "setup" and next(container.dialled)
    or nil
  for _, other in ipairs(container.port and list_sharers(plan) or {}) do
    if other ~= container and other.port == container.port then
      return ("%s and %s both listen on port %d, but share one network unless `beside` gives each to a replica"):format(
        other.name,
        container.name,
        container.port
      )
    end
  end
end

-- Projects often only depend on the start of such a service, and rely on restarts if it has not ended in time.
local function is_like_setup(plan, container)
  if container.is_like_setup then return true end
  return SETUP_NAMES[container.service.name:lower():gsub("%A", "")]
    and not container.service.process.healthy
    and not next(mentions.dialled(container, plan.containers))
end

--- Adds what a container with a role cannot start without, and then the container itself if it is a step.
---@type fun(plan: Plan, container: Container)
function steps.add_required(plan, container)
  if container.is_ordered then return end
  container.is_ordered = true
  local is_client = container.role == "load" or container.role == "client" or container.is_optional
  for _, other in ipairs(list_dependencies(plan, container)) do
    local dependency = container.service.depends_on[other.service.name]
    if not other.role and (dependency.condition == COMPLETED or not is_client and not dependency.is_optional) then
      other.role = (other.is_finite or is_like_setup(plan, other)) and "setup" or "service"
    end
    if IS_EARLY[other.role] then
      steps.add_required(plan, other)
    elseif IS_EARLY[container.role] and IS_LATE[other.role] then
      refuse(
        plan,
        dependency,
        container,
        ("%s needs %s, but has to start before all replicas"):format(container.name, other.name)
      )
    end
  end
  if container.sides or container.owner then return end
  local clash = find_clash(plan, container, container.role)
  if clash then refuse(plan, container.service, container, clash) end
  if container.role ~= "load" then table.insert(plan.steps, container) end
end

local function is_like_client(plan, container)
  local named = lists.filter(plan.replicas, function(replica) return container.mentions[replica.name] end)
  return roles.is_called_client(container) or #named > 0 and not is_needed(container, plan.replicas)
end

-- Gives it a role, or else an `obstacle`.
local function try_optional(plan, container, wants_clients)
  if container.role or container.is_ordered then return end
  container.is_ordered = true
  local is_finite = container.is_finite or roles.prepares(container, plan.replicas)
  local is_late = not is_finite and is_like_client(plan, container)
  local obstacle = (steps.find_lack(container) or {}).why
  for _, other in ipairs(list_dependencies(plan, container)) do
    local dependency = container.service.depends_on[other.service.name]
    try_optional(plan, other, wants_clients)
    is_late = is_late or IS_LATE[other.role]
    if not other.role and not dependency.is_optional or IS_LATE[other.role] and dependency.condition == COMPLETED then
      obstacle = "it waits for " .. other.name
    end
  end
  if is_late and not wants_clients and not is_needed(container, { plan.load }) then return end
  local role = is_late and "client" or is_finite and "setup" or "service"
  local clash = find_clash(plan, container, role)
  if clash and not is_late and is_needed(container, plan.replicas) then
    refuse(plan, container.service, container, clash)
  end
  container.obstacle = obstacle or clash or #plan.steps >= STEPS_MAX and ("%d others run"):format(STEPS_MAX) or nil
  if container.obstacle then return end
  container.role, container.is_optional = role, true
  table.insert(plan.steps, container)
end

--- Adds those of the candidates that can run, first the ones that a replica or the load names. Other tools stay out.
---@type fun(plan: Plan, candidates: Container[], wants_clients: boolean)
function steps.add_optional(plan, candidates, wants_clients)
  for _, container in ipairs(candidates) do
    if is_needed(container, plan.replicas) or is_needed(container, { plan.load }) then
      try_optional(plan, container, wants_clients)
    end
  end
  for _, container in ipairs(candidates) do
    if not roles.is_tool(container) then try_optional(plan, container, wants_clients) end
  end
end

--- The container whose fixed address the shared network must have, because others dial that.
---@type fun(plan: Plan): Container?
function steps.find_addressed(plan)
  local found = lists.filter(
    list_sharers(plan),
    function(container) return container.is_dialled_by_address and container.port end
  )
  if found[2] then
    refuse(
      plan,
      found[2].service,
      found[2],
      (
        "%s and %s are dialled at their addresses, but all services except the replicas "
        .. "share one: dial them by name"
      ):format(found[1].name, found[2].name)
    )
  end
  return found[1]
end

--- The entries that tell when a step runs and what is awaited. A health check may need the replicas, so it counts only
--- where Compose awaits it.
---@type fun(plan: Plan, container: Container): table
function steps.make_entries(plan, container)
  local entries =
    { runs = ({ service = "throughout", client = "with load" })[container.role], optional = container.is_optional }
  if container.role ~= "service" then return entries end
  local users = lists.filter(plan.containers, function(other) return IS_EARLY[other.role] or IS_LATE[other.role] end)
  for _, user in ipairs(users) do
    local dependency = user.service.depends_on[container.service.name]
    if dependency and dependency.condition == "service_healthy" then
      entries.healthy = container.service.process.healthy
    end
  end
  entries.ready = not entries.healthy and is_needed(container, users) and container.port or nil
  return entries
end

return steps
