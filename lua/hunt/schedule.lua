-- The frame of schedules: makes an attack of `schedule "name" { FAULT, … }`.
-- reference/manual/catalogue/strategies.md describes the format.
--
-- A schedule with `draw` is a run of `turncoat hunt`. At its end, every schedule hands over a table (proxy/hunt/schedule_search.c).

local new_random = schedule.use "random"

local FAULTS_MAX = 24
local LASTS_MAX, OUTAGE_MAX = 3600, 86400 -- seconds
local PHASES = { before = 1, during = 0.1, after = 0.1 } -- seconds; the last two are lengthened as needed
local RECOVERED = 2 -- decisions that follow the last fault
local KEYS = { "summary", "source", "tags", "verdict", "expect", "phases" } -- shared with attacks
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
  for _, key in ipairs { "count", "slots", "seed", "decisions" } do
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
    if verdict then f._acted, f._left = true, f._left and f._left - 1 end
    return verdict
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
local function prolong(c, run)
  local needed, ends = math.max(run.least, run.recovered), c.now
  for _, f in ipairs(run.faults) do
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

local function count_decisions(c, run)
  trigger(c, run, function(event, since) return type(event) == "number" and run.decisions >= since + event end)
  return prolong(c, run)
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
  if run.survey and not verdict then schedule.use "sweep".see(c, run.survey, m) end
  return verdict
end

local function start_run(c, where, declared)
  local run = { faults = {}, n = c.n, decisions = 0, recovered = 0, least = declared.decisions or 0,
                is_dag = c.judged.dag ~= nil, batch_ends = 0, is_flooding = c.gossips and not c.tracks_peers }
  for i, f in ipairs(declared) do
    local mistake = find_mistake(f, c.n)
    if mistake and not declared.draw then error(("%s: fault %d: %s"):format(where, i, mistake), 0) end
    if not mistake then table.insert(run.faults, f) end
  end
  if declared.draw then
    run.faults, run.limits, run.survey = schedule.use "strategies"(c, declared.draw, run.faults)
  end
  for i, f in ipairs(run.faults) do
    f._number, f._kind, f._state, f._random = i, find_kind(f[1]), "waiting", new_random(f.seed or 0)
    f._handler, f._sees_copies = make_handler(c, run, f), run.is_flooding
    run.has_message_events = run.has_message_events or type(f.at) == "table" or type(f.ends) == "table"
  end
  count_decisions(c, run)
  return run
end

---@return { faults: table[], effective: table[], limits: table<string, Limit>, sent: SentType[]?, unlisted: integer? } data encoded
local function collect_data(c, run)
  local data = { faults = run.faults, effective = {} }
  for _, f in ipairs(run.faults) do
    if f._acted then table.insert(data.effective, f) end
  end
  if run.survey then data.sent, data.unlisted = schedule.use "sweep".list(c, run.survey) end
  data = schedule.use "data"(data)
  data.limits = run.limits
  return data
end

local function describe_faults(run)
  local lines, write = { "faults of the schedule:" }, schedule.use "text"
  for _, f in ipairs(run.faults) do table.insert(lines, write(f) .. (f._acted and "," or ", -- no effect")) end
  return table.concat(lines, "\n")
end

local function report_faults(c, run, is_drawn)
  for _, f in ipairs(run.faults) do
    if f._random.state == f.seed then f.seed = nil end -- nothing was drawn from it
  end
  c:report("schedule", collect_data(c, run), is_drawn and "the faults of the schedule were drawn" or describe_faults(run))
end

---Adds what turncoat must know of the faults before it starts the cluster. A drawn run does without what the cluster does not allow.
local function declare_faults(made, declared)
  local faults, actions, oracles, late = table.move(declared, 1, #declared, 1, {}), {}, {}, {}
  faults[#faults + 1] = declared.draw and schedule.use "operations".foresee(declared.draw)
  for i, f in ipairs(faults) do
    local kind = type(f) == "table" and type(f[1]) == "string" and find_kind(f[1]) or {}
    for _, action in ipairs(kind.actions or {}) do table.insert(actions, declared.draw and action .. "?" or action) end
    if kind.oracle and not has(oracles, kind.oracle .. "?") then table.insert(oracles, kind.oracle .. "?") end
    if kind.is_incident and f.how == "snapshot" and not declared.draw then table.insert(actions, "snapshot") end
    if kind.is_incident and f.late and (not declared.draw or i > #declared) then table.insert(late, f) end
  end
  made.require = oracles
  function made.processes() return actions end
  function made.late(_, n)
    local nodes = {}
    for i, f in ipairs(late) do nodes[i] = f.node or n - 1 end
    return nodes
  end
end

---@param name string
---@param declared table as its file has it
---@param where string file and line of the declaration
---@return table attack
return function(name, declared, where)
  local run
  local known = { draw = true, decisions = true }
  local made = {
    kinds      = "all",
    phases     = {},
    expect     = { safety = true, liveness = true },
    on_start   = function(c) run = start_run(c, where, declared) end,
    on_message = function(c, m) return handle_message(c, run, m) end,
    on_end     = function(c) report_faults(c, run, declared.draw ~= nil) end,
    on_decide  = function(c, e)
      if c:is_traitor(e.node) or not e.first and e.sequence <= (run.sequence or e.sequence) then return end
      run.sequence = e.sequence
      if run.is_dag and c.now < run.batch_ends then return end -- a DAG orders many units at once
      run.decisions, run.batch_ends = run.decisions + 1, c.now + c.pace / 4
      if not count_decisions(c, run) then c:finish() end
    end,
  }
  for _, key in ipairs(KEYS) do
    known[key], made[key] = true, declared[key] or made[key]
  end
  for phase, seconds in pairs(type(made.phases) == "table" and PHASES or {}) do made.phases[phase] = made.phases[phase] or seconds end
  if not is_within(declared.decisions, 0, math.huge) then error(where .. ": decisions: expected a number", 0) end
  if #declared > FAULTS_MAX then error(("%s: expected at most %d faults, found %d"):format(where, FAULTS_MAX, #declared), 0) end
  for key, f in pairs(declared) do
    local is_fault = math.type(key) == "integer" and not declared.draw
    local mistake = is_fault and find_mistake(f, 128)
    if mistake then error(("%s: fault %d: %s"):format(where, key, mistake), 0) end
    if type(key) == "string" and not known[key] then error(("%s: unknown key '%s' in a schedule"):format(where, key), 0) end
  end
  declare_faults(made, declared)
  return attack(name)(made)
end
