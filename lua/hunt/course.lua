-- Performs one part of a schedule: begins and ends its faults at their events, and passes messages to them.

local lists = require "lists"
local form, matching, new_random = schedule.use "form", schedule.use "matching", schedule.use "random"

local course = {}

local RECOVERED = 2 -- decisions that follow the last fault
-- A fault of a brief schedule ends after n decisions without a message for it, but within these bounds.
local IDLE_MIN, IDLE_MAX = 4, 8

---@class FaultState how far the fault has come
---@field number integer its place in its part of the schedule
---@field kind table its entry in faults.lua, lies.lua or incidents.lua
---@field stage "waiting"|"due"|"active"|"over"
---@field random Random seeded by the fault's `seed`
---@field sees_copies boolean replicas flood their messages, so the fault also meets relayed copies
---@field fits function? whether a message is one of its own; set it to nil after a change of the fault's keys
---@field handler function? gives the action for a message
---@field stop fun(c: table) ends the fault
---@field announce fun(c: table, subject: integer?) makes the event "scene" happen
---@field is_alone boolean its part has no other fault, apart from the setup
---@field has_acted boolean? it had an effect
---@field refusal string? why a lie of a written schedule could not be made
---@field due number? the time at which it begins or ends, in seconds
---@field left integer? how many messages it may still affect
---@field begun integer? the decisions before it began
---@field busy integer? the decisions before it last affected a message
---@field points integer? the crash points so far that fit its event
---@field first_slot integer? the first sequence number that it met
---@field is_spent boolean? its `slots` have passed
---@field node table<integer, true>? this and the next three: the fault's keys as sets, with the leaders of its
---  beginning
---@field from table<integer, true>?
---@field to table<integer, true>?
---@field except table<integer, true>?

---A fault's own keys are its line in a schedule. So `state` and `memory` are reached through its metatable, and are
---neither printed nor copied with it.
---@class Fault
---@field state FaultState
---@field memory table what the fault's kind keeps between calls, such as messages to send again

---@class PartRun one part of a schedule while it is performed
---@field faults Fault[]
---@field n integer replicas
---@field decisions integer since the part began
---@field least integer the decisions for which it lasts at least
---@field recovered integer the decisions after which the cluster has recovered from the latest fault
---@field sequence integer? of the latest decision
---@field batch_ends number the time until which further units of a DAG count as the same decision
---@field subject integer? of the latest scene
---@field is_brief boolean?
---@field is_written boolean a file lists its faults, and no hunt draws them
---@field is_dag boolean
---@field is_watching boolean a fault waits for a crash point
---@field is_flooding boolean
---@field matchers table<table, function> by event
---@field has_message_events boolean? a fault begins or ends at a message

-- ---- messages and events ----

local function is_event_message(run, event, m)
  local fits = run.matchers[event]
  return fits and run.decisions >= (event.decisions or 0) and fits(m)
end

-- The point belongs to the fault's own replicas, unless the event names others.
local function is_event_point(c, run, f, e)
  local event = f.at
  if run.decisions < (event.decisions or 0) or event.when ~= e.when or (event.call or e.call) ~= e.call then
    return false
  end
  if not matching.make_set(c, run, event.from or f.node or c.replicas)[e.node] then return false end
  if event.file and not e.file:find(event.file, 1, true) then return false end
  f.state.points = (f.state.points or 0) + 1
  return f.state.points >= (event.nth or 1)
end

local function awaits_point(f) return f.state.stage == "waiting" and form.is_crash_point(f.at) end

local function update_watches(c, run)
  local is_needed = lists.any(run.faults, awaits_point)
  for _, id in ipairs(is_needed ~= run.is_watching and c.replicas or {}) do
    c:watch_writes(id, is_needed)
  end
  run.is_watching = is_needed
end

-- Whether the message is one of the first `slots` sequence numbers that the fault meets.
local function is_in_slots(f, m)
  local slot = m:has("sequence") and m.sequence or m:has("view") and m.view or 0
  f.state.first_slot = f.state.first_slot or slot
  f.state.is_spent = slot >= f.state.first_slot + f.slots
  return slot >= f.state.first_slot and not f.state.is_spent
end

local function is_affected(c, run, f, m)
  if f.state.kind.clients then return m.from >= run.n or f.state.kind.clients == "too" end
  f.state.fits = f.state.fits or matching.compile_fault(c, run, f, f.state)
  if not f.state.fits(m) then return false end
  if f.slots and not is_in_slots(f, m) then return false end
  return not f.share or f.state.random:chance(f.share)
end

