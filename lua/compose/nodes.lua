-- The tree of a YAML file, and access to it that refuses a value of the wrong kind with its file and line.
local lists = require "lists"

local nodes = {}

---@class Node a text, a list, a map, or null if it has none of these. Nodes are shared, so they are never changed.
---@field at string "file:line"
---@field tag string? "!reset" and "!override" steer merging
---@field text string?
---@field list Node[]?
---@field map table<string, Node>?
---@field key string? in a list: a later entry with the same key replaces this one

--- Ends the reading with a mistake of the user's.
---@param where { at: string }
---@param format string
function nodes.refuse(where, format, ...) error({ text = where.at .. ": " .. format:format(...) }) end

--- A shallow copy of a table, with these entries changed.
---@param from table
---@param changes table?
---@return table
function nodes.copy(from, changes) return lists.assign(lists.assign({}, from), changes or {}) end

---@param node Node?
---@return boolean
function nodes.is_null(node) return not (node and (node.text or node.list or node.map)) end

local KINDS = { text = "a single value", list = "a list", map = "a mapping" }

local function expect(kind, node, what)
  if nodes.is_null(node) then return nil end
  local found = KINDS[node.text and "text" or node.list and "list" or "map"]
  return node[kind] or nodes.refuse(node, "%s: expected %s, found %s", what, KINDS[kind], found)
end

---@type fun(node: Node?, what: string): string?
function nodes.text(node, what) return expect("text", node, what) end

---@type fun(node: Node?, what: string): Node[]
function nodes.list(node, what) return expect("list", node, what) or {} end

---@type fun(node: Node?, what: string): table<string, Node>
function nodes.map(node, what) return expect("map", node, what) or {} end

--- The text of a node that must have one; `parent` gives the line if the node is missing.
---@type fun(node: Node?, what: string, parent: Node?): string
function nodes.required(node, what, parent)
  return nodes.text(node, what) or nodes.refuse(node or parent, "%s: expected a value, found nothing", what)
end

---@type fun(node: Node?, what: string): string[]
function nodes.texts(node, what)
  return lists.map(nodes.list(node, what), function(entry) return nodes.required(entry, what) end)
end

local FLAGS =
  { ["true"] = true, yes = true, y = true, on = true, ["false"] = false, no = false, n = false, off = false }

---@type fun(node: Node?, what: string): boolean?
function nodes.flag(node, what)
  local text = nodes.text(node, what)
  if text and FLAGS[text:lower()] == nil then nodes.refuse(node, "%s: expected true or false", what) end
  return text and FLAGS[text:lower()]
end

--- A map at the place of `like`. Its entries are nodes or strings.
---@type fun(like: Node, entries: table<string, Node|string>): Node
function nodes.make(like, entries)
  local map = {}
  for key, value in pairs(entries) do
    map[key] = type(value) == "string" and { at = like.at, text = value } or value
  end
  return { at = like.at, tag = like.tag, map = map }
end

local function merge_lists(base, added)
  local list, places = {}, {}
  for _, entries in ipairs({ base, added }) do
    for _, entry in ipairs(entries) do
      local place = entry.key and places[entry.key] or #list + 1
      if entry.tag ~= "!reset" then
        list[place] = entry
        if entry.key then places[entry.key] = place end
      end
    end
  end
  return list
end

--- `added` over `base`, as Compose merges files: maps by key, lists one after the other.
---@param base Node?
---@param added Node
---@param keeps_resets boolean? the result will itself be merged over something
---@return Node?
function nodes.merge(base, added, keeps_resets)
  if added.tag == "!reset" then return keeps_resets and added or nil end
  if added.tag == "!override" then base = nil end
  if added.list then return nodes.copy(added, { list = merge_lists(base and base.list or {}, added.list) }) end
  if not added.map then return not added.text and base or added end
  local map = nodes.copy(base and base.map or {})
  for key, value in pairs(added.map) do
    map[key] = nodes.merge(map[key], value, keeps_resets)
  end
  return nodes.copy(added, { map = map })
end

return nodes
