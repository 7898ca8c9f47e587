-- Finds the protobuf types that explain payloads: in the project's .proto files, or in a schema that is made from field
-- numbers.
local lists = require "lists"
local protobuf = {}

local DEPTH_MAX, NUMBER_MAX, SAMPLES, FILES_MAX = 8, 2047, 40, 100
local SCALARS = { [0] = "uint64", [1] = "fixed64", [2] = "bytes", [5] = "fixed32" } -- by wire type

---@class Schema
---@field id integer for host.codec
---@field encoding string? "proto", "layout", "json" or "msgpack"
---@field types table<string, table<integer, table>> the fields of each type by number: name, wire, is_list, message,
---  names
---@field methods table<string, { request: string?, answer: string? }> by path
---@field files string[]
---@field text string? its source, if it was made from field numbers
---@field name string? of the file for that text

---@param bytes string
---@param at integer
---@return integer? value
---@return integer? after
function protobuf.read_varint(bytes, at)
  local value = 0
  for i = 0, 9 do
    local byte = bytes:byte(at + i)
    if not byte then return nil end
    value = value | (byte & 127) << 7 * i
    if byte < 128 then return value, at + i + 1 end
  end
end

---The fields of a message, without a schema. Nil if the bytes are no message.
---@param bytes string
---@return { number: integer, wire: integer, value: integer|string }[]?
function protobuf.parse(bytes)
  local fields, at = {}, 1
  while at <= #bytes do
    local tag, first = protobuf.read_varint(bytes, at)
    if not tag or tag >> 3 == 0 or tag >> 3 > NUMBER_MAX or not SCALARS[tag & 7] then return nil end
    local wire = tag & 7
    local value, after = wire == 1 and 8 or 4, first
    if wire == 0 or wire == 2 then
      value, after = protobuf.read_varint(bytes, first)
    end
    if not value or (wire ~= 0 and (value < 0 or value > #bytes + 1 - after)) then return nil end
    if wire ~= 0 then
      value, after = bytes:sub(after, after + value - 1), after + value
    end
    fields[#fields + 1], at = { number = tag >> 3, wire = wire, value = value }, after
  end
  return fields
end

-- ---- the project's types ----

-- How many fields of the bytes the type explains, at all depths; nil if it contradicts one.
local function count_explained(schema, name, bytes, depth)
  local declared, fields, count, previous = schema.types[name], protobuf.parse(bytes), 0, nil
  if not fields then return nil end
  -- A schema does not list Google's types. Many others have two strings too, but only Any explains the URL.
  if name == "google.protobuf.Any" and bytes:find("^\n.[%w.-]*/[%a_]") then return #fields + 1 end
  if not declared or depth > DEPTH_MAX then return 0 end
  for _, field in ipairs(fields) do
    local known = declared[field.number]
    if not known or (known.wire ~= field.wire and not (known.is_list and field.wire == 2)) then return nil end
    if known == previous and not known.is_list then return nil end
    local inner = not known.message and 0 or count_explained(schema, known.message, field.value, depth + 1)
    if not inner then return nil end
    count, previous = count + 1 + inner, known
  end
  return count
end

-- The same for Rust types. The bytes have no tags, so only decoding shows whether a type fits. A type with one field,
-- such as a digest, fits by its size alone.
local function count_decoded(schema, name, bytes)
  local function count_members(value, depth)
    local count = 0
    for _, member in pairs(type(value) == "userdata" and depth < DEPTH_MAX and host.type_of(value) and value or {}) do
      count = count + 1 + count_members(member, depth + 1)
    end
    return count
  end
  local is_decoded, object = pcall(decode, name, bytes)
  return is_decoded and #lists.keys(schema.types[name]) > 1 and 1 + count_members(object, 0) or nil
end

local function simplify(name) return (name:lower():gsub("%W", ""):gsub("message", ""):gsub("msg", "")) end

---The type that explains most of the payloads. Of equal ones, that which is called like `hint`, else the smallest.
---@param schema Schema
---@param payloads string[]
---@param hint? string
---@return string? name
---@return number? score
function protobuf.find_type(schema, payloads, hint)
  local samples, scores = lists.sample(payloads, SAMPLES), {}
  local best = lists.best(lists.keys(schema.types), function(name)
    local sum, failures = 0, 0
    for _, bytes in ipairs(samples) do
      local count = (schema.encoding == "layout" and count_decoded or count_explained)(schema, name, bytes, 0)
      sum, failures = sum + (count or 0), failures + (count and 0 or 1)
      if failures > #samples // 10 then return nil end
    end
    local is_named = hint and simplify(name:match("[^.]*$")) == simplify(hint)
    scores[name] = sum + (is_named and 0.5 or 0) - #lists.keys(schema.types[name]) / 1000
    return sum > 0 and scores[name]
  end)
  return best, best and scores[best]
end

local loaded = {}

local function load_files(files)
  local key = table.concat(files, "\0")
  if loaded[key] == nil then loaded[key] = host.schema(table.unpack(files)) or false end
  if loaded[key] then loaded[key].files = files end
  return loaded[key] or nil
end

-- ---- types by field numbers ----

local function is_nested(fields, depth)
  local filled = lists.filter(fields, function(field) return field.value ~= "" end)
  return depth < DEPTH_MAX
    and lists.all(filled, function(field) return protobuf.parse(field.value) end)
    and not lists.all(filled, function(field) return field.value:find("^[ -~]*$") end)
end

-- The declarations of a type and of those in it. Nil if the payloads give one number two wire types. `sent` has the
-- type of each whole message, by its bytes.
local function declare(name, payloads, depth, sent)
  local messages, lines, inner = lists.map(payloads, protobuf.parse), {}, {}
  local groups = lists.group(lists.join(messages), "number")
  for _, fields in ipairs(lists.rank(groups, function(group) return -group.key end)) do
    if #lists.distinct(fields, "wire") > 1 then return nil end
    local kind, part = SCALARS[fields[1].wire], name .. "_" .. fields.key
    local function select_fields(message)
      return lists.filter(message, function(field) return field.number == fields.key end)
    end
    local carried = depth > 0 and lists.map(fields, function(field) return sent[field.value] end) or {}
    if #carried > #fields / 2 then
      kind = carried[1]
    elseif kind == "bytes" and is_nested(fields, depth) then
      local declared = declare(part, lists.map(fields, "value"), depth + 1, sent)
      if declared then
        kind, inner[#inner + 1] = part, declared
      end
      -- An envelope whose first field says what these bytes are gets one type for each value of that field.
      local kinds = declared and {}
        or lists.group(messages, function(message) return message[1] and message[1].value end)
      for i, group in ipairs(lists.first(kinds, 32)) do
        inner[#inner + 1] =
          declare(part .. "v" .. i, lists.map(lists.join(lists.map(group, select_fields)), "value"), depth + 1, sent)
      end
    end
    local is_list = lists.find(messages, function(message) return #select_fields(message) > 1 end)
    lines[#lines + 1] = ("  %s%s f%d = %d;\n"):format(is_list and "repeated " or "", kind, fields.key, fields.key)
  end
  return ("message %s {\n%s}\n%s"):format(name, table.concat(lines), table.concat(inner))
end

local function declare_services(groups, names)
  local function find_service(group) return group[1].path:match("([%a_][%w_]*)/[%a_][%w_]*$") end
  local package = groups[1][1].path:match("^/([%w_.]+)%.[%w_]+/")
  local texts = lists.map(lists.group(groups, find_service), function(service)
    local methods = lists.map(
      lists.distinct(service, function(group) return group[1].path end),
      function(path)
        return ("  rpc %s(%s) returns (%s);\n"):format(
          path:match("[%w_]+$"),
          names[path] or "Empty",
          names[path .. " answer"] or "Empty"
        )
      end
    )
    return ("service %s {\n%s}\n"):format(service.key, table.concat(methods))
  end)
  return (package and "package " .. package .. ";\n" or "") .. table.concat(texts) .. "message Empty {}\n"
end

local made_count = 0

local function make_schema(groups, is_grpc)
  local texts, names = {}, {}
  for i, group in ipairs(groups) do
    local name = #groups > 1 and "Message" .. i or "Message"
    local sent = {}
    for _, frame in ipairs(group) do
      sent[frame.payload] = name
    end
    local declared = declare(name, lists.distinct(group, "payload"), 0, sent)
    if declared then
      texts[#texts + 1], names[group.key] = declared, name
    end
  end
  local text = "// Made by 'turncoat init' from the field numbers that it saw. "
    .. "Your own .proto files would give them names.\n"
    .. 'syntax = "proto3";\n'
    .. (is_grpc and declare_services(groups, names) or "")
    .. table.concat(texts)
  made_count = made_count + 1
  local schema = load_files { host.create(host.directory .. "/schema-" .. made_count, "messages.proto", text) }
  if schema then
    schema.text, schema.name = text, "messages.proto"
  end
  return schema
end

-- The file with an Any need not import the types that its URLs name.
local function add_named_types(main, schemas, frames)
  local function find_name(frame) return frame.payload:match("type%.googleapis%.com/([%w_.]+)") end
  local files = lists.map(lists.distinct(frames, find_name), function(name)
    local schema = not main.types[name] and lists.find(schemas, function(other) return other.types[name] end)
    return schema and schema.files[1] or nil
  end)
  return load_files(lists.join { main.files, lists.distinct(files) }) or main
end

---The schema for groups of frames, each of one type. The largest group comes first.
---@param groups table[] with gRPC, their keys are paths
---@param files string[] the project's .proto files
---@param is_grpc boolean
---@return Schema?
function protobuf.find_schema(groups, files, is_grpc)
  local schemas = lists.map(lists.first(files, FILES_MAX), function(file) return load_files { file } end)
  local function find_for(group)
    return lists.best(schemas, function(schema)
      if is_grpc then return schema.methods[group[1].path] and 1 end
      return select(2, protobuf.find_type(schema, lists.map(group, "payload")))
    end)
  end
  local main = find_for(groups[1])
  if not main then return make_schema(groups, is_grpc) end
  if not is_grpc then return add_named_types(main, schemas, groups[1]) end
  return load_files(lists.join(lists.map(lists.distinct(groups, find_for), "files"))) or main
end

---Adds a number to a type in the text of an inferred schema, which lacks it if it was 0 in all recorded messages.
---@param schema Schema
---@param type_name string
---@param expression string? such as "m.f2"
function protobuf.declare_number(schema, type_name, expression)
  local number = (expression or ""):match("^m%.f(%d+)$")
  if not number then return end
  schema.text = schema.text:gsub(
    "(message " .. type_name .. " {[^}]*)}",
    function(body)
      return not body:find(" f" .. number .. " =") and ("%s  uint64 f%s = %s;\n}"):format(body, number, number)
    end
  )
end

return protobuf
