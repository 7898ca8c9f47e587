local Batch, Tries, lists = require "experiment.batch", require "experiment.tries", require "lists"

local SAMPLES, FIELDS_MAX = 8, 256 -- messages of a sender and type that are compared; fields of all types
local REPEATS = 2 -- messages in a row with the same change
local FIELDS_SECONDS = 5 -- for single fields, before the changes of whole blocks
local BLOCKS = "steady" -- the survey that lists these changes, and the beginning of their names

-- Finds the fields that differ between two messages of one sender and type. True once three were seen.
local function compare(s, m)
  local stream = ("%d %s"):format(m.from, m.type)
  s.first_to[stream] = s.first_to[stream] or m.to
  s.seen[stream] = (s.seen[stream] or 0) + (m.to == s.first_to[stream] and 1 or 0)
  if m.to ~= s.first_to[stream] or s.seen[stream] > SAMPLES then return s.seen[stream] > SAMPLES end
  for _, found in ipairs(m:paths()) do
    local key, content = m.type .. " " .. found.path, found.bytes or found.value
    if content and not found.absent and not s.fields[key] and #s.list < FIELDS_MAX then
      s.fields[key] = { type = m.type, path = found.path, is_text = found.bytes ~= nil, first = {}, senders = 0, count = 0 }
      s.fields[key].name = key
      table.insert(s.list, s.fields[key])
    end
    local field = content and s.fields[key]
    if field then
      field.senders = field.senders + (field.first[m.from] == nil and 1 or 0)
      field.first[m.from] = field.first[m.from] or content
      field.varies = field.varies or field.first[m.from] ~= content
      field.sender, field.count = m.from, field.count + 1
    end
  end
  return s.seen[stream] >= 3
end

-- A receiver that rejects a change may never catch up, so the order matters. The content of a proposal is likeliest
-- to fork a cluster. It is text, in a type that few replicas send, and looks like no digest, signature or time.
local function rate(c, field)
  local example = tostring(field.first[field.sender])
  local is_opaque = #example >= 16 and (not utf8.len(example) or example:find("^[%w+/=]+$"))
  local is_derived = is_opaque or field.path:lower():find("time")
  return (field.is_text and 4 or 0) - (is_derived and 2 or 0) - 8 * field.senders - field.count / SAMPLES + c:random(field.path)
end

