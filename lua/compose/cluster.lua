-- Makes the table of an ordinary cluster file from the entry `compose`.
local host = ...
local nodes, paths = host.import("nodes"), host.import("paths")
local read_project, mentions, roles = host.import("project"), host.import("mentions"), host.import("roles")
local steps = host.import("steps")

local CONTAINERS_MAX, REPLICAS_MAX, NAMED_MAX = 512, 128, 24
local OVERRIDES =
  { "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml" }
local LISTS = { replicas = true, setup = true, without = true, profiles = true, env_file = true }

---@class Container one instance of a service
---@field name string the service's, or PROJECT-SERVICE-N if that has several
---@field service Service
---@field names string[] its host names
---@field mentions table<string, Scores>
---@field role "replica"|"load"|"client"|"setup"|"service"|"without"|nil
---@field is_finite? boolean a service awaits its end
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
    elseif key == "port" or key == "override" and type(value) == "boolean" then
      options[key] = value
    else
      refuse(
        "expected files, replicas, load, setup, without, port, profiles, env_file or override, found %s = %s",
        key,
        value
      )
    end
  end
  if #files == 0 then refuse("expected the path of a Compose file, found none") end
  for _, key in ipairs({ "replicas", "load", "setup" }) do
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

local function advise(options, entry)
  return ('write a cluster file: return cluster { compose = { "%s", %s } }'):format(options.first, entry)
end

local function add_once(list, value)
  for _, entry in ipairs(list) do
    if entry == value then return end
  end
  list[#list + 1] = value
end

local function list_keys(set)
  local keys = {}
  for key in pairs(set) do
    keys[#keys + 1] = key
  end
  return keys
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
  return roles.filter(containers, function(container) return container.service.name == name end)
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

local function list_free(containers)
  return roles.filter(containers, function(container) return not container.role and not container.is_finite end)
end

local function infer_replicas(project, containers, options)
  local replicas, rivals = roles.find_replicas(list_free(containers))
  if not replicas or rivals then
    local why = rivals and ("%s, or %s"):format(join_names(replicas), join_names(rivals))
      or ("no two of the active services (%s) look like replicas of one program"):format(join_names(containers))
    nodes.refuse(
      project,
      "cannot tell which services are the replicas: %s; %s",
      why,
      advise(options, 'replicas = { "NAME", … }')
    )
  end
  for _, replica in ipairs(replicas) do
    replica.role = "replica"
  end
  return replicas
end

local function make_plan(project, options)
  local containers = list_containers(project)
  local plan = { containers = containers, steps = {}, advise = function(entry) return advise(options, entry) end }
  mark_finite(containers)
  mentions.find(containers)
  assign(containers, options.without, "without")
  local setup, loads = assign(containers, options.setup, "setup"), assign(containers, options.load, "load")
  plan.replicas = assign(containers, options.replicas, "replica") or infer_replicas(project, containers, options)
  if #plan.replicas < 2 or #plan.replicas > REPLICAS_MAX then
    refuse("expected 2 to %d replicas, found %d", REPLICAS_MAX, #plan.replicas)
  end
  for _, container in ipairs(setup or {}) do
    steps.add_required(plan, container)
  end
  for _, replica in ipairs(plan.replicas) do
    steps.add_required(plan, replica)
  end
  loads = loads or { roles.find_load(list_free(containers), plan.replicas) }
  plan.load = loads[1]
  for i, container in ipairs(loads) do
    container.role = i == 1 and "load" or "client"
    steps.add_required(plan, container)
  end
  steps.add_optional(plan, roles.drop_spare_replicas(list_free(containers), plan.replicas), not options.load)
  roles.find_ports(plan.replicas)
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
      if not (mount.source or mount.volume or mount.content) then mount.volume = other.name .. "." .. i end
      if not is_taken[mount.target] then
        table.insert(mounts, nodes.copy(mount, { read_only = text:find(":ro$") and true }))
      end
      is_taken[mount.target] = true
    end
  end
end

local function make_process(container)
  local lacks = container.service.lacks
  if lacks then nodes.refuse(lacks, "%s cannot run in a laboratory: %s", container.name, lacks.why) end
  container.is_started = true
  local process = nodes.copy(container.service.process, { names = container.names })
  if container.role ~= "replica" then process.healthy = nil end
  return process
end

local function make_address(container, port)
  local name = container.service.is_on_host and "127.0.0.1" or container.service.addresses[1] or container.name
  return (name:find(":") and "[%s]:%d" or "%s:%d"):format(name, port)
end

local function make_replica(plan, id, options)
  local container = plan.replicas[id + 1]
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
  if options.port then
    local port = type(options.port) == "function" and options.port(id) or options.port
    if math.type(port) ~= "integer" or port < 1 or port > 65535 then
      refuse("port: expected 1 to 65535, found %s", port)
    end
    container.port, container.port_reason = port, "as the cluster file says"
  elseif not container.port and not options.has_addresses then
    nodes.refuse(
      container.service,
      "cannot tell on which port %s listens for its peers; add `expose`, or %s",
      container.name,
      advise(options, "port = 7000")
    )
  end
  replica.address, replica.after = container.port and make_address(container, container.port), {}
  for place, other in ipairs(plan.replicas) do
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
    if container.role ~= "replica" and container.service.addresses[1] and not (container == owner and port) then
      container.service.ignored["the address of " .. container.service.name] = true
    end
  end
  return nodes.copy(load or {}, { address = port and make_address(owner, port) })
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
  add("load: ", plan.load and plan.load.name or "no service")
  for _, row in ipairs({
    { "client", "with the load: " },
    { "setup", "set-up: " },
    { "service", "beside the replicas: " },
  }) do
    add(row[2], join_names(roles.filter(plan.steps, function(container) return container.role == row[1] end)))
  end
  add(
    "not started: ",
    join_names(roles.filter(plan.containers, function(container) return not container.is_started end))
  )
  add("in other profiles: ", table.concat(list_keys(project.inactive), ", "))
  add("also read: ", options.added or "")
  add("variables that are not set: ", table.concat(list_keys(project.unset), ", "))
  add("ignored: ", (table.concat(list_keys(ignored), ", "):gsub("%c", "?")))
  return notes
end

---@param given string|table the entry `compose`
---@param folder string of the cluster file
---@param has_addresses boolean the cluster file has the replicas' addresses
---@return { entries: table, plan: table, first: string, notes: string[], project: Project } # `first`: the first file,
---  as it is named
return function(given, folder, has_addresses)
  local options = nodes.copy(read_options(given, folder), { has_addresses = has_addresses })
  local project = read_project(options)
  connect_services(project.services)
  for _, service in pairs(project.services) do
    inherit_mounts(project.services, service)
  end
  local plan = make_plan(project, options)
  local entries = { protocol = "tcp", replicas = {}, setup = {}, load = make_load(plan) }
  for place in ipairs(plan.replicas) do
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
    project = project,
  }
end
