-- The frame of schedules: makes an attack of `schedule "name" { FAULT, … }`.
-- reference/manual/catalogue/strategies.md describes the format.
--
-- { "heal" } parts a schedule: the attack ends there, and begins again with the next part once the cluster has
-- recovered. A schedule with `draw` is a life of `turncoat hunt`, whose parts life.lua draws. form.lua checks a
-- schedule, and course.lua performs each part.

local lists = require "lists"

local course, form = schedule.use "course", schedule.use "form"

local PHASES = { before = 1, during = 0.1, after = 0.1 } -- seconds; the last two are lengthened as needed

---The parts of a written schedule, a life (life.lua) or a survey (survey.lua). Only the last two have methods.
---@class Plan
---@field parts table[][] the lists of faults; of a life, those that were drawn so far
---@field begin_part? fun(self: Plan, c: table)
---@field see? fun(self: Plan, c: table, m: Message) gets the messages that no fault affects
---@field end_part? fun(self: Plan, c: table, handed: table): table<string, Limit>? adds to what the part hands over

---@return Plan
local function begin_plan(c, where, declared)
  form.check_faults(where, declared, c.n, c)
  if not declared.draw then return { parts = form.split_parts(declared) } end
  return schedule.use(declared.draw.runs and "life" or "survey").begin(c, declared.draw)
end

local function describe_fault(f)
  return "\n" .. schedule.use "text".write(f) .. (f.state.has_acted and "," or ", -- no effect")
end

---Hands over the `faults` of a part, and the `effective` ones, to proxy/runner/sources/draws/lives.c.
local function report_part(c, plan, faults)
  local handed = { faults = faults, effective = lists.filter(faults, function(f) return f.state.has_acted end) }
  local limits = plan.end_part and plan:end_part(c, handed)
  local data = schedule.use "text".encode(handed)
  data.limits = limits
  if plan.end_part then return c:report("schedule", data, "the faults of the schedule were drawn") end
  c:report("schedule", data, "faults of the schedule:" .. table.concat(lists.map(faults, describe_fault)))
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
  local at, run, plan = 0, nil, nil
  local made = {
    kinds = "all",
    phases = {},
    expect = { safety = true, liveness = true },
    on_start = function(c)
      at, plan = at + 1, plan or begin_plan(c, where, declared)
      if plan.begin_part then plan:begin_part(c) end
      run = course.begin(c, declared, plan.parts[at], plan.see ~= nil)
    end,
    on_message = function(c, m)
      local verdict = course.handle_message(c, run, m)
      if plan.see and not verdict then plan:see(c, m) end
      return verdict
    end,
    on_end = function(c)
      course.finish(c, run)
      report_part(c, plan, run.faults)
      if plan.parts[at + 1] then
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
