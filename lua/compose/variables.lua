-- Interpolation, and files of variables like .env. Messages never show a value: it may be a secret.
local host = ...
local nodes = host.import("nodes")

local variables = {}
local NESTING_MAX, BYTES_MAX = 32, 1 << 20

---@alias Lookup fun(name: string, is_needed: boolean?): string? `is_needed`: there is no default for it

local function expand_braces(inside, lookup, where, depth)
  local name, colon, operator, rest = inside:match("^([%a_][%w_]*)(:?)([-+?]?)(.*)$")
  if not name or operator == "" and name ~= inside then
    nodes.refuse(where, "expected ${NAME}, or one of :- - :? ? :+ + after the name; write $$ for a dollar sign")
  end
  local value = lookup(name, operator == "")
  local is_set = value and (colon == "" or value ~= "")
  if operator == "+" then return is_set and variables.expand(rest, lookup, where, depth + 1) or "" end
  if is_set then return value end
  if operator == "?" then
    nodes.refuse(
      where,
      "the variable %s needs a value%s; set it in the environment or in .env",
      name,
      rest == "" and "" or " (" .. rest .. ")"
    )
  end
  return variables.expand(rest, lookup, where, depth + 1)
end

---@param text string
---@param lookup Lookup
---@param where { at: string }
---@param depth integer?
---@return string
function variables.expand(text, lookup, where, depth)
  local parts, from, bytes = {}, 1, 0
  if depth == NESTING_MAX then nodes.refuse(where, "variables are nested more than %d levels deep", NESTING_MAX) end
  while true do
    local dollar = text:find("$", from, true)
    if not dollar then return table.concat(parts) .. text:sub(from) end
    local word, value = text:match("^[%a_][%w_]*", dollar + 1), "$"
    if word then
      value = lookup(word, true) or ""
    elseif text:find("^{", dollar + 1) then
      word = text:match("^%b{}", dollar + 1)
        or text:match("^{.*}", dollar + 1)
        or nodes.refuse(where, "${ is not closed; write $$ for a dollar sign")
      value = expand_braces(word:sub(2, -2), lookup, where, depth or 0)
    else
      word = text:match("^%$?", dollar + 1)
    end
    bytes = bytes + #value
    if bytes > BYTES_MAX then nodes.refuse(where, "variables make a value longer than %d bytes", BYTES_MAX) end
    parts[#parts + 1] = text:sub(from, dollar - 1) .. value
    from = dollar + 1 + #word
  end
end

--- Expands each text of a tree that was just read, in place. Keys stay as they are.
---@param root Node
---@param lookup Lookup
function variables.interpolate(root, lookup)
  if root.is_expanded then return end
  root.is_expanded = true
  root.text = root.text and variables.expand(root.text, lookup, root)
  for _, child in pairs(root.list or root.map or {}) do
    variables.interpolate(child, lookup)
  end
end

local ESCAPES =
  { a = "\a", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t", v = "\v", ["\\"] = "\\", ['"'] = '"', ["$"] = "$$" }

-- Returns the value that begins at `from`, and the place after it.
local function read_value(text, from, lookup, where)
  local quote = text:match("^['\"]", from)
  if not quote then
    local line, after = text:match("^([^\n]*)()", from)
    return variables.expand(line:gsub(" #.*", ""):match("^.*%S") or "", lookup, where), after
  end
  local last = from - 1
  repeat
    last = text:find("[\\" .. quote .. "]", last + 2) or nodes.refuse(where, "the quote %s is not closed", quote)
  until text:sub(last, last) == quote
  local value = text:sub(from + 1, last - 1)
  if quote == "'" then return value:gsub("\\(.)", { ["'"] = "'" }), last + 1 end
  return variables.expand(value:gsub("\\(.)", ESCAPES), lookup, where), last + 1
end

--- Adds the variables of a file to `values`. They may refer to those of `outer`, and then to earlier ones.
---@param file { text: string, name: string, is_raw: boolean? } raw: quotes and dollar signs mean nothing
---@param values table<string, string>
---@param outer Lookup
function variables.read(file, values, outer)
  local text = file.text:gsub("^\xEF\xBB\xBF", ""):gsub("\r\n", "\n")
  local function lookup(name, is_needed) return outer(name, is_needed and not values[name]) or values[name] end
  if text:find("\0", 1, true) then nodes.refuse({ at = file.name .. ":1" }, "has NUL bytes; save the file as UTF-8") end
  local from, line = 1, 1
  while from <= #text do
    local after = text:match("^%s+()", from) or text:match("^#[^\n]*()", from) or text:match("^export[ \t]+()", from)
    if not after then
      local where = { at = file.name .. ":" .. line }
      local name, sign, start = text:match("^([%w_.%[%]\x80-\xFF-]+)[ \t]*([=:]?)()", from)
      if not name or sign == "" and text:find("^[^\n]", start) then
        nodes.refuse(where, "expected NAME=value")
      elseif sign == "" then
        values[name], after = lookup(name), start
      elseif file.is_raw then
        values[name], after = text:match("^([^\n]*)()", start)
      else
        values[name], after = read_value(text, text:match("^[ \t]*()", start), lookup, where)
      end
    end
    line = line + select(2, text:sub(from, after - 1):gsub("\n", ""))
    from = after
  end
end

return variables
