-- The frame of schedules: makes an attack of `schedule "name" { FAULT, … }`.
-- reference/manual/catalogue/strategies.md describes the format.
--
-- { "heal" } parts a schedule: the attack ends there, and begins again with the next part once the cluster has
-- recovered. A schedule with `draw` is a life of `turncoat hunt`, whose parts life.lua draws. form.lua checks a
-- schedule, course.lua performs each part, and report.lua hands over what happened in it.

local lists = require "lists"

local course, form = schedule.use "course", schedule.use "form"

local PHASES = { before = 1, during = 0.1, after = 0.1 } -- seconds; the last two are lengthened as needed

---@class Plan the parts of a schedule, or of a life, while they are performed
---@field parts table[][] the lists of faults; of a life, those that were drawn so far
---@field at integer the present one
---@field life Life?
---@field draft Draft? of the latest run of a life
---@field limits table<string, Limit>? of a survey
---@field survey table?

---Leaves out the faults of a corpus that are mistaken for this cluster.
local function check_parents(c, runs)
  for _, offered in ipairs(runs) do
    offered.parent = lists.filter(offered.parent or {}, function(f) return not form.find_mistake(f, c.n) end)
  end
end

---@return Plan
local function begin_plan(c, where, declared)
  local plan, draw = { parts = form.split_parts(declared), at = 0 }, declared.draw
  form.check_faults(where, declared, c.n, c)
  if draw and draw.runs then
    check_parents(c, draw.runs)
    plan.life, plan.draft = schedule.use "life".begin(c, draw)
    plan.parts[1] = plan.draft.faults
  elseif draw then
    plan.survey, plan.limits = schedule.use "strategies".survey(c, draw)
    plan.parts[1] = plan.survey.faults
  end
  return plan
end

---Leaves the run inconclusive if a fault does not fit. It is called after the last part, because an open claim would
---make later parts longer.
local function check_fit(c, declared)
  for number, f in ipairs(declared) do
    local reason = f.state and schedule.use "fit".find_misfit(c, f, form.as_list(declared.signed))
    if reason then
      local name = f.field and ("%s %s"):format(f[1], f.field) or f[1]
      local text = "fault %d (%s) does not fit: %s. Correct the schedule or the protocol file"
      return c:check("faults-fit", nil, text:format(number, name, reason))
    end
  end
end

---Adds what turncoat must know of the faults before it starts the cluster. A drawn run does without what the cluster
---does not allow.
local function declare_faults(made, declared)
  local first = declared.draw and declared.draw.runs and declared.draw.runs[1]
  local actions, late = first and schedule.use "life".list_actions(first) or {}, {}
  for _, f in ipairs(first and schedule.use "life".foresee(first) or declared) do
    local kind = type(f) == "table" and type(f[1]) == "string" and form.find_kind(f[1]) or {}
    for _, action in ipairs(not first and kind.actions or {}) do
      table.insert(actions, action)
    end
    if not first and type(f) == "table" and form.is_crash_point(f.at) then table.insert(actions, "watch_writes") end
    if kind.is_incident and f.how == "snapshot" and not first then table.insert(actions, "snapshot") end
    if kind.is_incident and f.late and (not first or f.is_foreseen) then table.insert(late, f) end
  end
  function made.processes() return actions end
  function made.late(_, n)
    return lists.map(late, function(f) return f.node or n - 1 end)
  end
end

---@param name string
---@param declared table as its file has it
---@param where string file and line of the declaration
---@return table attack
return function(name, declared, where)
  local run, plan
  local made = {
    kinds = "all",
    phases = {},
    expect = { safety = true, liveness = true },
    on_start = function(c)
      plan = plan or begin_plan(c, where, declared)
      plan.at = plan.at + 1
      if plan.life then plan.life:note_leaders(c) end
      run = course.begin(c, declared, plan.parts[plan.at], plan.survey)
    end,
    on_message = function(c, m) return course.handle_message(c, run, m) end,
    on_end = function(c)
      course.finish(c, run)
      schedule.use "report"(c, run, plan)
      if plan.parts[plan.at + 1] then
        c:again()
      elseif run.is_written then
        check_fit(c, declared)
      end
    end,
    on_decide = function(c, e) course.handle_decision(c, run, e) end,
    on_write = function(c, e) course.handle_point(c, run, e) end,
  }
  for _, key in ipairs(form.KEYS) do
    made[key] = declared[key] or made[key]
  end
  for phase, seconds in pairs(type(made.phases) == "table" and PHASES or {}) do
    made.phases[phase] = made.phases[phase] or seconds
  end
  form.check(where, declared)
  declare_faults(made, declared)
  return attack(name)(made)
end
