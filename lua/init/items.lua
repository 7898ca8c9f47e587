-- Makes a schema for payloads in RLP. Its fields are named by their places: f1, f2 and so on.
local lists = require "lists"
local items = {}

local DEPTH_MAX, FIELDS_MAX, SAMPLES = 12, 32, 2000
local ADDRESS_BYTES = 20 -- strings from this size on are addresses, digests or signatures

---@param bytes string
---@return table? list nil unless the bytes are one list of RLP
function items.parse(bytes)
  local is_read, list = pcall(from_rlp, bytes)
  return is_read and type(list) == "table" and list or nil
end

local function is_list(item) return type(item) == "table" end
local function is_string(item) return type(item) == "string" end
local function measure(item) return #item end

-- Equal for items that may be elements of one list.
local function sketch_item(item)
  if is_list(item) then return "(" .. table.concat(lists.map(item, type)) .. ")" end
  return #item >= ADDRESS_BYTES and #item or "short"
end

---The lists and the sizes of the long strings in a message, two levels deep. Numbered fields do not tell types apart,
---but this does.
---@param message userdata
---@return string
function items.describe_shape(message)
  return table.concat(
    lists.map(
      items.parse(host.evaluate(encode, message) or "") or {},
      function(item)
        return is_list(item) and "(" .. table.concat(lists.map(item, sketch_item), " ") .. ")" or sketch_item(item)
      end
    ),
    " "
  )
end

-- Whether the lists hold any number of equal things, as opposed to the fields of a struct.
local function are_vectors(samples)
  local longest, sketches = #lists.best(samples, measure), lists.distinct(lists.join(samples), sketch_item)
  if longest == 0 or longest > FIELDS_MAX then return true end
  return #sketches == 1 and sketches[1] ~= "short" and (longest > 2 or #lists.distinct(samples, measure) > 1)
end

-- A string that was always empty may later be a number or not, and Bytes reads both.
local function name_string_type(samples)
  local longest = #lists.best(samples, measure)
  if longest == 0 or longest > 8 then return "Bytes" end
  if not lists.find(samples, function(text) return text:byte() == 0 end) then return "u64" end
  return (longest == 4 or longest == 8)
      and #lists.distinct(samples, measure) == 1
      and ("Fixed<u%d>"):format(8 * longest)
    or "Bytes"
end

local declare

local function declare_struct(schema, name, samples, depth)
  local members, written = {}, {}
  for place = 1, math.min(#lists.best(samples, measure), FIELDS_MAX) do
    local present = lists.map(samples, place)
    local kind = declare(schema, name .. "_" .. place, present, depth + 1)
    members[place] = { name = "f" .. place }
    written[place] = (#present < #samples and "f%d: Option<%s>, " or "f%d: %s, "):format(place, kind)
  end
  schema.types[name] = members
  table.insert(schema.lines, 1, ("struct %s { %srest: Rest }\n"):format(name, table.concat(written)))
  return name
end

-- Returns the type of these items, and adds the declarations that it needs.
function declare(schema, name, samples, depth)
  local strings, inner = lists.filter(samples, is_string), lists.filter(samples, is_list)
  if #samples == 0 or depth > DEPTH_MAX then return "Raw" end
  if #inner == 0 then
    local parsed = #lists.best(strings, measure) > 8 and lists.map(strings, items.parse) or {}
    return #parsed == #strings and ("Encoded<%s>"):format(declare(schema, name, parsed, depth + 1))
      or name_string_type(strings)
  end
  if #strings > 0 then
    table.insert(
      schema.lines,
      1,
      ("enum %s { list(%s), text(Bytes) }\n"):format(name, declare(schema, name .. "L", inner, depth + 1))
    )
    return name
  end
  local carried = #inner[1] > 1 and schema.sent[rlp(inner[1])]
  if carried and lists.share(inner, function(list) return schema.sent[rlp(list)] == carried end) > 0.5 then
    return carried
  end
  if not are_vectors(inner) then return declare_struct(schema, name, inner, depth) end
  return ("Vec<%s>"):format(declare(schema, name, lists.sample(lists.join(inner), SAMPLES), depth + 1))
end

---@param groups table[] frames, each group of one type
---@return Schema? schema with `roots`, the type for the key of each group
function items.make_schema(groups)
  local schema = { types = {}, methods = {}, lines = {}, roots = {}, sent = {}, name = "messages.rs" }
  groups = lists.filter(groups, function(group) return lists.find(lists.map(group, "payload"), items.parse) end)
  for i, group in ipairs(groups) do
    schema.roots[group.key] = #groups > 1 and "Message" .. i or "Message"
    -- Others may carry this message.
    for _, frame in ipairs(group) do
      schema.sent[frame.payload] = schema.roots[group.key]
    end
  end
  for _, group in ipairs(groups) do
    declare_struct(schema, schema.roots[group.key], lists.map(lists.distinct(group, "payload"), items.parse), 0)
  end
  schema.text = "// Made by 'turncoat init' from the RLP that it saw. "
    .. "You may rename the fields here and in the protocol file.\n"
    .. table.concat(schema.lines)
  schema.id = host.rlp_schema(schema.text)
  return schema.id and schema or nil
end

return items
