-- The ways in which programs make bytes of a message, to hash or to sign them. Each way is an expression of a protocol
-- file.
local code, fields, lists = host.use "code", host.use "fields", require "lists"
local formulas = {}

local SEPARATORS = { "", "|", ":", ",", " ", "-", "_", "/", ";" }
local NUMBER_FORMATS = { ">I8", "<I8", ">I4", "<I4" }
local STYLES = { -- options of `encode`
  json = {
    {},
    { "sorted = true" },
    { "spaces = true" },
    { "spaces = false" },
    { "sorted = true", "spaces = true" },
    { "sorted = true", "spaces = false" },
  },
  msgpack = { {}, { "sorted = true" } },
  proto = { {} },
  rlp = { {} },
  layout = { {} },
}
local MEMBERS_MAX, ORDERS_MAX = 9, 2000 -- of an object whose members are combined; orders of them that are tried

---@class Formula
---@field expression string
---@field bytes string its result for the example
---@field paths string[]? of `joined`
---@field separator string?

local function list_children(message, parent, target)
  return lists.filter(
    message.fields,
    function(field)
      return message.parents[field] == parent
        and not (target and code.is_within(target, field))
        and code.path(field, parent)
    end
  )
end

local function list_objects(message)
  local inner = lists.filter(message.fields, function(field) return message.parts[field] and code.depth(field) <= 4 end)
  return lists.join {
    lists.rank(inner, function(field) return -code.depth(field) end),
    { "m", message.c.envelope and "c.envelope" },
  }
end

