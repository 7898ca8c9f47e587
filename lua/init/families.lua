-- Matches the traffic with the presets. Rules say which roles must exist: Simplex, for example, needs two voting
-- phases, a view for each block, timeouts and a parent. The owner's rules always win. Without them, a preset is taken
-- only if no other one fits.
local code, facts, lists = require "init.code", require "init.facts", require "lists"

---@class Families
local families = {}

---@class Fit a preset, as the program would have it
---@field title string
---@field preset string
---@field entries table<string, string> source text by key
---@field lack string? the first role that no type or field fills

---@class Role
---@field name string
---@field is_needed fun(rules: Rules): any
---@field is_filled fun(model: Model): any
---@field is_stated (fun(rules: Rules, row: Rules): any)? whether the owner's rules or row fill the role. A role without
---  this function only tells the presets apart, and the owner's rules do without it
---@field advice string?

local BASIC_HOTSTUFF = {
  phases = '{ "prepare", "precommit", "commit" }',
  precommit = 'quorum "prepare"',
  commit = 'quorum "precommit"',
  decide = 'quorum "commit"',
  lock = '"commit"',
}
local PRESETS = {
  { title = "PBFT", preset = "pbft" },
  { title = "IBFT or QBFT", preset = "ibft" },
  { title = "Tendermint", preset = "tendermint" },
  { title = "Simplex", preset = "simplex" },
  { title = "chained HotStuff", preset = "hotstuff" },
  { title = "DiemBFT or Jolteon", preset = "diem" },
  { title = "basic HotStuff", preset = "hotstuff", entries = BASIC_HOTSTUFF },
}
local DEPTH_MAX = 16 -- of nested preconditions
local TYPES_SHOWN = 12
local REPORT_BYTES_MIN = 16 -- numbers and signatures vary less in length

-- Whether a precondition in the rules has this value for `word` or `of`.
local function mentions(entry, key, value, depth)
  if type(entry) ~= "table" or depth == DEPTH_MAX then return false end
  for _, part in pairs(entry) do
    if mentions(part, key, value, (depth or 0) + 1) then return true end
  end
  return entry[key] == value
end

local function list_changes(model)
  return lists.filter(model.rows, function(row) return row.kind == "view_change" end)
end

local function needs_changes(rules) return rules.reports or rules.adopts or mentions(rules, "of", "view_change") end

local function has_slots(model)
  return lists.all(model.votes, function(row) return row.value and (row.sequence or model.proposal.sequence) end)
end

-- The field of a proposal that has the view of the proposal before it.
local function find_parent_view(model)
  local row = model.proposal
  local function read(place, field) return tonumber(model.slots[place].proposal.values[field] or 0) end
  return row.view
    and lists.find(lists.map(row.keys, "field"), function(field)
      for place = 2, #model.slots do
        if read(place, field) ~= read(place - 1, row.view) then return false end
      end
      return field ~= row.sequence
    end)
end

---@type Role[]
local ROLES = {
  {
    name = "a sequence number and a value in each vote",
    is_needed = function() return true end,
    is_filled = has_slots,
    is_stated = function(_, row) return row.made == "vote" end,
  },
  {
    name = "the value of a proposal, as votes name it",
    is_needed = function() return true end,
    is_filled = function(model)
      return model.proposal.value or model.proposal.computed_value or model.proposal.stated_value
    end,
    is_stated = function(_, row) return row.made == "propose" end,
    advice = "If replicas compute the value, give that row value = function(m) return sha256(…) end",
  },
  {
    name = "a view that rises with each block",
    is_needed = function(rules) return rules.blocks end,
    is_filled = function(model) return model.has_block_views end,
    is_stated = function(_, row) return row.made == "propose" and row.view end,
    advice = 'If views begin again with each sequence number, see "HotStuff with rounds" in rules.md of the manual',
  },
  {
    name = "a round that begins again with each sequence number",
    is_needed = function(rules) return rules.rounds end,
    is_filled = function(model) return model.has_rounds end,
  },
  {
    name = "a view that lasts for many sequence numbers",
    is_needed = function(rules) return not rules.rounds and not rules.blocks end,
    is_filled = function(model) return not model.has_rounds and not model.has_block_views end,
  },
  {
    name = "a view change or timeout, which replicas send when the leader is silent",
    is_needed = needs_changes,
    is_filled = function(model) return list_changes(model)[1] end,
    is_stated = function(_, row) return row.made == "view_change" end,
    advice = "If your protocol has none, turn off the rules that need it, such as enter = false",
  },
  {
    name = "a vote for no value, which replicas send when the leader is silent",
    is_needed = function(rules) return rules.rounds and not needs_changes(rules) end,
    is_filled = function(model) return model.has_nil_votes end,
  },
  {
    name = "a certificate for an earlier block in each proposal",
    is_needed = function(rules) return rules.blocks and mentions(rules.propose, "word", "carried") end,
    is_filled = function(model) return model.is_chain end,
    is_stated = function(rules, row) return rules.justify or row.carries or row.made == "certificate" end,
  },
  {
    name = "the parent of a proposed block",
    is_needed = function(rules) return mentions(rules, "word", "extends") and not rules.parent_view end,
    is_filled = function(model) return model.proposal.parent end,
    is_stated = function(rules, row) return rules.parent or rules.justify or row.parent end,
  },
}

