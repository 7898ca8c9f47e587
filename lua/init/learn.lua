-- From recordings to a model of the protocol. Each step needs the ones before it, and the model has as much as could be
-- found.
local carries, decisions, wires, lists = host.use "carries", host.use "decisions", host.use "wires", require "lists"
local messages, recording, signatures = host.use "messages", host.use "recording", host.use "signatures"
local signers, slots, stacks, values, views =
  host.use "signers", host.use "slots", host.use "stacks", host.use "values", host.use "views"
local choices, facts = host.use "choices", host.use "facts"
local families = require "init.families"
local standard = require "init.standard"
local learn = {}

---@class Model
---@field n integer
---@field project Project
---@field runs Recording[]? nil: the cluster has not run yet
---@field picks Picks
---@field candidates table<Topic, string[]>
---@field reading Model? the part that no pick changes: the wire and the decoded messages
---@field is_silent boolean the replicas sent each other nothing
---@field sealed Stack? the links have this stack, and were not opened
---@field names string[]? of what was sent on an opened stack, the most frequent first
---@field stock Stock? a protocol of the library fits
---@field wire Wire?
---@field example string? the first bytes, without a wire
---@field cutting Wire? a frame that fits them, although their encoding is not known
---@field schema Schema?
---@field layer { name: string, field: string, inner: string? }? the envelope
---@field typing Typing?
---@field rows Row[]
---@field steps StepWords? what the adapter has described in the standard form
---@field messages Message[]
---@field message_count integer between replicas, decoded or not
---@field undecoded Message[]? those that a stated decoder has refused
---@field step_groups Message[][]? the messages, by what their steps have
---@field proposal Row? all that follows needs it
---@field votes Row[] by phase
---@field voters integer[]? nil: all replicas vote
---@field slots Slot[]
---@field ancestors string[] the fields of a proposal that hold the value of the one before
---@field pace number seconds from one proposal to the next
---@field digest Digest?
---@field content string? the value of a proposal, if votes have another name for it in each view
---@field decided Decided?
---@field lines Decided[]? candidates for a question, each with its `example`
---@field is_complete boolean? it is more than an outline
---@field is_judged boolean? the oracles have judged runs with this description
---@field report table<string, any>? what experiment.lua reported of the first such run
---@field signing Signing?
---@field has_left_prepared boolean? a run made replicas change their view with a prepared value
---@field doubts Section[] what failed, and possible bugs
---@field seconds string[][] candidates
---@field second string[]?
---@field refused_second string[]? the first candidate, if no replica voted for any
---@field second_refusal string? why not
---@field has_rounds boolean? views begin again with each sequence number
---@field has_block_views boolean? each slot has a view of its own
---@field has_nil_votes boolean?
---@field is_chain boolean? each proposal carries a certificate
---@field fits Fit[]? one for each preset
---@field rules Fit? the only one that fits; nil if the owner has stated rules
---@field tested table<string, string> what an experiment on the program has shown, by entry

-- A step that others can do without. If it fails or takes too long, the file says so, and has what the others found.
local function attempt(model, subject, step, ...)
  local has_run, is_done, result = pcall(host.within, model.project.step_seconds or math.huge, step, model, ...)
  if has_run and is_done then return result end
  local why = has_run and "the search took too long. A larger --budget gives it more time"
    or "turncoat failed here, which is its own bug: " .. tostring(is_done)
  table.insert(model.doubts, { basis = "not known", summary = subject, evidence = why })
end

