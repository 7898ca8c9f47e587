-- Writes a fault as one line of Lua that reads as the same fault again, for the note of a run.
-- proxy/runner/sources/draws/schedule_file.c writes the files of a hunt in the same form.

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

local function quote(text)
  return '"' .. text:gsub('[%c"\\\128-\255]', function(byte) return ("\\x%02x"):format(byte:byte()) end) .. '"'
end

local function write_number(number)
  if math.type(number) == "integer" then return number == math.mininteger and "math.mininteger" or tostring(number) end
  if number ~= number or math.abs(number) == math.huge then
    return number ~= number and "0/0" or number < 0 and "-1/0" or "1/0"
  end
  return tonumber(tostring(number)) == number and tostring(number) or ("%.17g"):format(number)
end

---@param value any a number, string, boolean, NIL, or a table of these
---@return string
local function write(value)
  if type(value) == "string" then return quote(value) end
  if type(value) == "number" then return write_number(value) end
  if value == NIL then return "NIL" end
  if type(value) ~= "table" then return tostring(value) end
  local parts, keys = {}, {}
  for i, element in ipairs(value) do
    parts[i] = write(element)
  end
  for key in pairs(value) do
    if type(key) == "string" then keys[#keys + 1] = key end
  end
  table.sort(keys, function(a, b) return (places[a] or places[""]) < (places[b] or places[""]) end)
  for _, key in ipairs(keys) do
    parts[#parts + 1] = key .. " = " .. write(value[key])
  end
  return #parts == 0 and "{}" or "{ " .. table.concat(parts, ", ") .. " }"
end

return write
