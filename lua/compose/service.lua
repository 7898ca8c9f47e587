-- Reads a merged service into plain values. It records the keys that it does not use, and what a laboratory lacks.
local host = ...
local nodes, paths, forms = host.import("nodes"), host.import("paths"), host.import("forms")
local variables = host.import("variables")

local SCALE_MAX, RANGE_MAX = 128, 64
local SECONDS = { ns = 1e-9, us = 1e-6, ms = 1e-3, s = 1, m = 60, h = 3600, d = 86400, w = 604800 }
local CONDITIONS = { service_started = true, service_healthy = true, service_completed_successfully = true }

---@class Service
---@field name string
---@field at string
---@field process table its entries for a cluster file: image, build, entrypoint, start, environment, mounts and so on
---@field scale integer
---@field hostname string?
---@field aliases string[] with its container_name
---@field addresses string[] those that are fixed
---@field hosts table<string, string> its own names for others: a service or an address for each
---@field is_on_host boolean network_mode: host
---@field network_of string? the service whose network it shares
---@field ports integer[] in the container
---@field expose integer[]
---@field depends_on table<string, { at: string, condition: string, is_optional: boolean? }>
---@field volumes_from string[]
---@field ignored table<string, boolean>
---@field lacks { at: string, why: string }? the first reason why it cannot run in a laboratory

-- The entries of a map. Those that `used` does not list are recorded as ignored.
local function take(service, node, what, used)
  local map = nodes.map(node, what)
  for key in pairs(map) do
    if not (" " .. used .. " "):find(" " .. key .. " ", 1, true) and not key:find("^x%-") then
      service.ignored[what == "" and key or what .. "." .. key] = true
    end
  end
  return map
end

local function lack(service, where, format, ...)
  service.lacks = service.lacks or { at = where.at, why = format:format(...) }
end

local function read_name(node, what)
  local text = nodes.text(node, what)
  return text ~= "" and text or nil
end

local function read_assignments(node, what, lookup, values)
  for name, value in pairs(nodes.map(node, what)) do
    values[name] = nodes.text(value, what .. "." .. name) or lookup(name)
  end
  return values
end

local function read_environment(project, map, scope)
  local own, values = read_assignments(map.environment, "environment", scope.lookup, {}), {}
  local function lookup(name, is_needed) return scope.lookup(name, is_needed and not own[name]) or own[name] end
  for _, entry in ipairs(nodes.list(map.env_file, "env_file")) do
    local path, is_raw = entry.map.path.text, nodes.text(entry.map.format, "format") == "raw"
    if host.find(path) or nodes.flag(entry.map.required, "required") ~= false then
      variables.read(nodes.copy(project:read(path, entry), { is_raw = is_raw }), values, lookup)
    end
  end
  return read_assignments(map.environment, "environment", scope.lookup, values)
end

local function read_contexts(service, node)
  local contexts = {}
  for name, entry in pairs(nodes.map(node, "build.additional_contexts")) do
    contexts[name] = nodes.required(entry, "build.additional_contexts." .. name)
    if contexts[name]:find("^service:") then
      lack(service, entry, "its build uses %s; build that first, and name its image as docker-image://NAME", entry.text)
    end
  end
  return contexts
end

local function read_build(service, node, scope)
  if nodes.is_null(node) then return nil end
  local map = take(service, node, "build", "context dockerfile target args additional_contexts")
  local context = read_name(map.context, "build.context") or scope.folder
  if map.dockerfile_inline then
    lack(service, map.dockerfile_inline, "dockerfile_inline is not built; move it to a file")
  end
  if not context:find("^/") then lack(service, node, "its build context is remote, and turncoat downloads nothing") end
  return {
    context = context,
    dockerfile = read_name(map.dockerfile, "build.dockerfile") or not map.dockerfile_inline and "Dockerfile" or nil,
    target = read_name(map.target, "build.target"),
    args = read_assignments(map.args, "build.args", scope.lookup, {}),
    additional_contexts = read_contexts(service, map.additional_contexts),
  }
end

local function read_seconds(node, what)
  local text, seconds = nodes.text(node, what), 0
  local rest = (text or ""):gsub("(%d*%.?%d+)(%a+)", function(number, unit)
    seconds = seconds + tonumber(number) * (SECONDS[unit] or 0)
    return SECONDS[unit] and ""
  end)
  if rest ~= "" and rest ~= "0" then nodes.refuse(node, "%s: expected a duration like 1m30s", what) end
  return seconds > 0 and math.min(math.max(seconds, 0.001), 86400) or nil
end

