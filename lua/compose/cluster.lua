-- Makes the table of an ordinary cluster file from the entry `compose`.
local host = ...
local nodes, paths = host.import("nodes"), host.import("paths")
local read_project, mentions, roles = host.import("project"), host.import("mentions"), host.import("roles")
local lists = require "lists"
local sides, steps = host.import("sides"), host.import("steps")
local add_once, list_free = roles.add_once, roles.list_free

local CONTAINERS_MAX, REPLICAS_MAX, NAMED_MAX = 512, 128, 24
local OVERRIDES =
  { "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml" }
local LISTS = { replicas = true, followers = true, setup = true, without = true, profiles = true, env_file = true }

---@class Container one instance of a service
---@field name string the service's, or PROJECT-SERVICE-N if that has several
---@field service Service
---@field at string where it runs after 'docker compose up'
---@field names string[] its host names
---@field mentions table<string, Scores>
---@field role "replica"|"follower"|"side"|"load"|"client"|"setup"|"service"|"without"|nil
---@field is_finite? boolean a service awaits its end
---@field is_like_setup? boolean it seems to make files and end
---@field mount_users Container[][] for each of its volumes and directories, all that mount it
---@field sides? Container[] of a replica or follower
---@field owner? Container of a side service
---@field port_candidates? integer[] if its port is a guess
---@field obstacle? string why it is not started

local function refuse(format, ...) error({ key = "compose", text = "compose: " .. format:format(...) }) end

local function read_list(key, value)
  local list = type(value) == "table" and value or { value }
  for place, entry in pairs(list) do
    if math.type(place) ~= "integer" or type(entry) ~= "string" then
      refuse("%s: expected a name or a list of names", key)
    end
  end
  return list
end

local function read_beside(value, wanted)
  local beside = {}
  for node, names in pairs(type(value) == "table" and value or { value }) do
    if type(node) ~= "string" then refuse('beside: expected the services of each node, like { node1 = { "app1" } }') end
    beside[node] = read_list("beside", names)
    for _, name in ipairs(beside[node]) do
      wanted[name] = true
    end
  end
  return beside
end

local function find_files(names, folder)
  local files = {}
  for i, name in ipairs(names) do
    local path = paths.join(folder, name)
    if not host.find(path) then refuse("there is no file %s", path) end
    files[i] = paths.join(select(2, host.find(paths.folder(path))), path:match("[^/]*$"))
  end
  return files
end

