-- Turns recordings into decoded messages, and sorts them into rows by their type.
local code, fields, frames, lists = host.use "code", host.use "fields", host.use "frames", require "lists"
local items, protobuf, recording, types = host.use "items", host.use "protobuf", host.use "recording", host.use "types"
local facts, sheets = host.use "facts", host.use "sheets"
local messages = {}

local FRAMES_MAX, ROWS_MAX = 15000, 40 -- of one recording; of a protocol

---@class Row the messages of one type, and what is known about them
---@field key string|integer in `says`
---@field name string for people
---@field all Message[]
---@field own Message[] those that replicas made themselves and sent to each other
---@field calm Message[] the same, in the run without faults
---@field kind string? the word of its row, such as "vote"
---@field phase string?
---@field view string? this and the next are expressions
---@field sequence string?
---@field value string?
---@field signer string?
---@field message string? the type of its innermost layer
---@field parent string?
---@field computed_value string? of a proposal that has no field with its value
---@field stated_value string? the same, by the owner's function
---@field stated table? the row that a person wrote for it

-- One message for the frames in which a node sent the same bytes.
local function merge_copies(run, wire)
  local copies = lists.group(
    frames.read(wire, run, FRAMES_MAX),
    function(frame) return ("%s %s "):format(frame.is_answer, frame.path) .. frame.before .. frame.content end
  )
  local list, relay_delay = {}, run.latency and 0.9 * run.latency or run.relay_delay
  for _, same in ipairs(copies) do
    local _, by_receiver = lists.group(same, "to")
    for _, sent in ipairs(lists.group(same, function(frame) return frame.from or "client" end)) do
      local message = lists.find(sent, "to") or sent[1]
      local received = message.from and by_receiver[message.from]
      message.is_relayed = received and relay_delay and received[1].time + relay_delay <= message.time or false
      message.run, message.receivers = run, {}
      for _, frame in ipairs(lists.filter(sent, "to")) do
        message.receivers[frame.to] = message.receivers[frame.to] or frame.time
      end
      message.path = message.path and message.path:match("^[^?]*")
      list[#list + 1] = message
    end
  end
  return lists.rank(list, function(message) return -message.time end)
end

local function is_calm(message)
  return message.run.name == "calm" and recording.is_between_replicas(message) and not message.is_relayed
end

-- Answers that always say the same only acknowledge their request.
local function drop_acknowledgements(list)
  local is_empty = {}
  for _, answers in ipairs(lists.group(lists.filter(list, "is_answer"), "path")) do
    is_empty[answers.key] = lists.all(
      lists.group(answers, "from"),
      function(own) return #lists.distinct(own, "payload") < 3 end
    )
  end
  return lists.filter(list, function(message) return not (message.is_answer and is_empty[message.path]) end)
end

---Decodes bytes of the model's encoding. Nil if they do not decode.
---@param type_name string? of protobuf
---@param bytes string
---@return userdata?
function messages.decode(type_name, bytes)
  local is_decoded, object = pcall(decode, type_name or bytes, type_name and bytes)
  return is_decoded and object or nil
end

-- Chooses the schema, and the type of each message.
local function assign_types(model, list)
  local is_grpc = model.wire.link == "grpc"
  local chooser = model.wire.has_kind_before and "tag" or list[1].head.kind and "kind"
  local groups = lists.group(list, function(message)
    if is_grpc or model.wire.link == "http" then return message.path .. (message.is_answer and " answer" or "") end
    if model.wire.stack then return message.path end
    return chooser and message.head[chooser] or ""
  end)
  groups = lists.rank(groups, function(group) return #lists.filter(group, is_calm) end)
  local find_schema = model.wire.encoding == "rlp" and items.make_schema or protobuf.find_schema
  model.schema = model.wire.schema or find_schema(groups, model.project.schemas, is_grpc)
  if not model.schema then return end
  model.message_by, model.message_types = chooser and "frame." .. chooser or model.wire.link == "http" and "path", {}
  for _, group in ipairs(groups) do
    local method = (model.schema.methods or {})[group[1].path or ""]
    local name = method and method[group[1].is_answer and "answer" or "request"]
    if group[1].m then -- a stated entry has chosen it
      name = nil
    elseif model.schema.roots then
      name = model.schema.roots[group.key]
    elseif not is_grpc then
      name = protobuf.find_type(model.schema, lists.map(group, "payload"), tostring(group.key))
    end
    model.message_types[group.key] = name
    for _, message in ipairs(group) do
      message.type_name = message.m and host.type_of(message.m) or name
    end
  end
end

---The bytes of a message that a field holds, and the expression that gives them. Nil if it holds none.
---@param model Model
---@param message Message
---@param field string
---@return string? bytes
---@return string? expression
function messages.find_inner(model, message, field)
  local text = message.kinds[field] == "string" and message.values[field]
  -- A schema of RLP opens such fields itself.
  if not text or #text < 2 or model.wire.encoding == "rlp" then return nil end
  if model.wire.encoding == "layout" then return protobuf.find_type(model.schema, { text }) and text, field end
  if model.schema then return not text:find("^[ -~]*$") and protobuf.parse(text) and text or nil, field end
  local bytes, form = fields.decode_text(text)
  if not bytes:find("^[{\129-\143\222]") or host.measure(model.wire.encoding, bytes, 1) == nil then return nil end
  return bytes, form == "bytes" and field or ("from_%s(%s)"):format(form, field)
end

local function name_row(model, key, example)
  local declared = model.schema and model.schema.types[example.type_name]
  for _, field in pairs(declared or {}) do
    local is_type = model.typing and model.typing.field and field.name == code.leaf(model.typing.field)
    if is_type and field.names and field.names[key] then return field.names[key] end
  end
  return model.wire.link == "grpc" and tostring(key):match("[^/]*$") or tostring(key)
end

-- The name of the type that this field holds, if it is the value of a google.protobuf.Any.
local function read_type_url(message, field)
  local holder = message.parts[message.parents[field] or ""]
  return holder and host.type_of(holder) == "google.protobuf.Any" and holder.type_url:match("[^/]*$") or nil
end

-- If nearly all messages are envelopes around the bytes of another one, that one takes their place.
local function open_envelopes(model, list)
  local calm, found = lists.filter(list, is_calm), model.project.facts
  local opened = lists.find(calm, "envelope")
  if opened then model.layer = { name = model.schema and host.type_of(opened.envelope) or "envelope" } end
  local has_paths = found.values.type or next(facts.list_rows(found)) -- a new layer would change their meaning
  if opened or (has_paths and not found.values.layers and not sheets.index(found.protocol, true).layers) then return end
  local field = lists.find(fields.list_common(calm, 0.9), function(field)
    local is_single_any = read_type_url(calm[1], field) and not field:find("%[%d") -- a list holds attachments
    return (code.depth(field) == 1 or is_single_any)
      and lists.share(calm, function(message) return messages.find_inner(model, message, field) end) > 0.9
  end)
  if not field then return end
  local function find_inner(message) return (messages.find_inner(model, message, field)) end
  local path = code.depth(field) > 1 and code.path(field, "m") or code.leaf(field)
  model.layer = { field = path, name = calm[1].type_name or "envelope" }
  for _, message in ipairs(list) do
    message.c.envelope = message.m -- a stated `type` may read it
  end
  model.typing = model.schema and types.list(calm, model)[1]
  for _, group in
    ipairs(lists.group(list, function(message) return not model.typing or code.run(model.typing.body, message) end))
  do
    local name = read_type_url(group[1], field)
    if model.schema and not model.schema.types[name] then
      name = protobuf.find_type(model.schema, lists.map(group, find_inner), name_row(model, group.key, group[1]))
    end
    if not model.typing then model.layer.inner = name end
    for _, message in ipairs(group) do
      local bytes = (name or not model.schema) and find_inner(message)
      message.c.bytes = bytes or message.c.bytes
      message.m, message.inner_type = bytes and messages.decode(name, bytes) or message.m, model.typing and name
      message.key, message.outer = model.typing and group.key, nil
      fields.flatten(message, model)
    end
  end
end

-- A protobuf type that the head chooses, and that the usual messages do not have, is a row of its own.
local function list_typings(model, calm)
  local chooser = not model.layer and model.message_by and model.message_by:match("^frame%.(.*)")
  local usual = chooser
    and lists.find(
      lists.group(calm, fields.reader("c.frame." .. chooser)),
      function(same) return #same > 0.9 * #calm end
    )
  local typings = types.list(usual or calm, model)
  if not usual or #lists.keys(model.message_types) <= 1 or model.project.facts.values.type then return typings end
  local case = ('if c.frame.%s ~= %s then return "%s " .. c.frame.%s end\n'):format(
    chooser,
    code.quote(usual.key),
    chooser,
    chooser
  )
  return lists.map(typings, function(typing) return { body = case .. typing.body } end)
end

-- The answers of a gRPC stream that has several types are messages like those of the caller. Other answers are then
-- left out.
local function open_streams(model, list)
  local is_stream = {}
  for _, answers in ipairs(lists.group(lists.filter(list, "is_answer"), "path")) do
    local asked = lists.filter(list, function(message) return message.path == answers.key and not message.is_answer end)
    local is_alike = #asked < #answers / 8 or asked[1].type_name == answers[1].type_name
    for _, message in ipairs(answers) do
      message.c.is_answer = false
    end
    is_stream[answers.key] = is_alike and types.list(lists.filter(answers, is_calm), model)[1] or nil
    for _, message in ipairs(answers) do
      message.c.is_answer = not is_stream[answers.key]
    end
  end
  model.has_streams = #lists.keys(is_stream) > 0
  return lists.filter(list, function(message) return not (model.has_streams and message.c.is_answer) end)
end

local function make_rows(model, list)
  local groups = lists.group(list, function(message)
    local key = message.key or code.run(model.typing.body, message)
    return type(key) ~= "boolean" and #tostring(key) < 100 and key or nil
  end)
  groups = lists.rank(groups, function(group) return lists.find(group, recording.is_between_replicas) and 1 or 0 end)
  return lists.map(lists.first(groups, ROWS_MAX), function(group)
    local own = lists.filter(
      group,
      function(message) return recording.is_between_replicas(message) and not message.is_relayed end
    )
    local name, stated = name_row(model, group.key, group[1]), facts.list_rows(model.project.facts)
    return {
      key = group.key,
      name = name,
      stated = stated[group.key] or stated[name],
      all = group,
      own = own,
      calm = lists.filter(own, is_calm),
      carries = {},
      message = group[1].inner_type,
      is_answer = lists.all(group, "is_answer"),
      has_both_ways = model.has_streams and lists.find(group, "is_answer") and not lists.all(group, "is_answer"),
    }
  end)
end

---Makes `decode` and `encode` use the encoding of a model that has decoded messages.
---@param model Model
function messages.use_codec(model)
  host.codec(model.wire.schema and model.wire.schema.id or model.wire.encoding, model.schema and model.schema.id)
end

---Sets `schema`, `layer`, `messages`, `typings`, `message_count` and `decoded_count` of a model that has its `wire`.
---@param model Model
---@param runs Recording[]
function messages.read(model, runs)
  local list =
    drop_acknowledgements(lists.join(lists.map(runs, function(run) return merge_copies(run, model.wire) end)))
  model.message_count, model.decoded_count = #lists.filter(list, recording.is_between_replicas), 0
  model.messages, model.typings = {}, {}
  if #list == 0 then return end
  if model.wire.encoding ~= "json" and model.wire.encoding ~= "msgpack" then
    assign_types(model, list)
    if not model.schema then return end
  end
  messages.use_codec(model)
  model.undecoded = lists.filter(list, "is_refused")
  list = lists.filter(list, function(message)
    if model.project.facts.is_standard and not message.m then return false end
    message.m = message.m
      or (message.type_name or not model.schema) and messages.decode(message.type_name, message.payload)
    message.c = {
      bytes = message.outer or message.bytes or message.payload,
      envelope = message.envelope,
      frame = message.head,
      path = message.path,
      is_answer = message.is_answer,
    }
    return message.m and fields.flatten(message, model)
  end)
  model.decoded_count = #lists.filter(list, recording.is_between_replicas)
  model.messages = list
  if model.project.facts.is_standard then return end
  if model.wire.link == "grpc" then list = open_streams(model, list) end
  model.has_answers = lists.find(list, function(message) return message.c.is_answer end) ~= nil
  open_envelopes(model, list)
  model.messages, model.typings =
    list, model.typing and { model.typing } or list_typings(model, lists.filter(list, is_calm))
end

---Sets `typing` and `rows` of a model whose messages were read.
---@param model Model
---@param typing Typing
function messages.sort(model, typing)
  model.typing = typing
  model.rows = make_rows(model, model.messages)
  if lists.find(model.rows, "has_both_ways") then -- each row is written twice, since answers need rows of their own
    for _, row in ipairs(model.rows) do
      row.has_both_ways, row.is_answer = true, false
    end
    local name = model.typing.field or "(function() " .. model.typing.body .. " end)()"
    model.typing.written = "local name = " .. name .. '\nreturn name and c.is_answer and name .. " answer" or name'
  end
end

return messages
