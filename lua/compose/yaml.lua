-- Builds the trees of a YAML text from the events of libyaml, with anchors and merge keys.
local host = ...
local nodes = host.import("nodes")

local DEPTH_MAX, DOCUMENTS_MAX = 64, 32
local NODES_MAX = 100000 -- an alias counts as all the nodes that it stands for

local NULLS = { [""] = true, ["~"] = true, null = true, Null = true, NULL = true }
local BOOLEANS = { True = "true", TRUE = "true", False = "false", FALSE = "false" }
local INTEGERS = { { "^0[xX]0*(%x+)$", 16, 15 }, { "^0[oO]?0*([0-7]+)$", 8, 21 }, { "^0[bB]0*([01]+)$", 2, 63 } }

-- As Go prints it: the fewest digits that give the number back, with an exponent if it is very large or small.
local function format_float(number)
  for digits = 0, 16 do
    local text = ("%." .. digits .. "e"):format(number)
    if tonumber(text) == number then
      local exponent = tonumber(text:match("e(.*)"))
      if exponent < -4 or exponent >= 6 then return text end
      return ("%." .. math.max(digits - exponent, 0) .. "f"):format(number)
    end
  end
end

-- Compose reads an unquoted number as a number and prints it again: a service gets 0x10 as 16, and 1.50 as 1.5.
local function resolve_plain(text)
  if NULLS[text] then return nil end
  if #text > 100 or not text:find("^[-+.%d]") then return BOOLEANS[text] or text end
  local sign, digits = text:gsub("_", ""):match("^%+?(%-?)(.*)")
  for _, form in ipairs(INTEGERS) do
    local pattern, base, length_max = table.unpack(form)
    local found = digits:match(pattern)
    if found and #found <= length_max then return sign .. tonumber(found, base) end
  end
  if digits:find("^[1-9]%d*$") and #digits <= 20 then return sign .. digits end
  local number = digits:find("^[%d.][-+%d.eE]*$") and tonumber(sign .. digits)
  return number and format_float(number + 0.0) or text
end

-- Compose allows punctuation in the name of an anchor, and libyaml does not. So in every word that may be an anchor or
-- an alias, each such byte is replaced by this mark and its code. Values get their bytes back.
local MARK, PUNCTUATION = "TcByte", "./@+$*?#%%=~^()<>;|!&"

local function encode_byte(char) return ("%s%02x"):format(MARK, char:byte()) end

local function encode_anchors(text)
  local function encode(sign, name) return sign .. name:gsub("[" .. PUNCTUATION .. "]", encode_byte) end
  text = text:gsub(MARK, encode_byte(MARK) .. MARK:sub(2))
  return (text:gsub("([%s,[{][&*])([%w_" .. PUNCTUATION .. "-]+)", encode))
end

local function decode_byte(code) return string.char(tonumber(code, 16)) end

local function decode(text) return text and (text:gsub(MARK .. "(%x%x)", decode_byte)) end

local read_node

local function read_map(stream)
  local map, merged = {}, {}
  for key in read_node, stream do
    local name = nodes.required(key, "a key")
    local value = read_node(stream)
    if map[name] then nodes.refuse(key, "the key '%s' is given twice, first at %s", name, map[name].at) end
    if name == "<<" then
      merged = value.list or { value }
    elseif not value.text then
      value.at = key.at -- a block begins on the line after its key
    end
    map[name] = value
  end
  map["<<"] = nil
  for _, other in ipairs(merged) do
    for name, value in pairs(nodes.map(other, "<<")) do
      map[name] = map[name] or value
    end
  end
  return map
end

local function count_nodes(stream, node, count, height)
  stream.count = stream.count + count
  stream.deepest = math.max(stream.deepest, stream.depth + height)
  if stream.count > NODES_MAX then
    nodes.refuse(node, "more than %d values, with those that aliases repeat", NODES_MAX)
  end
  if stream.deepest > DEPTH_MAX then nodes.refuse(node, "nested more than %d levels deep", DEPTH_MAX) end
end

-- Returns nil at the end of a list, of a map and of the text.
function read_node(stream)
  local kind, line, anchor, tag, text, is_plain = stream.next()
  anchor, text = decode(anchor), decode(text)
  local node = { at = stream.name .. ":" .. line, tag = tag }
  if kind == "end" or kind == "eof" then return nil end
  if kind == "error" then nodes.refuse(node, "not valid YAML: %s", anchor) end
  if kind == "alias" then
    local known = stream.anchors[anchor] or nodes.refuse(node, "*%s: no anchor of this name ends before it", anchor)
    count_nodes(stream, node, known.count, known.height)
    return known.node
  end
  local count, depth, deepest = stream.count, stream.depth, stream.deepest
  stream.depth, stream.deepest = depth + 1, 0
  count_nodes(stream, node, 1, 0)
  if kind == "map" then
    node.map = read_map(stream)
  elseif kind == "list" then
    node.list = {}
    for entry in read_node, stream do
      node.list[#node.list + 1] = entry
    end
  elseif text:find("\0", 1, true) then
    nodes.refuse(node, "a value has a NUL byte")
  elseif is_plain and tag ~= "tag:yaml.org,2002:str" then
    node.text = resolve_plain(text)
  else
    node.text = text
  end
  if anchor then
    stream.anchors[anchor] = { node = node, count = stream.count - count, height = stream.deepest - depth }
  end
  stream.depth, stream.deepest = depth, math.max(deepest, stream.deepest)
  return node
end

---@param text string
---@param name string of the file, for messages
---@return Node[] documents
return function(text, name)
  local next_event = host.yaml(encode_anchors(text))
  local stream = { next = next_event, name = name, anchors = {}, count = 0, depth = 0, deepest = 0 }
  local documents = {}
  for document in read_node, stream do
    if #documents == DOCUMENTS_MAX then nodes.refuse(document, "more than %d documents", DOCUMENTS_MAX) end
    documents[#documents + 1] = document
  end
  return documents
end