local function read_healthcheck(service, node)
  local map = take(service, node, "healthcheck", "test interval disable")
  local test = nodes.texts(map.test, "healthcheck.test")
  if nodes.flag(map.disable, "healthcheck.disable") or #test == 0 or test[1] == "NONE" then return nil end
  local kind = table.remove(test, 1)
  if kind ~= "CMD" and kind ~= "CMD-SHELL" or table.concat(test) == "" then
    nodes.refuse(map.test, "healthcheck.test: expected NONE, or a command after CMD or CMD-SHELL")
  end
  return { command = kind == "CMD" and test or test[1], interval = read_seconds(map.interval, "healthcheck.interval") }
end

local function find_definition(project, section, name, where)
  return nodes.map(project.top[section], section)[name]
    or nodes.refuse(where, "%s is not defined in the `%s` at the top level", name, section)
end

local function is_external(definition)
  return definition.external and (definition.external.map or nodes.flag(definition.external, "external"))
end

local function read_volume(project, service, entry)
  local map = take(service, entry, "volumes", "type source target read_only volume")
  local kind, source = map.type.text, read_name(map.source, "volumes.source")
  local mount = { target = paths.join("/", map.target.text), read_only = nodes.flag(map.read_only, "read_only") }
  if take(service, map.volume, "volumes.volume", "subpath").subpath then
    lack(service, entry, "a subpath of a volume cannot be mounted; give it a volume of its own")
  end
  if kind == "bind" then
    mount.source = source
    if source:find("/docker%.sock$") then lack(service, entry, "it mounts the socket of a Docker daemon") end
  elseif kind == "volume" and source then
    local definition =
      take(service, find_definition(project, "volumes", source, entry), "volumes", "name external driver_opts")
    local options = nodes.map(definition.driver_opts, "driver_opts")
    if is_external(definition) then
      lack(service, entry, "the volume %s is external; mount a directory instead", source)
    end
    if (nodes.text(options.o, "o") or ""):find("bind") then
      mount.source = forms.path(project.folder, nodes.required(options.device, "device", options.o))
    else
      mount.memory = nodes.text(options.type, "type") == "tmpfs" or nil
      take(service, definition.driver_opts, "volumes.driver_opts", mount.memory and "type device" or "")
      mount.volume = read_name(definition.name, "name") or source
    end
  elseif kind == "tmpfs" then
    mount.memory = true
  elseif kind ~= "volume" then
    lack(service, entry, "a mount has the type %s; expected bind, volume or tmpfs", kind)
  end
  return mount
end

local function read_grant(project, service, section, entry, scope)
  local map = take(service, entry, section, "source target")
  local name = map.source.text
  local node = find_definition(project, section, name, entry)
  local definition = take(service, node, section, "name file content environment external")
  local variable = nodes.text(definition.environment, "environment")
  local source = nodes.text(definition.file, "file")
  local content = not source and (variable and scope.lookup(variable) or nodes.text(definition.content, "content"))
    or nil
  if source and not host.find(source) then
    lack(service, node, "%s needs the file %s, which is missing", name, source)
  elseif variable and not source and not content then
    lack(service, node, "%s needs the variable %s, which is not set", name, variable)
  elseif not source and not content then
    lack(service, node, "%s is external or empty; give it a `file`", name)
  end
  return { target = map.target.text, source = source, content = content, read_only = true }
end

