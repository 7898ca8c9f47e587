-- Turns the short forms of a service's keys into the long ones, with absolute paths, so that files can be merged.
local host = ...
local nodes, paths = host.import("nodes"), host.import("paths")

local forms = {}
local COMMAND_BYTES_MAX = 65535

--- The absolute form of a path of a Compose file.
---@type fun(folder: string, path: string): string
function forms.path(folder, path)
  local home = path:find("^~") and host.getenv("HOME")
  return paths.clean(home and home .. "/" .. path:sub(2) or paths.join(folder, path))
end

local function change(node, entries) return nodes.make(node, nodes.copy(node.map, entries)) end

local function replacing(node) return node.tag == "!reset" and node or nodes.copy(node, { tag = "!override" }) end

local ESCAPES = { n = "\n", t = "\t" }

-- A command is split as a shell would, but nothing is expanded, and it ends before an operator. A substitution, $(a b)
-- or `a b`, stays as it is written.
local function split_words(node, what)
  local words, word, quote, is_escaped = {}, nil, nil, false
  local closer -- the character that ends the open substitution
  local function add(char)
    word = word or {}
    word[#word + 1] = char
  end
  local function finish()
    words[#words + 1], word = word and { at = node.at, text = table.concat(word) }, nil
  end
  for char in node.text:gmatch(".") do
    if closer then
      if char == closer and not is_escaped then closer = nil end
      is_escaped = char == "\\" and not is_escaped
      add(char)
    elseif is_escaped then
      is_escaped = false
      add(ESCAPES[char] or char)
    elseif not quote and char:find("[(`]") then
      closer = char == "(" and ")" or char
      add(char)
    elseif char == "\\" and quote ~= "'" then
      is_escaped = true
    elseif char == quote or not quote and char:find("['\"]") then
      quote = not quote and char or nil
      add("")
    elseif quote or not char:find("[%s;&|<>]") then
      add(char)
    elseif char:find("%s") then
      finish()
    else
      if char == ">" and word and word[1]:find("%d") then word = nil end
      break
    end
  end
  if quote or is_escaped then nodes.refuse(node, "%s: a quote or a backslash is not closed", what) end
  if closer then nodes.refuse(node, "%s: a closing %s is missing", what, closer) end
  finish()
  return words
end

local function command(node, what)
  if #(node.text or "") > COMMAND_BYTES_MAX then
    nodes.refuse(node, "%s: longer than %d bytes", what, COMMAND_BYTES_MAX)
  end
  return replacing(node.text and { at = node.at, list = split_words(node, what) } or node)
end

local function assignments(node, what)
  local map = {}
  for name, value in pairs(node.map or {}) do
    map[name] = replacing(value)
  end
  for _, entry in ipairs(node.map and {} or nodes.list(node, what)) do
    local name, value = nodes.required(entry, what):match(what == "extra_hosts" and "^(.-)[=:](.*)" or "^(.-)=(.*)")
    map[name or entry.text] = replacing({ at = entry.at, tag = entry.tag, text = value })
  end
  return nodes.make(node, map)
end

-- The form of a list. `lengthen` returns the long form of an entry, and the key by which it is unique.
local function list_of(lengthen, takes_single)
  return function(node, what, folder)
    local list = {}
    for i, entry in ipairs(takes_single and node.text and { node } or nodes.list(node, what)) do
      if not entry.map then nodes.required(entry, what) end
      local long, key = lengthen(entry, what, folder)
      list[i] = nodes.copy(long, { key = key })
    end
    return { at = node.at, tag = node.tag, list = list }
  end
end

local function word(entry, what) return entry, nodes.required(entry, what) end

-- The form of a map that may be written as a list of its keys.
local function map_of(defaults)
  return function(node, what)
    if node.map then return node end
    local map = {}
    for _, entry in ipairs(nodes.list(node, what)) do
      map[nodes.required(entry, what)] = nodes.make(entry, defaults)
    end
    return nodes.make(node, map)
  end
end

local function split_volume(entry)
  local source, target, options = entry.text:match("^([^:]+):([^:]+):?([^:]*)$")
  if not source and not entry.text:find("^[^:]+$") then
    nodes.refuse(entry, "volumes: expected [SOURCE:]TARGET[:OPTIONS], found '%s'", entry.text)
  end
  return nodes.make(entry, {
    type = source and source:find("^[./~]") and "bind" or "volume",
    source = source,
    target = target or entry.text,
    read_only = options and options:find("%f[%w]ro%f[%W]") and "true",
  })
end

local function volume(entry, _, folder)
  local long = entry.text and split_volume(entry) or entry
  local target = paths.clean(nodes.required(long.map.target, "volumes.target", entry))
  local is_bind = nodes.required(long.map.type, "volumes.type", entry) == "bind"
  local source = is_bind and forms.path(folder, nodes.required(long.map.source, "volumes.source", entry)) or nil
  return change(long, { target = target, source = source }), target
end

local function grant(entry, what)
  local long = entry.text and nodes.make(entry, { source = entry }) or entry
  local source = nodes.required(long.map.source, what .. ".source", entry)
  local target = paths.join(what == "secrets" and "/run/secrets" or "/", nodes.text(long.map.target, what) or source)
  return change(long, { target = target }), target
end

local function env_file(entry, _, folder)
  local long = entry.text and nodes.make(entry, { path = entry }) or entry
  local path = forms.path(folder, nodes.required(long.map.path, "env_file.path", entry))
  return change(long, { path = path }), path
end

local function port(entry)
  if entry.map then return entry end
  local target, protocol = (":" .. entry.text):match("^.*:([^/]*)/?(.*)")
  return nodes.make(entry, { target = target, protocol = protocol })
end

local function is_folder(context)
  return context and not (context:find("^[%a-]+://") or context:find("^git@") or context:find("^service:"))
end

local function additional_contexts(node, folder)
  local long = assignments(node, "build.additional_contexts")
  for _, entry in pairs(long.map) do
    if is_folder(entry.text) then entry.text = forms.path(folder, entry.text) end
  end
  return long
end

local function build(node, what, folder)
  if nodes.is_null(node) then return node end
  local long = node.text and nodes.make(node, { context = node.text }) or node
  local context = nodes.text(nodes.map(long, what).context, "build.context")
  local args, others = long.map.args, long.map.additional_contexts
  return change(long, {
    context = is_folder(context) and forms.path(folder, context) or nil,
    args = args and assignments(args, "build.args"),
    additional_contexts = others and additional_contexts(others, folder),
  })
end

local function healthcheck(node, what)
  local test = nodes.map(node, what).test
  if not test then return node end
  if test.text then test = { at = test.at, tag = test.tag, list = { { at = test.at, text = "CMD-SHELL" }, test } } end
  return change(node, { test = replacing(test) })
end

local FORMS = {
  build = build,
  command = command,
  entrypoint = command,
  healthcheck = healthcheck,
  environment = assignments,
  extra_hosts = assignments,
  env_file = list_of(env_file, true),
  volumes = list_of(volume),
  secrets = list_of(grant),
  configs = list_of(grant),
  tmpfs = list_of(word, true),
  ports = list_of(port),
  expose = list_of(port),
  profiles = list_of(word),
  links = list_of(word),
  depends_on = map_of({ condition = "service_started" }),
  networks = map_of({}),
}

---@param node Node
---@param name string
---@param folder string to which its paths are relative
---@return Node
function forms.service(node, name, folder)
  local map = {}
  for key, value in pairs(nodes.map(node, "service " .. name)) do
    map[key] = FORMS[key] and value.tag ~= "!reset" and FORMS[key](value, key, folder) or value
  end
  return nodes.make(node, map)
end

--- The definition of a secret or config.
---@type fun(node: Node, name: string, folder: string): Node
function forms.file(node, name, folder)
  local file = nodes.map(node, name).file
  if nodes.is_null(file) or file.tag == "!reset" then return node end
  return change(node, { file = forms.path(folder, nodes.text(file, "file")) })
end

return forms
