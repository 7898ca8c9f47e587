-- Makes a protocol file of a model: the schema of its messages, and the rows, signatures and `carries` that follow from
-- it.

local TYPES_MAX, FIELDS_MAX, BUGS_MAX = 64, 32, 64 -- as in internal.h
local KINDS = { number = 1, bytes = 2, boolean = 3, part = 4, message = 5, aggregate = 6, signatures = 7 }
local SCALARS = { number = "uint64", bytes = "bytes", boolean = "bool" }
local DERIVED = {
  "schema",
  "decode",
  "encode",
  "link",
  "frame",
  "message",
  "layers",
  "prefix",
  "method",
  "type",
  "sender",
  "node",
  "sign",
  "decided",
  "history",
  "facts",
  "replicas",
  "home",
}
-- entries that protocol files lack
local OWN = { "messages", "parts", "replica", "client", "bugs", "source", "cluster" }
local BUG_KEYS = { [1] = true, breaks = true, caught_by = true, source = true }

---@class Field
---@field name string
---@field kind integer of KINDS
---@field of integer? the index of its type
---@field is_list boolean?
---@field is_optional boolean?
---@field text string as it is declared

---@class Type: Field[]
---@field name string
---@field path string of its declaration
---@field is_message boolean

local function fail(path, format, ...) error({ path = path, text = format:format(...) }) end

local function check_name(path, name)
  if type(name) ~= "string" or not name:match("^%l[%l%d_]*$") or #name > 40 then
    fail(path, "expected a name of at most 40 lower-case letters, digits and _, found %s", name)
  end
end

