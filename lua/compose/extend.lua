-- Completes a cluster's table with the files that it builds on. Each file is a layer; later layers win.
local host = ...
local paths, copy = host.import("paths"), host.import("nodes").copy

local LAYERS_MAX, REPLICAS_MAX = 8, 128
local SECRET_BYTES_MIN = 5 -- shorter values are ids and ports
local DIRECTORY_FILES = { "cluster.lua", "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml" }
local IDENTIFYING_KEYS = { "name", "address", "key", "bls_key", "public_key", "identity", "tls", "home", "log", "data" }

---@class Layer
---@field entries table what the file says
---@field prefix string its folder, relative to that of the first file
---@field folder string its folder, relative to the working directory

local function refuse(key, format, ...) error({ key = key, text = key .. ": " .. format:format(...) }) end

local function always() return true end
local function exists(name, layer) return host.find(paths.join(layer.folder, name:match("^[^#]*"))) end

-- A project often has a folder or a program with the name of its image. A path may be followed by ":TAG".
local function is_image_file(image, layer)
  local name = image:match("^[^:]*")
  return name:find("^%.")
    or name:find("%.tar$")
    or exists(name .. "/oci-layout", layer)
    or name:find("%.%w+$") and exists(name, layer)
end

-- Where paths are. A function tells whether a text is one; "*" stands for each entry of a list.
local PATHS = {
  key = always,
  identity = always,
  log = always,
  home = always,
  directory = always,
  data = always,
  schemas = always,
  rpc_ca = always,
  image = is_image_file,
  protocol = function(name) return name:find("/") or name:find("%.lua$") end,
  public_key = function(name, layer) return name:find("[.#]") or exists(name, layer) end,
  tls = { certificate = always, key = always, ca = always, client_certificate = always, client_key = always },
  build = { context = always },
  mounts = { ["*"] = { source = always } },
  adapter = { directory = always },
}
PATHS.load, PATHS.setup = PATHS, { ["*"] = PATHS }
PATHS.upgrade, PATHS.join, PATHS.beside = PATHS, PATHS, PATHS.setup

-- The value with its paths relative to the first file. Values of a wrong type are left to the reader in C.
local function rebase(value, rule, layer)
  if type(rule) == "function" and type(value) == "string" and value ~= "" and rule(value, layer) then
    return paths.join(layer.prefix, value)
  end
  if type(rule) ~= "table" or type(value) ~= "table" then return value end
  local rebased = {}
  for key, entry in pairs(value) do
    rebased[key] = rebase(entry, rule[key] or rule["*"], layer)
  end
  return rebased
end

-- A new `beside` replaces the commands, and the side services of the same name.
local function keep_sides(old, new)
  local is_replaced = {}
  for _, entry in ipairs(new) do
    if type(entry) == "table" and entry.name then is_replaced[entry.name] = true end
  end
  for _, entry in ipairs(old) do
    if type(entry) == "table" and entry.name and not is_replaced[entry.name] then table.insert(new, entry) end
  end
  return new
end

-- Adds entries to a replica, the load or another process. It runs beside the file that first says how it starts.
local function add_process(process, entries, layer)
  if entries.image then process.build = nil end
  for key, value in pairs(rebase(entries, PATHS, layer)) do
    if key == "environment" and type(value) == "table" and type(process[key]) == "table" then
      process[key] = copy(process[key])
      for name, text in pairs(value) do
        process[key][name] = text or nil
      end
    elseif key == "beside" and type(value) == "table" and type(process[key]) == "table" then
      process[key] = keep_sides(process[key], value)
    else
      process[key] = value or nil
    end
  end
  if process.start or process.image or process.build then process.directory = process.directory or layer.prefix end
  return process
end

local function add_entry(whole, key, value, layer)
  if key == "adapter" and type(value) == "string" then value = { start = value } end
  if key ~= "load" and key ~= "adapter" and key ~= "setup" then
    whole[key] = rebase(value, PATHS[key], layer)
  elseif type(value) ~= "table" then
    whole[key] = value or nil
    for i = key == "load" and type(whole.setup) == "table" and #whole.setup or 0, 1, -1 do -- further clients go with it
      if type(whole.setup[i]) == "table" and whole.setup[i].runs == "with load" then table.remove(whole.setup, i) end
    end
  elseif key == "setup" then
    whole.setup = {}
    for i, step in pairs(value) do
      whole.setup[i] = type(step) == "table" and add_process({}, step, layer) or step
    end
  else
    whole[key] = add_process(key == "load" and type(whole.load) == "table" and whole.load or {}, value, layer)
  end
