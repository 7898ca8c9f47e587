-- Finds the fields that rows name, but that no recorded message has. It also looks into what the rows carry.
local code, facts, lists = require "init.code", require "init.facts", require "lists"
local messages = require "init.messages"

---@class FieldPresence
local presence = {}

local ITEMS = { "view", "sequence", "epoch", "value", "parent", "signer" }
local NUMBERS = lists.set { "view", "sequence", "epoch", "signer" }
local KINDS = lists.set { "propose", "vote", "certificate", "view_change", "new_view" } -- others have optional fields
local OBJECTS_MAX = 2000 -- of one carried row

---@class NamedField
---@field row Row the row that names it, which may be a carried one
---@field top Row the entry of `says` in which that row stands
---@field item string such as "view"
---@field expression string
---@field count integer the messages that lack it
---@field is_present boolean?

local function get_member(object, name) return object[name] end

-- The objects at a key of `carries`, as messages. Encoded bytes are left out.
---@param list Message[]
---@param path string
---@return Message[]
local function list_carried(list, path)
  for bracket, name in path:gsub("%[%]", "[*]"):gmatch("(%[?)([^.%[%]]+)") do
    local inner = {}
    for _, message in ipairs(list) do
      local has_length, length = pcall(function() return name == "*" and #message.m or 1 end)
      for i = 1, has_length and math.min(length, OBJECTS_MAX - #inner) or 0 do
        local key = name == "*" and i or bracket ~= "" and tonumber(name) or name
        local _, part = pcall(get_member, message.m, key)
        if type(part) == "userdata" then table.insert(inner, { m = part, c = message.c }) end
      end
    end
    list = inner
  end
  return list
end

-- A person's row in the form of a learned one. Its functions are left to the runs, which report what they cannot read.
---@param model Model
---@param stated table<string|integer, unknown>
---@return Row
local function translate(model, stated)
  local row = { kind = stated.made, carries = {} } ---@type table<string, unknown>
  for _, item in ipairs(ITEMS) do
    if type(stated[item]) == "string" then row[item] = facts.express(stated[item], model.layer and model.layer.name) end
  end
  for path, inner in pairs(type(stated.carries) == "table" and stated.carries or {}) do
    for _, one in ipairs(type(inner) == "table" and (inner.made and { inner } or inner) or {}) do
      if not one.when then table.insert(row.carries, { path = path, row = translate(model, one) }) end
    end
  end
  return row
end

local function has_field(expression, message) return code.evaluate(expression .. " ~= nil", message) == true end

-- Protobuf and Go's `omitempty` leave zeros out, so a number that was always 0 is in no message.
---@param model Model
---@param item string
---@return boolean?
local function may_be_omitted(model, item)
  if model.wire.encoding == "proto" then return NUMBERS[item] end
  if item ~= "view" then return item == "epoch" end
  local row = model.proposal
  return not row or not row.view or not has_field(row.view, row.all[1])
end

---@param model Model
---@return NamedField[]
function presence.list_missing(model)
  local named = {} ---@type NamedField[]
  local function visit(top, row, list)
    for _, item in ipairs(KINDS[row.kind or ""] and #list > 0 and ITEMS or {}) do
      local field = lists.find(named, function(other) return other.row == row and other.item == item end)
      if not field and row[item] and not may_be_omitted(model, item) then
        field = { row = row, top = top, item = item, expression = row[item], count = 0 }
        table.insert(named, field)
      end
      if field and not field.is_present then
        field.is_present = lists.find(list, function(message) return has_field(row[item], message) end) ~= nil
        field.count = field.count + #list
      end
    end
    for _, carried in ipairs(row.carries or {}) do
      if not carried.row.key then visit(top, carried.row, list_carried(list, carried.path)) end
    end
  end
  if #model.rows > 0 then messages.use_codec(model) end
  for _, row in ipairs(model.rows) do
    visit(row, row.stated and translate(model, row.stated) or row, row.all)
  end
  return lists.filter(named, function(field) return not field.is_present end)
end

return presence
