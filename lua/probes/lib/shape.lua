-- The shape of a protocol: the order of its voting phases, and how its slots follow each other. The rules state it.
-- Without rules it follows from the kinds of the messages.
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
  if not kinds then
    kinds = {}
    for _, row in ipairs(c.types) do
      kinds[row.kind] = true
    end
  end
  return kinds[kind] == true
end

local function derive(c)
  local phases, is_listed = {}, {}
  for _, row in ipairs(c.types) do
    if row.kind == "vote" and not is_listed[row.phase] then
      phases[#phases + 1], is_listed[row.phase] = row.phase, true
    end
  end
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
