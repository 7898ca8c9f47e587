-- The words in which a protocol's rules are written. reference/manual/rules.md explains them; the other files here are
-- presets.

---@class Premise
---@field word string
---@field of? string a phase, "view_change", "new_view" or "anything"
---@field length? integer

---@alias Rules table<string, any>

-- What rules without a preset begin with.
local DEFAULTS = {
  proposal_votes = false,
  rounds = false,
  blocks = false,
  lock = false,
  leaves = false,
  reports = false,
  adopts = false,
  window = false,
}

-- Entries that describe the protocol, and are no rules.
local FACTS =
  { proposal_votes = true, rounds = true, blocks = true, epochs = true, unlocks = true, complains = true, lazy = true }

local words = { proposal = { word = "proposal" } }

for _, word in ipairs { "quorum", "some", "carried", "previous", "later", "locked", "consecutive", "extends" } do
  words[word] = function(of)
    if type(of) ~= "string" then error(("%s: expected the name of a phase, found %s"):format(word, type(of)), 2) end
    return { word = word, of = of }
  end
end

for _, word in ipairs { "any", "all" } do
  words[word] = function(premises)
    if type(premises) ~= "table" or premises.word or #premises == 0 then
      error(word .. ": expected a list of preconditions", 2)
    end
    return table.move(premises, 1, #premises, 1, { word = word })
  end
end

---@param length integer
---@return Premise
function words.chain(length)
  if math.type(length) ~= "integer" or length < 1 or length > 8 then error("chain: expected a length of 1 to 8", 2) end
  return { word = "chain", length = length }
end

words.predicate = { word = "predicate" } -- what scripts see in place of a function

-- A copy of an entry, with the phases renamed.
local function rename(entry, names)
  if type(entry) ~= "table" then return entry end
  local copy = {}
  for key, value in pairs(entry) do
    copy[key] = (key == "of" or math.type(key)) and names[value] or rename(value, names)
  end
  return copy
end

---Makes a preset: a function that gives its rules with the user's changes. `phases` among those renames the preset's
---phases.
---@param name string
---@return fun(rules: Rules): fun(changes?: Rules): Rules
function words.preset(name)
  return function(rules)
    return function(changes)
      if changes ~= nil and type(changes) ~= "table" then
        error(("expected %s { … }, found %s"):format(name, type(changes)), 2)
      end
      local names, result = {}, { preset = name }
      local phases = changes and type(changes.phases) == "table" and changes.phases or {}
      if #phases > 0 and #phases < #rules.phases then
        error(("phases: expected names for the %d phases of %s, found %d"):format(#rules.phases, name, #phases), 2)
      end
      for i, phase in ipairs(#phases == #rules.phases and rules.phases or {}) do
        names[phase] = phases[i]
      end
      for key, value in pairs(rules) do
        result[names[key] or key] = key == "lock" and names[value] or rename(value, names)
      end
      for key, value in pairs(changes or {}) do
        result[key] = value
      end
      return result
    end
  end
end

local function quote(text)
  return '"' .. text:gsub('[%c"\\]', function(c) return ("\\%03d"):format(c:byte()) end) .. '"'
end

-- An entry as it is written.
local function spell(entry, depth)
  if type(entry) == "function" then return "predicate" end
  if type(entry) == "string" then return quote(entry) end
  if math.type(entry) or type(entry) == "boolean" then return tostring(entry) end
  if type(entry) ~= "table" or depth > 16 then return "nil" end
  if entry.of then return entry.word .. " " .. quote(entry.of) end
  if entry.length then return ("chain(%d)"):format(entry.length) end
  if entry.word and #entry == 0 then return entry.word end
  local parts = {}
  for i, part in ipairs(entry) do
    parts[i] = spell(part, depth + 1)
  end
  return (entry.word and entry.word .. " " or "") .. (#parts > 0 and "{ " .. table.concat(parts, ", ") .. " }" or "{}")
end

local function is_premise(entry) return type(entry) == "function" or type(entry) == "table" and entry.word ~= nil end

-- The phases whose votes a premise counts.
local function list_counted(premise, counted, depth)
  if type(premise) ~= "table" or depth > 16 then return counted end
  if premise.word == "quorum" or premise.word == "some" then counted[premise.of or ""] = true end
  for _, part in ipairs(premise) do
    list_counted(part, counted, depth + 1)
  end
  return counted
end

-- Appends the steps that `phases` lacks, each behind those that it counts.
local function list_phases(rules)
  local phases, listed, rest =
    {}, { propose = true, enter = true, decide = true, view_change = true, only = true, parent = true }, {}
  for i, phase in ipairs(rules.phases or {}) do
    phases[i], listed[phase] = phase, true
  end
  for key, value in pairs(rules) do
    if type(key) == "string" and not listed[key] and is_premise(value) and DEFAULTS[key] == nil then
      rest[#rest + 1] = key
    end
  end
  table.sort(rest)
  while #rest > 0 do
    local first = 1
    for i = #rest, 1, -1 do
      local counted, waits = list_counted(rules[rest[i]], {}, 0), false
      for k, other in ipairs(rest) do
        waits = waits or k ~= i and counted[other]
      end
      if not waits then first = i end
    end
    phases[#phases + 1] = table.remove(rest, first)
  end
  return phases
end

-- The rest is for turncoat itself.
return {
  words = words,
  spell = function(entry) return spell(entry, 0) end,
  -- The rules with their defaults.
  complete = function(rules)
    local result = {}
    for key, value in pairs(DEFAULTS) do
      result[key] = value
    end
    for key, value in pairs(rules) do
      result[key] = value
    end
    if rules.phases == nil or type(rules.phases) == "table" then result.phases = list_phases(rules) end
    return result
  end,
  -- Whether the preset has `reports` and `adopts` wherever the contents of view changes are described.
  implies_duties = function(rules) return rules.preset == "pbft" end,
  -- The field that the proposals in `says` name as their `parent`; nil unless they name the same one.
  parent = function(protocol)
    local field
    for _, entry in pairs(protocol.says or {}) do
      if entry.made == "propose" and entry.parent then
        if type(entry.parent) ~= "string" or (field and field ~= entry.parent) then return nil end
        field = entry.parent
      end
    end
    return field
  end,
  -- The names of the rules that are turned off.
  off = function(rules)
    local names = {}
    for key, value in pairs(rules) do
      if value == false and not FACTS[key] then names[#names + 1] = tostring(key) end
    end
    table.sort(names)
    return table.concat(names, ", ")
  end,
  -- An expression that gives the rules again, without their functions.
  text = function(rules)
    local entries = {}
    for key, value in pairs(rules) do
      entries[#entries + 1] = ("[%s] = %s"):format(quote(key), spell(value, 0))
    end
    table.sort(entries)
    return "{ " .. table.concat(entries, ", ") .. " }"
  end,
}
