-- Ends a test that does not fit the cluster, or that demands more than the protocol's rules do. The functions whose
-- names begin with `if_` then do not return, and a gate lists the test as not tested.
local premises = require "probes.lib.premises"
local lists = require "lists"

---@class conformance.Applies
local applies = {}

local IMPLIED_WORDS = { carried = "quorum", consecutive = "previous" }

---@param c turncoat.Context
---@param condition boolean?
---@param why string? why the test does not apply otherwise
function applies.if_true(c, condition, why)
  if condition then return end
  c:check("applicable", nil, why)
  c:finish()
  c:await(function() return false end)
end

---Makes the replica a traitor. Where the cluster forbids that, the test applies, but a suite must name it.
---@param c turncoat.Context
---@param node integer
function applies.betray(c, node)
  local is_allowed, why = c:betray(node)
  if not is_allowed then c:check("traitor", nil, why) end
  applies.if_true(c, is_allowed, why)
end

---Returns the protocol's own name for "prepare" or "commit". As in a pattern, these are its first and its last phase.
---@param c turncoat.Context
---@param name string any other name stays as it is
---@return string
function applies.translate(c, name)
  local phases = c.rules.phases
  return name == "prepare" and phases[1] or name == "commit" and phases[#phases] or name
end

applies.has_kind = require("probes.lib.shape").has_kind

---Whether the first replica to take the step needs one of the withheld preconditions to meet this one.
---@param rules Rules
---@param step string
---@param premise Premise
---@param withheld table<string, true>
---@return boolean
local function is_blocked(rules, step, premise, withheld)
  local word = IMPLIED_WORDS[premise.word] or premise.word
  if word == "any" or word == "all" then
    local count = #lists.filter(premise, function(part) return is_blocked(rules, step, part, withheld) end)
    return count >= (word == "any" and #premise or 1)
  end
  if word == "chain" or word == "locked" then return withheld["quorum " .. rules.phases[1]] == true end
  if not premise.of then return false end
  if withheld[word .. " " .. premise.of] then return true end
  -- The remaining ways only let a replica follow others that have taken the step or begun a later view.
  if word == "later" then return premise.of ~= "view_change" and premise.of ~= "anything" end
  local rank = premises.rank(rules, premise.of) or -1
  local counts_votes = premise.word == "quorum" or premise.word == "some"
  return counts_votes and rank >= (premises.rank(rules, step) or 0)
end

---The test applies only if the rule has no alternative, such as a fast path, to what the test withholds.
---@param c turncoat.Context
---@param step string "enter", "prepare", "commit" or "decide"
---@param ... string the preconditions that the test withholds, such as "quorum commit"
function applies.if_needed(c, step, ...)
  local rule, withheld = applies.translate(c, step), {}
  for _, text in ipairs { ... } do
    local word, of = text:match "(%S+) (%S+)"
    withheld[word .. " " .. applies.translate(c, of)] = true
  end
  local why = ("the rule `%s` may be met without the messages that this test withholds"):format(rule)
  applies.if_true(c, c.rules[rule] and is_blocked(c.rules, rule, c.rules[rule], withheld), why)
end

---The test applies only if a commit and a view change exclude each other.
---@param c turncoat.Context
function applies.if_exclusive(c)
  for _, step in ipairs { applies.translate(c, "commit"), "view_change" } do
    applies.if_true(c, premises.is_listed(c.rules.exclusive, step), "the rule `exclusive` does not list " .. step)
  end
end

---The test applies only if first-phase votes of a later view let a replica enter that view.
---@param c turncoat.Context
function applies.if_views_are_skipped(c)
  local enter, found = c.rules.enter, nil
  for _, word in ipairs { "some", "quorum" } do
    found = found or premises.find(enter, word, "anything") or premises.find(enter, word, c.rules.phases[1])
  end
  applies.if_true(c, found ~= nil, "the rule `enter` does not let a replica follow the others into a later round")
end

return applies
