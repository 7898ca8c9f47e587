-- Reads Compose files into one project, as `docker compose config` does: variables, include, extends, merging,
-- profiles.
--
-- This module and service.lua support:
--  - Files: anchors and <<, several files and documents, !reset, !override, include, extends and profiles. The
--    override file is merged only into a single file named compose or docker-compose, with the ending .yaml or .yml.
--    If COMPOSE_FILE lists the single file, its files are read instead.
--  - Variables: $A, ${A}, $$, the operators :- - :? ? :+ +, environment and env_file. The shell's variables override
--    .env.
--  - Programs: image, build (context, dockerfile, target, args, additional_contexts), entrypoint, command, user,
--    working_dir, deploy.replicas and scale.
--  - Host names: the service's name, PROJECT-SERVICE-N, container_name, hostname, aliases, links, and extra_hosts
--    with a service's address.
--  - Addresses: the first ipv4_address or ipv6_address. With network_mode: host, the address is 127.0.0.1.
--  - Mounts: volumes, volumes_from, tmpfs, secrets and configs.
--  - Order: depends_on, and test and interval of healthcheck.
--
-- Every other key of a started service is listed as ignored. tests/differential/README.md compares the result with
-- Docker Compose.
local host = ...
local nodes, paths, forms = host.import("nodes"), host.import("paths"), host.import("forms")
local variables, parse, read_service = host.import("variables"), host.import("yaml"), host.import("service")

local FILES_MAX, DEPTH_MAX, SERVICES_MAX = 1000, 16, 512
local TOP_KEYS = {
  version = true,
  name = true,
  include = true,
  services = true,
  volumes = true,
  networks = true,
  secrets = true,
  configs = true,
}

---@class Project
---@field name string
---@field at string the place of `services`
---@field folder string absolute
---@field services table<string, Service> those of the active profiles
---@field top table<string, Node> the merged files
---@field ignored table<string, boolean> keys outside services that have no effect
---@field files string[] all that were read
---@field values table<string, string> the variables that were used
---@field unset table<string, boolean> those that had neither a value nor a default
local Project = {}
Project.__index = Project

---@class Scope what the files of a project, or of one of its includes, share
---@field folder string
---@field lookup Lookup
---@field depth integer of includes