local function make_handler(c, run, f)
  local function apply(c, m)
    local verdict = is_affected(c, run, f, m) and f.state.kind.message(c, f, m) or nil
    if verdict then
      f.state.has_acted = true
      f.state.left = f.state.left and f.state.left - 1
      f.state.busy = run.decisions
    end
    return verdict ~= true and verdict or nil
  end
  return f.by_signer and c.gossips and by_signer(apply) or apply
end

local function release_copies(c, run)
  local is_held = lists.any(run.faults, function(f) return f.by_signer and f.state.stage == "active" end)
  if not is_held then c:release("relayed copies") end
end

-- ---- the course of a fault: waiting for its event, due, active, over ----

-- The attack lasts while a fault is timed, and while decisions that are still to come can be expected. In a longer
-- standstill the oracles keep it up, with its lasting faults, until the cluster decides or their bound is over. Returns
-- whether it must last. A brief schedule leaves the recovery from its last fault to the phase after the attack.
local function prolong(c, run)
  local needed, ends = math.max(run.least, run.is_brief and 0 or run.recovered), c.now
  for _, f in ipairs(run.faults) do
    local is_of_step = run.matchers[f.at] and f.at.nth -- it may stall the cluster, which must not end the attack
    if f.state.stage ~= "over" or is_of_step then needed = math.max(needed, run.recovered) end
    if f.state.due then ends = math.max(ends, f.state.due) end
    local at = f.state.stage == "waiting" and f.at
    if at and type(at) ~= "string" then
      needed = math.max(needed, type(at) == "table" and (at.decisions or 0) + (at.nth or 0) + 1 or at)
    end
    local awaits_turn = run.matchers[at] and (not at.nth or at.by or at.from or at.to)
    if awaits_turn and run.is_written then -- each replica must have had its turn to lead
      needed = math.max(needed, (at.decisions or 0) + (at.nth or 1) * run.n + RECOVERED)
    end
  end
  if run.decisions < needed then ends = math.max(ends, c.now + math.max(c.view_timeout, 4 * c.pace)) end
  c:prolong(math.min(ends - c.now, 3600))
  return ends > c.now
end

local function act_on_nodes(c, f, act)
  for id in pairs(act and f.state.node or {}) do
    act(c, id, f)
    f.state.has_acted = true
  end
end

local trigger

local function end_fault(c, run, f)
  if f.state.stage ~= "active" then return end
  f.state.stage, f.state.due = "over", nil
  if f.state.kind.finish then f.state.kind.finish(c, f) end
  act_on_nodes(c, f, f.state.kind.mend)
  -- the current message may still be put on hold
  if f.by_signer then c:after(0, function(c) release_copies(c, run) end) end
  if f.state.has_acted then run.recovered = run.decisions + RECOVERED end
  if f.state.kind.restarts then trigger(c, run, function(event) return event == "restart" end) end
  prolong(c, run)
end

local function begin_fault(c, run, f)
  if f.state.stage ~= "due" then return end
  f.state.stage, f.state.due = "over", nil
  if f.by and not c:is_traitor(f.by) and not c:betray(f.by) then return end
  f.state.stage = "active"
  local lasts = f.lasts or f.state.kind.patience and math.min(f.state.kind.patience(c), 3600)
  f.state.due = lasts and c.now + lasts
  f.state.left = f.count
  f.state.begun = run.decisions
  for _, key in ipairs(form.NODE_KEYS) do
    f.state[key] = f[key] and matching.make_set(c, run, f[key])
  end
  if f.state.kind.begin then f.state.kind.begin(c, f) end
  act_on_nodes(c, f, f.state.kind.strike)
  if lasts then c:after(lasts, f.state.stop) end
  run.recovered = run.decisions + RECOVERED
  prolong(c, run)
end

-- Ends the active faults, and then begins the waiting ones, whose event has come. `has_come` gets the event, and the
-- decisions before the time from which it is counted.
function trigger(c, run, has_come)
  for _, f in ipairs(run.faults) do
    if f.state.stage == "active" and f.ends and has_come(f.ends, f.state.begun) then end_fault(c, run, f) end
  end
  for _, f in ipairs(run.faults) do
    if f.state.stage == "waiting" and has_come(f.at or 0, 0) then
      f.state.stage, f.state.due = "due", f.wait and c.now + f.wait
      if f.wait then
        c:after(f.wait, function(c) begin_fault(c, run, f) end)
      else
        begin_fault(c, run, f)
      end
      prolong(c, run)
    end
  end
end