---The messages, whose index is their number on the wire, and then the parts; without their fields.
---@return Type[] types
---@return table<string, integer> index by name
local function list_types(model)
  local types, index = {}, {}
  for _, entry in ipairs { "messages", "parts" } do
    if type(model[entry] or entry == "parts" and {}) ~= "table" then
      fail(entry, 'expected a table like { vote = { view = "number", digest = "bytes" } }')
    end
    for name, fields in pairs(model[entry] or {}) do
      local path = entry .. "." .. tostring(name)
      check_name(path, name)
      if SCALARS[name] or index[name] or name == "start" or name == "link" or name == "hello" then
        fail(path, "this name is taken")
      end
      if type(fields) ~= "table" then fail(path, 'expected its fields, like { view = "number" }') end
      types[#types + 1] = { name = name, path = path, is_message = entry == "messages" }
      index[name] = #types
    end
  end
  if #types > TYPES_MAX then fail("messages", "expected at most %d messages and parts, found %d", TYPES_MAX, #types) end
  return types, index
end

---@return Field
local function read_field(path, name, text, types, index)
  check_name(path, name)
  if name == "type" or name == "from" or name == "envelope" then fail(path, "every message has this field already") end
  local field = { name = name, text = tostring(text) }
  local element, optional, aggregated =
    field.text:match("^%[(.+)%]$"), field.text:match("^(.+)%?$"), field.text:match("^aggregate (.+)$")
  local word = element or optional or aggregated or field.text
  field.of, field.is_list, field.is_optional = index[word], (element or aggregated) ~= nil, optional ~= nil
  local is_message = field.of and types[field.of].is_message
  if not (field.of or SCALARS[word]) or (optional and not field.of) or (aggregated and not is_message) then
    fail(
      path,
      'expected "number", "bytes", "boolean", a part or message as "name" or "name?", '
        .. '"[type]" or "aggregate MESSAGE", found "%s"',
      field.text
    )
  end
  field.kind = KINDS[aggregated and "aggregate" or is_message and "message" or field.of and "part" or word]
  return field
end

-- An aggregate stands last, as two fields: a node then has the fields of its messages when it reads their signatures.
local function add_fields(t, declared, types, index)
  local aggregate
  for name, text in pairs(declared) do
    local path = t.path .. "." .. tostring(name)
    local field = read_field(path, name, text, types, index)
    if field.kind ~= KINDS.aggregate then
      t[#t + 1] = field
    elseif aggregate or t.is_message or declared[name .. "_signatures"] then
      fail(
        path,
        "expected at most one aggregate in each of `parts`, and none in `messages`, which have their own signature"
      )
    else
      aggregate = field
    end
  end
  if aggregate then
    t[#t + 1], t[#t + 2] =
      aggregate, { name = aggregate.name, kind = KINDS.signatures, of = aggregate.of, is_list = true }
  end
  t.aggregate = aggregate
  if #t > FIELDS_MAX then fail(t.path, "expected at most %d fields, found %d", FIELDS_MAX, #t) end
end

local function check_aggregate(t, declared, types)
  for _, field in ipairs(t.aggregate and types[t.aggregate.of] or {}) do
    if declared[field.name] ~= field.text or field.is_list then
      fail(
        t.path .. "." .. t.aggregate.name,
        'expected each field of %s beside it, and no list among them: %s = "%s"',
        types[t.aggregate.of].name,
        field.name,
        field.text
      )
    end
  end
end

local function write_schema(types)
  local numbers, lines = {}, {}
  for number, t in ipairs(types) do
    local fields = {}
    for i, field in ipairs(t) do
      local name, kind = field.name, field.kind
      local word = kind == KINDS.part and ".model." .. types[field.of].name
        or kind == KINDS.message and ".model.Envelope"
        or kind == KINDS.aggregate and "uint32"
        or kind == KINDS.signatures and "bytes"
        or SCALARS[field.text:match("%l+")]
      if kind == KINDS.signatures then name = name .. "_signatures" end
      fields[i] = ("%s%s %s = %d;"):format(field.is_list and "repeated " or "", word, name, i)
    end
    lines[number] = ("message %s { %s }"):format(t.name, table.concat(fields, " "))
    if t.is_message then numbers[#numbers + 1] = ("%s = %d;"):format(t.name, number) end
  end
  return 'syntax = "proto3"; package model;\nmessage Hello { string cluster = 1; uint32 version = 2; }\n'
    .. "message Envelope { enum Type { hello = 0; "
    .. table.concat(numbers, " ")
    .. " }\n"
    .. "  Type type = 1; uint32 sender = 2; bytes body = 3; bytes signature = 4; }\n"
    .. table.concat(lines, "\n")
end

---What proxy/protocol/wire.proto says is signed.
local function signed_text(c, number, body)
  local prefix = "turncoat/" .. c.id .. "/" .. c.node .. "/" .. number
  return prefix .. "\0" .. body
end

local function sign_aggregate(t, types)
  local number = t.aggregate.of
  local vote_type = types[number]
  local function over(m, c)
    local vote = decode("model." .. vote_type.name, "")
    for _, field in ipairs(vote_type) do
      if m[field.name] ~= nil then vote[field.name] = m[field.name] end
    end
    return signed_text(c, number, encode(vote))
  end
  return ed25519 { over = over, into = t.aggregate.name .. "_signatures[]" }
end

-- Adds the paths of embedded messages to `carries`. A part with a row has its own.
local function add_carried(carries, t, prefix, types, says, depth)
  for _, field in ipairs(t) do
    local path = prefix .. field.name .. (field.is_list and "[]" or "")
    if field.kind == KINDS.message and carries[path] == nil then
      carries[path] = true
    elseif field.kind == KINDS.part and not says[types[field.of].name] then
      if depth == 6 then fail(t.path, "parts are nested more than 6 deep, or hold themselves") end
      add_carried(carries, types[field.of], path .. ".", types, says, depth + 1)
    end
  end
end

---A `value` or `parent` that names a part stands for its digest.
---@return string|function|nil
local function digest_if_part(t, term, types)
  local names, field = {}, nil
  for name in (type(term) == "string" and term or ""):gmatch("[^.]+") do
    field = nil
    for _, candidate in ipairs(t or {}) do
      if candidate.name == name and candidate.kind == KINDS.part and not candidate.is_list then field = candidate end
    end
    if not field then return term end
    names[#names + 1], t = name, types[field.of]
  end
  return field
      and function(m)
        for i = 1, #names do
          m = m and m[names[i]]
        end
        return m and sha256(encode(m))
      end
    or term
end

local function write_rows(given, types, index)
  if type(given) ~= "table" then fail("says", "expected a table of entries") end
  for name, row in pairs(given) do
    if not index[name] then fail("says." .. tostring(name), "expected a name in `messages` or `parts`") end
    if type(row) ~= "table" or not row.made then
      fail("says." .. name, 'expected an entry like propose { … } or vote("prepare", { … })')
    end
  end
  local says = { hello = other { message = "model.Hello", hello = true, sign = false } }
  for _, t in ipairs(types) do
    local declared = given[t.name] or t.is_message and other {}
    if declared then
      local row, carries = {}, {}
      for key, value in pairs(declared) do
        row[key] = value
      end
      for path, carried in pairs(type(row.carries) == "table" and row.carries or {}) do
        carries[path] = carried
      end
      add_carried(carries, t, "", types, given, 0)
      row.carries, row.message = carries, t.is_message and "model." .. t.name or nil
      row.value, row.parent = digest_if_part(t, row.value, types), digest_if_part(t, row.parent, types)
      if t.aggregate then
        row.signers, row.sign = t.aggregate.name .. "[]", sign_aggregate(t, types)
      end
      says[t.name] = row
    end
  end
  return says
end

local function list_bugs(declared)
  local bugs = {}
  if type(declared) ~= "table" then fail("bugs", 'expected a table like { ["quorum-short"] = { "what is wrong" } }') end
  for name, bug in pairs(declared) do
    local path = "bugs." .. tostring(name)
    if
      type(name) ~= "string"
      or not name:match("^[%l%d][%l%d_-]*$")
      or #name > 63
      or type(bug) ~= "table"
      or not bug[1]
    then
      fail(
        path,
        'expected a name of lower-case letters, digits and dashes, with { "what is wrong", caught_by = "agreement" }'
      )
    end
    for key, value in pairs(bug) do
      if not BUG_KEYS[key] or type(value) ~= "string" then
        fail(path, "expected a summary and the texts breaks, caught_by, source")
      end
    end
    bugs[#bugs + 1] = {
      name = name,
      summary = bug[1],
      breaks = bug.breaks or "not stated",
      caught_by = bug.caught_by or "not stated",
      source = bug.source or "the model",
    }
  end
  if #bugs > BUGS_MAX then fail("bugs", "expected at most %d, found %d", BUGS_MAX, #bugs) end
  return bugs
end

local function describe(model)
  if type(model.replica) ~= "function" then
    fail("replica", "expected function(r) … end, which returns the handlers")
  end
  if model.client ~= nil and type(model.client) ~= "function" then fail("client", "expected function(c) … end") end
  for _, key in ipairs(DERIVED) do
    if model[key] ~= nil then
      fail(key, "a model has no such entry: encoding, signatures and decisions follow from it")
    end
  end
  local types, index = list_types(model)
  local function declared(t) return (t.is_message and model.messages or model.parts)[t.name] end
  for _, t in ipairs(types) do
    add_fields(t, declared(t), types, index)
  end
  for _, t in ipairs(types) do
    check_aggregate(t, declared(t), types)
  end
  local made = { types = types, bugs = list_bugs(model.bugs or {}), has_clients = model.client ~= nil }
  local numbers = { hello = 0 }
  for number, t in ipairs(types) do
    numbers[t.name], numbers[number] = number, number
  end

  model.says = write_rows(model.says or {}, types, index)
  model.schema, model.frame, model.layers =
    proto { write_schema(types) }, length { bytes = 4 }, { "model.Envelope.body" }
  model.type, model.sender = "type", "model.Envelope.sender"
  model.sign = ed25519 {
    into = "model.Envelope.signature",
    over = function(_, c) return signed_text(c, numbers[c.envelope.type] or c.envelope.type, c.bytes) end,
  }
  model.decides = model.decides or not model.client and "always" or nil
  for _, key in ipairs(OWN) do
    model[key] = nil
  end
  return made
end

---Changes the table of a model into that of a protocol file.
---@param model table
---@return { types: Type[], bugs: table[], has_clients: boolean }|string made or the path of the entry that is wrong
---@return string? why
return function(model)
  local is_made, made = pcall(describe, model)
  if is_made then return made end
  if type(made) ~= "table" then error(made, 0) end
  return made.path, made.text
end
