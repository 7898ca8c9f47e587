-- The frame of schedules: makes an attack of `schedule "name" { FAULT, … }`.
-- reference/manual/catalogue/strategies.md describes the format.
--
-- { "heal" } parts a schedule: the attack ends there, and begins again with the next part once the cluster has recovered. A schedule
-- with `draw` is a life of `turncoat hunt`, whose parts life.lua draws. At its end, each part hands over a table
-- (proxy/commands/hunt/schedule_runs.c).

local new_random = schedule.use "random"

local FAULTS_MAX, PARTS_MAX = 24, 32 -- of a part; of a schedule
local LASTS_MAX, OUTAGE_MAX = 3600, 86400 -- seconds
local PHASES = { before = 1, during = 0.1, after = 0.1 } -- seconds; the last two are lengthened as needed
local RECOVERED = 2 -- decisions that follow the last fault
local IDLE_MIN, IDLE_MAX = 4, 8 -- decisions without a message for it, after which a fault of a brief schedule ends; n if that fits
local KEYS = { "summary", "source", "tags", "verdict", "expect", "phases", "pace", "brief" } -- shared with attacks
local FILTERS = { "kind", "phase", "type", "from", "to" }
local NODE_KEYS = { "node", "from", "to", "except" }
local MESSAGE_KINDS = { request = true, propose = true, vote = true, certificate = true, new_view = true, view_change = true,
                        checkpoint = true, reply = true, sync = true, other = true }
local TIME_KEYS = { "share", "count", "slots", "seed", "at", "wait", "lasts", "ends" }

local function find_kind(name)
  return schedule.use "faults"[name] or schedule.use "lies"[name] or schedule.use "incidents"[name]
end

local function as_list(value)
  return type(value) == "table" and value or { value }
end

-- ---- checking ----

local function list_keys(set)
  local keys = {}
  for key in pairs(set) do table.insert(keys, key) end
  return table.concat(keys, ", ")
end

local function is_nodes(value, n, has_clients)
  for _, id in ipairs(as_list(value)) do
    local is_number = math.type(id) == "integer" and id >= 0 and (id < n or has_clients and id >= 128 and id < 256)
    if not is_number and id ~= "leader" and id ~= "next" then return false end
  end
  return value ~= nil
end

local function is_within(value, low, high)
  return value == nil or type(value) == "number" and value >= low and value <= high
end

local function make_key_set(...)
  local set = {}
  for _, keys in ipairs { ... } do
    for key, name in pairs(keys) do set[type(key) == "string" and key or name] = true end
  end
  return set
end

---What is wrong with a fault or an event as a choice of messages; nil if nothing is.
local function find_filter_mistake(filter, known, n)
  for key in pairs(filter) do
    if key ~= 1 and not known[key] then return ("unknown key '%s'; expected %s"):format(key, list_keys(known)) end
  end
  for _, kind in ipairs(as_list(filter.kind)) do
    if not MESSAGE_KINDS[kind] then return ("kind: expected %s, found %s"):format(list_keys(MESSAGE_KINDS), kind) end
  end
  for _, key in ipairs(NODE_KEYS) do
    if filter[key] ~= nil and not is_nodes(filter[key], n, key ~= "node") then
      return key .. ": expected replicas of this cluster, \"leader\" or \"next\""
    end
  end
  for _, key in ipairs { "count", "slots", "seed", "decisions", "truth" } do
    if filter[key] ~= nil and math.type(filter[key]) ~= "integer" then return key .. ": expected a whole number" end
  end
end

local function find_event_mistake(event, n)
  if type(event) == "table" then return find_filter_mistake(event, make_key_set(FILTERS, { "decisions" }), n) end
  if event == nil or event == "restart" or math.type(event) == "integer" then return nil end
  return "at, ends: expected a number of decisions, \"restart\" or { kind = … }"
end