---@param path string absolute
---@param where { at: string } what names the file
---@return { text: string, name: string }
function Project:read(path, where)
  if self.texts[path] then return self.texts[path] end
  local name = path:sub(1, #self.here) == self.here and path:sub(#self.here + 1) or path
  if #self.files == FILES_MAX then nodes.refuse(where, "the project has more than %d files", FILES_MAX) end
  local text, why = host.read(path)
  if not text then nodes.refuse(where, "cannot read %s: %s", name, why) end
  self.files[#self.files + 1] = path
  self.texts[path] = { text = text, name = name }
  return self.texts[path]
end

-- The variables of `outer`, then those of the files, or of the folder's .env if none is given.
function Project:open_scope(folder, env_files, outer, where)
  local values, default = {}, paths.join(folder, ".env")
  if #env_files == 0 and host.find(default) == "file" then env_files = { default } end
  for _, path in ipairs(env_files) do
    variables.read(self:read(path, where), values, function(name) return outer.lookup(name) end)
  end
  local function lookup(name, is_needed)
    local value = name == "COMPOSE_PROJECT_NAME" and self.name or outer.lookup(name) or values[name]
    self.values[name] = value or self.values[name]
    if is_needed and not value then self.unset[name] = true end
    return value
  end
  return { folder = folder, lookup = lookup, depth = outer.depth + 1, documents = {} }
end

-- The documents of a file, which are not yet interpolated when it is first asked for.
function Project:parse(path, scope, where)
  if not scope.documents[path] then
    local file = self:read(path, where)
    self.parsed = self.parsed + 1
    if self.parsed > FILES_MAX then nodes.refuse(where, "more than %d files are included", FILES_MAX) end
    scope.documents[path] = parse(file.text, file.name)
  end
  return scope.documents[path]
end

local function get_top(document) return nodes.map(document, "a Compose file") end

-- A service over the one that it extends. `file` has the services of its file, and the folder of its paths.
function Project:extend(file, name, scope, depth)
  local service = forms.service(file.services[name], name, file.folder)
  local extends = service.map.extends
  if nodes.is_null(extends) then return service end
  if depth == DEPTH_MAX then
    nodes.refuse(extends, "extends: %s extends itself, or more than %d others", name, DEPTH_MAX)
  end
  local base = extends.text or nodes.required(nodes.map(extends, "extends").service, "extends.service", extends)
  local other = extends.map and nodes.text(extends.map.file, "extends.file")
  if other then
    local path = forms.path(file.folder, other)
    local document = self:parse(path, scope, extends)[1] or { at = extends.at }
    variables.interpolate(document, scope.lookup)
    file = { services = nodes.map(get_top(document).services, "services"), folder = paths.folder(path) }
  end
  if not file.services[base] then nodes.refuse(extends, "extends: %s has no service %s", other or "this file", base) end
  return nodes.merge(self:extend(file, base, scope, depth + 1), service, true)
end

local function list_paths(node, what, folder)
  local list = node and node.text and { node.text } or nodes.texts(node, what)
  for i, path in ipairs(list) do
    if path:find("^%a+://") then nodes.refuse(node, "%s: turncoat downloads nothing; name a local file", what) end
    list[i] = forms.path(folder, path)
  end
  return list
end

function Project:include(entry, scope)
  local long = entry.text and { path = entry } or nodes.map(entry, "include")
  local files = list_paths(long.path, "include", scope.folder)
  if #files == 0 then nodes.refuse(entry, "include: expected a path, found nothing") end
  if scope.depth == DEPTH_MAX then
    nodes.refuse(entry, "include: a file includes itself, or more than %d are nested", DEPTH_MAX)
  end
  local folder = list_paths(long.project_directory, "project_directory", scope.folder)[1] or paths.folder(files[1])
  return self:merge_files(
    files,
    self:open_scope(folder, list_paths(long.env_file, "env_file", scope.folder), scope, entry),
    entry
  )
end

local function change_section(top, key, change)
  local map = {}
  for name, node in pairs(nodes.map(top[key], key)) do
    map[name] = change(node, name)
  end
  top[key] = top[key] and nodes.make(top[key], map)
end

function Project:add_document(whole, document, scope)
  variables.interpolate(document, scope.lookup)
  local top = {}
  for key, node in pairs(get_top(document)) do
    if TOP_KEYS[key] then
      top[key] = node
    elseif not key:find("^x%-") then
      self.ignored[key] = true
    end
  end
  for _, entry in ipairs(nodes.list(top.include, "include")) do
    whole = nodes.merge(whole, self:include(entry, scope))
  end
  local file = { services = nodes.map(top.services, "services"), folder = scope.folder }
  change_section(top, "services", function(_, name)
    self.scopes[name] = self.scopes[name] or scope
    return self:extend(file, name, scope, 0)
  end)
  for _, key in ipairs({ "secrets", "configs" }) do
    change_section(top, key, function(node, name) return forms.file(node, name, scope.folder) end)
  end
  return nodes.merge(whole, { at = document.at, map = top })
end

function Project:merge_files(files, scope, where)
  local whole = { at = self:read(files[1], where).name .. ":1", map = {} }
  for _, path in ipairs(files) do
    for _, document in ipairs(self:parse(path, scope, where)) do
      whole = self:add_document(whole, document, scope)
    end
  end
  return whole
end

function Project:find_name(files, scope, where)
  local name = self.folder:match("[^/]*$")
  for _, path in ipairs(files) do
    local given = get_top(self:parse(path, scope, where)[1]).name
    if nodes.text(given, "name") then name = variables.expand(given.text, scope.lookup, given) end
  end
  local set = scope.lookup("COMPOSE_PROJECT_NAME")
  return (set ~= "" and set or name):lower():gsub("[^%w_-]", ""):match("^[_-]*(.*)")
end

local function is_active(node, profiles)
  local own = nodes.texts(node.map.profiles, "profiles")
  for _, profile in ipairs(own) do
    if profiles[profile] or profiles["*"] then return true end
  end
  return #own == 0
end

function Project:read_services(request, scope)
  local profiles, count = {}, 0
  local listed = request.profiles and table.concat(request.profiles, ",") or scope.lookup("COMPOSE_PROFILES") or ""
  for profile in listed:gmatch("[^,%s]+") do
    profiles[profile] = true
  end
  for name, node in pairs(nodes.map(self.top.services, "services")) do
    count = count + 1
    if count > SERVICES_MAX then nodes.refuse(self, "more than %d services", SERVICES_MAX) end
    if is_active(node, profiles) or request.wanted and request.wanted[name] then
      self.services[name] = read_service(self, name, node, self.scopes[name])
    else
      self.inactive[name] = true
    end
  end
  if count == 0 then nodes.refuse(self, "expected a Compose file with `services`, found none") end
end

-- Drops optional dependencies on services that are not there, and refuses other such dependencies and cycles.
function Project:check_dependencies(service, states)
  if states[service.name] == "open" then nodes.refuse(service, "depends_on: %s depends on itself", service.name) end
  if states[service.name] then return end
  states[service.name] = "open"
  for name, dependency in pairs(nodes.copy(service.depends_on)) do
    if self.services[name] then
      self:check_dependencies(self.services[name], states)
    elseif dependency.is_optional then
      service.depends_on[name] = nil
    else
      nodes.refuse(
        dependency,
        "%s depends on %s, which is %s",
        service.name,
        name,
        self.inactive[name] and "in a profile that is not active" or "no service"
      )
    end
  end
  states[service.name] = "done"
end

-- The files of COMPOSE_FILE. Their paths are relative to the project's folder, where the user runs Compose.
function Project:list_variable_files(scope)
  local rest, separator = scope.lookup("COMPOSE_FILE") or "", scope.lookup("COMPOSE_PATH_SEPARATOR") or ""
  self.values.COMPOSE_FILE = nil -- reports would hide it as a secret
  if separator == "" then separator = ":" end
  local files = {}
  while rest ~= "" and #files <= FILES_MAX do
    local after = rest:find(separator, 1, true) or #rest + 1
    local name = rest:sub(1, after - 1)
    local path = paths.clean(paths.join(self.folder, name))
    files[#files + 1] = { name = name, path = path }
    rest = rest:sub(after + #separator)
  end
  return files
end

-- Puts the files of COMPOSE_FILE into the request, if the user has named one of them and no other file.
function Project:apply_file_variable(request, scope)
  local files, others = {}, {}
  local named = select(2, host.find(request.files[1]))
  for i, file in ipairs(self:list_variable_files(scope)) do
    files[i] = file.path
    if select(2, host.find(file.path)) ~= named then others[#others + 1] = file.name end
  end
  if #files == 0 then return end
  local is_single = #request.files == 1 or request.added
  if not is_single or #others == #files or request.override == false then
    self.ignored.COMPOSE_FILE = true
    return
  end
  for _, path in ipairs(files) do
    self:read(path, { at = request.at .. ": COMPOSE_FILE" })
  end
  request.files = files
  request.added = others[1] and table.concat(others, ", ") .. " (from COMPOSE_FILE)"
end

---@class Request
---@field at string
---@field files string[] absolute, as are `env_files`. COMPOSE_FILE may replace them, and `added` with them
---@field added string? names those of the files that the user has not named
---@field override boolean? false: no file is added
---@field env_files string[]?
---@field profiles string[]?
---@field wanted table<string, boolean>? services that are active whatever their profiles

---@param request Request
---@return Project
return function(request)
  local self = setmetatable({
    folder = paths.folder(request.files[1]),
    here = (select(2, host.find(".")) or "") .. "/",
    parsed = 0,
    services = {},
    inactive = {},
    scopes = {},
    ignored = {},
    files = {},
    texts = {},
    values = {},
    unset = {},
  }, Project)
  local function getenv(name) return host.getenv(name) or name == "PWD" and paths.clean(self.here) or nil end
  local scope = self:open_scope(self.folder, request.env_files or {}, { lookup = getenv, depth = 0 }, request)
  self:apply_file_variable(request, scope)
  if paths.folder(request.files[1]) ~= self.folder then
    self.folder = paths.folder(request.files[1])
    scope = self:open_scope(self.folder, request.env_files or {}, scope, request)
  end
  self.name = self:find_name(request.files, scope, request)
  local whole = self:merge_files(request.files, scope, request)
  self.top, self.at = whole.map, (whole.map.services or whole).at
  self:read_services(request, scope)
  local states = {}
  for _, service in pairs(self.services) do
    self:check_dependencies(service, states)
  end
  return self
end
