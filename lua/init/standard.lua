-- What init does if the adapter speaks the standard form. Roles, fields and the preset are then the owner's statements.
-- They are checked against the traffic, and never revised.
local code, facts, lists, wires = require "init.code", require "init.facts", require "lists", require "init.wires"
local families, messages, rows = require "init.families", require "init.messages", require "init.rows"
local kinds, round_trips, steps = require "standard.kinds", require "init.round_trips", require "init.steps"
local views = require "init.views"

---@class Standard
local standard = {}

local PRESETS = { "pbft", "ibft", "tendermint", "hotstuff", "diem", "simplex" }
local FORM = 'form = "standard"'
local SLOTS_MIN = 3

local contradict = round_trips.blame

---Asks the cluster's adapter for its form, and sets `is_standard`, `preset` and `assumed`. Raises a Contradiction.
---@param found Facts
---@param cluster Cluster
function standard.detect(found, cluster)
  if not cluster.has_adapter and not found.values.form then return end
  local entries = { "schema = adapter {}", "frame = connection {}" }
  local _, why = wires.open(
    "the adapter alone",
    function() return facts.draft(found, facts.name_draft(), entries, {}) end
  )
  local preset, has_link = host.preset()
  if not preset and found.values.form then
    contradict(found, facts.relocate(found, why or "its answer to `start` does not name the standard form"))
  end
  if not preset then return end
  if not lists.set(PRESETS)[preset] then
    contradict(found, ("expected one of the presets %s, found %s"):format(table.concat(PRESETS, ", "), preset))
  end
  found.is_standard, found.preset = true, preset
  found.assumed = has_link and "link = adapter {},\n" .. FORM or FORM
end

---@param model Model
---@return Rules
local function get_rules(model)
  local stated = families.get_stated(model)
  return stated and stated.phases and stated or host.compile("return " .. model.project.facts.preset .. " {}")
end

-- ---- roles ----

local function fill_row(row, has)
  local kind = kinds.find(row.key) or { entry = "other" }
  row.kind, row.phase, row.view_offset, row.keys = kind.entry, kind.phase, kind.ends_view and 1 or 0, {}
  row.carries = lists.map(lists.keys(has), function(word) return word:find("^carries") and { path = word } end)
  for _, member in ipairs { "view", "sequence", "value", "parent", "signer", "signature" } do
    row[member] = has[member] and "m." .. member or nil
  end
end