---What is wrong with a fault in a cluster of n replicas; nil if nothing is.
local function find_mistake(f, n)
  local kind = type(f) == "table" and type(f[1]) == "string" and find_kind(f[1])
  if not kind then return "expected { KIND, … } with one of the kinds " .. list_keys(schedule.use "draft".kinds) end
  local known = make_key_set({ "by", "by_signer", kind.words and "how" }, FILTERS, NODE_KEYS, TIME_KEYS, kind.keys or {}, kind.needs or {})
  local mistake = find_filter_mistake(f, known, n)
  for key, wanted in pairs(kind.needs or {}) do
    local is_given = wanted == "nodes" and is_nodes(f[key], n, key ~= "node") or type(f[key]) == wanted
    mistake = mistake or not is_given and "expected " .. key .. " = " .. wanted
  end
  if mistake then return mistake end
  if (kind.lies or f.by) and not (math.type(f.by) == "integer" and is_nodes(f.by, n)) then return "expected the traitor as by = ID" end
  if f.by_signer ~= nil and type(f.by_signer) ~= "boolean" then return "by_signer: expected true or false" end
  if not is_within(f.share, 0, 1) then return "share: expected 0 to 1" end
  if kind.words and f.how ~= nil and not make_key_set(kind.words)[f.how] then return "how: expected " .. table.concat(kind.words, ", ") end
  if f.late and math.type(f.node) ~= "integer" then return "late: expected the number of one replica as node" end
  local is_outage, is_clock = f[1] == "outage", f[1] == "skew" or f[1] == "wrong_time"
  if not is_within(f.wait, 0, LASTS_MAX) or not is_within(f.lasts, 0, is_outage and OUTAGE_MAX or LASTS_MAX)
    or not is_within(f.seconds, is_clock and -LASTS_MAX or 0, LASTS_MAX) then
    return "wait, lasts, seconds: expected 0 to 3600 seconds" .. (is_outage and ", or an outage of at most a day" or "")
  end
  return find_event_mistake(f.at, n) or find_event_mistake(f.ends, n)
end

-- ---- messages and events ----

local function make_set(c, value)
  local set = {}
  for _, element in ipairs(as_list(value)) do
    set[element == "leader" and c:leader() or element == "next" and c:leader(c.view + 1) or element] = true
  end
  return set
end

local function has(value, wanted)
  if type(value) ~= "table" then return value == wanted end
  for _, element in ipairs(value) do
    if element == wanted then return true end
  end
  return false
end

local function is_event_message(run, event, m)
  if type(event) ~= "table" or run.decisions < (event.decisions or 0) or m.from >= run.n then return false end
  if event.from and run.is_flooding and m.decoded and m.origin == "relayed" then return false end
  for _, key in ipairs(FILTERS) do
    if event[key] ~= nil and not has(event[key], m[key]) then return false end
  end
  return true
end

-- Whether the message is one of the first `slots` sequence numbers that the fault meets.
local function is_in_slots(f, m)
  local slot = m:has("sequence") and m.sequence or m:has("view") and m.view or 0
  f._slot = f._slot or slot
  f._is_spent = slot >= f._slot + f.slots
  return slot >= f._slot and not f._is_spent
end

local function is_affected(run, f, m)
  local from, to = m.from, m.to
  if f._kind.clients then return from >= run.n end
  if f.by and from ~= f.by or f._from and not f._from[from] or f._to and not f._to[to] then return false end
  if from >= run.n and not f._from or to >= run.n and not f._to then return false end
  if f._except and f._except[to] or f._node and not (f._node[from] or f._node[to]) then return false end
  if f.kind and not has(f.kind, m.kind) or f.phase and not has(f.phase, m.phase) or f.type and not has(f.type, m.type) then return false end
  return (not f.slots or is_in_slots(f, m)) and (not f.share or f._random:chance(f.share))
end

local function make_handler(c, run, f)
  local function apply(c, m)
    local verdict = is_affected(run, f, m) and f._kind.message(c, f, m) or nil
    if verdict then f._acted, f._left, f._busy = true, f._left and f._left - 1, run.decisions end
    return verdict ~= true and verdict or nil
  end
  return f.by_signer and c.gossips and by_signer(apply) or apply
end

local function release_copies(c, run)
  for _, f in ipairs(run.faults) do
    if f.by_signer and f._state == "active" then return end
  end
  c:release("relayed copies")
end

-- ---- the course of a fault: waiting for its event, due, active, over ----

