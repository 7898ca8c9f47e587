-- Turns the keys of a schedule's faults and events into patterns, which c:matcher checks and matches.

local messages = require "experiment.messages"

---@class ScheduleMatching
local matching = {}

---@alias ScheduleNodes integer|string|(integer|string)[] numbers, or roles such as "leader"
---@alias ScheduleMatcher fun(m: turncoat.Message): boolean

---@class ScheduleChoice a fault or an event, as far as it chooses messages
---@field [1] string? an event's name, or a fault's kind
---@field kind? string|string[]
---@field phase? string|string[]
---@field type? string|string[]
---@field by? ScheduleNodes
---@field from? ScheduleNodes
---@field to? ScheduleNodes
---@field nth? integer of an event

---@param c turncoat.Context
---@param run PartRun
---@param name integer|string
---@return number|string
local function find_node(c, run, name)
  if name == "leader" then return c:leader() end
  if name == "subject" and run.subject then return run.subject end
  if name == "next" or name == "subject" then return c:leader(c.view + 1) end
  return name
end

---The nodes that have these roles now.
---@param c turncoat.Context
---@param run PartRun
---@param nodes ScheduleNodes
---@return table<integer, true>
function matching.make_set(c, run, nodes)
  local set = {}
  if type(nodes) ~= "table" then return { [find_node(c, run, nodes)] = true } end
  for _, name in ipairs(nodes) do
    set[find_node(c, run, name)] = true
  end
  return set
end

---@type ScheduleMatcher
local function fits_nothing() return false end

---A hunt may offer a fault from a corpus whose protocol had other messages. Written faults were checked before.
---@param c turncoat.Context
---@param pattern turncoat.Pattern
---@return ScheduleMatcher
local function compile(c, pattern)
  local is_right, fits = pcall(c.matcher, c, pattern)
  return is_right and fits or fits_nothing
end

---@param choice ScheduleChoice
---@param name string?
---@return turncoat.Pattern
local function make_pattern(choice, name)
  return { name, kind = choice.kind, phase = choice.phase, type = choice.type, optional = true }
end

---@param c turncoat.Context
---@param pattern turncoat.Pattern
---@return string?
local function find_refusal(c, pattern)
  local is_right, why = pcall(c.matcher, c, pattern)
  return not is_right and tostring(why):match "matcher: (.*)" or nil
end

---What is wrong with the names of a fault or an event in this protocol; nil if nothing is.
---@param c turncoat.Context
---@param choice ScheduleChoice
---@param name string?
---@return string?
function matching.find_mistake(c, choice, name) return find_refusal(c, make_pattern(choice, name)) end

---The same, but the protocol must have each kind, phase and type that is named.
---@param c turncoat.Context
---@param choice ScheduleChoice
---@param name string?
---@return string?
function matching.find_lack(c, choice, name)
  return find_refusal(c, { name, kind = choice.kind, phase = choice.phase, type = choice.type })
end

---@param nodes table<integer, true>
---@param is_kept fun(id: integer): boolean?
---@return table<integer, true>
local function keep_nodes(nodes, is_kept)
  local kept = {}
  for id in pairs(nodes) do
    kept[id] = is_kept(id) or nil
  end
  return kept
end

---The messages of an active fault. A client is affected only if it is named.
---@param c turncoat.Context
---@param run PartRun
---@param f ScheduleChoice
---@param state FaultState
---@return ScheduleMatcher
function matching.compile_fault(c, run, f, state)
  local pattern, replicas = make_pattern(f), matching.make_set(c, run, c.replicas)
  local from = keep_nodes(state.from or replicas, function(id) return id == (f.by or id) end)
  local to = keep_nodes(state.to or replicas, function(id) return not (state.except and state.except[id]) end)
  pattern.from, pattern.to = from, to
  if not state.node then return compile(c, pattern) end
  local function is_named(id) return state.node[id] end
  pattern.from = keep_nodes(from, is_named)
  local is_sent = compile(c, pattern)
  pattern.from, pattern.to = from, keep_nodes(to, is_named)
  local is_received = compile(c, pattern)
  return function(m) return is_sent(m) or is_received(m) end
end

---Counts the steps from the next proposal on, so that their numbers do not depend on where in a slot an attack begins.
---@param fits ScheduleMatcher
---@param nth integer
---@return ScheduleMatcher is_nth whether the message belongs to the nth step that fits
local function count_steps(fits, nth)
  local places, count, first = {}, 0, nil
  return function(m)
    if not m.decoded then return false end
    local sequence = messages.get(m, "sequence")
    first = first or m.kind == "propose" and (sequence or 0)
    local is_older = m.kind == "vote" and first and (sequence or first) < first
    if not first or is_older or not fits(m) then return false end
    local step = messages.name_step(m)
    if not places[step] then
      count = count + 1
      places[step] = count
    end
    return places[step] == nth
  end
end

---The messages of an event. Its roles are looked up for each message that has the right name.
---@param c turncoat.Context
---@param run PartRun
---@param event ScheduleChoice
---@return ScheduleMatcher
local function compile_messages(c, run, event)
  local pattern = make_pattern(event, event[1])
  pattern.from = c.replicas
  local has_name = compile(c, pattern)
  if not (event.by or event.from or event.to) then return has_name end
  return function(m)
    if not has_name(m) or event.from and run.is_flooding and m.decoded and m.origin == "relayed" then return false end
    local link = make_pattern {}
    for _, key in ipairs { "by", "from", "to" } do
      link[key] = event[key] and matching.make_set(c, run, event[key])
    end
    return compile(c, link)(m)
  end
end

---@param c turncoat.Context
---@param run PartRun
---@param event ScheduleChoice
---@return ScheduleMatcher
function matching.compile_event(c, run, event)
  local fits = compile_messages(c, run, event)
  return event.nth and count_steps(fits, event.nth) or fits
end

return matching
