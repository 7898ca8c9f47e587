-- Finds the hosts and ports that a service names: in its command, its variables and its configuration files.
local lists = require "lists"

local host = ...
local paths = host.import("paths")

local mentions = {}
local ENTRIES_MAX, FILE_BYTES_MAX, BYTES_MAX, DEPTH_MAX = 200, 64 << 10, 512 << 10, 2
local ENDINGS = {
  json = true,
  toml = true,
  yaml = true,
  yml = true,
  conf = true,
  config = true,
  cfg = true,
  ini = true,
  properties = true,
  txt = true,
}
local LINK_WORDS = { "p2p", "peer", "consensus", "cluster", "bft", "gossip", "replica" }
local OTHER_WORDS = { "rpc", "api", "metric", "prometheus", "admin", "operations", "client", "debug", "prof", "health" }

---@alias Scores table<integer, integer> by port: 3 if the words before it speak of peers, 1 if of something else, else
---  2

local function has_any(text, words)
  return lists.any(words, function(word) return text:find(word, 1, true) end)
end

local function add_port(scores, digits, label)
  local port = tonumber(digits)
  if not port or port < 1 or port > 65535 then return end
  label = label:lower():gsub("grpc", "")
  scores[port] = math.max(scores[port] or 0, has_any(label, OTHER_WORDS) and 1 or has_any(label, LINK_WORDS) and 3 or 2)
end

-- A setting is a line, or an option with its value. Its label is its first word.
local function scan(text, owners, found)
  for line in text:gsub("%s%-%-?%f[%a]", "\n"):gmatch("[^\n]+") do
    local label = not line:find("^%s*#") and line:match("[%w_.-]+")
    for word, after in (label and line or ""):gmatch("([%w_.-]+)()") do
      local owner = owners[word] and owners[word].name
      if owner then
        if word == owners[word].service.addresses[1] then owners[word].is_dialled_by_address = true end
        found[owner] = found[owner] or {}
        add_port(
          found[owner],
          line:match("^:(%d+)", after) or line:match("^/tcp/(%d+)", after) or line:match("^ (%d%d%d%d+)", after) or "",
          label
        )
      end
    end
  end
end

local function list_settings(process)
  local lines = { table.concat(process.entrypoint or {}, " "), " " .. table.concat(process.start or {}, " ") }
  for name, value in pairs(process.environment) do
    lines[#lines + 1] = name .. "=" .. value
  end
  return table.concat(lines, "\n")
end

-- Scans a file, or the configuration files in a directory. The work is bounded, since a mount may be any directory.
local function scan_path(search, path, depth, found)
  if host.find(path) == "file" then
    local text = search.bytes < BYTES_MAX and host.read(path) or ""
    search.bytes = search.bytes + math.min(#text, FILE_BYTES_MAX)
    if #text > FILE_BYTES_MAX or text:find("\0", 1, true) then return end
    if not ("\n" .. text):find("\nservices:", 1, true) then scan(text, search.owners, found) end -- else a Compose file
  elseif depth < DEPTH_MAX then
    for name in pairs(search.bytes < BYTES_MAX and host.list(path) or {}) do
      search.entries = search.entries + 1
      if search.entries > ENTRIES_MAX then return end
      local below = paths.join(path, name)
      local is_wanted = ENDINGS[name:match("%.(%a+)$") or ""] or host.find(below) == "directory"
      if is_wanted and not name:find("^%.") then scan_path(search, below, depth + 1, found) end
    end
  end
end

local function add_path(search, path, found)
  if not search.cache[path] then
    search.cache[path], search.entries = {}, 0
    scan_path(search, path, 0, search.cache[path])
  end
  for owner, scores in pairs(search.cache[path]) do
    if next(scores) and not next(found[owner] or {}) then found[owner] = scores end
  end
end

--- Sets `mentions` of each container: the Scores by the name of each container that it names. Sets
--- `is_dialled_by_address` of those whose fixed address occurs.
---@param containers Container[]
function mentions.find(containers)
  local search = { owners = {}, cache = {}, bytes = 0 }
  for _, container in ipairs(containers) do
    for _, name in ipairs(container.names) do
      search.owners[name] = search.owners[name] or container
    end
    for _, address in ipairs(container.service.addresses) do
      search.owners[address] = container
    end
  end
  for _, container in ipairs(containers) do
    local process, found = container.service.process, {}
    scan(list_settings(process), search.owners, found)
    for _, mount in ipairs(process.mounts) do
      scan(mount.content or "", search.owners, found)
    end
    for _, mount in ipairs(process.mounts) do
      if mount.source then add_path(search, mount.source, found) end
    end
    if process.build then add_path(search, process.build.context, found) end
    container.mentions = found
  end
end

--- The ports at which these containers name `container`.
---@type fun(container: Container, diallers: Container[]): Scores
function mentions.dialled(container, diallers)
  local scores = {}
  for _, dialler in ipairs(diallers) do
    for port, score in pairs(dialler ~= container and dialler.mentions[container.name] or {}) do
      scores[port] = math.max(scores[port] or 0, score)
    end
  end
  return scores
end

--- The ports of settings like --port 7000 and LISTEN=0.0.0.0:7000.
---@type fun(process: table): Scores
function mentions.listening(process)
  local scores = {}
  for line in list_settings(process):lower():gsub("%s%-%-?%f[%a]", "\n"):gmatch("[^\n]+") do
    local label, value = line:match("^([%w_.-]+)[= ](%S+)")
    if label and label:find("port$") then add_port(scores, value:match("^:?(%d+)$") or "", label) end
    if
      label and (has_any(label, { "listen", "bind", "laddr" }) or value:find("^:") or value:find("0.0.0.0:", 1, true))
    then
      add_port(scores, value:match(":(%d+)$") or value:match("^%d+$") or "", label)
    end
  end
  return scores
end

--- The ports of EXPOSE in its Dockerfile.
---@type fun(process: table): integer[]
function mentions.exposed(process)
  local ports, build = {}, process.build or {}
  local text = build.dockerfile and host.read(paths.join(build.context, build.dockerfile)) or ""
  for line in ("\n" .. text:upper()):gmatch("\n[ \t]*EXPOSE([^\n#]*)") do
    for digits in line:gmatch("%s([1-9]%d*)") do
      ports[#ports + 1] = tonumber(digits) <= 65535 and tonumber(digits) or nil
    end
  end
  return ports
end

mentions.has_any = has_any
return mentions