---A model that knows nothing yet, or that knows what `base` does.
---@param project Project
---@param base? Model
---@param picks? Picks
---@return Model
function learn.begin(project, base, picks)
  local model = { n = #project.cluster, project = project, rows = {}, tested = {}, doubts = {}, candidates = {} }
  model.picks = picks or {}
  return setmetatable(model, { __index = base })
end

-- Stated proposals and votes must be messages that were sent. Others, such as view changes, may need a fault.
local function has_stated_rows(model)
  local stated = facts.list_rows(model.project.facts)
  local function is_due(key) return stated[key].made == "propose" or stated[key].made == "vote" end
  return lists.find(model.rows, "stated") or not lists.find(lists.keys(stated), is_due)
end

-- Tries what may name the types, from the picked candidate on. Returns the first model with a proposal, else the first.
local function find_roles(reading, picks)
  if reading.project.facts.is_standard then return standard.find_roles(learn.begin(reading.project, reading, picks)) end
  local first
  for place = picks.type or 1, #reading.typings do
    local model = learn.begin(reading.project, reading, setmetatable({ type = place }, { __index = picks }))
    messages.use_codec(model)
    messages.sort(
      model,
      choices.take(model, "type", reading.typings, function(typing) return typing.field or typing.body end)
    )
    if has_stated_rows(model) then
      slots.find(model)
      if model.proposal then return model end
      first = first or model
    end
  end
  return first or learn.begin(reading.project, reading, picks)
end

-- Tries the wires in the same way.
local function read_messages(base, runs)
  local list, first
  list, base.example = wires.list(base, runs)
  for _, wire in ipairs(list) do
    local reading = learn.begin(base.project, base)
    reading.wire, reading.reading = wire, reading
    messages.read(reading, runs)
    local model = find_roles(reading, base.picks)
    if model.proposal then return model end
    if not first or (model.typing and not first.typing) then first = model end
  end
  return first or base
end

local function add_outline(model)
  if model.proposal and not model.steps then
    attempt(model, "the signers", signers.find)
    views.find(model)
    attempt(model, "the digest", values.find)
  end
  if model.project.blocks then
    model.decided = { has_value = true }
    return model
  end
  if model.proposal then attempt(model, "the log", decisions.find, model.runs) end
  local is_stated = model.project.facts.entries.decided
  if not model.decided or is_stated then attempt(model, "the log", decisions.guess, model.runs) end
  model.pace = model.pace or (model.lines and model.lines[1] or {}).pace
  if is_stated then
    model.decided, model.candidates.decided = model.project.facts.values.decided ~= nil and { has_value = true }, nil
  end
  return model
end

---What the experiments with faults need: messages, the normal case and decisions. Raises a Contradiction.
---@param project Project
---@param runs Recording[] the one without faults first
---@param picks? Picks
---@return Model
function learn.outline(project, runs, picks)
  local sides, model = lists.filter(runs[1].sides, recording.is_between_replicas), learn.begin(project, nil, picks)
  model.runs, model.latency, model.is_silent = runs, runs[1].latency, #sides == 0
  host.progress("  reading the messages")
  model.sealed = not project.stack and stacks.recognise(sides) or nil
  return add_outline((model.is_silent or model.sealed) and model or read_messages(model, runs))
end

---Only the decisions, which is quick.
---@param project Project
---@param runs Recording[]
---@return Model
function learn.read_log(project, runs) return add_outline(learn.begin(project, { runs = runs })) end

---The outline of the same recordings with other choices.
---@param model Model
---@param picks Picks
---@return Model
function learn.revise(model, picks)
  if model.proposal then return add_outline(find_roles(model.reading, picks)) end
  local plain = learn.begin(model.project, model.reading or model, picks)
  plain.decided = false
  if model.typing then messages.sort(plain, model.typing) end
  return add_outline(plain)
end

---Adds what is carried, signatures, the candidates for a second proposal, and rules.
---@param model Model
function learn.complete(model)
  model.is_complete = true
  if not model.proposal then return end
  if model.steps then return standard.complete(model) end
  messages.use_codec(model)
  attempt(model, "what messages carry", carries.find)
  local is_unsigned = model.project.facts.entries.sign and not model.project.facts.values.sign
  if not is_unsigned then attempt(model, "the signatures", signatures.find) end
  attempt(model, "the names of values", values.find_content)
  model.seconds = attempt(model, "second proposals", values.list_seconds) or {}
  families.match(model)
end

return learn
