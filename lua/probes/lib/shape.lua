-- The shape of a protocol: the order of its voting phases, and how its slots follow each other. The rules state it.
-- Without rules it follows from the kinds of the messages.
local lists = require "lists"

local shape = {}

---@class Shape
---@field phases string[] in the order in which a replica votes; empty if the protocol has no votes
---@field rounds? boolean views begin at 0 again with each sequence number
---@field blocks? boolean each view has one block, and the blocks form a chain
---@field epochs? boolean

local RANKS = { prevote = 1, prepare = 2, precommit = 4, commit = 5, decide = 6 }
local OTHER_RANK = 3

local known, kinds

---Whether the protocol has messages of this kind.
---@param c table
---@param kind string
---@return boolean
function shape.has_kind(c, kind)
  kinds = kinds or lists.set(lists.map(c.types, "kind"))
  return kinds[kind] == true
end

---The protocol's entry for a type of message.
---@param c turncoat.Context
---@param type string
---@return table? row
function shape.find_row(c, type)
  return lists.find(c.types, function(row) return row.name == type end)
end

local function derive(c)
  local phases = lists.distinct(c.types, function(row) return row.kind == "vote" and row.phase or nil end)
  table.sort(phases, function(a, b) return (RANKS[a] or OTHER_RANK) < (RANKS[b] or OTHER_RANK) end)
  local is_chain = #phases == 1 and not c.rounds and c:carries("propose", "certificate")
  return { phases = phases, rounds = c.rounds, blocks = is_chain }
end

---@param c table
---@return Shape
function shape.of(c)
  known = known or c.rules or derive(c)
  return known
end

return shape
