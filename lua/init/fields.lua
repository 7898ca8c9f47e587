-- A message as a flat list of its fields, and what a field's values say about it.
local code, lists, protobuf = host.use "code", require "lists", host.use "protobuf"
local fields = {}

local DEPTH_MAX, FIELDS_MAX, TUPLE_MAX = 6, 160, 10

---@class Message what one node sent, to one receiver or several
---@field m any its fields, as the functions of a protocol file get them
---@field c table their context: bytes, frame, envelope, path, is_answer
---@field fields string[] expressions, in the order of the message
---@field values table<string, string|integer|boolean> by field; of an object, its encoding; of a list, nothing
---@field kinds table<string, "number"|"string"|"boolean"|"object"|"list"|"octets"> octets: a list of numbers that
---  stands for bytes
---@field parts table<string, userdata> the objects and lists
---@field parents table<string, string>
---@field from integer? nil: a client
---@field to integer? its first receiver
---@field receivers table<integer, number> when it was first sent to each replica
---@field outer string? the protobuf around it, if the wire has a `holder`
---@field time number
---@field run Recording
---@field is_relayed boolean its sender had received the same bytes

local function read_octets(list)
  if #list < 16 or #list > 1024 then return nil end
  local bytes = {}
  for i = 1, #list do
    if math.type(list[i]) ~= "integer" or list[i] >> 8 ~= 0 then return nil end
    bytes[i] = list[i]
  end
  return string.char(table.unpack(bytes))
end

local function read_member(object, name) return object[name] end

---The names and values of an object's members. Those of protobuf include the ones that are 0.
---@param object userdata|table
---@param schema Schema?
---@return { name: string, value: any }[]
function fields.list_members(object, schema)
  local declared, members = schema and schema.types[host.type_of(object) or ""], {}
  for key, value in pairs(declared or object) do
    local name, is_read = key, true
    if declared then
      name, is_read, value = value.name, pcall(read_member, object, value.name)
    end
    if is_read and value ~= nil then members[#members + 1] = { name = name, value = value } end
  end
  return members
end

local function add_field(message, parent, name, value, model)
  local field = code.member(parent, name)
  if message.kinds[field] or #message.fields == FIELDS_MAX or code.depth(field) > DEPTH_MAX then return end
  message.fields[#message.fields + 1], message.parents[field] = field, parent
  if type(value) ~= "userdata" then
    message.kinds[field], message.values[field] = type(value), value
  elseif host.type_of(value) then
    message.kinds[field], message.values[field], message.parts[field] = "object", host.evaluate(encode, value), value
    fields.add_members(message, field, value, model)
  elseif read_octets(value) then
    message.kinds[field], message.values[field] = "octets", read_octets(value)
  else
    message.kinds[field], message.parts[field] = "list", value
    local is_tuple = #value <= TUPLE_MAX and (name == "value" or (#value > 0 and type(value[1]) ~= "userdata"))
    for i = 1, is_tuple and #value or math.min(#value, 1) do
      if value[i] ~= nil then add_field(message, field, i, value[i], model) end
    end
  end
end

---Adds the members of an object, which the expression `parent` reads, to the message's fields. Of a list, its first
---element counts.
---@param message Message
---@param parent string
---@param object userdata|table
---@param model Model
function fields.add_members(message, parent, object, model)
  for _, member in ipairs(fields.list_members(object, model.schema)) do
    add_field(message, parent, member.name, member.value, model)
  end
end

---Fills in the fields of a message that has `m` and `c`.
---@param message Message
---@param model Model
---@return Message
function fields.flatten(message, model)
  message.fields, message.values, message.kinds, message.parts, message.parents = {}, {}, {}, { m = message.m }, {}
  fields.add_members(message, "m", message.m, model)
  if message.c.envelope then fields.add_members(message, "c.envelope", message.c.envelope, model) end
  fields.add_members(message, "c.frame", message.c.frame or {}, model)
  for _, outer in ipairs(message.outer and protobuf.parse(message.outer) or {}) do
    local field = outer.number ~= model.wire.holder and ("proto_field(c.bytes, %d)"):format(outer.number)
    if field and not message.values[field] then
      message.fields[#message.fields + 1], message.kinds[field], message.values[field] =
        field, type(outer.value), outer.value
    end
  end
  return message
end

---The fields that at least this share of the messages have.
---@param messages Message[]
---@param share number
---@return string[]
function fields.list_common(messages, share)
  local samples = lists.sample(messages, 200)
  local groups = lists.group(lists.join(lists.map(samples, "fields")), function(field) return field end)
  return lists.map(groups, function(group) return #group >= share * #samples and group.key or nil end)
end

---A field as a whole number, also if it is written as text.
---@param message Message
---@param field string?
---@return integer?
function fields.number(message, field)
  local value = field and message.values[field]
  if type(value) == "string" and #value <= 18 and value:find("^%d+$") then return tonumber(value) end
  return math.type(value) == "integer" and value or nil
end

---The bytes that a text stands for, and its form: "hex", "base64" or "bytes". Short texts stand for themselves.
---@param text string
---@return string bytes
---@return string form
function fields.decode_text(text)
  local digits = #text >= 8 and #text % 2 == 0 and (text:match("^0x(%x+)$") or text:match("^%x+$"))
  if digits then return from_hex(digits), "hex" end
  local bytes = #text >= 16
    and (#text % 4 == 0 or #text > 40)
    and text:find("^[%w+/_-]+=?=?$")
    and host.evaluate(from_base64, text)
  if bytes then return bytes, "base64" end
  return text, "bytes"
end

---A selector for `lists` that gives a field's value.
---@param field string
---@return fun(message: Message): any
function fields.reader(field)
  return function(message) return fields.number(message, field) or message.values[field] end
end

return fields
