-- What the families of the library have in common. Each gets this table as `...`.

local X = ("x"):byte() -- of 0x
local M = {}

---@param value any a number, or its text
---@return integer? number nil if it is not whole
function M.read_number(value) return math.tointeger(tonumber(value)) end

---@param text any
---@return string? digits in lower case and without 0x; nil if it is no text of hexadecimal digits
function M.read_digest(text)
  return type(text) == "string" and text:lower():match(text:byte(2) == X and "^0x(%x*)$" or "^%x*$") or nil
end

---A text or a whole number in one spelling: digests in lower case and without 0x.
---@param value any
---@return string? name nil for anything else
function M.read_name(value)
  if type(value) == "string" then
    local digits = value:match("^0[xX](%x+)$") or #value >= 8 and value:match("^%x+$")
    return digits and digits:lower() or value
  end
  local is_exact = math.type(value) == "integer" or math.type(value) and value % 1 == 0 and math.abs(value) < (1 << 53)
  return is_exact and ("%d"):format(value) or nil
end

---@param digest string
---@return string beginning for a finding's text
function M.shorten(digest) return #digest > 12 and digest:sub(1, 8) .. "…" or digest end

---A table that keeps its newest `size` keys.
---@param size integer
---@return table items
---@return fun(key: any, item: any): any set returns the item
function M.bounded(size)
  local items, keys, count = {}, {}, 0
  return items,
    function(key, item)
      if items[key] == nil then
        if keys[count % size] then items[keys[count % size]] = nil end
        keys[count % size], count = key, count + 1
      end
      items[key] = item
      return item
    end
end

---What replicas have said of one thing, oldest first: a value, then the replicas that said it as the bytes of a text,
---and so on. It keeps every replica, because the first one may become a traitor later.
---@alias Witnesses any[]

---Only the first value of each replica is kept.
---@param witnesses Witnesses
---@param replica integer
---@param value string|number|boolean
function M.add_witness(witnesses, replica, value)
  local mark, place = string.char(replica), #witnesses + 1
  for i = 1, #witnesses, 2 do
    if witnesses[i + 1]:find(mark, 1, true) then return end
    if witnesses[i] == value then place = i end
  end
  witnesses[place] = value
  witnesses[place + 1] = (witnesses[place + 1] or "") .. mark
end

---@param o table the context
---@param witnesses Witnesses?
---@param is_trusted? fun(o: table, replica: integer): boolean the default is o.is_correct
---@return integer? replica the first that is still trusted
---@return any value what it said
function M.find_witness(o, witnesses, is_trusted)
  if not witnesses then return nil end
  is_trusted = is_trusted or o.is_correct
  for i = 1, #witnesses, 2 do
    local replicas = witnesses[i + 1]
    for k = 1, #replicas do
      local replica = replicas:byte(k)
      if is_trusted(o, replica) then return replica, witnesses[i] end
    end
  end
  return nil
end

---The groups in which more members fail the test than the group tolerates.
---@param o table the context
---@param is_fine fun(o: table, replica: integer): boolean
---@return table<integer, true> set
---@return integer[] list
function M.find_lost_groups(o, is_fine)
  local set, list = {}, {}
  for group, members in ipairs(o.groups) do
    local faulty = 0
    for _, id in ipairs(members) do
      faulty = faulty + (is_fine(o, id) and 0 or 1)
    end
    if faulty > math.min(o.f, (#members - 1) // 3) then
      set[group], list[#list + 1] = true, group
    end
  end
  return set, list
end

return M