---The owner's rules, if there are any.
---@param model Model
---@return Rules?
function families.get_stated(model)
  local rules = model.project.facts.values.rules
  return type(rules) == "table" and rules or nil
end

---The voting phases of the owner's rules, in order.
---@param model Model
---@return string[]?
function families.list_stated_phases(model)
  local phases = (families.get_stated(model) or {}).phases
  local is_valid = type(phases) == "table" and lists.all(phases, function(name) return type(name) == "string" end)
  return is_valid and phases or nil
end

---Whether no view change named the prepared value, or grew by a report of it in another form.
---@param model Model
---@return boolean
function families.hides_prepared(model)
  local changes = lists.filter(list_changes(model), function(row) return row.own[1] end)
  local vote = model.votes[1]
  local is_voted = lists.set(lists.map(vote.own, function(message) return message.values[vote.value or ""] end))
  local function names_value(message)
    return lists.find(message.fields, function(field) return is_voted[message.values[field] or false] end)
  end
  local function may_report(row)
    local function differs(message) return math.abs(#message.c.bytes - #row.own[1].c.bytes) >= REPORT_BYTES_MIN end
    return #row.carries > 0 or lists.find(row.own, differs) or lists.find(row.own, names_value)
  end
  return model.has_left_prepared == true and #changes > 0 and not lists.find(changes, may_report)
end

---@param fit Fit
---@param changes? table<string, string> entries that are added or replaced
---@return string source text of the rules
function families.write(fit, changes)
  local entries = {}
  for _, source in ipairs { fit.entries, changes } do
    for key, text in pairs(source) do
      entries[key] = key .. " = " .. text
    end
  end
  return fit.preset .. " " .. code.table(lists.map(lists.keys(entries), function(key) return entries[key] end))
end

---@param fit Fit
---@return Rules
function families.evaluate(fit) return host.compile("return " .. families.write(fit)) end

-- PBFT's preset leaves the duties of a view change off, since they need its contents. Once a report was due, they are
-- on, and init asks for contents that it cannot read.
local function add_duties(model, entries)
  local changes = list_changes(model)
  if lists.find(changes, function(row) return row.carries[1] end) or (changes[1] and model.has_left_prepared) then
    entries.reports, entries.adopts = "true", "true"
  end
  if #changes == 0 and not model.proposal.view and model.leader.leaders == 1 then entries.enter = "false" end
end

-- A vote for a collector crosses no link if the leader casts it.
local function add_leader_vote(model, rules, entries)
  local sent = lists.set(lists.map(model.votes[1].step.matches, function(match)
    local function is_leaders(vote) return vote.from == match.proposal.from end
    return lists.find(match.group, is_leaders) ~= nil
  end))
  local is_implied = not sent[true]
  if #rules.phases == 2 and is_implied ~= (rules.proposal_votes == true) then
    entries.proposal_votes = tostring(is_implied)
  end
end

-- Adds the entries that name this program's phases, fields and types.
local function adapt(model, preset)
  local entries = lists.assign({}, preset.entries or {})
  local fit = { title = preset.title, preset = preset.preset, entries = entries }
  local rules, phases = families.evaluate(fit), code.list(lists.map(model.votes, "phase"))
  local has_own_names = lists.find(model.votes, "stated") and code.list(rules.phases) ~= phases
  if has_own_names and #rules.phases == #model.votes then entries.phases = phases end
  add_leader_vote(model, rules, entries)
  if fit.preset == "pbft" then add_duties(model, entries) end
  local parent_view = mentions(rules, "word", "extends") and find_parent_view(model)
  if parent_view then entries.parent_view = code.term(parent_view) end
  local transfers = lists.filter(model.rows, function(row) return row.kind == "sync" or row.has_inner end)
  if lists.find(transfers, function(row) return row.kind ~= "sync" end) then -- unread bytes may hold decisions
    entries.catch_up = code.list(lists.map(transfers, function(row) return tostring(row.key) end))
  end
  return fit
end

local function find_lack(model, rules)
  if #rules.phases ~= #model.votes then
    local wanted = #rules.phases == 1 and "one voting phase" or #rules.phases .. " voting phases"
    return ("%s, but the votes seem to be %s"):format(wanted, table.concat(lists.map(model.votes, "name"), ", "))
  end
  local role = lists.find(ROLES, function(role) return role.is_needed(rules) and not role.is_filled(model) end)
  return role and role.name
end

---@param model Model
---@return Fit[] fits those of which all roles are filled
function families.list_fitting(model)
  return lists.filter(model.fits or {}, function(fit) return not fit.lack end)
end

local function rename_phases(row, names, is_done)
  if is_done[row] then return end
  row.phase, is_done[row] = names[row.phase or false], true
  for _, item in ipairs(row.carries or {}) do
    rename_phases(item.row, names, is_done)
  end
end

-- The rows take the preset's names for their phases.
local function adopt_phases(model)
  local names, is_done = {}, {}
  for place, phase in ipairs(families.evaluate(model.rules).phases) do
    names[model.votes[place].phase] = phase
  end
  for _, row in ipairs(model.rows) do
    rename_phases(row, names, is_done)
  end
end

---Sets `fits` of a model with a proposal. Also sets `rules` if exactly one preset fits and the owner has stated none.
---Rules without a view change are only offered, since a broken view change looks the same.
---@param model Model
function families.match(model)
  model.fits = lists.map(PRESETS, function(preset)
    local fit = adapt(model, preset)
    fit.lack = find_lack(model, families.evaluate(fit))
    return fit
  end)
  local fitting = families.list_fitting(model)
  local is_taken = #fitting == 1 and not fitting[1].entries.enter and not model.project.facts.entries.rules
  model.rules = is_taken and fitting[1] or nil
  if model.rules then adopt_phases(model) end
end

---The entries that the traffic suggests for the owner's preset, and that the owner's line does not mention.
---@param model Model
---@return string? source text
function families.write_additions(model)
  local rules, line = families.get_stated(model), model.project.facts.entries.rules
  local fit = rules and line and lists.find(model.fits or {}, function(fit) return fit.preset == rules.preset end)
  local added = lists.map(
    lists.keys(fit and fit.entries or {}),
    function(key) return not line.value:find("%f[%w_]" .. key .. "%s*=") and key .. " = " .. fit.entries[key] or nil end
  )
  return added[1] and table.concat(added, ", ")
end

---A line for each type that replicas sent, with the role that it has now.
---@param model Model
---@return string[]
function families.list_weighed(model)
  local sent = lists.rank(model.rows, function(row) return row.own[1] and #row.calm end)
  return lists.map(lists.first(sent, TYPES_SHOWN), function(row)
    local role = model.proposal and row.kind and ", read as " .. row.kind .. (row.phase and " " .. row.phase or "")
    local senders = #lists.distinct(row.own, "from")
    local count = ("%d sent by %s"):format(#row.own, senders == 1 and "one replica" or senders .. " replicas")
    return ("type %s: %s%s%s"):format(row.name, count, row.calm[1] and "" or ", only after faults", role or "")
  end)
end

local function list_stated_rows(model)
  local rows = facts.list_rows(model.project.facts)
  return lists.map(lists.keys(rows), function(key) return rows[key] end)
end

---The names of the fields that the owner's proposals, votes and certificates give for a term, without their paths.
---@param model Model
---@param term "view"|"sequence"|"value"
---@return table<string, true>
function families.list_stated_names(model, term)
  return lists.set(lists.map(list_stated_rows(model), function(row)
    local is_step = row.made == "propose" or row.made == "vote" or row.made == "certificate"
    return is_step and type(row[term]) == "string" and row[term]:match("[^.]*$") or nil
  end))
end

local function has_phase(model, phase)
  -- Without `type`, the owner's rows are named after the types of a schema, and init cannot tell which were sent.
  local is_matched = model.project.facts.values.type or not model.schema
  local rows = is_matched and lists.map(model.rows, "stated") or list_stated_rows(model)
  return lists.find(model.votes or {}, function(row) return row.phase == phase end)
    or lists.find(rows, function(row) return row.made == "vote" and (row[1] == phase or type(row[1]) ~= "string") end)
end

local function find_stated_lack(model, rules)
  if not model.proposal and not facts.has_roles(model.project.facts) then
    return "a proposal, which one replica sends to all and which gets votes"
  end
  for _, phase in ipairs(families.list_stated_phases(model) or {}) do
    if not has_phase(model, phase) then return ("a vote of the phase `%s`"):format(phase) end
  end
  local rows = lists.join { { {} }, list_stated_rows(model) }
  for _, role in ipairs(model.proposal and lists.filter(ROLES, "is_stated") or {}) do
    local is_stated = lists.find(rows, function(row) return role.is_stated(rules, row) end)
    if role.is_needed(rules) and not role.is_filled(model) and not is_stated then return role.name, role.advice end
  end
  return nil
end

---Raises a Contradiction if the owner's rules need a role that the traffic does not fill.
---@param model Model that is complete
function families.check_stated(model)
  local rules = families.get_stated(model)
  if not rules or not model.typing then return end
  local lack, advice = find_stated_lack(model, rules)
  if not lack then return end
  local fitting = lists.map(families.list_fitting(model), function(fit) return "rules = " .. families.write(fit) end)
  local sentences = lists.join {
    { "no type or field of the messages fills this role: " .. lack },
    { "If one does, write its row in `says`", advice },
    { fitting[1] and "The traffic would fit " .. table.concat(fitting, " or ") },
    { "These types were weighed:" },
  }
  facts.contradict(model.project.facts, { "rules" }, table.concat(sentences, ". "), families.list_weighed(model))
end

families.needs_changes, families.add_leader_vote = needs_changes, add_leader_vote

return families
