-- Finds the link, the frame and the encoding: the first way to cut the streams with which nearly all payloads decode.
local code, lists, protobuf, recording = host.use "code", require "lists", host.use "protobuf", host.use "recording"
local items, stacks = host.use "items", host.use "stacks"
local frames = {}

local SIDES, FRAMES = 24, 12 -- that a candidate is tried on; of each side
local FIT = 0.8 -- the share of the payloads that must decode; the others may be greetings
local LEAD_MAX, FRAME_MAX = 32, 64 << 20
local CALL, ANSWER, SOCKET = ">I4BI4I2s2", 2, 3 -- proxy/wire/http/call.h
local ENCODINGS = { "json", "msgpack", "proto", "rlp" }
local COMPRESSIONS = { "zstd", "lz4-frame", "snappy-framed", "gzip", "zlib", "snappy", "lz4-sized" }
local NAMES_MAX, NAMES_TRIED, PIECES_MAX = 30, 3, 5000 -- of a stack; that are read alone; of each side

---@class Framing
---@field maker string the word of protocol files
---@field options string[] its entries
---@field summary string
---@field cut fun(bytes: string, at: integer): integer?, integer?, integer? the content's first and last byte, and the
---  next frame's first
---@field skip integer? bytes in front of the content; nil: their number varies
---@field seal string? the expression that makes a frame of `content`
---@field before integer? bytes in front of a length
---@field delimiter string?
---@field preamble (fun(side: Side): integer)? the bytes in front of the first frame

---@class Wire
---@field framing Framing? nil: the link is HTTP
---@field link string? "http", "grpc" or "websocket"
---@field stack Stack?
---@field is_read table<string, boolean>? the names on that stack whose payloads are decoded
---@field compression string? of those payloads
---@field encoding string
---@field lead integer|"word" bytes of the content in front of the payload, or a word of any length
---@field trailer integer bytes behind it
---@field head { name: string, first: integer, last: integer? }[] fields of the lead: one byte, or text up to `last`
---@field holder integer? payloads are protobuf, and this field of them holds the message in `encoding`
---@field has_kind_before boolean? the bytes in front of the length vary
---@field is_datagram boolean?
---@field is_stated boolean? a person has stated the frame or the link, so `lead`, `trailer` and `head` are nil
---@field schema Schema? the stated decoder; it has no `types` if its messages describe themselves
---@field is_translated boolean? an adapter or a function decodes
---@field prepare fun()? opens the reader of the stated entries
---@field translate (fun(frames: table[]): table[])? applies that reader

-- ---- candidates ----

