-- Tests the roles of a description on the program, and marks the rows that the tests do not confirm. Nothing is taken
-- out of the description. stages.lua has the experiment, and reference/manual/init.md explains the marks.
local code, conflicts, lists = require "init.code", require "init.conflicts", require "lists"
local presence, runs = require "init.presence", require "init.runs"

---@class Confirmation
local confirmation = {}

local RUNS_MAX = 3 -- a stage may leave the cluster stuck, and the next one then needs a new run
local PATIENCE = 65 -- seconds for the replacement of a leader
local CHANGES = lists.set { "view_change", "new_view" }
local SHOWN = {
  { "votes", "withheld votes held back the next protocol step" },
  { "certificates", "a certificate sufficed alone" },
  { "views", "the view rose with a new leader" },
}

---@class Model
---@field marks table<Row, string[]>? what the tests have not confirmed; nil: they were not made
---@field shows_marks boolean? its rows are written for the owner. Drafts have no marks, so that init sees all findings

---@class RoleDispute what the program has contradicted
---@field item string "role", or a key such as "view"
---@field subject string the type, or the votes of a phase
---@field evidence string
---@field rows Row[] the rows of init that it is about; none: it is about a person's row

---@param setup Setup
---@return number seconds
local function choose_patience(setup)
  if setup.is_leader_replaced then return PATIENCE end
  return 2 * (setup.timer or 0)
end

-- The name under which scripts see the row's messages.
---@param row Row
---@return string
local function name_type(row)
  return tonumber(row.key) and row.message and row.message:match("[^.]*$") or tostring(row.key)
end

---@param row Row
---@return boolean
local function is_certificate(row) return (row.stated and row.stated.made or row.kind) == "certificate" end

---Makes the experiment.
---@param setup Setup
---@param cluster string
---@param certificates string[] the types of those that are sent alone
---@return RoleReport
function confirmation.stage(setup, cluster, certificates)
  local all = { votes = {}, certificates = {}, views = {}, tried = {} } ---@type RoleReport
  for _ = 1, RUNS_MAX do
    local options = lists.join {
      { "--waive", "justification,lock" },
      { "--arg", ("patience=%.3f"):format(choose_patience(setup)) },
      { "--arg", "certificates=" .. table.concat(certificates, ",") },
      { "--arg", "skipped=" .. table.concat(all.tried, " ") },
    }
    local run = runs.make(setup, { { name = "roles", cluster = cluster, further_options = options } })[1]
    local report = run.report.roles ---@type RoleReport?
    all.error = run.error
    if not report then break end
    for _, shown in ipairs(SHOWN) do
      for name, outcome in pairs(report[shown[1]]) do
        all[shown[1]][tostring(name)] = outcome -- host.json turns a numeric type into a number
      end
    end
    all.tried = lists.join { all.tried, report.tried }
    if report.is_done then break end
  end
  return all
end

-- In the standard form, the owner's code states all roles.
---@param model Model
---@return Row[]
local function list_learned(model)
  if not model.proposal or model.steps then return {} end
  return lists.filter(model.rows, function(row) return not row.stated end)
end

---What the experiment and the recorded messages contradict. A replica may ignore a certificate, which only casts doubt
---on a guess of init.
---@param model Model
---@param report RoleReport
---@return RoleDispute[]
function confirmation.list_disputes(model, report)
  local disputes = {}
  local function add(outcomes, item, format, name_row, is_allowed)
    for name, outcome in pairs(outcomes) do
      local rows = lists.filter(list_learned(model), function(row) return name_row(row) == name end)
      local dispute = { item = item, subject = format:format(name), evidence = outcome.contradiction, rows = rows }
      if outcome.contradiction and (rows[1] or not is_allowed) then table.insert(disputes, dispute) end
    end
  end
  add(report.votes, "role", "the %s votes", function(row) return row.kind == "vote" and row.phase end)
  add(report.certificates, "role", "`%s`", name_type, true)
  add(report.views, "view", "`%s`", name_type)
  for _, field in ipairs(model.steps and {} or presence.list_missing(model)) do
    table.insert(disputes, {
      item = field.item,
      subject = ("`%s`"):format(field.top.name),
      evidence = ("the entry reads %s, which none of %d messages has"):format(code.term(field.expression), field.count),
      rows = { not field.top.stated and field.row or nil },
    })
  end
  return disputes
