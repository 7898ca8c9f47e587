-- Lua source text. A field of a message is named by the expression that reads it, such as `m.block.view` or
-- `c.frame.kind`. All text that comes from the cluster enters code through `quote`, `key` or `member`, and comments
-- through `plain`.
local lists = require "lists"
local code = {}

local RESERVED = lists.set {
  "and",
  "break",
  "do",
  "else",
  "elseif",
  "end",
  "false",
  "for",
  "function",
  "goto",
  "if",
  "in",
  "local",
  "nil",
  "not",
  "or",
  "repeat",
  "return",
  "then",
  "true",
  "until",
  "while",
}
local ESCAPES = { ['"'] = '\\"', ["\\"] = "\\\\", ["\n"] = "\\n", ["\r"] = "\\r", ["\t"] = "\\t" }

local function is_name(text) return type(text) == "string" and text:find("^[%a_][%w_]*$") and not RESERVED[text] end

---@param value string|number|boolean
---@return string literal
function code.quote(value)
  if type(value) ~= "string" then return tostring(value) end
  local special = utf8.len(value) and '[%c"\\]' or '[%c"\\\128-\255]'
  return '"' .. value:gsub(special, function(byte) return ESCAPES[byte] or ("\\%03d"):format(byte:byte()) end) .. '"'
end

---The text as one printable line.
---@param text any
---@return string
function code.plain(text)
  text = tostring(text)
  return (text:gsub(utf8.len(text) and "%c" or "[%c\128-\255]", " "))
end

---@param text string
---@return string[] lines without their ends
function code.list_lines(text)
  local lines = {}
  for line in text:gmatch("([^\n]*)\n?") do
    lines[#lines + 1] = line:gsub("\r$", "")
  end
  return lines
end

---@param key string|integer
---@return string key as it stands before `=` in a table
function code.key(key) return is_name(key) and key or "[" .. code.quote(key) .. "]" end

---@param entries string[] source text
---@return string
function code.table(entries) return #entries == 0 and "{}" or "{ " .. table.concat(entries, ", ") .. " }" end

---@param values (string|number)[]
---@return string
function code.list(values) return code.table(lists.map(values, code.quote)) end

---@param parent string
---@param name string|integer
---@return string field
function code.member(parent, name) return parent .. (is_name(name) and "." or "") .. code.key(name) end

---The last name in a field; of a struct that is written as an array, the place.
---@param field string
---@return string
function code.leaf(field)
  local index = field:match("%.value(%[%d+%])$")
  return index or field:gsub("%[%d+%]", ""):match('([^."]*)"?%]?$')
end

---@param field string
---@return integer
function code.depth(field)
  return select(2, field:gsub('%b""', ""):gsub("%b()", "."):gsub("%.value%[", "["):gsub("[.[]", ""))
end

---Whether the field is `parent` or a part of it.
---@param field string
---@param parent string
---@return boolean
function code.is_within(field, parent)
  return field == parent or (field:sub(1, #parent) == parent and field:find("^[.[]", #parent + 1) ~= nil)
end

---The path of a field below `parent`, as protocol files write it: "block.view". Nil if it has none.
---@param field string
---@param parent string
---@return string?
function code.path(field, parent)
  if field == parent or not code.is_within(field, parent) then return nil end
  local path = field:sub(#parent + 1):gsub('%["([^".[\\]+)"%]', ".%1")
  return not path:find('["()+]') and path:sub(2) or nil
end

---@param body string
---@return string
function code.callback(body)
  local parameters = body:find("%f[%w.]c[.:]") and "m, c" or "m"
  return ("function(%s) %s end"):format(parameters, body)
end

---An expression as an entry of a row: a path where that is possible, else a function.
---@param expression string
---@param envelope? string the name of the outer layer in paths
---@return string
function code.term(expression, envelope)
  local in_head, in_envelope = code.path(expression, "c.frame"), envelope and code.path(expression, "c.envelope")
  local path = expression == "c.path" and "path"
    or in_head and "frame." .. in_head
    or in_envelope and envelope .. "." .. in_envelope
  path = path or code.path(expression, "m")
  return path and code.quote(path) or code.callback("return " .. expression)
end

---@param expression string
---@param number integer
---@return string sum
function code.plus(expression, number)
  return number == 0 and expression or ("%s %s %d"):format(expression, number < 0 and "-" or "+", math.abs(number))
end

local functions = {}

---The result of a function's body for a message: a text, a number or a boolean. Nil if it fails.
---@param body string
---@param message Message
---@return string|number|boolean|nil
function code.run(body, message)
  functions[body] = functions[body] or host.compile("return function(m, c) " .. body .. " end")
  return (host.evaluate(functions[body], message.m, message.c))
end

---@param expression string
---@param message Message
---@return string|number|boolean|nil
function code.evaluate(expression, message) return code.run("return " .. expression, message) end

---One value for each replica as an expression, if the values differ only by the number of the replica.
---@param values table<integer, string|integer> by replica, from 0; all of them
---@param n integer
---@return string? expression of `id`
function code.by_replica(values, n)
  local function fits(make)
    for id = 0, n - 1 do
      if values[id] ~= make(id) then return false end
    end
    return true
  end
  local first = values[0]
  if type(first) == "number" then return fits(function(id) return first + id end) and code.plus("id", first) or nil end
  for digits in first:gmatch("[1-9]?%d?%d?%d?%d") do
    local number, whole = tonumber(digits), "%f[%d]" .. digits .. "%f[%D]"
    for skipped = 0, #first do -- equal numbers in the beginning may be constant
      local before, rest = first:sub(1, skipped), first:sub(skipped + 1)
      if fits(function(id) return before .. rest:gsub(whole, tostring(number + id)) end) then
        local parts = {}
        for part in (before .. rest:gsub(whole, "\0") .. "\0"):gmatch("(.-)\0") do
          parts[#parts + 1] = code.quote(part)
        end
        return (table.concat(parts, " .. " .. code.plus("id", number) .. " .. "):gsub(' %.%. ""$', ""))
      end
    end
  end
  return nil
end

return code
