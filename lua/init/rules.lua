-- Chooses the preset of rules with its strictest variants, and weakens those that the program's honest runs break.
local code, lists = host.use "code", host.use "lists"
local rules = {}

-- The variants of a rule that correct protocols have, the strictest first. Other rules stay as they are, also if they
-- are broken.
local ENTER, LEAVES = { 'any { quorum "view_change", some "anything" }' }, { "false" }
local WEAKER = {
  pbft = { commit = { 'any { quorum "prepare", later "new_view" }' }, enter = ENTER, leaves = LEAVES },
  ibft = { enter = ENTER, leaves = LEAVES },
  tendermint = { leaves = LEAVES },
  hotstuff = { decide = { "chain(2)" }, lock = { "1" } },
  simplex = {},
  [""] = {},
}

---@class Rules
---@field preset string "": a plain table
---@field entries table<string, string> source text by name
---@field broken { rule: string, text: string, level: integer, variant: string? }[] `variant` has replaced the rule

local function select_rows(model, kind)
  return lists.filter(model.rows, function(row) return row.kind == kind end)
end

local function choose_duties(model, entries)
  local changes = select_rows(model, "view_change")
  local has_reports = lists.find(changes, function(row) return #row.carries > 0 end) ~= nil
  if #changes == 0 then
    entries.enter, entries.leaves = "false", "false"
  end
  if has_reports ~= model.has_rounds then
    entries.reports, entries.adopts = tostring(has_reports), tostring(has_reports)
  end
  local voters = model.voters and #model.voters or model.n
  if not model.has_rounds and model.votes[1].senders == voters then entries.proposal_votes = "false" end
  if model.has_rounds and model.votes[1].senders < voters then entries.proposal_votes = "true" end
  if model.has_rounds and #changes > 0 and #model.proposal.carries == 0 then entries.enter = ENTER[1] end
end

-- Where each block has a view of its own and no height, the field of a proposal that has the view of its parent.
local function find_parent_view(model)
  local row = model.proposal
  if not row.view or row.view ~= row.sequence or #select_rows(model, "view_change") == 0 then return nil end
  return lists.find(lists.map(row.keys, "field"), function(field)
    return lists.all(
      model.slots,
      function(slot) return (slot.proposal.values[field] or 0) == (slot.sequence or 0) - 1 end
    )
  end)
end

---@param model Model
---@return Rules? rules nil if votes have no value or no place
function rules.choose(model)
  local has_slots = lists.all(
    model.votes,
    function(row) return row.value and (row.sequence or model.proposal.sequence) end
  )
  local has_value = model.proposal.value or model.proposal.computed_value or model.proposal.stated_value
  if not has_slots or not has_value or model.project.facts.entries.rules then return nil end
  local chosen, phases = { preset = "", entries = {}, broken = {} }, lists.map(model.votes, "phase")
  local entries = chosen.entries
  if phases[1] == "prevote" then
    chosen.preset = "tendermint"
  elseif #phases == 2 and find_parent_view(model) then
    chosen.preset, entries.parent_view = "simplex", code.term(find_parent_view(model))
  elseif #phases == 2 then
    chosen.preset = model.has_rounds and "ibft" or "pbft"
    choose_duties(model, entries)
  elseif model.is_chain then
    chosen.preset = "hotstuff"
  else
    entries.phases, entries.prepare = code.list(phases), "proposal"
    for i, phase in ipairs(phases) do
      entries[phases[i + 1] or "decide"] = "quorum " .. code.quote(phase)
    end
  end
  -- a count is wrong once a replica skips a slot
  if model.decided and model.decided.is_counted then entries.decide = "false" end
  local transfers = lists.filter(model.rows, function(row) return row.kind == "sync" or row.has_inner end)
  -- bytes that no row reads may hold decisions
  if lists.find(transfers, function(row) return row.kind ~= "sync" end) then
    entries.catch_up = code.list(lists.map(transfers, function(row) return tostring(row.key) end))
  end
  return chosen
end

---Records that an honest run broke a rule, and takes its next weaker variant.
---@param model Model
---@param finding { rule: string, text: string }
---@return boolean is_weakened false: the rule stays as it is
function rules.weaken(model, finding)
  local chosen, rule = model.rules, finding.rule
  local broken = lists.find(chosen.broken, function(item) return item.rule == rule end)
  if not broken then
    broken = { rule = rule, text = finding.text, level = 0, strictest = chosen.entries[rule] }
    chosen.broken[#chosen.broken + 1] = broken
  end
  broken.level = broken.level + 1
  local variant = (WEAKER[chosen.preset][rule] or {})[broken.level]
  local is_usable = variant and (not variant:find("new_view") or #select_rows(model, "new_view") > 0)
  broken.variant = is_usable and variant or nil
  chosen.entries[rule] = broken.variant or broken.strictest
  return broken.variant ~= nil
end

---@param chosen Rules
---@return string
function rules.write(chosen)
  local entries = lists.map(lists.keys(chosen.entries), function(name) return name .. " = " .. chosen.entries[name] end)
  return (chosen.preset == "" and "" or chosen.preset .. " ") .. code.table(entries)
end

return rules
