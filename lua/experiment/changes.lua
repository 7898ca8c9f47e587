-- The table of changes to one field. The map of reactions, the lies of experiments and the hunts all take theirs from
-- it. For example, the row "empty" cuts bytes or a list to the length 0.
--
-- variants.lua applies a row to a field of one message, and may fit it to the content there. A hunt writes the row's
-- `hows` into a schedule, where they must suit any later message.

---@alias experiment.FieldType "number"|"boolean"|"bytes"|"message"|"list"

---@class experiment.How the second argument of m:alter
---@field value? integer|string|boolean
---@field add? integer
---@field size? integer
---@field times? integer
---@field append? boolean
---@field absent? boolean
---@field like? turncoat.Message
---@field path? string
---@field keys? experiment.Nodes
---@field element? integer the change is for this element of the list
---@field is_one_less? boolean it takes the place of "-1" or "shortened"
---@field is_spare? boolean the map of reactions asks it only if it has the cell already
---@field is_omitted? boolean the key is removed, too
---@field is_null? boolean the key stays
---@field is_earlier? boolean `like` is an earlier message, which is chosen when the variant is built

---@alias experiment.Fit fun(part: experiment.Part, how: experiment.How, menu: experiment.Menu): experiment.How?

---@class experiment.ChangeRow
---@field name string its name in maps and experiments
---@field phrase string what a message has after the change; %s is the field's name
---@field hows table<experiment.FieldType, experiment.How> by the types of field that it can change
---@field fit? experiment.Fit gives the change for this field, or nil if that would be no variant of its own
---@field weight? integer how often hunts draw it, 1 if not given. With 0, its `hows` are empty and only `fit` makes it
---@field is_rare? boolean only hunts and walks over all cells make it, and the map has no cell for it
---@field block_rank? integer a commit's gate makes it in each field of a block, in this order

---@class experiment.Changes
local changes = {}

local LARGE_BYTES, LARGE_LIST, GROWN_BYTES = 16384, 200, 32
local FAR = 1 << 30 -- fits into 32 bits beside a count, and is 12 days in milliseconds
local FAR_NANOSECONDS, NANOSECONDS_MIN = 1 << 50, 1 << 48 -- 13 days; larger numbers are taken for such times

---@param part experiment.Part
---@return integer|string|nil content
function changes.get_content(part)
  if part.absent and part.type == "number" then return 0 end -- protobuf leaves 0 out
  return part.value or part.bytes
end

---Swaps two bytes in the middle, which keeps hexadecimal, base64 and DER well-formed.
---@param part experiment.Part
---@return experiment.How
function changes.garble(part)
  local bytes = part.bytes or ""
  for at = #bytes * 3 // 4, #bytes >= 16 and #bytes - 3 or -1 do
    local a, b = bytes:sub(at, at), bytes:sub(at + 1, at + 1)
    if a:lower() ~= b:lower() then return { value = bytes:sub(1, at - 1) .. b .. a .. bytes:sub(at + 2) } end
  end
  return { add = 1 }
end

---Which replica a changed name would stand for depends on the sender, so such a change has no meaning of its own.
---@param fit? fun(value: integer): experiment.How? without it, the row's change is made
---@return experiment.Fit
local function for_quantities(fit)
  return function(part, how)
    if part.is_name then return nil end
    if not fit then return how end
    return fit(changes.get_content(part) --[[@as integer?]] or 0)
  end
end

---@param name string
---@param value integer at which integers of some width overflow
---@return experiment.ChangeRow
local function make_boundary(name, value)
  local phrase = ("%d as its %%s"):format(value)
  return { name = name, phrase = phrase, hows = { number = { value = value } }, fit = for_quantities(), is_rare = true }
end

---@param role "peer"|"subject"
---@return experiment.Fit
local function rename_to(role)
  return function(part, _, menu) return part.names and { value = part.names[menu.roles[role]] } end
end

---@param part experiment.Part
---@return boolean is_plain it is bytes or a list, and has content but no fields
local function is_plain(part) return part.size > 0 and not part.has_fields end

---@param part experiment.Part
---@return boolean
local function can_remove(part)
  return not part.absent and not (part.is_name and part.type == "number") and not part.path:find "%]$"
end

local ABSENT = { absent = true }