end

---What the experiment has confirmed, as a clause; nil if nothing.
---@param report RoleReport
---@return string?
function confirmation.summarise(report)
  local clauses = lists.map(SHOWN, function(shown)
    local outcomes = report[shown[1]]
    local is_shown = next(outcomes)
      and lists.all(lists.keys(outcomes), function(key) return outcomes[key].is_confirmed end)
    return is_shown and shown[2] or nil
  end)
  return clauses[1] == SHOWN[1][2] and table.concat(clauses, ", ") or nil
end

-- The word for the row's mark if its tests have not confirmed it. Where a silent leader is never replaced, the view
-- never changes, and so a wrong field for it cannot mislead.
---@param setup Setup
---@param report RoleReport
---@param row Row
---@return string?
local function find_untested(setup, report, row)
  local view = report.views[name_type(row)]
  if row.kind == "vote" and not (report.votes[row.phase] or {}).is_confirmed then return "role" end
  if row.kind == "certificate" and not (report.certificates[name_type(row)] or {}).is_confirmed then return "role" end
  if CHANGES[row.kind] and not view then return "role" end
  local may_change = setup.is_leader_replaced or setup.is_overdue.silent
  local has_view = row.view or row.kind == "propose" -- a vote without one has that of its proposal
  if (row.kind == "propose" or row.kind == "vote") and has_view and may_change and not view then return "view" end
  return nil
end

---@param model Model
---@param dispute RoleDispute
local function report_dispute(model, dispute)
  local summary = ("a test contradicts the %s of %s"):format(dispute.item, dispute.subject)
  if #dispute.rows == 0 then
    table.insert(model.doubts, {
      basis = "possible bug",
      summary = ("%s: %s"):format(summary, dispute.evidence),
      evidence = "Your entry counts as it stands. If it is right, your program has a bug",
      is_violation = true,
    })
    return
  end
  conflicts.add(model, {
    summary = summary,
    evidence = dispute.evidence,
    question = ("Is the %s of %s wrong in `says`, or is this a bug of your program?"):format(
      dispute.item,
      dispute.subject
    ),
    answer = "If the entry is right, delete its `unconfirmed`, so that the gate reports the bug. Otherwise correct it",
  })
end

---Tests the roles, and sets `marks` and `tested.roles` of the model.
---@param setup Setup
---@param model Model
function confirmation.test(setup, model)
  local certificates = lists.map(lists.filter(model.rows, is_certificate), name_type)
  local report, marks = confirmation.stage(setup, runs.draft(setup, model), certificates), {}
  local disputes, untested = confirmation.list_disputes(model, report), {}
  local function mark(row, word) marks[row] = lists.distinct(lists.join { marks[row] or {}, { word } }) end
  for _, dispute in ipairs(disputes) do
    report_dispute(model, dispute)
    for _, row in ipairs(dispute.rows) do
      mark(row, dispute.item)
    end
  end
  for _, row in ipairs(list_learned(model)) do
    local word = find_untested(setup, report, row)
    if word and not marks[row] then table.insert(untested, ("the %s of `%s`"):format(word, row.name)) end
    if word then mark(row, word) end
  end
  if #untested > 0 then
    table.insert(model.doubts, {
      basis = report.error and "not known" or "guess",
      summary = "no test has confirmed "
        .. table.concat(untested, ", ")
        .. (report.error and ": " .. report.error or ""),
      evidence = "Findings that rest on such an entry are inconclusive. If it is right, delete its `unconfirmed`",
    })
  end
  local shown = confirmation.summarise(report)
  if shown and #disputes == 0 then model.tested.roles = shown end
  model.marks = marks
end

return confirmation
