-- Turns what correct replicas did against the final description into questions. The description stays as it is. A
-- weaker line is only offered, and the owner decides whether to write it.
local conflicts, facts, families = require "init.conflicts", require "init.facts", require "init.families"
local lists, runs = require "lists", require "init.runs"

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
local TIMER_MAX = 15 -- seconds; with a longer one, the experiment `silent` may end too early
local VOTES_ON = "If a replica goes on voting after its view change, also add leaves = false, complains = true"
local ADVICE = { -- by the entry that is most likely wrong
  says = "correct the roles and fields in `says`",
  sign = "correct `sign` or the keys",
  decided = "correct `decided`. If decisions from a peer have another log line, it must read that line too",
}

local function describe_finding(finding)
  local where = finding.run.name == "watch" and "In a run without faults" or "In the run `%s`"
  return ("%s, %s"):format(where:format(finding.run.name), finding.text:match("^[^;]*"))
end

local function is_about_quorum(model, rule)
  local phases = families.list_stated_phases(model) or lists.map(model.votes or {}, "phase")
  return rule == "decide" or rule == "enter" or (rule ~= phases[1] and lists.set(phases)[rule])
end

-- The owner's line may have any form, so init names only the entries for it.
local function offer_rules(model, changes)
  if model.rules then return "write rules = " .. families.write(model.rules, changes) end
  local entries = lists.map(lists.keys(changes), function(key) return key .. " = " .. changes[key] end)
  return "give your `rules` the entries " .. table.concat(entries, ", ")
end

-- One question covers all broken rules, since one line answers it.
local function ask_about_rules(model, findings)
  local changes, rules = {}, lists.map(findings, "rule")
  local preset = (model.rules or families.get_stated(model) or {}).preset
  for _, rule in ipairs(rules) do
    local has_variants = findings[1].run.name ~= "watch" or preset == "hotstuff" -- the others need a fault
    local variant = has_variants and (VARIANTS[preset] or {})[rule]
    lists.assign(changes, variant or { [rule == "leader" and "propose" or rule] = "false" })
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
      .. "If your protocol allows this, "
      .. offer_rules(model, changes),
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
  local remedy = model.steps and "Let your adapter's view change carry a prepare_certificate"
    or "Describe the report with `carries`, as the manual's protocol.md shows"
  local names, variants = table.concat(lists.map(changes, "name"), ", "), VARIANTS[model.rules.preset] or {}
  local weaker = offer_rules(model, variants.reports or { reports = "false", adopts = "false" })
  conflicts.add(model, {
    summary = "no view change was seen to report a prepared value",
    evidence = (
      families.hides_prepared(model) and "A value was prepared when the view changed, but the type %s did not grow"
      or "No field of the type %s was recognised as a proposal or a certificate"
    ):format(names),
    question = "Is this a bug of your program, or where does a view change report what was prepared?",
    answer = ("%s. If your protocol has none, %s. %s"):format(remedy, weaker, VOTES_ON),
    needs_code = true,
  })
end

local function ask_about_crash(model, findings)
  local finding = lists.find(findings, function(finding) return finding.oracle == "crashes" end)
  local deaf = model.has_caught_up == false and lists.find(model.runs, function(run) return run.name == "deaf" end)
  local exit = deaf and lists.find(deaf.exits, function(exit) return exit.node < model.n and not exit.asked end)
  if not finding and not exit then return end
  conflicts.add(model, {
    summary = "a replica crashed, although no message was forged",
    evidence = exit and ("In the run `deaf`, replica %d ended by itself"):format(exit.node)
      or describe_finding(finding),
    question = "Why did the replica end?",
    answer = "Run init with --verbose, and read its log in the folder of that run",
  })
end

local function ask_about_loss(setup, model)
  local has_failed = model.has_caught_up == false or setup.catches_up == false
  if not has_failed or model.report.must_catch_up == false then return end
  conflicts.add(model, {
    summary = "a replica did not catch up",
    evidence = "After it had lost messages, it did not report all the decisions that it had missed",
    answer = "If it is a bug, the gate will report it. If your protocol does not promise that, write "
      .. ('loss = "final" into the %s file'):format(model.stock and "cluster" or "protocol"),
  })
end

local function ask_about_halt(setup, model)
  if setup.is_leader_replaced ~= false or not (model.report.changes_views or model.has_rounds) then return end
  local timer = facts.evaluate(model.project.facts.settings.view_timeout)
  if model.n < 4 or type(timer) == "number" and timer > TIMER_MAX then return end
  conflicts.add(model, {
    summary = "the replicas did not replace a silent leader",
    evidence = "In the run `silent`, no other replica proposed",
    question = "Is this a bug of your program, or does its view change take longer?",
    answer = "If it is a bug, the gate will report it. Otherwise state `view_timeout` in the cluster file"
      .. (
        setup.is_load_narrow and ". If only a waiting request starts a timer, let the client send to all replicas" or ""
      ),
  })
end

---Asks if a replica did not catch up, or a silent leader was not replaced. The tests of both stay in the suites.
---@param setup Setup
---@param model Model with a report
function breaches.note_halts(setup, model)
  ask_about_loss(setup, model)
  ask_about_halt(setup, model)
end

---@param model Model
---@param run Run of the attack amnesia
function breaches.ask_about_votes(model, run)
  local finding = lists.find(runs.list_findings { run }, function(finding) return finding.oracle ~= "crashes" end)
  if not finding and run.exit == 0 then return end
  conflicts.add(model, {
    summary = finding and "a restarted replica contradicted its earlier messages"
      or "a restarted replica was not seen to remember its vote",
    evidence = finding and describe_finding(finding) or "The run `amnesia` was inconclusive",
    question = "Do your replicas store their votes, or does a restart count as one of the f faults?",
    answer = "If they must remember their votes, write stores_votes = true into the cluster file, and the gate "
      .. "tests it. If they store only their blocks by design, write stores_votes = false",
  })
end

-- A misfit that is no finding only says that init may have chosen badly, which the owner's entry settles.
local function is_answered(model, key)
  if key == "says" then return facts.has_roles(model.project.facts) end
  return model.project.facts.entries[key] ~= nil
end

---Adds a question to the model for each misfit and finding.
---@param score Score of the final description
function breaches.note(score)
  local model, broken = score.model, {}
  for _, misfit in ipairs(score.misfits) do
    if misfit.key == "rules" then
      table.insert(broken, misfit.finding)
    elseif ADVICE[misfit.key] and (misfit.finding or not is_answered(model, misfit.key)) then
      ask_about_misfit(model, misfit)
    end
  end
  if #broken > 0 then ask_about_rules(model, broken) end
  if model.rules and not lists.set(lists.map(broken, "rule")).reports then ask_about_reports(model) end
  ask_about_crash(model, score.findings)
end

return breaches