-- The attack lasts while a fault is timed, and while decisions that are still to come can be expected. In a longer standstill the
-- oracles keep it up, with its lasting faults, until the cluster decides or their bound is over. Returns whether it must last.
-- A brief schedule leaves the recovery from its last fault to the phase after the attack.
local function prolong(c, run)
  local needed, ends = math.max(run.least, run.is_brief and 0 or run.recovered), c.now
  for _, f in ipairs(run.faults) do
    if f._state ~= "over" then needed = math.max(needed, run.recovered) end
    if f._due then ends = math.max(ends, f._due) end
    local at = f._state == "waiting" and f.at
    if at and at ~= "restart" then needed = math.max(needed, type(at) == "table" and (at.decisions or 0) + 1 or at) end
  end
  if run.decisions < needed then ends = math.max(ends, c.now + math.max(c.view_timeout, 4 * c.pace)) end
  c:prolong(math.min(ends - c.now, 3600))
  return ends > c.now
end

local trigger

local function end_fault(c, run, f)
  if f._state ~= "active" then return end
  f._state, f._due = "over", nil
  if f._kind.finish then f._kind.finish(c, f) end
  if f.by_signer then c:after(0, function(c) release_copies(c, run) end) end -- the current message may still be put on hold
  if f._acted then run.recovered = run.decisions + RECOVERED end
  if f._kind.restarts then trigger(c, run, function(event) return event == "restart" end) end
  prolong(c, run)
end

local function begin_fault(c, run, f)
  if f._state ~= "due" then return end
  f._state, f._due = "over", nil
  if f.by and not c:is_traitor(f.by) and not c:betray(f.by) then return end
  f._state, f._due, f._left, f._begun = "active", f.lasts and c.now + f.lasts, f.count, run.decisions
  for _, key in ipairs(NODE_KEYS) do f["_" .. key] = f[key] and make_set(c, f[key]) end
  if f._kind.begin then f._kind.begin(c, f) end
  if f.lasts then c:after(f.lasts, function(c) end_fault(c, run, f) end) end
  run.recovered = run.decisions + RECOVERED
  prolong(c, run)
end

-- Ends the active faults, and then begins the waiting ones, whose event has come. `has_come` gets the event, and the decisions
-- before the time from which it is counted.
function trigger(c, run, has_come)
  for _, f in ipairs(run.faults) do
    if f._state == "active" and f.ends and has_come(f.ends, f._begun) then end_fault(c, run, f) end
  end
  for _, f in ipairs(run.faults) do
    if f._state == "waiting" and has_come(f.at or 0, 0) then
      f._state, f._due = "due", f.wait and c.now + f.wait
      if f.wait then c:after(f.wait, function(c) begin_fault(c, run, f) end) else begin_fault(c, run, f) end
      prolong(c, run)
    end
  end
end

local function end_idle_faults(c, run)
  for _, f in ipairs(run.faults) do
    local may_end = f._state == "active" and f.lasts and f._kind.message and not f._kind.clients
    if may_end and run.decisions >= (f._busy or f._begun) + math.min(math.max(c.n, IDLE_MIN), IDLE_MAX) then end_fault(c, run, f) end
  end
end

local function count_decisions(c, run)
  if run.is_brief then end_idle_faults(c, run) end
  trigger(c, run, function(event, since) return type(event) == "number" and run.decisions >= since + event end)
  return prolong(c, run)
end

-- A flood lasts until the oracle growth has seen enough of it.
local function is_flooded(run)
  for _, f in ipairs(run.faults) do
    if f._kind.oracle == "growth" and f._state == "active" and f._acted then return true end
  end
  return false
end

local function handle_message(c, run, m)
  if run.has_message_events then trigger(c, run, function(event) return is_event_message(run, event, m) end) end
  local verdict
  for _, f in ipairs(run.faults) do
    local kind = f._kind
    if kind.see and f._state ~= "over" then kind.see(c, f, m) end
    if not verdict and f._state == "active" and kind.message then
      verdict = f._handler(c, m)
      if f._is_spent or f._left == 0 then end_fault(c, run, f) end
    end
  end
  if run.survey and not verdict then schedule.use "survey".see(c, run.survey, m) end
  return verdict
