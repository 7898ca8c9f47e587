-- The ways to read a recording. What a person has stated about links, frames and encodings is carried out by the same
-- code as in a run, and frames.lua finds the rest.
local facts, frames, lists, protobuf = host.use "facts", host.use "frames", require "lists", host.use "protobuf"
local recording = host.use "recording"
local wires = {}

local SAMPLES, FIT = 60, 0.5 -- payloads that a stated schema is tried on; the share of them that it must read
local PAYLOADS = "frame = connection {}" -- makes a reader take bare payloads
local DECODERS = { "decode", "schema", "link", "adapter" }
local HTTP_LINKS = lists.set { "http", "grpc", "websocket" }

---The keys of a protocol file that reading needs.
wires.KEYS = lists.set {
  "form",
  "link",
  "frame",
  "schema",
  "decode",
  "compressed",
  "message",
  "layers",
  "prefix",
  "method",
  "settings",
  "home",
}

---The word of the stated link, such as "http"; nil for plain TCP.
---@param found Facts
---@return string?
function wires.name_link(found)
  if (found.assumed or ""):find("^link") then return "adapter" end
  local made = type(found.values.link) == "table" and found.values.link.made or nil
  return made ~= "tcp" and made or nil
end

local function has_decoder(found)
  local stated = found.values
  return found.assumed or stated.form or stated.schema or stated.decode or wires.name_link(found) == "adapter"
end

---The entries without which the facts about reading would not load.
---@param found Facts
---@return string[]
function wires.list_fillers(found) return { found.assumed or not has_decoder(found) and "schema = json {}" or nil } end

local opened_key, opened_schema

---Makes host.frame, host.open and host.kind read with a protocol. Nothing happens if they do already.
---@param key string stands for the protocol
---@param make fun(): string, string? gives the arguments of host.reader
---@return Schema?
---@return string? why it did not load
function wires.open(key, make)
  local why
  if key ~= opened_key or not opened_schema then
    opened_key, opened_schema, why = key, host.reader(make())
  end
  return opened_schema, why
end

local function open_facts(found, entry)
  local entries = lists.join { wires.list_fillers(found), { entry } }
  local schema, why = wires.open(
    table.concat(entries),
    function() return facts.draft(found, facts.name_draft(), entries, wires.KEYS), facts.find_schemas(found) end
  )
  if not schema then host.refuse(facts.relocate(found, why)) end
  host.codec(schema.id)
  return schema
end

local function quote_json(text)
  return '"' .. text:gsub('[%c"\\\128-\255]', function(byte) return ("\\u%04x"):format(byte:byte()) end) .. '"'
end

---Makes a request of the open reader's adapter.
---@param op string
---@param bytes string
---@param frame? { path: string?, is_answer: boolean?, head: table<string, string|integer>? } around the bytes
---@param members? table<string, string|integer> further ones, as JSON
---@return table<string, any>? answer
---@return string? why there is none
function wires.ask_adapter(op, bytes, frame, members)
  frame, members = frame or {}, members or {}
  local kind = (frame.head or {}).kind
  members.op, members.bytes = quote_json(op), '"' .. base64(bytes) .. '"'
  members.path, members.answer = frame.path and quote_json(frame.path), frame.path and (frame.is_answer and 1 or 0)
  members.kind = type(kind) == "string" and quote_json(kind) or kind
  local parts = lists.map(lists.keys(members), function(name) return '"' .. name .. '":' .. members[name] end)
  local line, why = host.ask("{" .. table.concat(parts, ",") .. "}")
  local is_json, answer = pcall(from_json, line)
  if not is_json then return nil, why or "its answer is no JSON" end
  if (answer.error or "") ~= "" then return nil, tostring(answer.error) end
  return answer
end

---Cuts with the open reader.
---@type Framing
wires.BY_READER = {
  summary = "framed as stated",
  preamble = function(side) return host.preamble(side.bytes, side.is_dialler) or #side.bytes end,
  cut = function(bytes, at)
    local length = host.frame(bytes, at)
    if length then return at, at + length - 1, at + length end
  end,
}

local function copy_head(head)
  local copy = {}
  for name, value in pairs(head) do
    copy[name] = type(value) == "string" and value:match("^([ -~]+)\0*$") or value
  end
  return copy
end