local function by_length(size, order, before, adds, preamble)
  local format, options = (order == "big" and ">I" or "<I") .. size, { "bytes = " .. size }
  if order == "little" then options[#options + 1] = 'order = "little"' end
  for name, value in pairs { before = before, adds = adds, preamble = preamble } do
    if value ~= 0 then options[#options + 1] = name .. " = " .. value end
  end
  return {
    maker = "length",
    options = options,
    summary = ("behind a length of %d bytes"):format(size),
    skip = before + size,
    before = before,
    preamble = function(side) return side.is_dialler and preamble or 0 end,
    seal = ('c.bytes:sub(1, %d) .. ("%s"):pack(%s) .. content'):format(before, format, code.plus("#content", -adds)),
    cut = function(bytes, at)
      local first = at + before + size
      local length = first - 1 <= #bytes and format:unpack(bytes, at + before) + adds or -1
      if length >= 0 and length <= FRAME_MAX then return first, first + length - 1, first + length end
    end,
  }
end

local function by_digits(example)
  local size = #example
  local format = (example:find("^0") and "%0" or example:find(" $") and "%-" or "%") .. size .. "d"
  return {
    maker = "custom",
    summary = "behind a length in digits",
    skip = size,
    seal = ('("%s"):format(#content) .. content'):format(format),
    options = {
      ("size = function(bytes) return #bytes >= %d and %d + tonumber(bytes:sub(1, %d)) end"):format(size, size, size),
    },
    cut = function(bytes, at)
      local length = math.tointeger(tonumber(bytes:sub(at, at + size - 1):match("^ *%d+ *$") or ""))
      if length and length <= FRAME_MAX then return at + size, at + size + length - 1, at + size + length end
    end,
  }
end

local function by_delimiter(delimiter)
  return {
    maker = "delimited",
    options = {},
    delimiter = delimiter,
    skip = 0,
    seal = "content .. " .. code.quote(delimiter),
    summary = delimiter:find("^\r?\n$") and "lines" or "with a delimiter",
    cut = function(bytes, at)
      local found = bytes:find(delimiter, at, true)
      if found then return at, found - 1, found + #delimiter end
    end,
  }
end

local BY_VARINT = {
  maker = "varint",
  options = {},
  summary = "behind a varint",
  cut = function(bytes, at)
    local length, first = protobuf.read_varint(bytes, at)
    if length and length > 0 and length <= FRAME_MAX then return first, first + length - 1, first + length end
  end,
}

local BY_CONNECTION = {
  maker = "connection",
  options = {},
  summary = "with a connection for each message",
  skip = 0,
  seal = "content",
  cut = function(bytes, at) return at, #bytes, #bytes + 1 end,
}

local function by_values(encoding, before)
  return {
    maker = "values",
    options = { before and "before = " .. before },
    skip = before,
    before = before,
    summary = before and "behind a type" or "with nothing between the messages",
    seal = ("c.bytes:sub(1, %d) .. content"):format(before or 0),
    cut = function(bytes, at)
      local first = at + (before or 0)
      local length = host.measure(encoding, bytes, first)
      if length then return first, first + length - 1, first + length end
    end,
  }
end

local function list_framings(example, stays_open)
  local list = {}
  for _, preamble in ipairs { 0, 1, 2, 4, 8 } do
    for _, before in ipairs { 0, 1, 2, 3, 4, 5, 6, 8, 12, 16 } do
      for _, size in ipairs { 8, 4, 2 } do
        for _, adds in ipairs { 0, -before - size, 1, 2, 4, 8 } do
          list[#list + 1] = by_length(size, "big", before, adds, preamble)
          list[#list + 1] = by_length(size, "little", before, adds, preamble)
        end
      end
    end
  end
  list[#list + 1] = BY_VARINT
  local digits, length = example:match("^ *%d+ *"), host.measure("json", example, 1)
  if digits and #digits >= 4 and #digits <= LEAD_MAX then list[#list + 1] = by_digits(digits) end
  list[#list + 1] = by_delimiter("\r\n")
  list[#list + 1] = by_delimiter("\n")
  local between = length and example:match("^[^{[]+", length + 1)
  if between and #between <= LEAD_MAX and not between:find("^%s*$") then
    list[#list + 1] = by_delimiter(between:sub(-4))
  end
  -- A sender that waits for an answer does not end its message by closing the connection.
  list[#list + 1] = not stays_open and BY_CONNECTION or nil
  for _, before in ipairs { false, 1, 2, 4, 8, 12 } do
    list = lists.join { list, { by_values("json", before or nil), by_values("msgpack", before or nil) } }
  end
  return lists.join { list, { BY_CONNECTION } }
end

-- ---- cutting ----

local function cut_call(bytes, at)
  if at + 12 > #bytes then return nil end
  local length, part, _, _, path, first = CALL:unpack(bytes, at)
  return first, at + 3 + length, at + 4 + length, path, part
end

-- At most `limit` frames of a side, and the place of bytes that are no frame.
local function cut_side(framing, side, limit)
  local cut, list, piece = framing and framing.cut or cut_call, {}, 1
  local at = 1 + (framing and framing.preamble and framing.preamble(side) or 0)
  while at <= #side.bytes and #list < limit do
    local first, last, after, path, part = cut(side.bytes, at)
    if not first or after > #side.bytes + 1 then return list, at end
    while side.pieces[piece].last < after - 1 do
      piece = piece + 1
    end
    list[#list + 1] = {
      content = side.bytes:sub(first, last),
      whole = side.bytes:sub(at, after - 1),
      before = side.bytes:sub(at, at + (framing and framing.before or 0) - 1),
      path = path,
      part = part,
      is_answer = part == ANSWER,
      from = side.from,
      to = side.to,
      time = side.pieces[piece].time,
    }
    at = after
  end
  return list
end

frames.cut_side = cut_side

---The first frames of these sides.
---@param framing Framing? nil: the link is HTTP
---@param sides Side[]
---@return table[] frames none if too many sides cannot be cut
---@return { from: integer, bytes: string } misfit where that failed
function frames.cut_samples(framing, sides)
  local parts, failures = {}, 0
  for _, side in ipairs(sides) do
    local list, stuck = cut_side(framing, side, FRAMES)
    parts[#parts + 1] = lists.filter(list, function(frame) return frame.content ~= "" end)
    if stuck then failures = failures + 1 end
    if failures > (1 - FIT) * #sides then return {}, { from = side.from, bytes = side.bytes:sub(stuck) } end
  end
  return lists.join(parts), sides[1]
end

-- ---- the payload in a frame ----

local function find_payload(lead, content) return lead ~= "word" and lead + 1 or content:match("^%w[^{]*(){") or 1 end

-- How many bytes follow the payload that begins at `first`; nil if none begins there.
local function measure_trailer(encoding, content, first, path)
  if type(encoding) == "function" then return first <= #content and encoding(content:sub(first), path) and 0 or nil end
  if encoding == "proto" then return first < #content and protobuf.parse(content:sub(first)) and 0 or nil end
  if encoding == "rlp" then return first + 8 < #content and items.parse(content:sub(first)) and 0 or nil end
  local length = content:find(encoding == "json" and "^[{[]" or "^[\129-\159\220-\223]", first)
    and host.measure(encoding, content, first)
  if not length then return nil end
  local rest = content:sub(first + length)
  if rest == "" or (encoding == "json" and rest:find("^%s*$")) then return 0 end
  return length >= 16 and #rest <= 1024 and not rest:find('{"', 1, true) and #rest or nil
end

-- A lead of text is one field. Otherwise each byte is one, named by what it varies with.
local function describe_head(lead, samples)
  if lead == "word" or lead == 0 then return {} end
  if lead > 2 and lists.all(samples, function(frame) return frame.content:sub(1, lead):find("^[ -~]+\0*$") end) then
    return { { name = "kind", first = 1, last = lead } }
  end
  local head, is_taken = {}, {}
  for at = 1, lead do
    local groups = lists.group(samples, function(frame) return frame.content:byte(at) end)
    local is_sender = #groups > 2 and lists.all(groups, function(group) return #lists.distinct(group, "from") == 1 end)
    local name = is_sender and "sender" or (#groups > 1 or lead <= 2) and "kind"
    name = name and not is_taken[name] and name or "byte" .. at
    is_taken[name], head[at] = true, { name = name, first = at }
  end
  return head
end

-- Some programs use protobuf only to carry JSON or msgpack.
local function find_holder(wire)
  local payloads = lists.map(wire.samples, function(frame) return frame.content:sub(wire.lead + 1) end)
  for _, number in ipairs(lists.distinct(lists.join(lists.map(payloads, protobuf.parse)), "number")) do
    for _, encoding in ipairs { "json", "msgpack" } do
      local share = lists.share(payloads, function(payload)
        local inner = host.evaluate(proto_field, payload, number)
        return type(inner) == "string" and 3 * #inner > 2 * #payload and measure_trailer(encoding, inner, 1) == 0
      end)
      if share > FIT then return setmetatable({ holder = number, encoding = encoding }, { __index = wire }) end
    end
  end
end

local function fit_payloads(framing, encoding, samples)
  local leads, can_wrap = { 0 }, framing and framing.skip
  for lead = 1, can_wrap and LEAD_MAX or 0 do
    leads[#leads + 1] = lead
  end
  if can_wrap and encoding == "json" then leads[#leads + 1] = "word" end
  local best, best_count, few = nil, FIT * #samples, lists.sample(samples, 4)
  for _, lead in ipairs(leads) do
    local function measure(frame)
      return measure_trailer(encoding, frame.content, find_payload(lead, frame.content), frame.path)
    end
    local groups = lists.find(few, measure) and lists.group(samples, measure) or {}
    local fitting = lists.best(groups, function(group) return (can_wrap or group.key == 0) and #group end)
    if fitting and #fitting > best_count then
      best_count = #fitting
      best = {
        framing = framing,
        encoding = encoding,
        lead = lead,
        trailer = fitting.key,
        head = describe_head(lead, fitting),
        has_kind_before = #lists.distinct(samples, "before") > 1,
        samples = samples,
      }
    end
    if best_count == #samples then break end
  end
  return best
end

local function fit_encodings(framing, encodings, samples)
  for _, encoding in ipairs(encodings) do
    local wire = fit_payloads(framing, encoding, samples)
    if wire then return wire end
  end
end

---@param payloads string[]
---@return string? encoding that reads nearly all of them
function frames.find_encoding(payloads)
  local samples = lists.map(payloads, function(payload) return { content = payload } end)
  return (fit_encodings(nil, ENCODINGS, samples) or {}).encoding
end

---@param calls table[] frames of HTTP
---@return "http"|"grpc"|"websocket"
function frames.name_http_link(calls)
  if calls[1] and calls[1].part == SOCKET then return "websocket" end
  local function is_method(call) return call.path:find("^/[%w_.]*%u[%w_]*/[%w_]+$") and protobuf.parse(call.content) end
  return lists.all(calls, is_method) and "grpc" or "http"
end

---Some typical sides, of which all or none are HTTP.
---@param sides Side[] between replicas; at least one
---@return Side[] sides with `stays_open`
function frames.choose_sides(sides)
  local typical = lists.median(sides, "size")
  local chosen = lists.filter(
    sides,
    function(side) return side.is_dialler and 8 * side.size >= typical or side.size > 1024 end
  )
  chosen = lists.sample(#chosen > 0 and chosen or sides, SIDES)
  chosen = lists.best(lists.group(chosen, "is_http"), function(same) return #same end)
  chosen.stays_open = #sides > 1.5 * #lists.filter(sides, "is_dialler") or lists.share(chosen, "is_left_open") > 0.5
  return chosen
end

-- Without a wire, the second result is an example of the bytes, and the third is a frame that cuts them.
local function find_wire(sides, encodings)
  if sides[1].is_http then
    local samples = frames.cut_samples(nil, sides)
    local wire = fit_encodings(nil, encodings, samples)
    if wire then wire.link = frames.name_http_link(samples) end
    return wire, samples[1] and samples[1].content or "", { link = frames.name_http_link(samples) }
  end
  local cutting
  for _, framing in
    ipairs(sides[1].is_datagram and { BY_CONNECTION } or list_framings(sides[1].bytes, sides.stays_open))
  do
    local samples = frames.cut_samples(framing, sides)
    local wire = #samples > 0 and fit_encodings(framing, encodings, lists.sample(samples, 60))
    if wire then
      wire.is_datagram = sides[1].is_datagram
      return wire
    end
    local is_evident = #samples > 0 and (framing.maker == "length" or sides[1].is_datagram)
    if is_evident and not cutting then cutting = { framing = framing, lead = 0, trailer = 0, head = {} } end
  end
  return nil, sides[1].bytes, cutting
end

local BY_PIECE = { cut = stacks.cut_piece }

local function decompress_content(compression, content)
  return compression and (host.evaluate(decompress, compression, content) or "") or content
end

-- The wire that reads the frames of one name; nil if none does.
local function fit_name(stack, named, encodings)
  local samples = lists.sample(lists.filter(named, function(frame) return frame.content ~= "" end), 60)
  local compression = #samples > 0
      and lists.find(COMPRESSIONS, function(format)
        return lists.all(samples, function(frame) return decompress_content(format, frame.content) ~= "" end)
      end)
    or nil
  samples = lists.map(
    samples,
    function(frame) return { content = decompress_content(compression, frame.content), path = frame.path } end
  )
  local wire = fit_encodings(BY_PIECE, encodings or { "rlp", "json", "msgpack", "proto" }, samples)
  if wire then
    wire.stack, wire.compression, wire.name, wire.is_read = stack, compression, named.key, { [named.key] = true }
  end
  return wire
end

-- The ways to read an opened stack: one of its most frequent names alone, or all that are encoded like the most
-- frequent one. Also returns the names.
local function list_stack_wires(stack, runs, encodings)
  local sides = lists.filter(lists.join(lists.map(runs, "sides")), recording.is_between_replicas)
  local groups =
    lists.group(lists.join(lists.map(sides, function(side) return (cut_side(BY_PIECE, side, PIECES_MAX)) end)), "path")
  groups = lists.first(lists.rank(groups, function(group) return group.key ~= "" and #group end), NAMES_MAX)
  local wires = lists.map(groups, function(group) return fit_name(stack, group, encodings) end)
  local alike = lists.filter(
    wires,
    function(wire) return wire.encoding == wires[1].encoding and wire.compression == wires[1].compression end
  )
  local joint = #alike > 1 and setmetatable({ is_read = lists.set(lists.map(alike, "name")) }, { __index = wires[1] })
    or nil
  return lists.join { lists.first(wires, NAMES_TRIED), { joint } }, lists.map(groups, "key")
end

---@param model Model its `names` or its `cutting` are set
---@param runs Recording[]
---@param sides Side[] from choose_sides
---@param encodings? (fun(payload: string): boolean?)[] tests that take the place of the usual encodings
---@return Wire[] wires the likeliest first
---@return string? example the first bytes, if nothing fits
function frames.list_wires(model, runs, sides, encodings)
  local wires, example = {}, nil
  if model.project.stack then
    wires, model.names = list_stack_wires(model.project.stack, runs, encodings)
  else
    wires[1], example, model.cutting = find_wire(sides, encodings or ENCODINGS)
  end
  return lists.join(lists.map(wires, function(wire)
    local holder = wire.encoding == "proto" and find_holder(wire) or nil
    if holder and #model.project.schemas == 0 then return { holder, wire } end
    return { wire, holder }
  end)),
    example
end

-- ---- reading and writing ----

local function needs_functions(wire)
  local maker = wire.framing.maker
  return maker == "custom"
    or wire.lead == "word"
    or wire.trailer > 0
    or wire.has_kind_before
    or (maker == "delimited" and wire.lead > 0)
    or (maker == "values" and wire.framing.before ~= nil)
end

local function open_frame(wire, frame)
  local content = decompress_content(wire.compression, frame.content)
  local first = find_payload(wire.lead, content)
  frame.payload, frame.head = content:sub(first, -wire.trailer - 1), {}
  for _, field in ipairs(wire.head) do
    frame.head[field.name] = field.last and content:sub(field.first, field.last):match("^[^\0]*")
      or content:byte(field.first)
  end
  if wire.lead == "word" then frame.head.kind = content:match("^[%w_-]*") end
  if wire.has_kind_before then frame.head.tag = "x" .. hex(frame.before) end
  if wire.trailer > 0 then frame.head.trailer = content:sub(-wire.trailer) end
  if wire.holder then
    frame.outer, frame.payload = frame.payload, tostring(host.evaluate(proto_field, frame.payload, wire.holder) or "")
  end
end

---The first frames of a recording, in the order of time. Each has payload, head, path, is_answer, from, to and time.
---@param wire Wire
---@param run Recording
---@param limit integer
---@return table[]
function frames.read(wire, run, limit)
  if wire.prepare then wire.prepare() end
  local has_link = wire.link ~= nil and (wire.is_stated or run.name ~= "calm") -- a run with `link` records calls
  local parts = lists.map(run.sides, function(side)
    local is_call = side.is_http or has_link
    if is_call ~= (wire.link ~= nil) or (side.from and side.to and not recording.is_between_replicas(side)) then
      return nil
    end
    return lists.filter(
      cut_side(wire.framing, side, limit),
      function(frame) return not wire.stack or wire.is_read[frame.path] end
    )
  end)
  local list =
    lists.first(lists.rank(lists.join(parts), function(frame) return frame.content ~= "" and -frame.time end), limit)
  for _, frame in ipairs(wire.is_stated and {} or list) do
    open_frame(wire, frame)
  end
  return wire.translate and wire.translate(list) or list
end

local function write_functions(wire)
  local framing, fields = wire.framing, {}
  local skip, last = framing.skip, -#(framing.delimiter or "") - 1
  for i, field in ipairs(wire.head) do
    fields[i] = field.last and ("%s = frame:sub(%d, %d)"):format(field.name, skip + field.first, skip + field.last)
      or ("%s = frame:byte(%d)"):format(field.name, skip + field.first)
  end
  local first, lead =
    ('frame:find("{", %d, true) or 1'):format(skip + 1), ('c.bytes:match("[^{]*", %d) .. '):format(skip + 1)
  if wire.lead == "word" then
    fields[#fields + 1] = ('kind = frame:match("[%%w_-]*", %d)'):format(skip + 1)
  else
    first, lead =
      skip + wire.lead + 1, wire.lead > 0 and ("c.bytes:sub(%d, %d) .. "):format(skip + 1, skip + wire.lead) or ""
  end
  if wire.has_kind_before then fields[#fields + 1] = ('tag = "x" .. hex(frame:sub(1, %d))'):format(framing.before) end
  if wire.trailer > 0 then
    fields[#fields + 1] = ("trailer = frame:sub(%d, %d)"):format(last - wire.trailer + 1, last)
  end
  local content = lead .. "payload" .. (wire.trailer > 0 and " .. head.trailer" or "")
  return {
    ("open = function(frame) return frame:sub(%s, %d), %s end"):format(first, last - wire.trailer, code.table(fields)),
    content == "payload" and ("close = function(content, head, c) return %s end"):format(framing.seal)
      or ("close = function(payload, head, c)\n    local content = %s\n    return %s\n  end"):format(
        content,
        framing.seal
      ),
  }
end

---The entry `frame` or `link`.
---@param wire Wire
---@param types? table<string, string> the schema's type for each name of a stack
---@param dropped? integer the status of a dropped HTTP call
---@return string
function frames.write(wire, types, dropped)
  if wire.stack then
    local named = lists.map(
      lists.keys(types or wire.is_read),
      function(name) return code.key(name) .. " = " .. code.quote(not types or types[name]) end
    )
    return stacks.write(wire.stack, { "types = " .. code.table(named) })
      .. (wire.compression and ",\ncompressed = " .. code.quote(wire.compression) or "")
  end
  if wire.link then
    return "link = "
      .. wire.link
      .. (({ http = (" { dropped = %d }"):format(dropped or 200), grpc = " { dropped = 14 }" })[wire.link] or " {}")
  end
  local framing = wire.framing
  local options = code.table(framing.options)
  if needs_functions(wire) then
    options = "{\n  " .. table.concat(lists.join { framing.options, write_functions(wire) }, ",\n  ") .. ",\n}"
  elseif #wire.head > 0 then
    local fields = lists.map(
      wire.head,
      function(field) return field.name .. (field.last and ": [u8; " .. field.last .. "]" or ": u8") end
    )
    options = code.table(lists.join { framing.options, { "head = " .. code.quote(table.concat(fields, ", ")) } })
  end
  if not framing.delimiter then return ("frame = %s %s"):format(framing.maker, options) end
  return (options == "{}" and "frame = delimited %s" or "frame = delimited(%s, %s)"):format(
    code.quote(framing.delimiter),
    options
  )
end

---@param wire Wire
---@return string
function frames.summarise(wire)
  local links = { http = "over HTTP", grpc = "over gRPC", websocket = "over WebSocket" }
  local encodings = { json = "JSON", msgpack = "msgpack", proto = "protobuf", rlp = "RLP", layout = "Rust types" }
  local way = wire.is_datagram and "in datagrams" or wire.stack and "over " .. wire.stack.title or links[wire.link]
  return (wire.is_translated and "your own encoding," or encodings[wire.encoding])
    .. " "
    .. (way or wire.framing.summary)
end

return frames
