-- Tests a person's entries about meaning. Each check raises a Contradiction with what the program sent or printed.
local code, facts, lists, misfits = host.use "code", host.use "facts", require "lists", host.use "misfits"
local questions = host.use "questions"
local families = require "init.families"
local stated = {}

local ITEMS = { "sequence", "value", "signer" } -- a view of 0 may be left out of every message

local function show_row(row)
  local message = row and (row.calm[#row.calm] or row.all[1])
  return message and questions.show_message(message)
end

local function list_samples(model, key)
  if key == "decided" then return questions.list_lines(model) end
  if model.proposal then return { show_row(model.proposal), show_row(model.votes[1]) } end
  return lists.map(lists.sample(model.messages or {}, 3), questions.show_message)
end

local function list_row_keys(found, kinds)
  local rows = facts.list_rows(found)
  return lists.map(lists.keys(rows), function(key) return kinds[rows[key].made or ""] and "says." .. key or nil end)
end

---Holds `type` and the fields of the stated rows against the recorded messages.
---@param model Model
function stated.check_fields(model)
  local found = model.project.facts
  if #(model.messages or {}) == 0 then return end
  local function has_type(message) return message.key or code.run(model.typings[1].body, message) end
  if found.values.type and not lists.find(model.messages, has_type) then
    facts.contradict(found, { "type" }, "it names the type of no message, such as these", list_samples(model))
  end
  local steps = list_row_keys(found, { propose = true, vote = true })
  if #model.typings > 0 and not model.typing and (found.values.type or not model.schema) then
    facts.contradict(found, steps, "no message has this type. The replicas sent these", list_samples(model))
  end
  for _, row in ipairs(lists.filter(model.rows, "stated")) do
    local is_step = (row.stated.made == "propose" or row.stated.made == "vote")
      and (found.values.type or not model.schema)
    for _, item in ipairs(is_step and ITEMS or {}) do
      local path = type(row.stated[item]) == "string" and row.stated[item]
      local field = facts.express(path, model.layer and model.layer.name)
      local function has_field(message) return code.evaluate(field .. " ~= nil", message) end
      if
        field
        and not lists.find(row.all, has_field)
        and (item ~= "signer" or #lists.distinct(row.own, "from") > 1)
      then
        local text = ("its %s is the field %s, which none of %d messages has"):format(item, code.quote(path), #row.all)
        facts.contradict(found, { "says." .. row.name }, text, { show_row(row) })
      end
    end
  end
end

local function contradict_misfit(model, misfit)
  local found = model.project.facts
  local steps = list_row_keys(found, { propose = true, vote = true })
  local keys = { misfit.key }
  if misfit.key == "says" then keys = steps end
  if misfit.key == "sign" and facts.has_signing(found) then keys = lists.join { keys, steps } end
  if misfit.rule == "leader" then keys = { "leader", "rules" } end
  local text = misfit.finding
      and "in a run without faults, " .. misfit.text .. ". If the entry is right, your program has a bug"
    or misfit.text
  local additions = misfit.key == "rules" and families.write_additions(model)
  if additions then text = text .. ". The traffic suggests these entries for your rules: " .. additions end
  facts.contradict(found, keys, text, list_samples(model, misfit.key))
end

local function check_leader(score)
  local misled, proposals = misfits.add_up(score.made, "misled"), misfits.add_up(score.made, "proposals")
  local text = ("%d of %d proposals came from another replica"):format(misled, proposals)
  if misled > proposals / 4 then contradict_misfit(score.model, { key = "leader", text = text }) end
end

---The misfits that no other choice of init could mend.
---@param score Score of a run without faults
function stated.check_reading(score)
  local run = score.made[1]
  if run.error and not run.start_ns and next(score.model.project.facts.entries) then
    host.refuse(run.error, run.exit)
  end
  check_leader(score)
  for _, misfit in ipairs(score.misfits) do
    if misfit.is_missing or misfit.key == "sign" then contradict_misfit(score.model, misfit) end
  end
end

---The misfits that remain after all choices were tried.
---@param score Score of a run without faults
function stated.check_findings(score)
  for _, misfit in ipairs(score.misfits) do
    local fits, contradiction = pcall(contradict_misfit, score.model, misfit)
    if not fits and misfit.finding and type(contradiction) == "table" then
      contradiction.model, score.model.report, score.model.is_judged = score.model, score.made[1].report, true
    end
    if not fits then error(contradiction, 0) end
  end
end

---Records what the runs have shown about the stated entries.
---@param score Score of the final description
function stated.confirm(score)
  local model = score.model
  local function confirm(key, name, format)
    local count = misfits.add_up(score.made, name)
    if model.project.facts.values[key] and count > 0 then model.tested[key] = format:format(count) end
  end
  check_leader(score)
  confirm("decided", "decisions", "it read %d decisions")
  confirm("says", "proposals", "it read %d proposals")
  confirm("leader", "proposals", "it was held against %d proposals")
  confirm("sign", "verified", "it verified %d signatures")
  model.tested.rules = model.rules_evidence
end

---@param model Model
---@param run Run of the experiment `second` with the stated function
function stated.check_second(model, run)
  local why = run.error or run.report.why
  local lacks_signing = not model.report.signs and model.proposal and model.proposal.signature
  if run.report.is_accepted then
    model.tested.second = "the second proposal got a vote"
  elseif (why or run.report.is_sent) and not run.is_overdue and not lacks_signing then
    contradict_misfit(model, { key = "second", text = why or "no replica voted for the changed proposal" })
  end
end

return stated