local function list_candidates(c, a)
  local list = {}
  for _, field in ipairs(c.state.list) do
    local is_wanted = (a.field == "" and field.varies or a.field == field.path) and (a.type == "" or a.type == field.type)
    field.rate, list[#list + 1] = rate(c, field), is_wanted and c.state.tries:is_wanted(field.name) and field or nil
  end
  table.sort(list, function(x, y) return x.rate > y.rate or (x.rate == y.rate and x.type < y.type) end)
  return list
end

local function take_next_field(c)
  local s = c.state
  s.rounds = (s.rounds or 0) + (s.place == #s.candidates and 1 or 0)
  local is_done = s.tries.is_given and s.rounds >= 1 and not s.has_blocks or s.tries.is_aimed and s.rounds >= Tries.ROUNDS
  if is_done and s.has_lied then c:finish() end
  s.place = s.place % #s.candidates + 1
  s.field, s.changed, s.deadline = s.candidates[s.place], 0, c.now + math.max(1, 2 * c.n * c.pace)
end

local function begin(c, a)
  local s = c.state
  s.candidates, s.place = list_candidates(c, a), 0
  if #s.candidates == 0 then return end
  s.traitor = c:traitor(s.candidates[1].sender)
  assert(c:betray(s.traitor))
  take_next_field(c)
end

local function change(c, m)
  local s = c.state
  local lie, why = m:alter(s.field.path, { add = 1 })
  s.changed = s.changed + 1
  if not lie then
    if not s.has_lied then premise_open(c, "the field %s could not be changed: %s", s.field.path, why) end
    return nil
  end
  if not s.has_lied then premise_shown(c, "replica %d changed %s of %s for replica %d", m.from, s.field.path, m.type, m.to) end
  if s.tried ~= s.field then s.tries:make(c, s.field.name) end
  s.has_lied, s.tried = true, s.field
  return replace(lie, "changed " .. s.field.path)
end

-- Only the types that the traitor sends count, because no run changes the others.
local function list_rest(s)
  local rest = { s.has_blocks and s.tries:is_wanted(BLOCKS) and { name = BLOCKS } or nil }
  for _, field in ipairs(s.candidates or {}) do
    if field.first[s.traitor] and not s.tries:is_tried(field.name) then table.insert(rest, { name = field.name }) end
  end
  return rest
end

local function names_block(name) return name:find("^" .. BLOCKS) end

local function is_block(cell) return cell.state.name == "steady" and (cell.lie or { name = "block" }).name == "block" end

-- Under its old digest, a changed field tests only the check of that digest. Waiting for the traitor's turns is free
-- only in virtual time.
local function change_blocks(c, a)
  local s = c.state
  if a.field ~= "" or a.type ~= "" or s.tries.names[1] and not lists.any(s.tries.names, names_block) then return end
  if Batch.find_obstacle(c) or not c:can "skew" then return end
  s.has_blocks = true
  if not s.tries.is_aimed and not lists.all(s.tries.names, names_block) then
    c:prolong(FIELDS_SECONDS + 0.1, true)
    c:await(function() return s.tries.is_given and (s.rounds or 0) >= 1 end, FIELDS_SECONDS)
  end
  s.batch = Batch.new(c, s.tries, { selects = function(cell) return is_block(cell) and not cell.incident end, has_traitor = true })
  s.batch:run()
  if s.tries.is_given then c:finish() end
  if s.tries.is_aimed and s.batch.tried_count > 0 then premise_shown(c, "replica %d changed a block", c.traitors[1]) end
end

return attack "one-field" {
  summary = "A traitor changes one field of a message for one receiver, and then tries the next field. Needs the "
    .. "fields of messages, but not their roles. With roles and virtual time, it then changes each field of a block for "
    .. "all receivers, and renews the digest.",
  source = "Winter et al., Randomized Testing of Byzantine Fault Tolerant Algorithms (ByzzFuzz), OOPSLA'23",
  tags = { "safety", "equivocation", "walk" },
  kinds = "all",
  always = true,
  args = Tries.add_args {
    field = { "", "the path of the only field to change (default: each field whose content varies)" },
    type = { "", "the only type of message to change" },
  },
  expect = { safety = true },
  punishable = true,
  verdict = "holds  agreement  the receiver of the changed messages decided what the others did",

  on_start = function(c, a)
    premise_open(c, "no replica sent a decoded message with %s", a.field == "" and "a field that varies" or a.field)
    c.state.tries = Tries.new(a)
  end,

  run = change_blocks,

  on_message = function(c, m, a)
    local s = c.state
    if m.from >= c.n or m.to >= c.n or m.from == m.to or not m.decoded or c:is_answer(m) then return end
    if not s.list then
      s.list, s.fields, s.seen, s.first_to = {}, {}, {}, {}
    end
    if not s.field and compare(s, m) and c.phase == "during" then begin(c, a) end
    if not s.field or c.phase ~= "during" then return end
    if s.has_lied and c:crashes(s.receiver) > 0 then return c:finish() end
    if s.changed >= REPEATS or c.now > s.deadline then take_next_field(c) end
    if m.type ~= s.field.type or not c:is_traitor(m.from) or not is_own(m) then return end
    s.receiver = s.receiver or m.to
    return m.to == s.receiver and change(c, m) or nil
  end,

  on_end = function(c)
    local s = c.state
    if s.tries.is_given then premise_shown(c, "an earlier batch has changed a field") end
    if s.batch then return s.tries:report(c, s.batch:report()) end
    local has_crashed = s.tries:has_crashed(c)
    if has_crashed then s.tries:blame_latest() end
    s.tries:report(c, has_crashed and list_rest(s) or nil)
  end,
}