-- The messages in one frame, which is a batch if `layers` says so.
local function translate_frame(frame, takes_payload, is_decoded)
  local parts = host.open(takes_payload and frame.payload or frame.whole)
  return lists.map(parts, function(part)
    local is_empty = part.payload == "" or (part.plain == "" and not part.why and part.path)
    if is_empty then return nil end
    return {
      from = frame.from,
      to = frame.to,
      time = frame.time,
      before = frame.before,
      content = (#parts > 1 or part.path) and part.payload or frame.content,
      path = part.path or frame.path,
      is_answer = part.is_answer,
      head = part.head and copy_head(part.head) or frame.head or {},
      bytes = part.payload,
      payload = part.plain,
      m = is_decoded and part.m or nil,
      envelope = is_decoded and part.envelope or nil,
      is_refused = part.is_refused,
      why = part.why,
    }
  end)
end

local function attach_reader(wire, found, entry)
  wire.translate = function(list)
    local schema = open_facts(found, entry)
    if has_decoder(found) then
      wire.schema, wire.encoding = schema, schema.encoding
      wire.is_translated = not found.values.schema or found.values.schema.made == "adapter"
    end
    return lists.join(
      lists.map(list, function(frame) return translate_frame(frame, entry == PAYLOADS, wire.schema) end)
    )
  end
  wire.prepare = function() open_facts(found, entry) end
  return wire
end

local function is_read(found, schema, m, plain)
  local needs_type = schema.types and not (found.values.message or found.values.layers or found.values.method)
  if m and schema.encoding == "json" and m._undecoded then return false end -- as the libraries for adapters say it
  return m ~= nil or (needs_type and protobuf.find_type(schema, { plain }) ~= nil)
end

local function contradict_decoder(found, text, bytes, why)
  if not why and not found.values.message and (found.values.schema or {}).made == "layout" then
    why = 'state their type with message = "NAME" to see where they differ from it'
  end
  facts.contradict(found, DECODERS, why and text .. ": " .. facts.relocate(found, why) or text, { bytes })
end

-- Checks a stated decoder on the frames, or else finds their encoding.
local function fit_frames(found, wire, samples)
  samples = wire.translate(samples)
  if not wire.schema then
    wire.encoding = frames.find_encoding(lists.map(samples, "payload"))
    return { wire.encoding and wire }, (samples[1] or {}).bytes
  end
  local unread = lists.filter(
    samples,
    function(frame) return not frame.is_answer and not is_read(found, wire.schema, frame.m, frame.payload) end
  )
  if
    not found.is_standard and #unread > FIT * #lists.filter(samples, function(frame) return not frame.is_answer end)
  then
    local text = ("%d of %d sampled messages do not decode, such as this one"):format(#unread, #samples)
    contradict_decoder(found, text, unread[1].bytes, unread[1].why)
  end
  return { wire }
end

local function read_stated_frames(found, sides)
  local link = wires.name_link(found)
  local wire = attach_reader({ framing = wires.BY_READER, link = HTTP_LINKS[link] and link, is_stated = true }, found)
  wire.prepare()
  local samples, misfit = frames.cut_samples(wire.framing, sides)
  if #samples == 0 then
    local text = ("it finds no message in these bytes, which replica %d sent"):format(misfit.from)
    facts.contradict(found, { "frame", "link", "adapter" }, text, { misfit.bytes })
  end
  return fit_frames(found, wire, lists.sample(samples, SAMPLES))
end

-- The decoder is stated, and decides between the frames that are tried.
local function find_frames(model, runs, sides)
  local found = model.project.facts
  local schema, failure = open_facts(found, PAYLOADS), nil
  local function fits(payload, path)
    return host.evaluate(function()
      if path and found.is_standard then
        return (wires.ask_adapter("decode", payload, { path = path }) or {}).message ~= nil
      end
      local part = host.open(payload)[1]
      failure = failure or { bytes = payload, why = part.why }
      if not has_decoder(found) then return part.plain ~= payload end -- only the compression is stated
      return is_read(found, schema, part.m, part.plain)
    end)
  end
  local list = frames.list_wires(model, runs, sides, { fits })
  local cutting = found.is_standard and model.cutting -- its frames show which messages `describe` refuses
  if #list == 0 and cutting and cutting.framing then list = { cutting } end
  if #list == 0 then
    failure = failure or { bytes = sides[1].bytes }
    local text = "it reads no message in any usual frame. If the frame is your own, state `frame` too"
    contradict_decoder(found, text, sides[1].bytes, failure.why)
    facts.contradict(found, { "compressed" }, text, { failure.bytes })
  end
  if found.is_standard and model.project.stack then -- `describe` gets the name, and reads all names that it can
    local widest = lists.best(list, function(wire) return #lists.keys(wire.is_read) end)
    return { attach_reader(widest, found, frames.write(widest)) }
  end
  return lists.map(list, function(wire)
    attach_reader(wire, found, PAYLOADS)
    local samples = frames.read(wire, runs[1], SAMPLES)
    if not wire.schema then wire.encoding = frames.find_encoding(lists.map(samples, "payload")) end
    return wire.encoding and wire
  end),
    sides[1].bytes
end

---Raises a Contradiction if stated entries do not read the recording.
---@param model Model its `names` are set
---@param runs Recording[] the one without faults first
---@return Wire[] wires the likeliest first
---@return string? example bytes that were not read
function wires.list(model, runs)
  local found = model.project.facts
  local sides = frames.choose_sides(lists.filter(runs[1].sides, recording.is_between_replicas))
  local is_stated = has_decoder(found) or found.values.compressed
  if found.values.frame or (wires.name_link(found) and (is_stated or not model.project.stack)) then
    return read_stated_frames(found, sides)
  end
  if not is_stated then return frames.list_wires(model, runs, sides) end
  if not sides[1].is_http then return find_frames(model, runs, sides) end
  local samples = frames.cut_samples(nil, sides)
  local wire = { link = frames.name_http_link(samples), lead = 0, trailer = 0, head = {} }
  return fit_frames(found, attach_reader(wire, found, frames.write(wire)), lists.sample(samples, SAMPLES))
end

return wires
