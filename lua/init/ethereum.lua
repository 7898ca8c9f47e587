-- Nodes that descend from Ethereum's tell their decisions by JSON-RPC. Their logs leave out blocks that they import.
local code, lists = require "init.code", require "lists"

---@class Ethereum
local ethereum = {}

local USUAL_PORT, CONFIG_MAX = 8545, 256 << 10
-- As flags, variables and keys of TOML files, in lower case, with a hyphen between words.
local PORT_OPTIONS = { "http%-port", "httpport", "rpcport" }
local HOST_OPTIONS = { "http%-addr", "http%-host", "httphost", "rpcaddr" }
local HAS_LOOPBACK = lists.set { "localhost", "127-0-0-1", "0-0-0-0" }

ethereum.DECIDED = "decided = ethereum_blocks {}"

---The replica's command and variables, followed by the TOML files that these name.
---@param found Project
---@param replica Replica
---@return string
local function read_options(found, replica)
  local words = table.concat(lists.join { replica.command, replica.environment }, " ")
  local texts = { words }
  for name in words:gmatch "[^%s='\"]+%.toml" do
    local tail = "/" .. name:gsub("^%.?/", "")
    local file = lists.find(found.files, function(file) return file.path:sub(-#tail) == tail end)
    table.insert(texts, file and host.read(file.path, CONFIG_MAX) or "")
  end
  return (table.concat(texts, "\n"):lower():gsub("[._]", "-"))
end

---@param options string
---@param names string[]
---@return string?
local function find_option(options, names)
  return lists.map(names, function(name) return options:match(name .. "[%s='\"]+([%w-]+)") end)[1]
end

---turncoat connects from inside a replica's network, so it reaches the loopback address that is the default.
---@param options string
---@param replica Replica
---@return string
local function find_address(options, replica)
  local stated = find_option(options, HOST_OPTIONS)
  local name = (not stated or HAS_LOOPBACK[stated]) and "127.0.0.1" or replica.address:match "^(.*):"
  return ("%s:%d"):format(name, math.tointeger(find_option(options, PORT_OPTIONS)) or USUAL_PORT)
end

---The entry `rpc` that the replicas' options suggest; nil if the cluster file has one.
---@param found Project
---@return string?
function ethereum.write_rpc(found)
  if found.cluster[1].has_rpc then return nil end
  local addresses = {}
  for place, replica in ipairs(found.cluster) do
    addresses[place - 1] = find_address(read_options(found, replica), replica)
  end
  if #lists.distinct { addresses[0], table.unpack(addresses) } == 1 then return "rpc = " .. code.quote(addresses[0]) end
  local listed = ("(%s)[id + 1]"):format(code.list { addresses[0], table.unpack(addresses) })
  return ("rpc = function(id) return %s end"):format(code.by_replica(addresses, #found.cluster) or listed)
end

---Whether a run is worth making to see if the replicas serve it.
---@param model Model
---@return boolean
function ethereum.may_serve(model)
  local found = model.project
  if found.facts.entries.decided then return false end
  if found.cluster[1].has_rpc then return true end
  local options = found.stack and found.stack.maker == "rlpx" and read_options(found, found.cluster[1]) or ""
  return options:find "http" ~= nil or options:find "rpc" ~= nil
end

---Whether a message of this name belongs to the exchange of blocks, whose headers hold seals but no votes.
---@param name string
---@return boolean
function ethereum.is_block_exchange(name)
  return name:find "^snap/" ~= nil or (tonumber(name:match "^eth/(%d+)") or 17) <= 16
end

---Whether the replicas are Besu's. Its messages differ from GoQuorum's only after a round change.
---@param model Model with its run without faults
---@return boolean
function ethereum.is_besu(model)
  local replica = model.project.cluster[1]
  local texts =
    lists.join { replica.command, replica.environment, lists.map(lists.first(model.runs[1].lines, 50), "text") }
  return table.concat(texts, " "):lower():find "%f[%a]besu%f[%A]" ~= nil
end

return ethereum
