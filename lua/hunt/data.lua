-- Turns faults and surveys into data that JSON can hold without loss. proxy/runner/sources/draws/schedule.h
-- describes the result.

local function encode_string(text)
  if not text:find("[\0\128-\255]") then return text end
  return { _bytes = { text:byte(1, -1) } }
end

---@param value any a number, string, boolean, NIL, or a table of these
---@return any data
local function encode(value)
  if type(value) == "string" then return encode_string(value) end
  if value == NIL then return { _constant = "nil" } end
  if value ~= value then return { _constant = "nan" } end
  if value == math.huge then return { _constant = "infinity" } end
  if value == -math.huge then return { _constant = "-infinity" } end
  if type(value) ~= "table" then return value end
  local items, entries = {}, {}
  for i, item in ipairs(value) do
    items[i] = encode(item)
  end
  for key, entry in pairs(value) do
    if type(key) == "string" then entries[key] = encode(entry) end
  end
  if not next(entries) then return items end
  if #items > 0 then entries._items = items end
  return entries
end

return encode