local function read_mounts(project, service, map, scope)
  local mounts = {}
  for i, entry in ipairs(nodes.list(map.volumes, "volumes")) do
    mounts[i] = read_volume(project, service, entry)
  end
  for _, text in ipairs(nodes.texts(map.tmpfs, "tmpfs")) do
    mounts[#mounts + 1] = { target = text:match("^[^:]*"), memory = true }
  end
  for _, section in ipairs({ "secrets", "configs" }) do
    for _, entry in ipairs(nodes.list(map[section], section)) do
      mounts[#mounts + 1] = read_grant(project, service, section, entry, scope)
    end
  end
  return mounts
end

local function read_ports(node, what)
  local ports = {}
  for _, entry in ipairs(nodes.list(node, what)) do
    local text = nodes.required(entry.map.target, what .. ".target", entry)
    local first, last =
      tonumber(text:match("^%d+") or ""), tonumber(text:match("^%d+%-(%d+)$") or text:match("^%d+$") or "")
    if not last or first < 1 or last < first or last > 65535 then
      nodes.refuse(entry, "%s: expected a port from 1 to 65535 or a range, found '%s'", what, text)
    end
    for port = first, math.min(last, first + RANGE_MAX - 1) do
      ports[#ports + 1] = port
    end
  end
  return ports
end

local function read_network(project, service, map)
  local mode = read_name(map.network_mode, "network_mode") or "bridge"
  if mode == "none" then service.ignored.network_mode = true end
  service.network_of = mode:match("^service:(.*)")
  if mode:find(":") and not service.network_of then
    lack(service, map.network_mode, "it shares the network of %s, but each node has its own", mode)
  end
  service.is_on_host = mode == "host"
  service.hostname = read_name(map.hostname, "hostname")
  service.aliases, service.addresses = { read_name(map.container_name, "container_name") }, {}
  for name, node in pairs(nodes.map(map.networks, "networks")) do
    if name ~= "default" then
      take(service, find_definition(project, "networks", name, node), "networks", "name ipam")
    end
    local network = take(service, node, "networks", "aliases ipv4_address ipv6_address")
    for _, alias in ipairs(nodes.texts(network.aliases, "aliases")) do
      table.insert(service.aliases, alias)
    end
    for _, key in ipairs({ "ipv4_address", "ipv6_address" }) do
      service.addresses[#service.addresses + 1] = read_name(network[key], key)
    end
  end
  for name, node in pairs(nodes.map(map.extra_hosts, "extra_hosts")) do
    service.hosts[name] = nodes.text(node.list and node.list[1] or node, "extra_hosts")
  end
  service.ports, service.expose = read_ports(map.ports, "ports"), read_ports(map.expose, "expose")
end

local function read_dependencies(service, map)
  for _, key in ipairs({ "network_mode", "ipc", "pid" }) do
    local name = (nodes.text(map[key], key) or ""):match("^service:(.*)")
    if name then service.depends_on[name] = { at = map[key].at, condition = "service_started" } end
  end
  for _, key in ipairs({ "links", "volumes_from" }) do
    for _, text in ipairs(nodes.texts(map[key], key)) do
      local name, rest = text:match("^([^:]*):?(.*)")
      if key == "volumes_from" and name == "container" then
        lack(service, map[key], "it takes the volumes of a container outside the project")
      else
        service.depends_on[name] = { at = map[key].at, condition = "service_started" }
        if key == "volumes_from" then
          table.insert(service.volumes_from, text)
        elseif rest ~= "" then
          service.hosts[rest] = name
        end
      end
    end
  end
  for name, node in pairs(nodes.map(map.depends_on, "depends_on")) do
    local entry = take(service, node, "depends_on", "condition required")
    local condition = nodes.text(entry.condition, "condition") or "service_started"
    if not CONDITIONS[condition] then
      nodes.refuse(
        entry.condition,
        "condition: expected service_started, service_healthy or service_completed_successfully"
      )
    end
    service.depends_on[name] =
      { at = node.at, condition = condition, is_optional = nodes.flag(entry.required, "required") == false }
  end
end

local function read_scale(service, map)
  local node = take(service, map.deploy, "deploy", "replicas").replicas or map.scale
  local scale = tonumber((nodes.text(node, "replicas") or "1"):match("^%d+$") or "")
  if not scale or scale > SCALE_MAX then nodes.refuse(node, "replicas: expected a number from 0 to %d", SCALE_MAX) end
  return scale
end

local function read_words(node, what) return not nodes.is_null(node) and nodes.texts(node, what) or nil end

local USED = "image build command entrypoint environment env_file user working_dir healthcheck volumes "
  .. "volumes_from tmpfs "
  .. "secrets configs hostname container_name networks network_mode extra_hosts links expose depends_on deploy scale "
  .. "extends profiles"

---@type fun(project: Project, name: string, node: Node, scope: Scope): Service
return function(project, name, node, scope)
  local service = { name = name, at = node.at, ignored = {}, hosts = {}, depends_on = {}, volumes_from = {} }
  local map = take(service, node, "", USED)
  if not name:find("^[%w._-]+$") then nodes.refuse(node, "expected a service's name of letters, digits and ._-") end
  service.process = {
    origin = (map.image or map.build or node).at,
    image = read_name(map.image, "image"),
    build = read_build(service, map.build, scope),
    entrypoint = read_words(map.entrypoint, "entrypoint"),
    start = read_words(map.command, "command"),
    environment = read_environment(project, map, scope),
    user = read_name(map.user, "user"),
    workdir = read_name(map.working_dir, "working_dir"),
    mounts = read_mounts(project, service, map, scope),
    healthy = read_healthcheck(service, map.healthcheck),
  }
  if not (service.process.image or service.process.build or map.provider) then
    nodes.refuse(node, "service %s: expected an `image` or a `build`, found neither", name)
  end
  for _, key in ipairs({ "devices", "gpus", "provider" }) do
    if map[key] then lack(service, map[key], "it needs `%s`", key) end
  end
  service.scale = read_scale(service, map)
  read_network(project, service, map)
  read_dependencies(service, map)
  return service
end
