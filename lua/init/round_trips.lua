-- Tries the functions of an adapter in the standard form on recorded messages. Each check raises a Contradiction.
local facts, lists, steps, wires = require "init.facts", require "lists", require "init.steps", require "init.wires"
local expand, kinds = require "standard.form", require "standard.kinds"

---@class RoundTrips
local round_trips = {}

local SAMPLES = 8 -- of each group of messages
local SHOWN_MAX, BYTES_SHOWN = 70, 12 -- characters of a member; bytes from the first that differs

---@class Trip
---@field model Model
---@field message Message

---Raises a Contradiction about the adapter.
---@param found Facts
---@param text string
---@param samples? string[]
function round_trips.blame(found, text, samples)
  facts.contradict(found, { "adapter", "form" }, text, samples)
  host.refuse("the adapter does not fit: " .. text) -- its entry is in a file that init cannot read
end

---Each message between replicas must have a step. A response may only acknowledge its call.
---@param model Model whose messages were read
function round_trips.check_described(model)
  local unnamed = lists.filter(model.messages, function(message) return not message.m.kind end)
  local refused = lists.filter(
    lists.join { model.undecoded or {}, unnamed },
    function(message) return message.from and message.to and not message.is_answer end
  )
  if #refused == 0 then return end
  local wrapped = refused[1].m and refused[1].m._undecoded -- as the libraries forward it on a link
  local bytes = wrapped and from_base64(wrapped) or refused[1].bytes
  local answer, why = wires.ask_adapter("decode", bytes, refused[1])
  why = why or answer and answer.reason or "it returns no Step"
  local format =
    "`describe` fails on %d of %d messages, such as this one: %s. A message without a role has the kind other"
  round_trips.blame(model.project.facts, format:format(#refused, model.message_count, why), { bytes })
end

---@param trip Trip
---@param format string
---@param ... unknown
local function fail(trip, format, ...)
  local message = trip.message
  local text = ("on a message of the kind %s, %s"):format(message.m.kind, format:format(...))
  local short = message.payload:gsub('"(%x%x%x%x%x%x%x%x)%x+"', '"%1…"')
  local bytes = message.bytes ~= message.payload and message.bytes or nil
  round_trips.blame(trip.model.project.facts, text, { short, bytes })
end

---Builds a step, and describes the result.
---@param trip Trip
---@param step Step
---@return Step?
---@return string bytes or why there is no step
local function rebuild(trip, step)
  local built, why = wires.ask_adapter("encode", trip.message.bytes, trip.message, { message = encode(step) })
  if not built or type(built.bytes) ~= "string" then return nil, "`build` fails: " .. (why or "it returns no bytes") end
  local bytes = from_base64(built.bytes)
  local described, failure = wires.ask_adapter("decode", bytes, trip.message)
  if described and described.message then return described.message, bytes end
  failure = failure or described and described.reason
  return nil, "`describe` refuses what `build` makes" .. (failure and ": " .. failure or "")
end

-- ---- the unchanged message ----

local function show(value)
  if value == nil then return "absent" end
  local text = type(value) == "userdata" and encode(value) or value == "" and "empty" or tostring(value)
  return #text > SHOWN_MAX and text:sub(1, SHOWN_MAX) .. "…" or text
end

-- A digest differs whenever its content does, so it is compared last.
local function list_members(a, b)
  local names = {}
  if not host.type_of(a) then
    for i = 1, math.max(#a, #b) do
      names[i] = i
    end
    return names
  end
  names = lists.distinct(lists.join { lists.keys(a), lists.keys(b) })
  return lists.rank(names, function(name) return (name == "value" or name == "alias") and 0 or 1 end)
end

local function find_difference(a, b, path)
  if type(a) ~= "userdata" or type(b) ~= "userdata" or not host.type_of(a) ~= not host.type_of(b) then
    return a ~= b and ("`%s` was %s, and comes back as %s"):format(path:sub(2), show(a), show(b)) or nil
  end
  for _, name in ipairs(list_members(a, b)) do
    local found = find_difference(a[name], b[name], path .. (math.type(name) and "[%d]" or ".%s"):format(name))
    if found then return found end
  end
  return nil
end

-- Encoders may write the entries of a map in any order.
local function is_reordered(a, b)
  if #a ~= #b then return false end
  local balance = {}
  for i = 1, #a do
    balance[a:byte(i)] = (balance[a:byte(i)] or 0) + 1
    balance[b:byte(i)] = (balance[b:byte(i)] or 0) - 1
  end
  return lists.all(lists.keys(balance), function(byte) return balance[byte] == 0 end)
end

---@param trip Trip
local function check_inverse(trip)
  local again, bytes = rebuild(trip, trip.message.m)
  if not again then fail(trip, "%s", bytes) end
  local difference, original = find_difference(trip.message.m, again, ""), trip.message.bytes
  if difference then fail(trip, "`build` does not reverse `describe`: %s", difference) end
  local found = trip.model.project.facts
  local is_recorded = wires.name_link(found) ~= "adapter"
  if not is_recorded or found.values.canonical == false or bytes == original or is_reordered(bytes, original) then
    return
  end
  local at = 1
  while bytes:byte(at) == original:byte(at) do
    at = at + 1
  end
  local function quote(text) return ("%d bytes with '%s'"):format(#text, hex(text:sub(at, at + BYTES_SHOWN - 1))) end
  local format = "the Step lacks a part of the message: it had %s at offset %d, and `build` makes %s. "
    .. "Keep that part in `fields`. If both mean the same, add canonical = false to the protocol file"
  fail(trip, format, quote(original), at - 1, quote(bytes))
end

-- ---- signatures ----

---The entry of `says` for a step alone, which has the functions that spell what is signed.
local function describe_alone(step)
  local words = lists.filter(steps.list_words(step), function(word) return not word:find("^carries") end)
  local file = { form = "standard", steps = { [step.kind] = table.concat(words, " ") }, says = {} }
  expand(file)
  return file.says[step.kind]
end

---The values that a seal may be for. A vote without one is for some proposal of its slot.
---@param trip Trip
---@param step Step
---@return string[]
local function list_sealed(trip, step)
  if trip.model.steps[step.kind].value then return { "" } end
  local proposals = lists.filter(trip.model.messages, function(message)
    local other = message.m
    return message.run == trip.message.run
      and (other.kind or ""):find("^propose")
      and other.view == (step.view or other.view)
      and other.sequence == (step.sequence or other.sequence)
  end)
  return lists.distinct(proposals, function(message) return (from_hex(message.m.value or "")) end)
end

local function verify(trip, step, signing, node, signature)
  local members = { node = node, signature = '"' .. base64(from_hex(signature or "")) .. '"' }
  local subject = ("`%s` of replica %d in the Step %s"):format(signing.into, node, step.kind)
  local values = signing.into == "seal" and list_sealed(trip, step) or { "" }
  if #values == 0 then return end -- its proposal was not recorded
  for _, value in ipairs(values) do
    local answer, why = wires.ask_adapter("verify", signing.over(step, { value = value }), nil, members)
    if not answer then return fail(trip, "%s cannot be verified: %s", subject, why) end
    if answer.valid ~= false then return end
  end
  local advice = "Check the signed bytes, and that signers count from 0. Randomised signatures need `verify`"
  fail(trip, "%s does not verify. %s", subject, advice)
end

---@param trip Trip
---@param step Step
---@param sender integer?
local function check_signatures(trip, step, sender)
  local row, signer = describe_alone(step), step.signer or sender
  if trip.model.steps[step.kind].signature and not step.signature then
    fail(trip, "the Step %s has no signature, although others of its kind have one. Give it a variant", step.kind)
  end
  if step.signature and step.kind:find("^request") then fail(trip, "a client's signature belongs in `fields`") end
  local is_bare = step.seal and not trip.model.steps[step.kind].value
  if is_bare and not step.signer then
    fail(trip, "the Step %s has a seal and no value, so it needs a `signer`", step.kind)
  end
  if step.signature and not signer then fail(trip, "the signed Step %s needs a `signer`", step.kind) end
  if step.seal and signer then verify(trip, step, row.inner[1], signer, step.seal) end
  if step.signature then verify(trip, step, row.sign, signer, step.signature) end
  for i = 1, row.sign and not step.aggregate and not step.signature and #step.votes or 0 do
    local vote = step.votes[i]
    verify(trip, step, row.sign, vote.signer, vote.seal or vote.signature)
  end
end

-- ---- changed messages ----

local function flip(digits) return digits:sub(1, -2) .. (digits:find("0$") and "1" or "0") end

local function change(trip, member, value)
  local step = decode(trip.message.payload)
  step[member] = value
  return decode(encode(step))
end

---@param trip Trip
---@param step Step
---@param member string
---@return string? why the member does not come back
---@return boolean? is_refused the adapter made no such message
local function find_loss(trip, step, member)
  local again, why = rebuild(trip, step)
  if not again then return ("after `%s` is changed to %s, %s"):format(member, show(step[member]), why), true end
  if again[member] == step[member] then return nil end
  local format = "`build` ignores a changed `%s`: it was set to %s, and comes back as %s"
  return format:format(member, show(step[member]), show(again[member]))
end

local function is_recovered(trip, step)
  local signed = step.signature
    and wires.ask_adapter("sign", describe_alone(step).sign.over(step), nil, { node = step.signer })
  if not signed then return false end
  step.signature = hex(from_base64(signed.signature))
  return not find_loss(trip, step, "signer")
end

-- One other signer is enough, since some replicas may be no members at this time.
local function check_signer(trip)
  local model, why = trip.model, nil
  for distance = 1, model.n - 1 do
    local step = change(trip, "signer", (trip.message.m.signer + distance) % model.n)
    why = find_loss(trip, step, "signer")
    if not why then return end
    if is_recovered(trip, step) then
      model.steps[step.kind].recovered = true
      return
    end
  end
  fail(trip, "%s", why)
end

-- If `build` signed by itself, or copied a proof from `fields`, a probe's invalid message would arrive as a valid one.
local function check_spoiled(trip, place)
  local whole = decode(trip.message.payload)
  local step = steps.list_within(whole)[place]
  local holder = not step.aggregate and step.votes and step.votes[1] or step
  local member = lists.find({ "aggregate", "seal", "signature" }, function(name) return holder[name] end)
  if not member then return end
  holder[member] = flip(holder[member])
  local again = rebuild(trip, whole)
  if again and not find_difference(trip.message.m, again, "") then
    fail(trip, "`build` ignores a changed `%s` in the Step %s. It must copy signatures as they are", member, step.kind)
  end
end

local function check_digest(trip)
  local value = trip.message.m.value
  local again, why = rebuild(trip, change(trip, "value", ""))
  if again and again.value == value then return end
  why = again and ("it makes %s in place of %s"):format(show(again.value), value) or why
  fail(trip, "`build` must compute the digest if `value` is empty, but %s", why)
end

---A quorum of whole steps may take its own members from them, and a chain may have one field for view and sequence.
---@param trip Trip
local function check_changes(trip)
  local step = trip.message.m
  local kind = assert(kinds.find(step.kind))
  local is_consensus = kind.phase or kind.counts or kind.entry == "propose" or kind.entry == "view_change"
  if not is_consensus or (kind.counts and step.carries) then return end
  local value = step.value or ""
  local changes = {
    view = step.view and step.view + 1,
    sequence = step.sequence ~= step.view and step.sequence and step.sequence + 1 or nil,
    value = kind.phase and value ~= "" and flip(value) or nil,
  }
  local is_computed = step.payload or step.reference -- the vote has the content, which turncoat copies with the value
  local stated = trip.model.project.facts.values
  local may_leave = stated.members or stated.epochs -- the wire may have no number for a signer in the next slot
  for member, other in pairs(changes) do
    local why, is_refused = find_loss(trip, change(trip, member, other), member)
    local is_excused = member == "value" and is_computed or member ~= "value" and is_refused and may_leave
    if why and not is_excused then fail(trip, "%s", why) end
  end
  if step.signer then check_signer(trip) end
  if kind.entry == "propose" and value ~= "" then check_digest(trip) end
end

---@param trip Trip
---@param step Step
local function check_members(trip, step)
  if not kinds.find(step.kind) then fail(trip, "the kind %s is none of the standard form", step.kind) end
  for _, member in ipairs { "value", "parent", "alias", "signature", "seal", "aggregate" } do
    local text = step[member] or ""
    if type(text) ~= "string" or #text % 2 == 1 or text:find("%X") then
      fail(trip, "`%s` must be hexadecimal digits, but is %s", member, show(text))
    end
  end
  for _, member in ipairs { "view", "sequence", "epoch", "signer" } do
    if math.type(step[member] or 0) ~= "integer" then fail(trip, "`%s` must be a whole number", member) end
  end
  if step.signer and step.signer >= trip.model.n and kinds.find(step.kind).phase then
    fail(trip, "the signer %d is no replica. Signers count from 0, in the order of the cluster file", step.signer)
  end
end

---Also marks the steps whose signer follows from the signature.
---@param model Model with `steps` and `step_groups`
---@return integer count of the messages that were tried
function round_trips.check(model)
  model.wire.prepare()
  local samples = lists.join(lists.map(model.step_groups, function(group) return lists.sample(group, SAMPLES) end))
  for _, message in ipairs(samples) do
    local trip, within = { model = model, message = message }, steps.list_within(message.m)
    for _, step in ipairs(within) do
      check_members(trip, step)
    end
    check_inverse(trip)
    for place, step in ipairs(within) do
      check_signatures(trip, step, place == 1 and not message.is_relayed and message.from or nil)
    end
    check_changes(trip)
    local is_tried = {}
    for place, step in ipairs(within) do
      if not is_tried[step.kind] then check_spoiled(trip, place) end
      is_tried[step.kind] = true
    end
  end
  return #samples
end

return round_trips