local function read_options(given, folder)
  local options, files = { wanted = {} }, {}
  for key, value in pairs(type(given) == "table" and given or { given }) do
    if math.type(key) == "integer" and type(value) == "string" then
      files[#files + 1] = value
    elseif LISTS[key] or key == "load" then
      options[key] = read_list(key, value or {})
    elseif key == "beside" then
      options.beside = read_beside(value or {}, options.wanted)
    elseif key == "port" or key == "override" and type(value) == "boolean" then
      options[key] = value
    else
      refuse(
        "expected files, replicas, followers, beside, load, setup, without, port, profiles, env_file or override, "
          .. "found %s = %s",
        key,
        value
      )
    end
  end
  if #files == 0 then refuse("expected the path of a Compose file, found none") end
  for _, key in ipairs({ "replicas", "followers", "load", "setup" }) do
    for _, name in ipairs(options[key] or {}) do
      options.wanted[name] = true
    end
  end
  options.first, options.at = files[1], paths.join(folder, files[1]) .. ":1"
  options.files, options.env_files = find_files(files, folder), find_files(options.env_file or {}, folder)
  local is_default = files[1]:match("[^/]*$"):gsub("^docker%-", ""):find("^compose%.ya?ml$")
  for _, name in ipairs(is_default and options.override ~= false and OVERRIDES or {}) do
    local path = paths.join(paths.folder(options.files[1]), name)
    if #options.files == 1 and host.find(path) then
      options.files[2], options.added = path, name
    end
  end
  return options
end

-- The given path is left out, because it may start from a temporary cluster file of `init`.
local function advise(options, entry)
  local file = ('return cluster { compose = { "%s", %s } }'):format(options.first:match("[^/]*$"), entry)
  return "use a cluster file beside the Compose file: " .. file
end

local function join_names(containers)
  local names = {}
  for i = 1, math.min(#containers, NAMED_MAX) do
    names[i] = containers[i].name
      .. (containers[i].obstacle and (" (%s)"):format(containers[i].obstacle:gsub("%c", "?")) or "")
  end
  return table.concat(names, ", ")
    .. (#containers > NAMED_MAX and (" and %d more"):format(#containers - NAMED_MAX) or "")
end

-- Gives services what others say of them: the build of their image, and names by `links` and `extra_hosts`.
local function connect_services(services)
  local builds, owners = {}, nodes.copy(services)
  for _, service in pairs(services) do
    if service.process.image and service.process.build then builds[service.process.image] = service.process.build end
    for _, address in ipairs(service.addresses) do
      owners[address] = service
    end
  end
  for name, service in pairs(services) do
    service.process.build = service.process.build or builds[service.process.image or ""]
    for alias, target in pairs(service.hosts) do
      if owners[target] then
        add_once(owners[target].aliases, alias)
      else
        service.ignored.extra_hosts = true
      end
    end
    for i = 2, #service.addresses do
      service.ignored[("the address %s of %s"):format(service.addresses[i], name)] = true
    end
  end
end

local function list_containers(project)
  local containers = {}
  for name, service in pairs(project.services) do
    for number = 1, service.scale do
      local numbered = ("%s-%s-%d"):format(project.name, name, number)
      local container =
        { name = service.scale == 1 and name or numbered, service = service, names = { service.hostname } }
      for _, alias in ipairs({ container.name, name, numbered }) do
        add_once(container.names, alias)
      end
      for _, alias in ipairs(service.aliases) do
        add_once(container.names, alias)
      end
      container.at = ("compose://%s/%s/%d"):format(project.name, name, number)
      container.order = (name .. " " .. number):gsub(
        "%d+",
        function(digits) return ("0"):rep(20 - #digits) .. digits end
      )
      containers[#containers + 1] = container
    end
    if #containers > CONTAINERS_MAX then nodes.refuse(service, "more than %d containers", CONTAINERS_MAX) end
  end
  table.sort(containers, function(a, b) return a.order < b.order end)
  return containers
end

local function of_service(containers, name)
  return lists.filter(containers, function(container) return container.service.name == name end)
end

-- Gives the role to the containers of the services that an option names, and returns them. Nil: it is not given.
local function assign(containers, names, role)
  local chosen = {}
  for _, name in ipairs(names or {}) do
    local found = of_service(containers, name)
    if #found == 0 then refuse("there is no service %s; there are %s", name, join_names(containers)) end
    for _, container in ipairs(found) do
      if container.role then refuse("the service %s is named twice", name) end
      container.role, chosen[#chosen + 1] = role, container
    end
  end
  return names and chosen
end

local function mark_finite(containers)
  local is_awaited = {}
  for _, container in ipairs(containers) do
    for name, dependency in pairs(container.service.depends_on) do
      if dependency.condition == "service_completed_successfully" then is_awaited[name] = true end
    end
  end
  for _, container in ipairs(containers) do
    container.is_finite = is_awaited[container.service.name]
  end
end

local function give_role(containers, role)
  for _, container in ipairs(containers) do
    container.role, container.sides = role, {}
  end
  return containers
end

local function quote_names(containers)
  local names = {}
  for _, container in ipairs(containers) do
    add_once(names, container.service.name)
  end
  return ('{ "%s" }'):format(table.concat(names, '", "'))
end

local function refuse_replicas(project, plan, group, rivals)
  local why = rivals and ("%s, or %s"):format(join_names(group), join_names(rivals))
    or ("no two of the active services (%s) look like replicas of one program"):format(join_names(plan.containers))
  local entry = "replicas = " .. (group and quote_names(group) or '{ "NAME", … }')
  nodes.refuse(project, "cannot tell which services are the replicas: %s; %s", why, plan.advise(entry))
end

-- A follower keeps a port of its own that is sure, and a function need not know the followers.
local function state_port(node, id, given)
  local is_follower, port = node.role == "follower", given
  if type(given) == "function" and is_follower then
    port = select(2, pcall(given, id))
    if math.type(port) ~= "integer" then return end
  elseif type(given) == "function" then
    port = given(id)
  elseif is_follower and node.dialled[node.port or 0] and not node.dialled[given] then
    return
  end
  if math.type(port) ~= "integer" or port < 1 or port > 65535 then
    refuse("port: expected 1 to 65535, found %s", port)
  end
  node.port, node.port_reason, node.port_candidates = port, "as the cluster file says", nil
end

local function add_nodes(plan, group, role, options)
  local first = #plan.nodes
  table.move(give_role(group, role), 1, #group, first + 1, plan.nodes)
  if #plan.nodes < 2 or #plan.nodes > REPLICAS_MAX then
    refuse("expected 2 to %d replicas, found %d", REPLICAS_MAX, #plan.nodes)
  end
  roles.find_ports(group, plan.nodes)
  for place, node in ipairs(options.port and group or {}) do
    state_port(node, first + place - 1, options.port)
  end
end

local function find_nodes(project, plan, options)
  local containers = plan.containers
  local followers = assign(containers, options.followers, "follower")
  local group, rivals, runners_up, whole = roles.find_replicas(list_free(containers))
  if not options.replicas and (not group or rivals) then refuse_replicas(project, plan, group, rivals) end
  plan.replicas = assign(containers, options.replicas, "replica")
    or followers and group
    or roles.find_voters(group, whole, options.stated)
  add_nodes(plan, plan.replicas, "replica", options)
  local candidates = options.has_addresses and options.replicas and {} or list_free(containers)
  plan.followers = followers or roles.find_followers(candidates, plan.replicas, group or {})
  add_nodes(plan, plan.followers, "follower", options)
  local is_stated = options.replicas or followers
  plan.unclear = is_stated and {}
    or runners_up
    or roles.find_unclear(plan.replicas, plan.followers, list_free(containers))
end

local function add_stated_sides(plan, stated)
  for name, containers in pairs(stated) do
    local owners = of_service(plan.nodes, name)
    if #owners ~= 1 then refuse("beside: expected one of the nodes %s, found %s", join_names(plan.nodes), name) end
    for _, container in ipairs(containers) do
      sides.add(container, owners[1])
    end
  end
end

local function make_plan(project, options)
  local containers, stated_sides = list_containers(project), {}
  local plan = { containers = containers, nodes = {}, steps = {} }
  function plan.advise(entry) return advise(options, entry) end
  mark_finite(containers)
  mentions.find(containers)
  roles.mark(containers)
  assign(containers, options.without, "without")
  local setup, loads = assign(containers, options.setup, "setup"), assign(containers, options.load, "load")
  for name, names in pairs(options.beside or {}) do
    stated_sides[name] = assign(containers, names, "side")
  end
  find_nodes(project, plan, options)
  add_stated_sides(plan, stated_sides)
  if not options.beside then sides.find(plan) end
  for _, container in ipairs(setup or {}) do
    steps.add_required(plan, container)
  end
  for _, node in ipairs(plan.nodes) do
    steps.add_required(plan, node)
    for _, side in ipairs(node.sides) do
      steps.add_required(plan, side)
    end
  end
  loads = loads or { roles.find_load(roles.drop_spare_replicas(list_free(containers), plan.replicas), plan.nodes) }
  plan.load = loads[1]
  for i, container in ipairs(loads) do
    container.role = i == 1 and "load" or "client"
    steps.add_required(plan, container)
  end
  steps.add_optional(plan, roles.drop_spare_replicas(list_free(containers), plan.replicas), not options.load)
  return plan
end

-- Adds the mounts of `volumes_from`. An unnamed volume gets a name, so that both services share it.
local function inherit_mounts(services, service)
  local mounts, is_taken, sources = service.process.mounts, {}, service.volumes_from
  service.volumes_from = {}
  for _, mount in ipairs(mounts) do
    is_taken[mount.target] = true
  end
  for _, text in ipairs(sources) do
    local other = services[text:match("^[^:]*")]
    if other then inherit_mounts(services, other) end
    for i, mount in ipairs(other and other.process.mounts or {}) do
      local is_unnamed = not (mount.source or mount.volume or mount.content or mount.memory)
      if is_unnamed then mount.volume = other.name .. "." .. i end
      if not is_taken[mount.target] then
        table.insert(mounts, nodes.copy(mount, { read_only = text:find(":ro$") and true }))
      end
      is_taken[mount.target] = true
    end
  end
end

local function make_process(container)
  local lacks = steps.find_lack(container)
  if lacks then nodes.refuse(lacks, "%s cannot run in a laboratory: %s", container.name, lacks.why) end
  container.is_started = true
  local process = nodes.copy(container.service.process, { names = container.names })
  if not container.sides then process.healthy = nil end
  return process
end

local function make_address(container, port)
  local name = container.service.is_on_host and "127.0.0.1" or container.service.addresses[1] or container.name
  return (name:find(":") and "[%s]:%d" or "%s:%d"):format(name, port)
end

local function make_replica(plan, id, options)
  local container = plan.nodes[id + 1]
  local replica = make_process(container)
  -- Compose allows some names that `name` refuses.
  if
    #container.name < 64
    and container.name:find("%a")
    and not container.name:find("^c%d+$")
    and not container.name:find("[^%w._-]")
  then
    replica.name = container.name
  end
  replica.follower = container.role == "follower" or nil
  replica.at = container.at
  replica.beside = {}
  for i, side in ipairs(sides.order(container)) do
    replica.beside[i] = nodes.copy(make_process(side), sides.make_entries(side))
  end
  if not container.port and not options.has_addresses then
    nodes.refuse(
      container.service,
      "cannot tell on which port %s listens for its peers. Add that port to the service's `expose`, or %s",
      container.name,
      advise(options, "port = 7000")
    )
  end
  replica.address, replica.after = container.port and make_address(container, container.port), {}
  for place, other in ipairs(plan.nodes) do
    local dependency = container.service.depends_on[other.service.name]
    -- A health check may need a quorum, so it is awaited only where Compose awaits it.
    if dependency and (dependency.condition == "service_healthy" or not other.service.process.healthy) then
      table.insert(replica.after, place - 1)
    end
  end
  return replica
end

-- Its address is also that of the steps.
local function make_load(plan)
  local load, owner = plan.load and make_process(plan.load), steps.find_addressed(plan) or plan.load
  if not owner then return nil end
  local service = owner.service
  local port = owner.port or service.addresses[1] and (service.expose[1] or service.ports[1])
  for _, container in ipairs(plan.containers) do
    local has_own = container.sides or container.owner
    if not has_own and container.service.addresses[1] and not (container == owner and port) then
      container.service.ignored["the address of " .. container.service.name] = true
    end
  end
  return nodes.copy(load or {}, { address = port and make_address(owner, port) })
end

-- Returns what the file leaves open, and the entries that settle it as turncoat has guessed.
local function make_question(plan, options)
  local questions, entries, ports, candidates = {}, {}, {}, nil
  if #plan.unclear > 0 then
    table.insert(questions, ("which of %s vote"):format(join_names(plan.unclear)))
    if #plan.unclear == 1 then questions[1] = ("does %s vote"):format(plan.unclear[1].name) end
    table.insert(entries, "replicas = " .. quote_names(plan.replicas))
  end
  for _, replica in ipairs(options.has_addresses and {} or plan.replicas) do
    table.insert(ports, replica.port)
    if replica.port_candidates and not candidates then
      candidates = table.concat(replica.port_candidates, ", ")
      table.insert(questions, ("do its peers reach %s on port %s or another"):format(replica.name, candidates))
    end
  end
  if candidates then
    local is_common = #lists.filter(ports, function(port) return port == ports[1] end) == #ports
    local by_id = ("function(id) return ({ %s })[id + 1] end"):format(table.concat(ports, ", "))
    table.insert(entries, "port = " .. (is_common and ports[1] or by_id))
  end
  if #questions == 0 then return "" end
  return ("%s? To answer, %s"):format(table.concat(questions, ", and "), plan.advise(table.concat(entries, ", ")))
end

local function join_sides(plan)
  local named = {}
  for _, node in ipairs(plan.nodes) do
    if #node.sides > 0 then table.insert(named, { name = ("%s (%s)"):format(node.name, join_names(node.sides)) }) end
  end
  return join_names(named)
end

local function describe(project, plan, options)
  local notes, ports, ignored = {}, {}, project.ignored
  local function add(label, text) notes[#notes + 1] = text ~= "" and label .. text or nil end
  for _, replica in ipairs(plan.replicas) do
    add_once(ports, replica.port)
  end
  for _, container in ipairs(plan.containers) do
    if container.is_started then ignored = nodes.copy(ignored, container.service.ignored) end
  end
  add(("replicas 0 to %d: "):format(#plan.replicas - 1), join_names(plan.replicas))
  if not options.has_addresses then
    add("port between replicas: ", ("%s (%s)"):format(table.concat(ports, ", "), plan.replicas[1].port_reason))
  end
  add(("followers, which do not vote, from id %d: "):format(#plan.replicas), join_names(plan.followers))
  add("side services: ", join_sides(plan))
  add("load: ", plan.load and plan.load.name or "no service")
  for _, row in ipairs({
    { "client", "with the load: " },
    { "setup", "set-up: " },
    { "service", "beside the replicas: " },
  }) do
    add(row[2], join_names(lists.filter(plan.steps, function(container) return container.role == row[1] end)))
  end
  add(
    "not started: ",
    join_names(lists.filter(plan.containers, function(container) return not container.is_started end))
  )
  add("in other profiles: ", table.concat(lists.keys(project.inactive), ", "))
  add("also read: ", options.added or "")
  add("variables that are not set: ", table.concat(lists.keys(project.unset), ", "))
  add("ignored: ", (table.concat(lists.keys(ignored), ", "):gsub("%c", "?")))
  local question = make_question(plan, options)
  add("question: ", question)
  notes.has_question = question ~= ""
  return notes
end

-- The settings that state the guessed roles. A stated load or side service is required, and excludes further ones. So
-- these stay unstated if any is optional, or is one of several containers of a service.
local function list_guesses(plan, options)
  local settings, beside, is_loose = {}, {}, {}
  local function add(key, value) settings[#settings + 1] = not options[key] and key .. " = " .. value or nil end
  for _, container in ipairs(plan.containers) do
    local first = of_service(plan.containers, container.service.name)[1]
    if first.role ~= container.role and (first.sides or container.sides) then return {} end -- no name tells them apart
    if container.role and (container.is_optional or container.service.scale > 1) then
      is_loose[container.role] = true
    end
  end
  for _, node in ipairs(plan.nodes) do
    if #node.sides > 0 then table.insert(beside, ("[%q] = %s"):format(node.service.name, quote_names(node.sides))) end
  end
  add("replicas", quote_names(plan.replicas))
  add("followers", #plan.followers > 0 and quote_names(plan.followers) or "false")
  if #beside > 0 and not (is_loose.side or is_loose.replica or is_loose.follower) then
    add("beside", ("{ %s }"):format(table.concat(beside, ", ")))
  end
  if plan.load and not (is_loose.load or is_loose.client) then add("load", ("%q"):format(plan.load.service.name)) end
  return settings
end

---@param given string|table the entry `compose`
---@param folder string of the cluster file
---@param has_addresses boolean the cluster file has the replicas' addresses
---@param stated compose.Stated
---@return { entries: table, plan: table, first: string, notes: string[], roles: string[], project: Project } # `first`:
---  the first file, as it is named
return function(given, folder, has_addresses, stated)
  local options = nodes.copy(read_options(given, folder), { has_addresses = has_addresses, stated = stated })
  local project = read_project(options)
  connect_services(project.services)
  for _, service in pairs(project.services) do
    inherit_mounts(project.services, service)
  end
  local plan = make_plan(project, options)
  local entries = { protocol = "tcp", replicas = {}, setup = {}, load = make_load(plan) }
  for place in ipairs(plan.nodes) do
    entries.replicas[place] = make_replica(plan, place - 1, options)
  end
  for i, container in ipairs(plan.steps) do
    entries.setup[i] = nodes.copy(make_process(container), steps.make_entries(plan, container))
  end
  return {
    entries = entries,
    plan = plan,
    first = options.first,
    notes = describe(project, plan, options),
    roles = list_guesses(plan, options),
    project = project,
  }
end
