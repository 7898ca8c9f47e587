-- What protocol files may use beside the functions made in C.

local BOOLEAN, INTEGER, OCTETS, SEQUENCE = 1, 2, 4, 0x30
local CONSTRUCTED = 0x20 -- the bit of a tag whose content is further elements
local DEPTH_MAX, LINES_MAX = 32, 64

---The values of the file's `settings` in the present run.
---@type table<string, any>
settings = {}

local function wrap(tag, content)
  if #content < 128 then return string.char(tag, #content) .. content end
  local size = (">I4"):pack(#content):gsub("^\0+", "")
  return string.char(tag, 128 + #size) .. size .. content
end

---Encodes in DER: a number as INTEGER, a string as OCTET STRING, a list as SEQUENCE, and { tag = 19, "text" } with that
---tag.
---@param value integer|string|boolean|table
---@return string
function der(value)
  if type(value) == "string" then return wrap(OCTETS, value) end
  if type(value) == "boolean" then return wrap(BOOLEAN, value and "\255" or "\0") end
  if math.type(value) == "integer" then
    local size = 1
    while size < 8 and value >> (8 * size - 1) ~= (value < 0 and -1 >> (8 * size - 1) or 0) do
      size = size + 1
    end
    return wrap(INTEGER, (">i" .. size):pack(value))
  end
  if type(value) ~= "table" then
    error("der: expected a whole number, a string, a boolean or a table, found " .. type(value), 2)
  end
  local tag, parts = value.tag or SEQUENCE, {}
  if tag & CONSTRUCTED == 0 then return wrap(tag, value[1] or "") end
  for i, member in ipairs(value) do
    parts[i] = der(member)
  end
  return wrap(tag, table.concat(parts))
end

-- The element that begins at `at` and ends by `last`, and where the next one begins.
local function read_element(bytes, at, last, depth)
  if at + 1 > last or depth > DEPTH_MAX then error("from_der: expected an element at byte " .. at, 0) end
  local tag, size = bytes:byte(at, at + 1)
  at = at + 2
  if size > 128 and size <= 132 and at + size - 129 <= last then
    size, at = (">I" .. size - 128):unpack(bytes, at)
  elseif size >= 128 then
    size = math.maxinteger // 2
  end
  local after = at + size
  if after - 1 > last or tag & 31 == 31 then
    error("from_der: the element before byte " .. at .. " has no valid tag or length", 0)
  end
  if tag & CONSTRUCTED ~= 0 then
    local list = { tag = tag ~= SEQUENCE and tag or nil }
    while at < after do
      list[#list + 1], at = read_element(bytes, at, after - 1, depth + 1)
    end
    return list, after
  end
  if tag == INTEGER and size >= 1 and size <= 8 then return (">i" .. size):unpack(bytes, at), after end
  local content = bytes:sub(at, after - 1)
  if tag == BOOLEAN then return content ~= "\0", after end
  return tag == OCTETS and content or { tag = tag, content }, after
end

---Decodes DER into what der() takes. Raises an error if the bytes are not one element.
---@param bytes string
---@return integer|string|boolean|table
function from_der(bytes)
  local value, after = read_element(bytes, 1, #bytes, 0)
  if after <= #bytes then error("from_der: " .. #bytes - after + 1 .. " bytes follow the element", 2) end
  return value
end

local function read_varint(bytes, at)
  local value, digits = 0, bytes:match("^[\128-\255]*[^\128-\255]", at)
  if not digits or #digits > 10 then error("proto_field: expected a number at byte " .. at, 0) end
  for i = #digits, 1, -1 do
    value = value << 7 | digits:byte(i) & 127
  end
  return value, at + #digits
end

local function write_varint(value)
  return value < 128 and string.char(value) or string.char(value & 127 | 128) .. write_varint(value >> 7)
end

---The first field with this number in a protobuf message, without a schema: an integer or bytes; nil if there is none.
---With `replacement`, the message with these bytes in that field. Raises an error if the bytes are no message.
---@param bytes string
---@param number integer
---@param replacement? string
---@return integer|string|nil
function proto_field(bytes, number, replacement)
  local at = 1
  while at <= #bytes do
    local tag, first = read_varint(bytes, at)
    local value, after = ({ [1] = 8, [5] = 4 })[tag & 7], first
    if not value then
      value, after = read_varint(bytes, first)
    end
    if tag & 7 ~= 0 and (value < 0 or value > #bytes + 1 - after) then
      error("proto_field: a field ends beyond the message", 0)
    end
    if tag & 7 ~= 0 then
      value, after = bytes:sub(after, after + value - 1), after + value
    end
    if tag >> 3 == number and not replacement then return value end
    if tag >> 3 == number then
      return bytes:sub(1, first - 1) .. write_varint(#replacement) .. replacement .. bytes:sub(after)
    end
    at = after
  end
  return nil
end

-- A list of protobuf has no encoding of its own, so its elements follow each other.
local function encode_part(part)
  local is_encoded, bytes = pcall(encode, part)
  if is_encoded then return bytes end
  local elements = {}
  for i = 1, #part do
    elements[i] = type(part[i]) == "userdata" and encode(part[i]) or tostring(part[i])
  end
  return table.concat(elements)
end

---Joins fields of a message, as programs do before they hash or sign. An absent field is empty, and an object or a list
---is encoded.
---@param m userdata
---@param separator string
---@param paths string[] such as "block.votes[1].view"; "" is always absent
---@param format? string of string.pack, for numbers; without it they are decimal
---@return string
function joined(m, separator, paths, format)
  local parts = {}
  for i, path in ipairs(paths) do
    local value = path ~= "" and m or nil
    for bracket, name in path:gmatch("(%[?)([^.%[%]]+)") do
      value = value and value[bracket == "" and name or tonumber(name)]
    end
    if format and type(value) == "number" then value = format:pack(value) end
    parts[i] = value == nil and "" or type(value) == "userdata" and encode_part(value) or tostring(value)
  end
  return table.concat(parts, separator)
end

---Reads decisions from the replicas' output: log(pattern, read [, { lines = n }]), or log(read [, options]) for whole
---lines. A pattern for several lines is matched against the latest ones of a replica, joined by "\n"; those that it has
---matched are not used again.
---@param pattern string|function
---@param read? function|table gets the captures and the context; returns a decision, a list of them, or nil
---@param options? { lines: integer?, once: boolean? } once: a line that repeats the latest decision is a second
---  execution
---@return table
function log(pattern, read, options)
  if type(pattern) == "function" then
    return { made = "log", read = pattern, once = type(read) == "table" and read.once }
  end
  if type(pattern) ~= "string" or type(read) ~= "function" then return { made = "log" } end
  local lines = type(options) == "table" and options.lines or 1
  if math.type(lines) ~= "integer" or lines < 1 or lines > LINES_MAX then return { made = "log" } end
  local windows = {}
  local function match(line, c)
    if lines == 1 then
      local found = { line:match(pattern) }
      return (found[1] or c.bytes == line) and found or { c.bytes:match(pattern) } -- it may name colours or a CR
    end
    local node = c.node or -1
    local window = windows[node] or {}
    window[#window + 1] = line
    if #window > lines then table.remove(window, 1) end
    local found = { table.concat(window, "\n"):match(pattern) }
    windows[node] = not found[1] and window or nil
    return found
  end
  return {
    made = "log",
    once = type(options) == "table" and options.once,
    read = function(line, c)
      local found = match(line, c)
      if not found[1] then return end
      found[#found + 1] = c
      return read(table.unpack(found))
    end,
  }
end

local RLP_STRING, RLP_LIST, RLP_SHORT_MAX = 0x80, 0xc0, 55

local function write_digits(number) return ((">I8"):pack(number):gsub("^\0+", "")) end

local function wrap_rlp(kind, content)
  if #content <= RLP_SHORT_MAX then return string.char(kind + #content) .. content end
  local size = write_digits(#content)
  return string.char(kind + RLP_SHORT_MAX + #size) .. size .. content
end

---Encodes in RLP. An integer counts as unsigned, { raw = bytes } is encoded already, and a message is encoded by the
---schema.
---@param value string|integer|boolean|table|userdata
---@return string
function rlp(value)
  if type(value) == "boolean" then value = value and 1 or 0 end
  if math.type(value) == "integer" then value = write_digits(value) end
  if type(value) == "string" then
    return #value == 1 and value:byte() < RLP_STRING and value or wrap_rlp(RLP_STRING, value)
  end
  if type(value) == "userdata" then return encode(value) end
  if type(value) ~= "table" then
    error("rlp: expected a string, a whole number, a boolean or a list, found " .. type(value), 2)
  end
  if value.raw then return value.raw end
  local items = {}
  for i = 1, #value do
    items[i] = rlp(value[i])
  end
  return wrap_rlp(RLP_LIST, table.concat(items))
end

---The number in a string of RLP, or in a field of the type Uint.
---@param bytes string at most 8
---@return integer
function rlp_number(bytes)
  if type(bytes) ~= "string" or #bytes > 8 then error("rlp_number: expected a string of at most 8 bytes", 2) end
  return #bytes > 0 and (">I" .. #bytes):unpack(bytes) or 0
end

local function write_json(value)
  if type(value) == "string" then
    return '"' .. value:gsub('[%c"\\]', function(character) return ("\\u%04x"):format(character:byte()) end) .. '"'
  end
  if type(value) ~= "table" then return tostring(value) end
  local parts = {}
  for key, member in pairs(value) do
    parts[#parts + 1] = (#value > 0 and "" or write_json(key) .. ":") .. write_json(member)
  end
  return (#parts == #value and "[%s]" or "{%s}"):format(table.concat(parts, ","))
end

local function check_options(name, options, types)
  if type(options) ~= "table" then error(name .. ": expected a table of options", 3) end
  for key, value in pairs(options) do
    if not types[key] then error(("%s: unknown option '%s'"):format(name, key), 3) end
    if type(value) ~= types[key] then
      error(("%s: %s: expected a %s, found a %s"):format(name, key, types[key], type(value)), 3)
    end
  end
end

local NO_SUCH_METHOD = -32601

---@class JsonRpcOptions
---@field method string
---@field params? fun(sequence: integer?, c: userdata): table for the first decision that is not known; nil stands for
---  the latest one
---@field result fun(result: any, c: userdata): table? the decisions in a result that is not null
---@field first? integer the first sequence number; 1 by default
---@field absent? string a pattern for the message of an error that means that there is no such decision yet

---Asks the replicas for their decisions by JSON-RPC 2.0.
---@param options JsonRpcOptions
---@return table
function json_rpc(options)
  check_options(
    "json_rpc",
    options,
    { method = "string", params = "function", result = "function", first = "number", absent = "string" }
  )
  if not options.method or not options.result then error("json_rpc: expected the options `method` and `result`", 2) end
  local function request(c)
    local params = options.params and options.params(c.next and math.max(c.next, options.first or 1), c)
    return write_json { jsonrpc = "2.0", id = 1, method = options.method, params = params or {} }
  end
  local function answer(body, c)
    local is_json, response = pcall(from_json, body)
    if not is_json or not (response.id or response.error) then
      error(("expected a response of JSON-RPC, found '%s'"):format(body:match("^[ -~]*"):sub(1, 80)), 0)
    end
    local failure = response.error
    if not failure then return response.result and options.result(response.result, c) end
    local message = tostring(failure.message or failure)
    if options.absent and failure.code ~= NO_SUCH_METHOD and message:find(options.absent) then return nil end
    error(
      ("%s failed with the error %s: %s"):format(options.method, failure.code, message:match("^[ -~]*"):sub(1, 160)),
      0
    )
  end
  return { made = "json_rpc", request = request, answer = answer }
end

---Asks Ethereum-style nodes for each of their blocks.
---@param options { method: string?, first: integer? }
---@return table
function ethereum_blocks(options)
  check_options("ethereum_blocks", options, { method = "string", first = "number" })
  local function read_hash(text) return text and from_hex((text:gsub("^0x", ""))) end
  local decided = json_rpc {
    method = options.method or "eth_getBlockByNumber",
    first = options.first,
    absent = "block does not exist",
    params = function(sequence) return { sequence and ("0x%x"):format(sequence) or "latest", false } end,
    result = function(block)
      local sequence = block.hash and block.number and tonumber(block.number)
      if not sequence then error("expected a block with its number and hash as the result", 0) end
      return {
        sequence = sequence,
        value = read_hash(block.hash),
        state = read_hash(block.stateRoot),
        time = block.timestamp,
      }
    end,
  }
  decided.has_time = true
  return decided
end