end

-- ---- the parts ----

---@class Course the parts of a schedule, or of a life, while they are performed
---@field parts table[][] the lists of faults; of a life, those that were drawn so far
---@field at integer the present one
---@field life Life?
---@field draft Draft? of the latest run of a life
---@field limits table<string, Limit>? of a survey
---@field survey table?

local function is_heal(f)
  return type(f) == "table" and f[1] == "heal" and next(f, 1) == nil
end

local function split_parts(declared)
  local parts = { {} }
  for _, f in ipairs(declared) do
    if is_heal(f) then table.insert(parts, {}) else table.insert(parts[#parts], f) end
  end
  return parts
end

---Leaves out the faults of a corpus that are mistaken for this cluster.
local function check_parents(c, runs)
  for _, offered in ipairs(runs) do
    local faults = {}
    for _, f in ipairs(offered.parent or {}) do faults[#faults + 1] = not find_mistake(f, c.n) and f or nil end
    offered.parent = faults
  end
end

---@return Course
local function begin_course(c, where, declared)
  local course, draw = { parts = split_parts(declared), at = 0 }, declared.draw
  for i, f in ipairs(declared) do
    local mistake = not is_heal(f) and find_mistake(f, c.n)
    if mistake then error(("%s: fault %d: %s"):format(where, i, mistake), 0) end
  end
  if draw and draw.runs then
    check_parents(c, draw.runs)
    course.life, course.draft = schedule.use "life".begin(c, draw)
    course.parts[1] = course.draft.faults
  elseif draw then
    course.survey, course.limits = schedule.use "strategies".survey(c, draw)
    course.parts[1] = course.survey.faults
  end
  return course
end

local function start_run(c, declared, course)
  course.at = course.at + 1
  if course.life then course.life:note_leaders(c) end
  local run = { faults = course.parts[course.at], n = c.n, decisions = 0, recovered = 0, least = declared.decisions or 0,
                is_brief = declared.brief and not course.survey, is_dag = c.judged.dag ~= nil, batch_ends = 0,
                survey = course.survey, is_flooding = c.gossips and not c.tracks_peers }
  for i, f in ipairs(run.faults) do
    f._number, f._kind, f._state, f._random = i, find_kind(f[1]), "waiting", new_random(f.seed or 0)
    f._handler, f._sees_copies = make_handler(c, run, f), run.is_flooding
    run.has_message_events = run.has_message_events or type(f.at) == "table" or type(f.ends) == "table"
  end
  count_decisions(c, run)
  return run
end

---@class Handed
---@field faults table[]
---@field effective table[]
---@field adapted table[]? the effective ones for a fresh cluster
---@field pairs integer[]? see pairs.lua
---@field next integer? the place of the life's next run in the offer
---@field limits table<string, Limit>? this and the rest: of a survey
---@field sent SentType[]?
---@field unlisted integer?
---@field pairs_of integer?

---Draws the next run of a life, too.
---@return Handed data encoded
local function collect_data(c, run, course)
  local data = { faults = run.faults, effective = {} }
  for _, f in ipairs(run.faults) do
    if f._acted then table.insert(data.effective, f) end
  end
  if course.survey then
    data.sent, data.unlisted = schedule.use "survey".list(c, course.survey)
    data.pairs_of = course.survey.pairs_of
  elseif course.life then
    data.pairs = schedule.use "pairs".identify(schedule.use "pairs".list(course.draft), data.effective)
    data.adapted = course.at > 1 and course.life:adapt(data.effective) or nil
    course.draft, data.next = course.life:go_on(c)
    course.parts[course.at + 1] = course.draft and course.draft.faults
  end
  data = schedule.use "data"(data)
  data.limits = course.limits
  return data
end

local function describe_faults(run)
  local lines, write = { "faults of the schedule:" }, schedule.use "text"
  for _, f in ipairs(run.faults) do table.insert(lines, write(f) .. (f._acted and "," or ", -- no effect")) end
  return table.concat(lines, "\n")
end

local function end_run(c, run, course)
  for _, f in ipairs(run.faults) do
    local is_choosing = f._chooser and not f.field -- with another seed, it might find a change to make
    if f._random.state == f.seed and not is_choosing then f.seed = nil end -- nothing was drawn from it
    f._state, f._kept = "over", nil -- its timers may expire in the next part
  end
  local is_drawn = course.life or course.survey
  c:report("schedule", collect_data(c, run, course), is_drawn and "the faults of the schedule were drawn" or describe_faults(run))
  if course.parts[course.at + 1] then c:again() end
end

---Adds what turncoat must know of the faults before it starts the cluster. A drawn run does without what the cluster does not allow.
local function declare_faults(made, declared)
  local first = declared.draw and declared.draw.runs and declared.draw.runs[1]
  local actions, oracles, late = first and schedule.use "life".list_actions(first) or {}, {}, {}
  for _, f in ipairs(first and schedule.use "life".foresee(first) or declared) do
    local kind = type(f) == "table" and type(f[1]) == "string" and find_kind(f[1]) or {}
    for _, action in ipairs(not first and kind.actions or {}) do table.insert(actions, action) end
    if kind.oracle and not has(oracles, kind.oracle .. "?") then table.insert(oracles, kind.oracle .. "?") end
    if kind.is_incident and f.how == "snapshot" and not first then table.insert(actions, "snapshot") end
    if kind.is_incident and f.late and (not first or f.is_foreseen) then table.insert(late, f) end
  end
  made.require = oracles
  function made.processes() return actions end
  function made.late(_, n)
    local nodes = {}
    for i, f in ipairs(late) do nodes[i] = f.node or n - 1 end
    return nodes
  end
end

local function check_parts(where, declared)
  local parts = split_parts(declared)
  if #parts > PARTS_MAX then error(("%s: expected at most %d parts, found %d"):format(where, PARTS_MAX, #parts), 0) end
  for at, part in ipairs(parts) do
    if #part > FAULTS_MAX then error(("%s: expected at most %d faults, found %d"):format(where, FAULTS_MAX, #part), 0) end
    for _, f in ipairs(at > 1 and part or {}) do
      if type(f) == "table" and f.late then error(where .. ": late: expected before the first { \"heal\" }", 0) end
    end
  end
end

---@param name string
---@param declared table as its file has it
---@param where string file and line of the declaration
---@return table attack
return function(name, declared, where)
  local run, course
  local known = { draw = true, decisions = true }
  local made = {
    kinds      = "all",
    phases     = {},
    expect     = { safety = true, liveness = true },
    on_start   = function(c)
      course = course or begin_course(c, where, declared)
      run = start_run(c, declared, course)
    end,
    on_message = function(c, m) return handle_message(c, run, m) end,
    on_end     = function(c) end_run(c, run, course) end,
    on_decide  = function(c, e)
      if run.is_brief and e.first then run.sequence = run.sequence or e.sequence - 1 end -- a traitor may always be the first
      if c:is_traitor(e.node) or not e.first and e.sequence <= (run.sequence or e.sequence) then return end
      run.sequence = e.sequence
      if run.is_dag and c.now < run.batch_ends then return end -- a DAG orders many units at once
      run.decisions, run.batch_ends = run.decisions + 1, c.now + c.pace / 4
      if not count_decisions(c, run) and not (run.is_brief and is_flooded(run)) then c:finish() end
    end,
  }
  for _, key in ipairs(KEYS) do
    known[key], made[key] = true, declared[key] or made[key]
  end
  for phase, seconds in pairs(type(made.phases) == "table" and PHASES or {}) do made.phases[phase] = made.phases[phase] or seconds end
  if not is_within(declared.decisions, 0, math.huge) then error(where .. ": decisions: expected a number", 0) end
  check_parts(where, declared)
  for key, f in pairs(declared) do
    local is_fault = math.type(key) == "integer" and not is_heal(f)
    local mistake = is_fault and find_mistake(f, 128)
    if mistake then error(("%s: fault %d: %s"):format(where, key, mistake), 0) end
    if type(key) == "string" and not known[key] then error(("%s: unknown key '%s' in a schedule"):format(where, key), 0) end
  end
  declare_faults(made, declared)
  return attack(name)(made)
end