end

-- The tables of a layer's `replicas` by id.
local function index_replicas(list)
  local by_id = {}
  if list ~= nil and type(list) ~= "table" then refuse("replicas", "expected a list, found a %s", type(list)) end
  for place, replica in pairs(list or {}) do
    local id = type(replica) == "table" and math.type(place) == "integer" and (replica.id or place - 1)
    if math.type(id) ~= "integer" or id < 0 or id >= REPLICAS_MAX then
      refuse("replicas", "expected a list of tables with ids from 0 to %d", REPLICAS_MAX - 1)
    end
    if by_id[id] then refuse("replicas", "id %d is given twice", id) end
    by_id[id] = replica
  end
  return by_id
end

-- A function may know only the replicas that vote. A follower then keeps what it has.
local function ask_setting(setting, id, is_follower)
  if not is_follower then return setting(id) end
  local is_known, value = pcall(setting, id)
  if is_known then return value end
end

local function merge_replicas(layers, n, is_replica_key)
  local replicas, listed = {}, {}
  local count = math.min(math.tointeger(n or 0) or 0, REPLICAS_MAX)
  for i, layer in ipairs(layers) do
    listed[i] = index_replicas(layer.entries.replicas)
    for id in pairs(listed[i]) do
      count = math.max(count, id + 1)
    end
  end
  for id = 0, count - 1 do
    replicas[id + 1] = {}
    for i, layer in ipairs(layers) do
      local entries = copy(listed[i][id] or {})
      for key, value in pairs(layer.entries) do
        if is_replica_key[key] and entries[key] == nil then
          if type(value) == "function" then value = ask_setting(value, id, replicas[id + 1].follower) end
          entries[key] = value
        end
      end
      add_process(replicas[id + 1], entries, layer)
    end
  end
  return replicas
end

-- The file that `extends` of this layer names, relative to the first file.
local function find_base(layer, name)
  if type(name) ~= "string" then refuse("extends", "expected the path of a cluster file, found a %s", type(name)) end
  local compose = layer.entries.compose
  if compose and (type(compose) ~= "table" or compose[1]) then
    refuse("extends", "expected either extends or compose, found both")
  end
  local path = paths.join(layer.folder, name)
  local kind = host.find(path)
  if not kind then refuse("extends", "there is no file %s", path) end
  if kind == "file" then return paths.join(layer.prefix, name) end
  for _, file in ipairs(DIRECTORY_FILES) do
    if host.find(paths.join(path, file)) then return paths.join(layer.prefix, paths.join(name, file)) end
  end
  refuse("extends", "expected a cluster.lua or a Compose file in %s, found none", path)
end

