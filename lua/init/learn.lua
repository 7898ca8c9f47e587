-- From recordings to a model of the protocol. Each step needs the ones before it, and the model has as much as could be
-- found.
local carries, decisions, frames, lists = host.use "carries", host.use "decisions", host.use "frames", host.use "lists"
local messages, recording, rules, signatures =
  host.use "messages", host.use "recording", host.use "rules", host.use "signatures"
local signers, slots, stacks, values, views =
  host.use "signers", host.use "slots", host.use "stacks", host.use "values", host.use "views"
local learn = {}

---@class Model
---@field n integer
---@field project Project
---@field is_silent boolean the replicas sent each other nothing
---@field sealed Stack? the links have this stack, and were not opened
---@field names string[]? of what was sent on an opened stack, the most frequent first
---@field stock Stock? a protocol of the library fits
---@field wire Wire?
---@field example string? the first bytes, without a wire
---@field schema Schema?
---@field layer { name: string, field: string, inner: string? }? the envelope
---@field typing Typing?
---@field rows Row[]
---@field proposal Row? all that follows needs it
---@field votes Row[] by phase
---@field slots Slot[]
---@field ancestors string[] the fields of a proposal that hold the value of the one before
---@field pace number seconds from one proposal to the next
---@field digest Digest?
---@field content string? the value of a proposal, if votes have another name for it in each view
---@field decided Decided?
---@field signing Signing?
---@field doubts Section[] what failed, and possible bugs
---@field seconds string[][] candidates
---@field second string[]?
---@field rules Rules?
---@field tested table<string, string> what an experiment on the program has shown, by entry

-- A step that others can do without. If it fails, the file says so, and has what the others found.
local function attempt(model, subject, step, ...)
  local is_done, result = pcall(step, model, ...)
  host.progress("  reading the messages") -- raises an interrupt again
  if is_done then return result end
  table.insert(
    model.doubts,
    { basis = "not known", summary = subject, evidence = "turncoat failed here, which is its own bug: " .. result }
  )
end

-- Consensus may have one topic or code to itself, or a name for each type.
local function read_stack(model, runs)
  local wires
  wires, model.names = frames.list_stack_wires(model.project.stack, runs)
  for _, wire in ipairs(wires) do
    model.wire, model.schema, model.layer, model.typing, model.rows = wire, nil, nil, nil, {}
    messages.read(model, runs)
    slots.find(model)
    if model.proposal then return end
  end
end

---What the experiments with faults need: messages, the normal case and decisions.
---@param project Project
---@param runs Recording[] the one without faults first
---@return Model
function learn.outline(project, runs)
  local sides = lists.filter(runs[1].sides, recording.is_between_replicas)
  local model = {
    n = #project.cluster,
    project = project,
    latency = runs[1].latency,
    is_silent = #sides == 0,
    rows = {},
    tested = {},
    doubts = {},
  }
  if model.is_silent then return model end
  host.progress("  reading the messages")
  model.sealed = not project.stack and stacks.recognise(sides) or nil
  if project.stack then
    read_stack(model, runs)
  elseif not model.sealed then
    model.wire, model.example = frames.find_wire(sides)
    if model.wire then messages.read(model, runs) end
    slots.find(model)
  end
  if not model.proposal then
    attempt(model, "the log", decisions.guess, runs)
    return model
  end
  attempt(model, "the signers", signers.find)
  views.find(model)
  attempt(model, "the digest", values.find)
  attempt(model, "the log", decisions.find, runs)
  return model
end

---Adds what is carried, signatures, the candidates for a second proposal, and rules.
---@param model Model with a proposal
function learn.complete(model)
  attempt(model, "what messages carry", carries.find)
  attempt(model, "the signatures", signatures.find)
  attempt(model, "the names of values", values.find_content)
  model.seconds = attempt(model, "second proposals", values.list_seconds) or {}
  model.rules = rules.choose(model)
end

return learn
