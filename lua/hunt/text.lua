-- Writes a fault as Lua that reads as the same fault again: as one line, or as the list of its entries.
-- proxy/runner/sources/draws/schedule.h describes that list.

local text = {}

local RESERVED = " and break do else elseif end false for function goto if in "
  .. "local nil not or repeat return then true until while "

-- The order of keys in a line: the actor, the messages, the change, the time. Other keys stand in the place of "".
local order = {
  "by",
  "node",
  "kind",
  "phase",
  "type",
  "from",
  "to",
  "except",
  "field",
  "",
  "share",
  "count",
  "slots",
  "at",
  "wait",
  "lasts",
  "ends",
  "seed",
}
local places = {}
for place, key in ipairs(order) do
  places[key] = place
end

local function quote(bytes)
  return '"' .. bytes:gsub('[%c"\\\128-\255]', function(byte) return ("\\x%02x"):format(byte:byte()) end) .. '"'
end

local function write_number(number)
  if math.type(number) == "integer" then return number == math.mininteger and "math.mininteger" or tostring(number) end
  if number ~= number or math.abs(number) == math.huge then
    return number ~= number and "0/0" or number < 0 and "-1/0" or "1/0"
  end
  return tonumber(tostring(number)) == number and tostring(number) or ("%.17g"):format(number)
end

local function precedes(a, b)
  local place, other = places[a] or places[""], places[b] or places[""]
  return place < other or place == other and a < b
end

---Lists what `convert` makes of each element, and then "KEY = VALUE" for each key.
local function list_entries(value, convert)
  local entries, keys = {}, {}
  for i, element in ipairs(value) do
    entries[i] = convert(element)
  end
  for key in pairs(value) do
    if type(key) == "string" then keys[#keys + 1] = key end
  end
  table.sort(keys, precedes)
  for _, key in ipairs(keys) do
    local is_name = key:find("^[%a_][%w_]*$") and not RESERVED:find(" " .. key .. " ", 1, true)
    entries[#entries + 1] = (is_name and key or "[" .. quote(key) .. "]") .. " = " .. text.write(value[key])
  end
  return entries
end

---@param value any nil, a number, string, boolean, NIL, or a table of these
---@return string
function text.write(value)
  if type(value) == "string" then return quote(value) end
  if type(value) == "number" then return write_number(value) end
  if value == NIL then return "NIL" end
  if value == nil or type(value) == "boolean" then return tostring(value) end
  if type(value) ~= "table" then error("a schedule cannot hold a " .. type(value), 0) end
  local entries = list_entries(value, text.write)
  return #entries == 0 and "{}" or "{ " .. table.concat(entries, ", ") .. " }"
end

local function encode(value)
  if type(value) == "boolean" then return value end
  if type(value) == "number" and math.type(value) == "integer" and value ~= math.mininteger then return value end
  if type(value) ~= "table" or value == NIL then return text.write(value) end
  return list_entries(value, encode)
end

---Makes each member fit for JSON without loss. Integers and booleans stay, and a table becomes the list of its entries.
---@param members table<string, any>
---@return table<string, any>
function text.encode(members)
  local data = {}
  for name, value in pairs(members) do
    data[name] = encode(value)
  end
  return data
end

local function select_faults(declared) return table.move(declared, 1, #declared, 1, {}) end
local function skip_name() return select_faults end

---The globals with which a schedule's file returns its faults. That of a known finding begins with finding { … }.
---@return table<string, any>
function text.make_globals()
  local numbers = { mininteger = math.mininteger, maxinteger = math.maxinteger, huge = math.huge }
  return { schedule = skip_name, finding = skip_name, NIL = NIL, math = numbers }
end

return text