-- The options of `encode` that take the target, and `extra` further members, out of an object.
local function list_removals(message, object, target, extra)
  local own, children, sets = target and code.path(target, object), list_children(message, object, target), {}
  local function extend(set, from, left)
    if left == 0 then sets[#sets + 1] = set end
    for i = from, left > 0 and #children > extra and math.min(#children, MEMBERS_MAX) or 0 do
      extend(lists.join { set, { code.path(children[i], object) } }, i + 1, left - 1)
    end
  end
  extend({ own }, 1, extra)
  local removals = {}
  for _, set in ipairs(sets) do
    for _, option in ipairs(#set > 0 and extra < 2 and { "without", "empty", "null" } or { "without" }) do
      removals[#removals + 1] = { set[1] and option .. " = " .. (#set == 1 and code.quote(set[1]) or code.list(set)) }
    end
  end
  return removals
end

local function list_encodings(model, message, target, extra)
  local expressions = {}
  for _, object in ipairs(list_objects(message)) do
    local number = model.wire.encoding == "rlp" and extra == 0 and (message.path or ""):match("/(%d+)$")
    if number then -- QBFT and IBFT 2.0 also sign the code of the message.
      expressions[#expressions + 1] = ("rlp { %s, %s }"):format(number, object)
      expressions[#expressions + 1] = ("string.char(%s) .. encode(%s)"):format(number, object)
    end
    local can_remove = object ~= target and (extra == 0 or message.kinds[object] ~= "list")
    for _, removal in ipairs(can_remove and list_removals(message, object, target, extra) or {}) do
      for _, style in ipairs(STYLES[model.wire.encoding]) do
        local options = lists.join { removal, style }
        local expression = ("encode(%s%s)"):format(object, #options > 0 and ", " .. code.table(options) or "")
        expressions[#expressions + 1] = expression
        if style[1] == "spaces = true" then
          expressions[#expressions + 1] = "(" .. expression .. [[:gsub('"', "'"))]]
        end -- Python's str
      end
    end
  end
  return expressions
end

---The formulas that take one field or encode one part of the message, the simplest first. Several may give the same
---bytes.
---@param model Model
---@param message Message
---@param target string? the field that holds the result, which cannot be a part of the bytes
---@return Formula[]
function formulas.list_simple(model, message, target)
  local texts = {}
  for _, field in ipairs(message.fields) do
    if message.kinds[field] == "string" and field ~= target then
      local _, form = fields.decode_text(message.values[field])
      texts[#texts + 1] = field
      texts[#texts + 1] = form ~= "bytes" and ("from_%s(%s)"):format(form, field)
        or ([['"' .. %s .. '"']]):format(field)
    end
  end
  local parts = { texts }
  for extra = 0, 3 do
    parts[#parts + 1] = list_encodings(model, message, target, extra)
  end
  return lists.map(lists.join(parts), function(expression)
    local bytes = code.evaluate(expression, message)
    return type(bytes) == "string" and bytes ~= "" and { expression = expression, bytes = bytes } or nil
  end)
end

-- Selections of the members: first those in the message's order, then others, the short ones first.
local function list_orders(members)
  local ordered, others, level = {}, {}, { { is_ordered = true } }
  while #level > 0 do
    local longer = {}
    for _, order in ipairs(level) do
      local is_used = lists.set(order)
      for i = 1, #members do
        local is_ordered = order.is_ordered and i > (order[#order] or 0)
        if not is_used[i] and (is_ordered or #others < ORDERS_MAX) then
          longer[#longer + 1] = lists.join { order, { i } }
          longer[#longer].is_ordered = is_ordered
          table.insert(is_ordered and ordered or others, longer[#longer])
        end
      end
    end
    level = longer
  end
  return ordered, others
end

---@param separator string
---@param paths string[]
---@param format? string
---@return string expression
function formulas.write_joined(separator, paths, format)
  return ("joined(m, %s, %s%s)"):format(
    code.quote(separator),
    code.list(paths),
    format and ", " .. code.quote(format) or ""
  )
end

local function try_joins(message, chosen, visit)
  local values = lists.map(
    chosen,
    function(field)
      return message.kinds[field] == "list" and host.evaluate(joined, message.m, "", { code.path(field, "m") })
        or message.values[field]
    end
  )
  if #values < #chosen then return false end
  local texts = lists.map(values, tostring)
  local function offer(bytes, separator, blanks, format)
    return visit(bytes, function()
      local paths = lists.join {
        lists.map(chosen, function(field) return code.path(field, "m") end),
        lists.first({ "", "" }, blanks),
      }
      return { expression = formulas.write_joined(separator, paths, format), paths = paths, separator = separator }
    end)
  end
  for i, separator in ipairs(SEPARATORS) do
    for blanks = 0, (i == 2 or i == 3) and 2 or 0 do -- places of fields that this message lacks
      if offer(table.concat(texts, separator) .. separator:rep(blanks), separator, blanks) then return true end
    end
  end
  for _, format in
    ipairs(lists.find(values, function(value) return type(value) == "number" end) and NUMBER_FORMATS or {})
  do
    local packed = lists.map(values, function(value)
      local packed = type(value) == "number" and host.evaluate(string.pack, format, value)
      return packed or tostring(value)
    end)
    if offer(table.concat(packed), "", 0, format) then return true end
  end
  return visit(der(values), function() return { expression = "der " .. code.table(chosen) } end)
end

---Visits the formulas that join several fields, until `visit` returns true. `describe` gives the formula.
---@param message Message
---@param target string? as for list_simple
---@param required string? a field that each must have
---@param visit fun(bytes: string, describe: fun(): Formula): boolean?
function formulas.visit_joins(message, target, required, visit)
  local sets = lists.map(
    list_objects(message),
    function(object)
      return code.is_within(object, "m") and lists.first(list_children(message, object, target), MEMBERS_MAX) or nil
    end
  )
  local leaves = lists.filter(
    message.fields,
    function(field) return not message.parts[field] and field ~= target and code.path(field, "m") end
  )
  if #sets > 1 then sets[#sets + 1] = lists.first(leaves, MEMBERS_MAX) end
  for pass = 1, 2 do
    for _, members in ipairs(sets) do
      host.progress("  looking for the bytes that are hashed or signed")
      for _, order in ipairs((select(pass, list_orders(members)))) do
        local chosen = lists.map(order, function(i) return members[i] end)
        if #chosen > 1 and (not required or lists.set(chosen)[required]) and try_joins(message, chosen, visit) then
          return
        end
      end
    end
  end
end

---The expressions that put fields of this message into the blank places of a formula.
---@param formula Formula
---@param message Message
---@return string[]
function formulas.fill_blanks(formula, message)
  local is_used, variants = lists.set(formula.paths or {}), { {} }
  if not is_used[""] then return {} end
  local free = lists.first(
    lists.map(message.fields, function(field)
      local path = not message.parts[field] and code.path(field, "m")
      return path and not is_used[path] and path or nil
    end),
    2 * MEMBERS_MAX
  )
  for _, path in ipairs(formula.paths) do
    variants = lists.join(lists.map(variants, function(variant)
      return lists.map(
        path == "" and lists.join { { "" }, free } or { path },
        function(last) return lists.join { variant, { last } } end
      )
    end))
  end
  return lists.map(variants, function(paths) return formulas.write_joined(formula.separator, paths) end)
end

return formulas
