-- The false copies of a message with blocks or a snapshot. They are well-formed, and have wrong numbers or texts.
--
-- A receiver stores the first copy that it accepts, so a harmless one would hide a harmful one. The copies therefore
-- come in this order:
--
--   1. the longest field is wrong, and so is each field outside the signed statements
--   2. the same without the fields beside such statements, which a certificate may cover
--   3. only the longest field is wrong
--   4. as 1 and 2, but with the true longest field
--   5. one other field is wrong
--
-- The copies of 1 to 4 keep the message's slot. A large message gets fewer changes, and its outer fields come first.
local messages, names, variants =
  require "experiment.messages", require "probes.lib.names", require "experiment.variants"

---@class experiment.FalseCopies
local false_copies = {}

local CHANGES_MAX, SINGLES_MAX = 96, 24 -- for one message
local SHARE = 0.7 -- of the changes that one call of the script can afford
local PLAIN, BESIDE_PROOF, IN_PROOF = 1, 2, 3 -- how near a field is to a carried signature

---@class experiment.Forger
---@field menu experiment.Menu
---@field room integer how many changes are left

---@param menu experiment.Menu
---@return table<string, integer> nearness by the beginning of a path. For "last.votes[].sig", "last.votes[]." is in a
---  proof, and "last." is beside one
local function find_proofs(menu)
  local proofs = {}
  for field in pairs(menu.fields) do
    local holder = names.is_signature(field) and field:match "^(.*%.)"
    local outer = holder and (holder:find "%]%.$" and holder:match "^(.*%.)[^.]*%.$" or holder)
    if holder and outer ~= holder then proofs[holder] = IN_PROOF end
    if outer then proofs[outer] = proofs[outer] or BESIDE_PROOF end
  end
  return proofs
end

---@param menu experiment.Menu
---@return string[] keys one for each number and text but the longest, the plain and outer ones first
---@return table<string, integer> nearness by key
---@return string? longest
local function list_keys(menu)
  local keys, nearness, depths, proofs = {}, {}, {}, find_proofs(menu)
  local longest, size = nil, 0
  for _, key in ipairs(menu.keys) do
    local field, variant = variants.split(key)
    if (variant == "+1" or variant == "wrong") and not names.is_signature(field) and not field:find "^envelope%." then
      keys[#keys + 1], nearness[key], depths[key] = key, PLAIN, 0
      local path = ""
      for step in field:gmatch "[^.]*%." do
        path = path .. step
        nearness[key], depths[key] = math.max(nearness[key], proofs[path] or PLAIN), depths[key] + 1
      end
      if variant == "wrong" and menu.changes[key].part.size > size then
        longest, size = #keys, menu.changes[key].part.size
      end
    end
  end
  local longest_key = longest and table.remove(keys, longest)
  table.sort(keys, function(a, b)
    if nearness[a] ~= nearness[b] then return nearness[a] < nearness[b] end
    return depths[a] < depths[b]
  end)
  return keys, nearness, longest_key
end

---@param forger experiment.Forger
---@param key string?
---@param base? turncoat.Message as for variants.build
---@return turncoat.Message? copy nil if there is no room, or the result is no such message any more
local function change(forger, key, base)
  if not key or forger.room == 0 then return nil end
  forger.room = forger.room - 1
  local copy = variants.build(forger.menu, key, {}, base)
  return copy and copy.decoded and copy.type == forger.menu.genuine.type and copy or nil
end

---@param forger experiment.Forger
---@param keys string[]
---@param nearness table<string, integer>
---@return turncoat.Message[] copies with many wrong fields; the one with most comes first
local function combine(forger, keys, nearness)
  local by_nearness, latest = {}, nil
  for _, key in ipairs(keys) do
    local has_room = forger.room > (nearness[key] == PLAIN and 1 or 2) -- for the longest field of each copy
    local copy = has_room and nearness[key] ~= IN_PROOF and change(forger, key, latest)
    if copy and messages.is_for_same_slot(forger.menu.genuine, copy) then
      by_nearness[nearness[key]], latest = copy, copy
    end
  end
  local copies = { by_nearness[BESIDE_PROOF] }
  copies[#copies + 1] = by_nearness[PLAIN]
  return copies
end

---@param c turncoat.Context
---@param m turncoat.Message of a traitor
---@return turncoat.Message[] copies at most 29
---@return integer changes that they have cost
function false_copies.list(c, m)
  local roles = { sender = m.from, subject = m.to, peer = c:others(m.from, m.to)[1] or m.to, leader = m.from }
  local room = math.min(CHANGES_MAX, math.ceil(SHARE * messages.count_affordable(m)))
  local forger = { menu = variants.list(c, m, roles, {}), room = room }
  local keys, nearness, longest = list_keys(forger.menu)
  local only_longest, copies = change(forger, longest), {}
  local combined = combine(forger, keys, nearness)
  for _, copy in ipairs(combined) do
    copies[#copies + 1] = change(forger, longest, copy)
  end
  copies[#copies + 1] = only_longest
  table.move(combined, 1, #combined, #copies + 1, copies)
  for at = 1, math.min(#keys, SINGLES_MAX) do
    copies[#copies + 1] = change(forger, keys[at])
  end
  return copies, room - forger.room
end

return false_copies