local function end_idle_faults(c, run)
  for _, f in ipairs(run.faults) do
    local may_end = f.state.stage == "active" and f.lasts and f.state.kind.message and not f.state.kind.clients
    if may_end and run.decisions >= (f.state.busy or f.state.begun) + math.min(math.max(c.n, IDLE_MIN), IDLE_MAX) then
      end_fault(c, run, f)
    end
  end
end

local function count_decisions(c, run)
  if run.is_brief then end_idle_faults(c, run) end
  trigger(c, run, function(event, since) return type(event) == "number" and run.decisions >= since + event end)
  return prolong(c, run)
end

-- A flood lasts until the oracle growth has seen enough of it.
local function is_flood(f)
  local state = f.state
  return state.kind.oracle == "growth" and state.stage == "active" and state.has_acted
end

---@param c table
---@param run PartRun
---@param m userdata
---@return userdata? action
function course.handle_message(c, run, m)
  if run.has_message_events then trigger(c, run, function(event) return is_event_message(run, event, m) end) end
  local verdict
  for _, f in ipairs(run.faults) do
    local kind = f.state.kind
    if kind.see and f.state.stage ~= "over" then kind.see(c, f, m) end
    if not verdict and f.state.stage == "active" and kind.message then
      verdict = f.state.handler(c, m)
      if f.state.is_spent or f.state.left == 0 then end_fault(c, run, f) end
    end
  end
  return verdict
end

---@param c table
---@param run PartRun
---@param e table the event of on_write
function course.handle_point(c, run, e)
  for _, f in ipairs(run.faults) do
    if awaits_point(f) and is_event_point(c, run, f, e) then
      trigger(c, run, function(event) return event == f.at end)
    end
  end
  update_watches(c, run)
end

---@param c table
---@param run PartRun
---@param e table the event of on_decide
function course.handle_decision(c, run, e)
  -- a traitor may always be the first
  if run.is_brief and e.first then run.sequence = run.sequence or e.sequence - 1 end
  if c:is_traitor(e.node) or not e.first and e.sequence <= (run.sequence or e.sequence) then return end
  run.sequence = e.sequence
  if run.is_dag and c.now < run.batch_ends then return end -- a DAG orders many units at once
  run.decisions, run.batch_ends = run.decisions + 1, c.now + c.pace / 4
  for _, f in ipairs(run.faults) do
    if f.state.stage == "active" and f.state.kind.decide then f.state.kind.decide(c, f) end
  end
  if not count_decisions(c, run) and not (run.is_brief and lists.any(run.faults, is_flood)) then c:finish() end
end

---@param c table
---@param declared table the schedule
---@param faults Fault[] one of its parts
---@param is_survey boolean
---@return PartRun
function course.begin(c, declared, faults, is_survey)
  local run = {
    faults = faults,
    n = c.n,
    decisions = 0,
    recovered = 0,
    least = declared.decisions or 0,
    is_brief = declared.brief and not is_survey,
    is_dag = c.judged.dag ~= nil,
    is_written = not declared.draw,
    matchers = {},
    batch_ends = 0,
    is_watching = false,
    is_flooding = c.gossips and not c.tracks_peers,
  }
  local function announce(c, subject)
    run.subject = subject
    trigger(c, run, function(event) return event == "scene" end)
  end
  local others = lists.filter(faults, function(f) return not form.find_kind(f[1]).is_setup end)
  for i, f in ipairs(faults) do
    local state = { number = i, kind = form.find_kind(f[1]), stage = "waiting", random = new_random(f.seed or 0) }
    setmetatable(f, { __index = { state = state, memory = {} } })
    if run.is_written then schedule.use "fit".watch(f) end
    state.handler = make_handler(c, run, f)
    state.stop = function(c) end_fault(c, run, f) end
    state.announce, state.is_alone, state.sees_copies = announce, #others == 1, run.is_flooding
    for _, event in ipairs(form.list_message_events(f)) do
      run.matchers[event], run.has_message_events = matching.compile_event(c, run, event), true
    end
  end
  update_watches(c, run)
  count_decisions(c, run)
  return run
end

---@param c table
---@param run PartRun
function course.finish(c, run)
  for _, f in ipairs(run.faults) do
    local kind = f.state.kind
    if f.state.stage == "active" and kind.patience and kind.finish then kind.finish(c, f) end -- it has own timers
    local is_choosing = f.memory.chooser and not f.field -- with another seed, it might find a change to make
    if f.state.random.state == f.seed and not is_choosing then f.seed = nil end -- nothing was drawn from it
    f.state.stage = "over" -- its timers may expire in the next part
    f.memory.kept = nil
  end
end

return course