local function find_row(model, kind, phase)
  return lists.best(model.rows, function(row) return row.kind == kind and row.phase == phase and #row.calm end)
end

-- Pairs each proposal of the run without faults with the row's votes for it.
local function match_votes(proposal, row, has)
  local function name_block(message)
    local step = message.m
    local value = not has.unaliased and step.alias or step.value
    return ("%s %s %s"):format(row.view and step.view, row.sequence and step.sequence, has.value and value)
  end
  local _, by_block = lists.group(row.calm, name_block)
  local matches = lists.map(
    lists.group(proposal.calm, name_block),
    function(same) return by_block[same.key] and { proposal = same[1], group = by_block[same.key] } end
  )
  local delay = lists.median(
    matches,
    function(match) return lists.median(match.group, "time") - match.proposal.time end
  )
  return { row = row, matches = matches, delay = delay or 0 }
end

local function add_slots(model, proposal, votes)
  for _, row in ipairs(votes) do
    row.step = match_votes(proposal, row, model.steps[row.key])
  end
  if #votes[1].step.matches < SLOTS_MIN or not (proposal.view or proposal.sequence) then return end
  local rules = get_rules(model)
  model.has_rounds, model.has_block_views = rules.rounds, rules.blocks
  model.proposal, model.votes, model.ancestors, model.is_sparse = proposal, votes, {}, not proposal.sequence
  proposal.sequence = proposal.sequence or proposal.view
  model.slots = lists.map(votes[1].step.matches, function(match)
    local step = match.proposal.m
    return { proposal = match.proposal, votes = match.group, sequence = step.sequence or step.view, value = step.value }
  end)
  model.pace = (model.slots[#model.slots].proposal.time - model.slots[1].proposal.time) / (#model.slots - 1)
  model.has_view_changed = lists.find(model.runs, function(run) return run.report.replaced_at end) ~= nil
  views.find_course(model)
end

---Sets the rows and steps of a model whose messages were read, and its proposal, votes and slots if they were sent.
---@param model Model
---@return Model
function standard.find_roles(model)
  round_trips.check_described(model)
  messages.sort(model, { field = "m.kind", body = "return m.kind" })
  model.typing = nil -- the form implies the entry `type`
  model.step_groups = steps.group(model.messages)
  model.steps = steps.collect(model.step_groups)
  for _, row in ipairs(model.rows) do
    fill_row(row, model.steps[tostring(row.key)])
  end
  local phases, proposal = get_rules(model).phases, find_row(model, "propose")
  local votes = lists.map(phases, function(phase) return find_row(model, "vote", phase) end)
  if proposal and #votes == #phases then add_slots(model, proposal, votes) end
  return model
end

-- ---- checks ----

local function has_word(model, entry, pattern)
  return lists.find(
    lists.keys(model.steps),
    function(name) return kinds.find(name).entry == entry and steps.spell(model.steps[name]):find(pattern) end
  )
end

local function find_missing_kind(model, rules)
  if not find_row(model, "propose") then return "a Step of the kind propose" end
  local phase = lists.find(rules.phases, function(name) return not find_row(model, "vote", name) end)
  if phase then return "a Step of the kind " .. phase end
  if not model.proposal then
    return ("%d proposals with votes that have the same `view`, `sequence` and `value` (or `alias`)"):format(SLOTS_MIN)
  end
  if model.is_complete and families.needs_changes(rules) and not find_row(model, "view_change") then
    return "a Step of the kind timeout or view_change when the leader is silent. If your protocol has none, turn off "
      .. "the rules that need it, as in rules = pbft { enter = false }"
  end
  return nil
end

local function find_missing_member(model, rules)
  local unplaced = lists.find(model.rows, function(row)
    local is_placed = row.kind == "propose" or row.kind == "vote" or (row.kind == "view_change" and rules.rounds)
    return is_placed and not rules.blocks and not model.steps[row.key].sequence
  end)
  if (rules.blocks or rules.rounds or find_row(model, "view_change")) and not model.proposal.view then
    return "`view` in a proposal"
  end
  if unplaced then return "`sequence` in the Step " .. unplaced.name end
  if rules.preset == "simplex" then
    return not has_word(model, "propose", "parent") and "`parent` or `parent_view` in a proposal" or nil
  end
  return rules.blocks and not has_word(model, "propose", "carries%.prepare") and "a certificate in a proposal" or nil
end

-- The replicas that replace a silent leader must have asked for the view of the next proposal.
local function check_timeouts(model, row)
  local run = lists.find(model.runs, function(other) return other.name == "silent" and other.report.replaced_at end)
  local function is_correct(message) return message.run == run and message.from ~= run.report.leader end
  local replacement = run
    and lists.find(
      model.proposal.own,
      function(message) return is_correct(message) and message.time >= run.report.replaced_at - 0.002 end
    )
  local last = lists.best(replacement and row.own or {}, function(message)
    local is_between = is_correct(message) and message.time > run.report.silent_at and message.time < replacement.time
    return is_between and message.m.view
  end)
  local is_timeout = row.view_offset == 1
  if not last or last.m.view ~= replacement.m.view - (is_timeout and 0 or 1) then return end
  local advice = is_timeout and "begins, so its kind is view_change" or "ends, so its kind is timeout"
  local format = "the Step %s had the view %d, and the next leader then proposed in view %d. It names the view that %s"
  contradict(model.project.facts, format:format(row.name, last.m.view, replacement.m.view, advice), { last.payload })
end

local function check_listed(model)
  local found = model.project.facts
  local listed = found.values.steps
  local missing = type(listed) == "table" and steps.list_missing(model.steps, listed) or {}
  if #missing == 0 then return end
  facts.contradict(found, { "steps" }, "the replicas sent Steps that need these lines in `steps`", missing)
end

---Checks the adapter, and that the steps fill the roles of the rules. Raises a Contradiction.
---@param model Model
function standard.check(model)
  if not model.steps or not next(model.steps) then return end
  local found, rules = model.project.facts, get_rules(model)
  local count = round_trips.check(model)
  model.tested.steps = ("`build` reversed `describe` on %d messages, and followed each change"):format(count)
  local lack = find_missing_kind(model, rules) or find_missing_member(model, rules)
  if lack then
    local text = ("the preset %s needs %s. The replicas sent these"):format(rules.preset or found.preset, lack)
    contradict(found, text, families.list_weighed(model))
  end
  for _, row in ipairs(rules.enter and model.rows or {}) do
    if row.kind == "view_change" then check_timeouts(model, row) end
  end
  if model.is_complete then check_listed(model) end
end

---Checks the runs with faults too, and sets the rules. Raises a Contradiction.
---@param model Model with a proposal
function standard.complete(model)
  standard.check(model)
  local found = model.project.facts
  local fit = { title = found.preset, preset = found.preset, entries = {} }
  families.add_leader_vote(model, families.evaluate(fit), fit.entries)
  if fit.preset == "pbft" and find_row(model, "view_change") then
    fit.entries.reports, fit.entries.adopts = "true", "true"
  end
  model.fits, model.rules = { fit }, not found.entries.rules and fit or nil
  model.seconds = found.entries.second and {} or { {} } -- the adapter's own needs no lines
end

-- ---- sections ----

---@param model Model
---@return Section
function standard.describe_steps(model)
  local unread = rows.write(setmetatable({ rows = {} }, { __index = model }))
  return {
    basis = model.tested.steps and "tested" or "seen",
    label = "steps",
    summary = table.concat(lists.keys(model.steps), ", "),
    evidence = table.concat({ model.tested.steps or "your adapter described these", model.tested.roles }, "; "),
    entries = { steps.write(model.steps), #code.list_lines(unread) > 2 and unread or nil },
  }
end

---@param model Model
---@return Section
function standard.describe_signatures(model)
  local signed = lists.filter(lists.keys(model.steps), function(name)
    local has = model.steps[name]
    return has.signature or has.seal or has.aggregate or has["votes.signature"] or has["votes.seal"]
  end)
  return {
    basis = model.tested.sign and "tested" or "stated",
    label = "signatures",
    summary = signed[1] and "in " .. table.concat(signed, ", ") or "none",
    evidence = model.tested.sign or "your adapter says so",
  }
end

---@param model Model
---@return Section?
function standard.describe_second(model)
  if model.tested.second then
    return { basis = "tested", label = "forgery", summary = "by your adapter", evidence = model.tested.second }
  end
  if not model.refused_second then return nil end
  local why = model.second_refusal:match("but (.*)")
  return {
    basis = "not known",
    summary = "how a second proposal is made",
    evidence = "init tried your adapter, but " .. why .. ". With the line below, no leader equivocates",
    entries = { "second = false" },
    question = "Which bytes of a block may a leader choose? init tried your adapter, but " .. why,
    samples = {},
    weighed = {},
    purpose = "Put such bytes in `payload`, or give the adapter a function `second`",
  }
end

return standard
