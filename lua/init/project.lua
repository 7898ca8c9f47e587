-- The files of the user's project that may be schemas or keys, and the secrets that no generated file may have.
local lists, names = require "lists", host.use "names"
local project = {}

local ENTRIES_MAX, KEYS_MAX, KEY_FILE_MAX = 20000, 600, 256 << 10
local CHAIN_SCOPES = lists.set { "chain", "network", "cluster" }
local SKIPPED = lists.set {
  ".",
  "..",
  ".git",
  "node_modules",
  "__pycache__",
  "site-packages",
  ".venv",
  "venv",
  "vendor",
  "out",
  ".cache",
}
local SOURCES = lists.set {
  "c",
  "h",
  "cc",
  "cpp",
  "go",
  "rs",
  "py",
  "pyc",
  "pyi",
  "js",
  "ts",
  "map",
  "java",
  "class",
  "lua",
  "sh",
  "md",
  "proto",
  "so",
  "o",
  "html",
  "png",
  "log",
  "lock",
  "sum",
  "patch",
}

---@class Project
---@field files { path: string, size: integer }[] the shallow ones first
---@field schemas string[]
---@field secrets string[]
---@field cluster table from host.cluster
---@field facts Facts
---@field step_seconds number? the processor time of one search
---@field dropped integer? the status of a dropped HTTP call, if the replicas must see an error
---@field signings Signing[]? those that an earlier model has found
---@field signing_failures table<string, { from: integer, over: string }>? by row: a signature that did not verify
---@field blocks { rpc: string? }? the replicas serve Ethereum's JSON-RPC; `rpc` is the entry for that, if init found it
---@field stack Stack? its runs record the opened connections of this stack

---@param path string
---@return string
function project.folder_of(path) return path:match("^(.+)/[^/]*$") or (path:find("^/") and "/" or ".") end

