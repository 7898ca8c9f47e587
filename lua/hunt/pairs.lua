-- Pairs of a kind of fault and an event of the protocol, such as "kill at a view change". Drawn faults meet most of the
-- rare events only by luck. So one of every eight runs of swarm takes a pair that the hunt has not had, and brings its
-- event about.
--
-- A pair has a number from 0, which is the same in all runs of a hunt. A hunt has had a pair if a fault of that kind
-- began at that event and took effect.

local kinds = schedule.use "draft".kinds

local meetings = {}

local PAIRS_MAX = 2048
local KINDS = { "propose", "certificate", "checkpoint", "view_change", "new_view", "sync" }

---@class PairTable
---@field kinds string[] of fault
---@field events (integer|string|table)[] as values of the key `at`
---@field places table<string, integer> of the kinds, from 0
---@field event_places table<string, integer> of the events by their names, from 0
---@field count integer

local function name_event(at)
  if type(at) ~= "table" then return type(at) == "string" and at or "decision" end
  return at.kind == "vote" and "vote " .. (at.phase or "") or at.kind
end

---@param d Draft
---@return PairTable
function meetings.list(d)
  local list = { kinds = {}, events = { 0 }, places = {}, event_places = {} }
  for name, kind in pairs(kinds) do
    local is_apart = kind.is_planned or kind.oracle or kind.clients or kind.of_dag and d.cast.has.vote
    if d.able[name] and not is_apart then table.insert(list.kinds, name) end
  end
  if d.able.kill then table.insert(list.events, "restart") end
  for _, kind in ipairs(KINDS) do
    list.events[#list.events + 1] = d.cast.has[kind] and { kind = kind } or nil
  end
  for _, phase in ipairs(d.cast.phases) do
    table.insert(list.events, { kind = "vote", phase = phase })
  end
  for at, name in ipairs(list.kinds) do
    list.places[name] = at - 1
  end
  for at, event in ipairs(list.events) do
    list.event_places[name_event(event)] = at - 1
  end
  list.count = math.min(#list.kinds * #list.events, PAIRS_MAX)
  return list
end

---@param list PairTable
---@param faults table[] that took effect
---@return integer[] numbers of their pairs
function meetings.identify(list, faults)
  local numbers = {}
  for _, f in ipairs(faults) do
    local kind, event = list.places[f[1]], list.event_places[name_event(f.at) or ""]
    numbers[#numbers + 1] = kind and event and event * #list.kinds + kind or nil
  end
  return numbers
end

---Adds a fault that makes the event happen. A traitor is the one faulty replica that the cluster has to bear, so it
---plays that part.
local function provoke(d, name, traitor)
  local r, cast = d.r, d.cast
  if name == "view_change" or name == "new_view" then
    cast.is_leading = traitor ~= nil
    d:add("drop", {
      from = traitor or "leader",
      kind = r:pick { "propose", false } or nil,
      at = 0,
      lasts = cast.time(r, { 2.5 }),
      ends = 2,
    })
  elseif name == "sync" then
    d:add("drop", { to = r:pick(d.c:backups()), at = 0, lasts = cast.time(r, { 1.5 }), ends = r:pick { 2, 4 } })
  elseif name == "restart" then
    d:add("kill", { node = cast.target(r), at = 0, lasts = cast.time(r, { 0.05, 0.5 }), ends = 2 })
  end
end

local function find_divisor(a, b) return b == 0 and a or find_divisor(b, a % b) end

---Adds the faults for a pair. The turns go through all pairs in steps that mix kinds and events, and pass over those
---that were had. Those that cut the power have turns of their own.
---@param d Draft
---@param turn integer from 0
---@return boolean has_added false if it has had all
function meetings.draw(d, turn)
  local list, is_had, open = meetings.list(d), {}, {}
  for _, number in ipairs(d.life.draw.had or {}) do
    is_had[number] = true
  end
  for number = 0, list.count - 1 do
    local is_due = not is_had[number]
      and (kinds[list.kinds[number % #list.kinds + 1]].cuts_power or false) == d.life.cuts_power
    open[#open + 1] = is_due and number or nil
  end
  if #open == 0 then return false end
  local step = #open * 618 // 1000
  while find_divisor(#open, step) ~= 1 do
    step = step + 1
  end
  local number = open[(d.life.draw.seed + turn * step) % #open + 1]
  local name, at = list.kinds[number % #list.kinds + 1], list.events[number // #list.kinds + 1]
  provoke(d, name_event(at), kinds[name].lies and d.cast.traitor or nil)
  local f = d:add(name)
  if f then
    f.at, f.wait = at, nil
  end
  return f ~= nil
end

return meetings