-- Returns the layers, the innermost first, and adds the tables of the files to `bases`, the outermost first.
local function load_layers(own, folder, bases, files)
  local layers = { { entries = own, prefix = ".", folder = folder } }
  while layers[1].entries.extends ~= nil do
    if #layers == LAYERS_MAX then
      refuse("extends", "more than %d files build on each other; does one extend itself?", LAYERS_MAX)
    end
    -- The drafts of init write { FILE, folder = … } for a copy whose paths begin in the folder of its original.
    local base = layers[1].entries.extends
    local is_copy = type(base) == "table" and type(base.folder) == "string"
    local file = find_base(layers[1], is_copy and base[1] or base)
    local prefix = is_copy and base.folder or paths.folder(file)
    bases[#bases + 1], files[#files + 1] = load(file), paths.join(folder, file)
    table.insert(layers, 1, { entries = bases[#bases], prefix = prefix, folder = paths.join(folder, prefix) })
  end
  return layers
end

local function has_addresses(layers)
  for _, layer in ipairs(layers) do
    if layer.entries.address or (index_replicas(layer.entries.replicas)[0] or {}).address then return true end
  end
  return false
end

---@return compose.Stated
local function read_stated(layers)
  local stated = {}
  for _, layer in ipairs(layers) do
    stated.n = layer.entries.n or stated.n
  end
  function stated.list_texts(id)
    local texts = {}
    for _, layer in ipairs(layers) do
      local own = index_replicas(layer.entries.replicas)[id] or {}
      for _, key in ipairs(IDENTIFYING_KEYS) do
        local value = own[key] or layer.entries[key]
        if type(value) == "function" then value = ask_setting(value, id, true) end
        if key == "tls" and type(value) == "table" then value = value.certificate end
        if type(value) == "string" then table.insert(texts, value) end
      end
    end
    return texts
  end
  return stated
end

local function add_compose_layer(layers, result)
  local base = layers[1]
  local settings = type(base.entries.compose) == "table" and base.entries.compose or { base.entries.compose }
  for i = 2, #layers do -- a later file may add settings, such as the port
    settings = copy(settings, layers[i].entries.compose)
  end
  local made = host.import("cluster")(settings, base.folder, has_addresses(layers), read_stated(layers))
  local prefix = paths.join(base.prefix, paths.folder(made.first))
  table.insert(layers, 1, { entries = made.entries, prefix = prefix, folder = made.project.folder })
  table.move(made.project.files, 1, #made.project.files, #result.files + 1, result.files)
  result.notes, result.roles = made.notes, made.roles
  result.has_question = made.notes.has_question
  for name, value in pairs(made.project.values) do
    if #value >= SECRET_BYTES_MIN then table.insert(result.secrets, name .. "=" .. value) end
    for word in value:gmatch("[^%s'\"\\;&|<>]+") do -- a command splits a value into words
      if #word >= SECRET_BYTES_MIN and word ~= value then table.insert(result.secrets, name .. "=" .. word) end
    end
  end
  return made.plan
end

-- Later messages name `file`. If that is the Compose file itself, they get the line of the service from this metatable.
local function mark_line(process, container, file)
  local name, line = container.service.at:match("^(.*):(%d+)$")
  if type(process) == "table" and select(2, host.find(name)) == select(2, host.find(file)) then
    setmetatable(process, { line = tonumber(line) })
  end
end

local function extend(own, file, is_replica_key, result)
  local layers = load_layers(own, paths.folder(file), result.bases, result.files)
  local plan = layers[1].entries.compose ~= nil and add_compose_layer(layers, result) or { nodes = {} }
  local whole, schemas = {}, nil
  for _, layer in ipairs(layers) do
    for key, value in pairs(layer.entries) do
      if not is_replica_key[key] then add_entry(whole, key, value, layer) end
    end
    schemas = layer.entries.protocol and layer.prefix or schemas
  end
  whole.schemas = whole.schemas or schemas
  whole.replicas = merge_replicas(layers, whole.n, is_replica_key)
  for i, container in ipairs(plan.nodes) do
    mark_line(whole.replicas[i], container, file)
  end
  for i, container in ipairs(type(whole.setup) == "table" and plan.steps or {}) do
    mark_line(whole.setup[i], container, file)
  end
  if plan.load then mark_line(whole.load, plan.load, file) end
  if #whole.replicas == 0 then whole.replicas = nil end
  for key in pairs(copy(own)) do
    own[key] = nil
  end
  for key, value in pairs(whole) do
    own[key] = value
  end
end

---@param own table the cluster, which is changed in place
---@param file string the path of its file
---@param is_replica_key table<string, boolean> the keys that a cluster has on behalf of its replicas
---@return { bases: table[], files: string[], notes: string[], roles: string[], secrets: string[], refusal: string?,
---  key: string? }
--- A refusal without a key begins with its file and line
return function(own, file, is_replica_key)
  local result = { bases = {}, files = {}, notes = {}, roles = {}, secrets = {} }
  local is_done, why = pcall(extend, own, file, is_replica_key, result)
  if not is_done and type(why) == "table" and why.text then
    result.refusal, result.key = why.text, why.key
  elseif not is_done then
    result.refusal = tostring(why)
  end
  return result
end
