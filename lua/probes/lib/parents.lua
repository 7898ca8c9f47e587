-- Reads and writes the parents of a DAG's units. A description only says how they are read, so two forms are known
-- here: a list of digests, to which the word `parents` of the family dag is the path; and AlephBFT's rounds by creator,
-- with one hash over all. Schedules use this file, too.
local parents = {}

local ROUNDS_KEPT = 16 -- of the units that were seen

---@class Parent
---@field creator integer
---@field round integer
---@field digest string its bytes

---@class Seen the units that crossed a link
---@field at table<string, Parent> by "CREATOR ROUND"
---@field of table<string, Parent> by digest

---@class Form
---@field read fun(m: Message, seen: Seen): Parent[]? nil if one of them was not seen
---@field write fun(m: Message, list: Parent[]): Message an unsigned copy

---Whether the message is a unit that its creator sends.
---@param m Message
---@return boolean
function parents.is_unit(m)
  return m.kind == "propose" and m:has("sequence") and m:has("value") and m.value ~= NIL and is_own(m)
end

---Notes the message if it is the first unit of its creator and round.
---@param seen Seen
---@param m Message
function parents.note(seen, m)
  local key = parents.is_unit(m) and m.from .. " " .. m.sequence
  if not key or seen.at[key] then return end
  local digest = m.value:gsub("..", function(digits) return string.char(tonumber(digits, 16)) end)
  local unit, old_key =
    { creator = m.from, round = m.sequence, digest = digest }, m.from .. " " .. m.sequence - ROUNDS_KEPT
  if seen.at[old_key] then
    seen.of[seen.at[old_key].digest], seen.at[old_key] = nil, nil
  end
  seen.at[key], seen.of[digest] = unit, unit
end

local function follow(fields, path)
  for name in path:gmatch("[^.]+") do
    fields = fields[name]
  end
  return fields
end

local function list_of_digests(path)
  local holder, name = path:match("^(.-)%.?([^.]+)$")
  return {
    read = function(m, seen)
      local digests, list = follow(m.fields, path), {}
      for i = 1, #digests do
        list[i] = type(digests[i]) == "string" and seen.of[digests[i]]
        if not list[i] then return nil end
      end
      return list
    end,
    write = function(m, list)
      local copy, digests = m:copy(), {}
      for i, parent in ipairs(list) do
        digests[i] = parent.digest
      end
      follow(copy.fields, holder)[name] = digests
      return copy
    end,
  }
end

local aleph_bft = {}

function aleph_bft.read(m, seen)
  local rounds, list = m.fields.unit.parents, {}
  for i = 1, #rounds do
    local round = rounds[i].value
    local parent = round and seen.at[i - 1 .. " " .. round]
    if round and not parent then return nil end
    list[#list + 1] = parent
  end
  return list
end

-- The hash is that of a Vec<Option<(digest, round)>> in SCALE.
function aleph_bft.write(m, list)
  local copy, places = m:copy(), {}
  local rounds = copy.fields.unit.parents
  for _, parent in ipairs(list) do
    places[parent.creator + 1] = parent
  end
  local bytes = { #rounds < 64 and string.char(#rounds << 2) or ("<I2"):pack(#rounds << 2 | 1) }
  for i = 1, #rounds do
    rounds[i].value = places[i] and places[i].round
    bytes[i + 1] = places[i] and ("<Bc32I2"):pack(1, places[i].digest, places[i].round) or "\0"
  end
  copy.fields.unit.parents_hash = sha256(table.concat(bytes))
  return copy
end

---Whether units have AlephBFT's layout. The family's word `parents_hash` says so, whatever the protocol is called.
---@param c table
---@return boolean
function parents.are_hashed(c) return c.judged.dag ~= nil and c.judged.dag.parents_hash == "unit.parents_hash" end

---The form of this protocol's parents.
---@param c table
---@return Form? form nil if it is none of the two
function parents.form(c)
  if parents.are_hashed(c) then return aleph_bft end
  local path = c.judged.dag and c.judged.dag.parents
  return type(path) == "string" and not path:find("[", 1, true) and list_of_digests(path) or nil
end

return parents