---The way from a folder to a path; both are absolute.
---@param folder string
---@param path string
---@return string
function project.relate(folder, path)
  local up = ""
  while folder ~= "/" and path ~= folder and path:sub(1, #folder + 1) ~= folder .. "/" do
    folder, up = project.folder_of(folder), up .. "../"
  end
  if folder == "/" then return path end
  local relative = (up .. path:sub(#folder + 2)):gsub("/$", "")
  return relative == "" and "." or relative
end

---The absolute path of a file or folder that need not exist. A link at its end is not followed.
---@param path string
---@param folder? string from which a relative path begins, in place of the working directory
---@return string
function project.make_absolute(path, folder)
  if folder and not path:find("^/") then path = folder .. "/" .. path end
  local parent, name = project.folder_of(path), path:match("[^/]*$")
  if name == "" or name == "." then return host.stat(path) or project.make_absolute(parent) end
  if name == ".." then return host.stat(path) or project.folder_of(project.make_absolute(parent)) end
  return (host.stat(parent) or project.make_absolute(parent)):gsub("/$", "") .. "/" .. name
end

---An absolute path as the user would type it.
---@param path string
---@return string
function project.show(path) return project.relate(host.stat("."), path) end

local function list_files(roots)
  local files, queue, is_seen = {}, lists.join { roots }, {}
  for _, path in ipairs(queue) do
    local whole, kind, size = host.stat(path)
    if kind == "file" and not is_seen[whole] then files[#files + 1] = { path = path, size = size } end
    if kind == "directory" and not is_seen[whole] then
      local entries = {}
      for name in host.list(path):gmatch("[^\0]+") do
        entries[#entries + 1] = not SKIPPED[name] and path .. "/" .. name or nil
      end
      table.sort(entries)
      table.move(entries, 1, math.min(#entries, ENTRIES_MAX - #queue), #queue + 1, queue)
    end
    is_seen[whole or path] = true
  end
  return files
end

---Reads a cluster file, and makes its paths absolute.
---@param file string absolute
---@return Cluster?
---@return string? mistake in the file
---@return integer? exit_code of that mistake
function project.read_cluster(file)
  local function resolve(path)
    local name, field = path:match("^([^#]*)(.*)")
    local whole = host.stat(name:find("^/") and name or project.folder_of(file) .. "/" .. name)
    return whole and whole .. field
  end
  local cluster, mistake, exit = host.cluster(file)
  if not cluster then return nil, mistake, exit end
  for _, replica in ipairs(cluster) do
    replica.key, replica.mounts =
      replica.key and (resolve(replica.key) or replica.key), lists.map(replica.mounts, resolve)
    replica.identity = replica.identity and (resolve(replica.identity) or replica.identity)
    replica.directory = replica.directory and resolve(replica.directory)
  end
  return cluster
end

---@param cluster table from project.read_cluster
---@param folder string of the project
---@param facts Facts
---@return Project
function project.read(cluster, folder, facts)
  local roots, variables = { folder }, { cluster.environment, cluster.secrets }
  for _, replica in ipairs(cluster) do
    roots = lists.join { roots, { replica.directory }, replica.mounts }
    variables[#variables + 1] = replica.environment
  end
  local files = list_files(roots)
  return {
    cluster = cluster,
    facts = facts,
    files = files,
    schemas = lists.map(files, function(file) return file.path:find("%.proto$") and file.path end),
    secrets = lists.distinct(lists.join(variables), function(variable) return variable:match("^[^=]*=(......+)") end),
  }
end

local function is_source(file) return SOURCES[file.path:match("%.(%w+)$") or ""] end

---@class Key
---@field name string FILE or FILE#FIELD
---@field handle userdata
---@field is_secret boolean

---The keys in the project's files.
---@param found Project
---@param read? function in place of host.key
---@return Key[]
function project.list_keys(found, read)
  local keys = {}
  local function add(name, text, password)
    local tail = name:match("[^/]*$")
    local is_public = names.suggests(tail, "public") and not names.suggests(tail, "secret") -- 32 bytes could be either
    local handle, is_secret = (read or host.key)(text, name:match("#(.*)"), password, is_public)
    if handle then keys[#keys + 1] = { name = name, handle = handle, is_secret = is_secret } end
  end
  for _, replica in ipairs(found.cluster) do
    for _, name in ipairs(lists.join { { replica.key }, { replica.identity } }) do
      add(name, host.read(name:match("^[^#]*"), KEY_FILE_MAX) or "", replica.key_password)
    end
  end
  local files = lists.rank(found.files, function(file)
    local is_data = file.size > 0 and file.size <= KEY_FILE_MAX and not is_source(file)
    return is_data
      and not file.path:find("#")
      and not file.path:find("lock%.%w+$")
      and (file.path:lower():find("key") and 1 or 0)
  end)
  for _, file in ipairs(files) do
    if #keys >= KEYS_MAX then break end
    host.progress("  looking for keys")
    local text = host.read(file.path, KEY_FILE_MAX) or ""
    add(file.path, text)
    for field in host.key_fields(text):gmatch("[^\0]+") do
      if #keys < KEYS_MAX then add(file.path .. "#" .. field, text) end
    end
  end
  return keys
end

---The values of settings such as `chain_id` in a replica's command and variables, then in the project's files. Programs
---sign such a value with each message, so that a signature is valid on one network only. It is no secret.
---@param found Project
---@return string[]
function project.list_chain_ids(found)
  local ids, first = {}, found.cluster[1]
  local function scan(text)
    for scope, id in text:gmatch("(%f[%a]%a+)[_-]?[Ii][Dd][\"']?[ :=]+b?[\"']?([%w_.-]+)") do
      if CHAIN_SCOPES[scope:lower()] then ids[#ids + 1] = id end
    end
  end
  scan(table.concat(lists.join { first.command, first.environment, found.cluster.environment }, " "))
  local function rank(file) return file.size <= KEY_FILE_MAX and (is_source(file) and 0 or 1) end
  for _, file in ipairs(lists.first(lists.rank(found.files, rank), KEYS_MAX)) do
    host.progress("  looking for a chain id")
    scan(host.read(file.path, KEY_FILE_MAX) or "")
  end
  return lists.distinct(ids)
end

return project
