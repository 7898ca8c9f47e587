-- Reads c.rules: which step needs what.
--
-- Probes suggest other rules (a variant) for `proposal_votes`, `rounds`, a shorter `chain`, and backups that `enter` a
-- view merely because the leader says so.
local lists = require "lists"

local premises = {}

---The place of a phase in the order of voting; the decision comes last.
---@param rules Rules
---@param phase? string
---@return integer? rank nil if it is no phase
function premises.rank(rules, phase)
  for i, name in ipairs(rules.phases) do
    if name == phase then return i end
  end
  return phase == "decide" and #rules.phases + 1 or nil
end

---Whether the word occurs in the premise, at any depth.
---@param premise? Premise|false
---@param word string
---@param of? string anything if not given
---@return Premise?
function premises.find(premise, word, of)
  if not premise then return nil end
  if premise.word == word and (not of or premise.of == of) then return premise end
  for _, part in ipairs(premise) do
    local found = premises.find(part, word, of)
    if found then return found end
  end
end

---Whether the step cannot do without this word, for a replica that has the proposal and the votes of earlier phases.
---@param rules Rules
---@param step string
---@param word string
---@param of? string
---@return boolean
function premises.needs(rules, step, word, of)
  local function is_needed(premise)
    if premise.word ~= "any" and premise.word ~= "all" then return premises.find(premise, word, of) ~= nil end
    local is_named, has_other_way = false, false
    for _, part in ipairs(premise) do
      local rank = premises.rank(rules, part.of)
      local is_earlier = rank and rank < (premises.rank(rules, of) or 0)
      if is_needed(part) then
        is_named = true
      elseif is_earlier or not part.of then
        has_other_way = true
      end
    end
    return is_named and (premise.word == "all" or not has_other_way)
  end
  return rules[step] and is_needed(rules[step]) or false
end

---The first step after a phase that needs a quorum of its votes.
---@param rules Rules
---@param phase string
---@return string? step a phase, or "decide"
function premises.step_after(rules, phase)
  for rank = premises.rank(rules, phase) + 1, #rules.phases + 1 do
    local step = rules.phases[rank] or "decide"
    if premises.needs(rules, step, "quorum", phase) or premises.needs(rules, step, "carried", phase) then
      return step
    end
  end
end

---Whether a block only names its parent, so that each replica must have counted the votes for that itself.
---@param rules Rules
---@return boolean
function premises.names_parents(rules) return premises.find(rules[rules.phases[1]], "extends") ~= nil end

---Whether a rule such as `lazy` or `exclusive` lists the step.
---@param list? string[]|false
---@param step string
---@return boolean
function premises.is_listed(list, step) return lists.has(list or {}, step) end

---Whether a replica needs a quorum of the phase's votes for something.
---@param rules Rules
---@param phase string
---@return boolean
---@return string? step nil where votes usually go to a collector, whose step is the certificate
function premises.is_counted(rules, phase)
  local step = premises.step_after(rules, phase)
  if not rules.blocks or premises.names_parents(rules) then return step ~= nil, step end
  return (step or premises.find(rules[rules.phases[1]], "carried", phase)) ~= nil
end

---Whether a quorum of view changes is one of the grounds for entering a view.
---@param rules Rules
---@return boolean
function premises.counts_view_changes(rules)
  local found = premises.find(rules.enter, "quorum", "view_change")
    or premises.find(rules.enter, "carried", "view_change")
  return found ~= nil
end

---Whether every view begins so. In a chain most views do not, and the probe `timeouts` asks about the others.
---@param rules Rules
---@return boolean
function premises.has_view_changes(rules) return not rules.blocks and premises.counts_view_changes(rules) end

return premises
