-- Turns what correct replicas did against the final description into questions. The description stays as it is. A
-- weaker line is only offered, and the owner decides whether to write it.
local conflicts, facts, families = require "init.conflicts", require "init.facts", require "init.families"
local lists = require "init.lists"

---@class Breaches
local breaches = {}

-- The forms that a rule has in some correct protocols of a family. Any other rule can only be turned off.
local FOLLOWS = { enter = 'any { quorum "view_change", some "anything" }' }
local LOCKS = { reports = "false", adopts = "false", lock = '"commit"' }
local VARIANTS = {
  pbft = { enter = FOLLOWS, reports = LOCKS, commit = { commit = 'any { quorum "prepare", later "new_view" }' } },
  ibft = { enter = FOLLOWS, reports = LOCKS },
  tendermint = { lock = { unlocks = "true" } },
  hotstuff = { decide = { decide = "chain(2)", lock = "1" }, lock = { lock = "1" } },
}
local ADVICE = { -- by the entry that is most likely wrong
  says = "correct the roles and fields in `says`",
  sign = "correct `sign` or the keys",
  decided = "correct `decided`. If decisions from a peer have another log line, it must read that line too",
}

local function describe_finding(finding)
  local where = finding.run.name == "watch" and "In a run without faults" or "In the experiment `%s`"
  return ("%s, %s"):format(where:format(finding.run.name), finding.text:match("^[^;]*"))
end

local function is_about_quorum(model, rule)
  return rule == "decide" or (rule ~= model.votes[1].phase and lists.set(lists.map(model.votes, "phase"))[rule])
end

-- One question covers all broken rules, since one line answers it.
local function ask_about_rules(model, findings)
  local changes, rules = {}, lists.map(findings, "rule")
  for _, rule in ipairs(rules) do
    local has_variants = findings[1].run.name ~= "watch" or model.rules.preset == "hotstuff" -- the others need a fault
    local variant = has_variants and (VARIANTS[model.rules.preset] or {})[rule]
    for key, text in pairs(variant or { [rule == "leader" and "propose" or rule] = "false" }) do
      changes[key] = text
    end
  end
  local has_quorum = lists.find(rules, function(rule) return is_about_quorum(model, rule) end)
  local remedy = has_quorum and "state `members`, `powers` or `quorum`, or correct `says`" or "check `says`"
  conflicts.add(model, {
    summary = ("a replica broke the rule `%s`, although no message was forged"):format(
      table.concat(rules, "` and the rule `")
    ),
    evidence = table.concat(lists.map(findings, describe_finding), ". "),
    question = has_quorum and "Is this a bug of your program, or does it have other members or another quorum?" or nil,
    answer = ("If it is a bug, fix your program. Otherwise %s. "):format(remedy)
      .. "If your protocol allows the step, write rules = "
      .. families.write(model.rules, changes),
    needs_code = true,
  })
end

local function ask_about_misfit(model, misfit)
  local finding = misfit.finding
  conflicts.add(model, {
    summary = finding and ("the cluster violated %s, although no message was forged"):format(finding.oracle)
      or ("`%s` does not fit a run of correct replicas"):format(misfit.key),
    evidence = finding and describe_finding(finding) or misfit.text,
    question = ("Is this a bug of your program, or is `%s` wrong?"):format(misfit.key),
    answer = "If it is a bug, fix your program. Otherwise " .. ADVICE[misfit.key],
    needs_code = misfit.key ~= "decided",
  })
end

-- With the rule `reports`, each view change whose report cannot be read leaves the verdict open.
local function ask_about_reports(model)
  local changes = lists.filter(model.rows, function(row) return row.kind == "view_change" end)
  local is_read = lists.find(changes, function(row) return row.carries[1] or (row.stated or {}).carries end)
  if is_read or not families.evaluate(model.rules).reports then return end
  local names, variants = table.concat(lists.map(changes, "name"), ", "), VARIANTS[model.rules.preset] or {}
  conflicts.add(model, {
    summary = "no view change was seen to report a prepared value",
    evidence = (
      families.hides_prepared(model) and "A value was prepared when the view changed, but the type %s did not grow"
      or "No field of the type %s was recognised as a proposal or a certificate"
    ):format(names),
    question = "Is this a bug of your program, or where does a view change report what was prepared?",
    answer = "Describe the report with `carries`, as the manual's coverage.md shows. If your protocol has none, write "
      .. "rules = "
      .. families.write(model.rules, variants.reports or { reports = "false", adopts = "false" }),
    needs_code = true,
  })
end

local function ask_about_loss(model)
  if model.has_caught_up ~= false or model.project.facts.entries.loss then return end
  local deaf = lists.find(model.runs, function(run) return run.name == "deaf" end)
  local crash = deaf and lists.find(deaf.exits, function(exit) return exit.node < model.n and not exit.asked end)
  if crash then
    return conflicts.add(model, {
      summary = "a replica crashed, although messages were only lost",
      evidence = ("In the experiment `deaf`, replica %d ended by itself"):format(crash.node),
      question = "Why did the replica end?",
      answer = "Run init with --verbose, and read its log in the folder of that experiment",
    })
  end
  local transfers = lists.filter(model.rows, "is_remedy")
  if #transfers == 0 then return end
  conflicts.add(model, {
    summary = "a replica that had lost messages did not report the decisions that it had missed",
    evidence = "In the experiment `deaf`, a replica did not report the decisions that it had missed. "
      .. "The types for catching up seem to be "
      .. table.concat(lists.map(transfers, "name"), ", "),
    answer = 'If your protocol does not promise that, write loss = "final"',
  })
end

-- The owner has answered the question by stating the entry.
local function is_answered(model, key)
  if key == "says" then return facts.has_roles(model.project.facts) end
  return model.project.facts.entries[key] ~= nil
end

---Adds a question or a possible bug to the model for each misfit and finding.
---@param score Score of the final description
function breaches.note(score)
  local model, broken, is_asked = score.model, {}, {}
  for _, misfit in ipairs(score.misfits) do
    if misfit.key == "rules" and model.rules then
      broken[#broken + 1], is_asked[misfit.finding] = misfit.finding, true
    elseif ADVICE[misfit.key] and not is_answered(model, misfit.key) then
      is_asked[misfit.finding or misfit] = true
      ask_about_misfit(model, misfit)
    end
  end
  for _, finding in ipairs(lists.filter(score.findings, function(finding) return not is_asked[finding] end)) do
    table.insert(model.doubts, {
      basis = "possible bug",
      summary = ("the cluster violated %s, although no message was forged"):format(finding.oracle),
      evidence = describe_finding(finding),
    })
  end
  if #broken > 0 then ask_about_rules(model, broken) end
  if model.rules and not lists.set(lists.map(broken, "rule")).reports then ask_about_reports(model) end
  ask_about_loss(model)
end

return breaches