---@type experiment.ChangeRow[]
changes.list = {
  { name = "true", phrase = "its %s set to true", hows = { boolean = { value = true } } },
  { name = "false", phrase = "its %s set to false", hows = { boolean = { value = false } } },
  { name = "+1", phrase = "its %s one too high", hows = { number = { add = 1 } }, fit = for_quantities(), weight = 4 },
  {
    name = "far",
    phrase = "its %s far too high",
    hows = { number = { add = FAR } },
    fit = for_quantities(
      function(value) return { add = value < NANOSECONDS_MIN and FAR or FAR_NANOSECONDS, is_spare = true } end
    ),
    block_rank = 1,
  },
  {
    name = "-1",
    phrase = "its %s one too low",
    hows = { number = { add = -1 } },
    fit = for_quantities(function(value) return value ~= 0 and value ~= 1 and { add = -1 } or nil end),
    weight = 4,
  },
  {
    name = "zero",
    phrase = "zero as its %s",
    hows = { number = { value = 0 } },
    fit = for_quantities(function(value) return value ~= 0 and { value = 0, is_one_less = value == 1 } or nil end),
    weight = 2,
    block_rank = 5,
  },
  {
    name = "negative", -- an unsigned 0 wraps around, which is another test than that of other numbers
    phrase = "-1 as its %s",
    hows = { number = { value = -1 } },
    fit = for_quantities(function(value) return { value = -1, is_spare = value ~= 0 } end),
    weight = 2,
    block_rank = 6,
  },
  {
    name = "wrong",
    phrase = "a wrong %s",
    hows = { bytes = { add = 1 } },
    fit = function(part)
      return is_plain(part) and (part.size >= 16 or not part.is_name) and changes.garble(part) or nil
    end,
    weight = 2,
    block_rank = 2,
  },
  {
    name = "empty",
    phrase = "an empty %s",
    hows = { bytes = { value = "" }, list = { size = 0 }, message = { size = 0 } },
    fit = function(part)
      if part.size == 0 and part.type ~= "message" then return nil end
      return { size = 0, is_one_less = part.type == "list" and part.size == 1 }
    end,
    weight = 2,
    block_rank = 3,
  },
  {
    name = "grown",
    phrase = "more in its %s",
    hows = { bytes = { size = GROWN_BYTES }, list = { append = true } },
    fit = function(part, how) return (part.type == "list" or part.size == 0) and how or nil end,
    block_rank = 8,
  },
  {
    name = "shortened",
    phrase = "its %s cut short",
    hows = { bytes = { size = -1 }, list = { size = -1 } },
    fit = function(part, how)
      if part.type == "bytes" then return part.size > 0 and how or nil end
      return part.size > 1 and { absent = true, element = part.chosen } or nil
    end,
    weight = 2,
  },
  {
    name = "doubled",
    phrase = "its %s doubled",
    hows = { bytes = { times = 2 }, list = { times = 2 } },
    fit = function(part, how) return (is_plain(part) or part.type == "list" and part.size > 0) and how or nil end,
    block_rank = 4,
  },
  {
    name = "large",
    phrase = "a very large %s",
    hows = { number = { value = math.maxinteger }, bytes = { size = 70000 }, list = { size = 300 } },
    fit = function(part, how)
      if part.type == "number" then return how end
      if not is_plain(part) then return nil end
      return { size = part.type == "list" and LARGE_LIST or math.max(LARGE_BYTES, 4 * part.size) }
    end,
    block_rank = 7,
  },
  {
    name = "peer",
    phrase = "another replica as its %s",
    hows = { number = {}, bytes = {} },
    fit = rename_to "peer",
    weight = 0,
  },
  {
    name = "receiver",
    phrase = "the receiver as its %s",
    hows = { number = {}, bytes = {} },
    fit = rename_to "subject",
    weight = 0,
  },
  {
    name = "repeated",
    phrase = "one of its %s twice",
    hows = { list = {} },
    fit = function(part, _, menu)
      local other = ("%s[%d]"):format(part.path, part.chosen == 1 and 2 or 1)
      return part.size > 1 and { like = menu.genuine, path = other, element = part.chosen } or nil
    end,
    weight = 0,
  },
  {
    name = "absent",
    phrase = "no %s",
    hows = { number = ABSENT, boolean = ABSENT, bytes = ABSENT, message = ABSENT, list = ABSENT },
    fit = function(part) return can_remove(part) and { absent = true, is_omitted = true } or nil end,
    weight = 2,
  },
  {
    name = "null",
    phrase = "null as its %s",
    hows = { number = {}, boolean = {}, bytes = {}, message = {} },
    fit = function(part) return can_remove(part) and { absent = true, is_null = true } or nil end,
    weight = 0,
  },
  {
    name = "earlier",
    phrase = "the %s of an earlier message",
    hows = { bytes = {}, message = {}, list = {} },
    fit = function(part) return not part.absent and not part.is_name and { is_earlier = true } or nil end,
    weight = 0,
    block_rank = 9,
  },
  {
    name = "+2",
    phrase = "its %s two too high",
    hows = { number = { add = 2 } },
    fit = for_quantities(),
    is_rare = true,
  },
  {
    name = "single",
    phrase = "its %s cut to the length 1",
    hows = { bytes = { size = 1 }, list = { size = 1 } },
    fit = function(part, how) return part.size > 2 and how or nil end,
    is_rare = true,
  },
  make_boundary("one", 1),
  make_boundary("2^8-1", 255),
  make_boundary("2^16", 1 << 16),
  make_boundary("2^31-1", (1 << 31) - 1),
  make_boundary("2^31", 1 << 31),
  make_boundary("2^32", 1 << 32),
  make_boundary("-2^63", math.mininteger),
}

---@type table<string, experiment.ChangeRow>
changes.by_name = {}
---The rows for each type of field, in the order of the list.
---@type table<experiment.FieldType, experiment.ChangeRow[]>
changes.by_type = {}
for _, row in ipairs(changes.list) do
  changes.by_name[row.name] = row
  for type in pairs(row.hows) do
    changes.by_type[type] = changes.by_type[type] or {}
    table.insert(changes.by_type[type], row)
  end
end

return changes
