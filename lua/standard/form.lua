-- Turns `form = "standard"` and `steps` into the ordinary entries of a protocol file. Only the listed steps get an
-- entry in `says`, because probes, attacks and the list of gaps take each entry for a message that the program sends.
local kinds = require "standard.kinds"

local REPEATED = { "parent", "parent_view", "payload", "reference" } -- what a vote may repeat of its proposal
local OTHER_VALUE = ("\0"):rep(32) -- as c.value, it asks for a seal of another value; see proxy/wire/described/inner.c

---@alias FileEntry table<string|integer, any> as a word of a protocol file makes it, with that word in `made`

---@class StepShape an entry of `steps`
---@field name string
---@field kind StepKind
---@field has table<string, boolean> by word
---@field carries string[] names

---@class StepShapes
---@field by_name table<string, StepShape>
---@field proposed table<string, boolean> the words of the proposals that are sent alone

local function fail(path, format, ...) error { path = path, text = format:format(...) } end

---@param steps table<string, string>
---@param name string
---@return StepShape
local function read_shape(steps, name)
  local path, kind = "steps." .. tostring(name), kinds.find(name)
  if not kind then fail(path, 'expected a kind of the standard form, such as prepare or ["sync:block"]') end
  if type(steps[name]) ~= "string" then fail(path, 'expected its members, like "view sequence value"') end
  local shape = { name = name, kind = kind, has = {}, carries = {} }
  for _, word in ipairs(kinds.WORDS) do
    shape.has[word] = false
  end
  for word in steps[name]:gmatch("%S+") do
    local carried = word:match("^carries%.(.+)")
    if carried and not steps[carried] then fail(path, "it carries %s, which has no entry in `steps`", carried) end
    if not carried and shape.has[word] == nil then
      fail(path, "expected carries.KIND or one of %s; found '%s'", table.concat(kinds.WORDS, ", "), word)
    end
    shape.has[word], shape.carries[#shape.carries + 1] = true, carried
  end
  return shape
end

---@param steps table<string, string>
---@return StepShapes
local function read_shapes(steps)
  local shapes = { by_name = {}, proposed = {} }
  for name in pairs(steps) do
    local shape = read_shape(steps, name)
    shapes.by_name[name] = shape
    for word, is_set in pairs(shape.kind.entry == "propose" and not shape.has.carried and shape.has or {}) do
      shapes.proposed[word] = is_set or shapes.proposed[word]
    end
  end
  return shapes
end

-- ---- signatures ----

local function write_signed(step, is_seal) return '{"step":' .. step .. ',"seal":' .. tostring(is_seal) .. "}" end

local function prepend(name, text, object) return ('{"%s":"%s",'):format(name, text) .. object:sub(2) end

local function spell_step(step) return write_signed(encode(step, { without = "signature" }), false) end

local function write_sealed(step, value)
  return write_signed(prepend("value", value, encode(step, { without = { "signature", "seal", "value" } })), true)
end

---@param step Step
---@param c { value: string? }
---@return string
local function spell_seal(step, c)
  local value = step.value or ""
  if c.value == OTHER_VALUE then value = (value:find("^00") and "01" or "00") .. value:sub(3) end
  return write_sealed(step, value)
end

---For a vote without a value, turncoat tries that of each proposal.
---@param step Step
---@param c { value: string? }
---@return string
local function spell_bare_seal(step, c) return write_sealed(step, hex(c.value or "")) end

local function sign_into(field, over, name)
  return { made = "adapter", name = name, over = over, into = field, as = "hex", stranger = true }
end

---@param shape StepShape
---@return FileEntry|false
local function describe_signing(shape)
  local has = shape.has
  local function spell_vote(step)
    local vote = encode(step, { without = { "kind", "signer", "votes", "aggregate", "carries" } })
    return write_signed(prepend("kind", shape.kind.counts, vote), has["votes.seal"])
  end
  if has.aggregate then
    return { made = "adapter", over = spell_vote, into = "aggregate", as = "hex", aggregate = true }
  end
  if has["votes.seal"] then return sign_into("votes[].seal", spell_vote) end
  if has["votes.signature"] then return sign_into("votes[].signature", spell_vote) end
  return has.signature and sign_into("signature", spell_step)
end

-- ---- entries of `says` ----

local function read_next_view(step) return step.view and step.view + 1 end

local function read_signer(step) return step.signer end

---@param shapes StepShapes
---@param shape StepShape
---@return FileEntry
local function describe_items(shapes, shape)
  local has, kind = shape.has, shape.kind
  local row = { kind.phase, made = kind.entry, sign = describe_signing(shape) }
  for _, item in ipairs { "view", "sequence", "epoch", "value", "signer" } do
    row[item] = has[item] and item or nil
  end
  if kind.ends_view then row.view = read_next_view end
  if has.recovered then row.signer = read_signer end -- attacks do not change what a function reads
  if has["votes.signer"] then row.signers = "votes[].signer" end
  local is_bare = kind.entry == "vote" and has.seal and not has.value
  if is_bare then row.value = "of seal" end
  if has.seal then row.inner = { sign_into("seal", is_bare and spell_bare_seal or spell_seal, "seal") } end
  if has.parent and (kind.entry == "propose" or kind.entry == "sync") then row.parent = "parent" end
  if has.alias and kind.entry == "propose" then row.names = { alias = "alias" } end
  if kind.phase and shapes.proposed.alias and not (is_bare or has.unaliased) then row.named = "alias" end
  if kind.entry == "propose" or kind.entry == "certificate" then row.null = "" end
  if kind.phase or kind.entry == "propose" then
    for _, item in ipairs { "view", "sequence", "epoch" } do
      row[item] = row[item] or shapes.proposed[item] and "of value"
    end
    row.sequence = row.sequence or row.view
  end
  row.handshake = shape.name:find("^hello") and true
  return row
end

---A step that is never sent alone gets its entry in place. Inside itself it stays unread.
---@param shapes StepShapes
---@param shape StepShape
---@param is_open table<string, boolean> the steps around it
---@return FileEntry
local function describe_step(shapes, shape, is_open)
  local row = describe_items(shapes, shape)
  row.carries, is_open[shape.name] = {}, true
  for _, name in ipairs(shape.carries) do
    local inner, field = shapes.by_name[name], "carries." .. name .. "[]"
    if not inner.has.carried then
      row.carries[field] = name
    elseif not is_open[name] then
      row.carries[field] = describe_step(shapes, inner, is_open)
    end
  end
  is_open[shape.name] = false
  return row
end

-- ---- the other entries ----

local function ask_for_second(step) step.second = true end

---@param shapes StepShapes
---@param step Step
---@param proposal Step
local function vote_for(shapes, step, proposal)
  local shape = shapes.by_name[step.kind] -- nil if only the file's own `says` has the step
  local alias = not (shape and shape.has.unaliased) and proposal.alias
  step.value = alias or proposal.value
  for _, member in ipairs(REPEATED) do
    if proposal[member] and (step[member] or member == "reference") then step[member] = proposal[member] end
  end
end

---Adds the keys that only say where something stands in a step.
---@param shapes StepShapes
---@param rules Rules
local function complete_rules(shapes, rules)
  local proposed = shapes.proposed
  if proposed.valid_round and rules.justify == nil then rules.justify = "valid_round" end
  if rules.justify == false then rules.justify = nil end
  if not rules.blocks then return end
  if proposed.parent_view and not proposed.parent then rules.parent_view = "parent_view" end
  if not proposed.epoch then rules.epochs = false end
  for word in pairs(rules.preset ~= "simplex" and proposed or {}) do
    if word:find("^carries%.prepare_certificate") then rules.justify = rules.justify or word .. "[1]" end
  end
end

---Where rounds end by votes, `some "anything"` also covers a quorum of timeouts, but not for a heavy replica.
---@param says table<string, FileEntry>
---@param rules Rules
local function allow_timeouts(says, rules)
  local enter = rules.rounds and (says.timeout or says.view_change) and rules.enter
  if type(enter) ~= "table" or enter.word ~= "any" or #enter ~= 2 then return end
  local function has(i, key, text) return type(enter[i]) == "table" and enter[i][key] == text end
  if has(1, "word", "previous") and has(2, "of", "anything") then enter[3] = { word = "quorum", of = "view_change" } end
end

local function expand(file)
  if file.form ~= "standard" then fail("form", 'expected form = "standard"') end
  for _, key in ipairs { "type", "sign", "node", "decode", "layers" } do
    if file[key] ~= nil then fail(key, "remove this entry, since the adapter replaces it in the standard form") end
  end
  if file.schema ~= nil and (type(file.schema) ~= "table" or file.schema.made ~= "adapter") then
    fail("schema", "remove this entry, since the adapter replaces it in the standard form")
  end
  if file.steps == nil and file.rules then
    fail("form", "expected `steps` beside it. Run turncoat init to write them")
  end
  for _, key in ipairs { "steps", "says", "rules" } do
    if type(file[key] or {}) ~= "table" then fail(key, "expected a table") end
  end
  local shapes = read_shapes(file.steps or {})
  file.schema, file.type, file.says = { made = "adapter" }, "kind", file.says or {}
  if file.second == nil then file.second = ask_for_second end
  file.second = file.second or nil
  file.vote_for = file.vote_for or function(step, proposal) vote_for(shapes, step, proposal) end
  for name, shape in pairs(shapes.by_name) do
    if not shape.has.carried then file.says[name] = file.says[name] or describe_step(shapes, shape, {}) end
  end
  if not file.rules then return end
  complete_rules(shapes, file.rules)
  allow_timeouts(file.says, file.rules)
end

---@param file table<string, unknown> the table of a protocol file, which is changed
---@return string? path of an entry that is wrong
---@return string? why
return function(file)
  ---@type boolean, { path: string, text: string }|string|nil
  local is_done, mistake = pcall(expand, file)
  if is_done then return nil end
  if type(mistake) ~= "table" then error(mistake, 0) end
  return mistake.path, mistake.text
end
