-- Pairs of a kind of fault and an event of the protocol, such as "kill at a view change". Drawn faults meet most of the
-- rare events only by luck. So one of every eight runs of swarm takes a pair that the hunt has not had, and brings its
-- event about.
--
-- A pair has a number from 0, which is the same in all runs of a hunt. A hunt has had a pair if a fault of that kind
-- began at that event and took effect.

local lists = require "lists"
local kinds = schedule.use "draft".kinds

local meetings = {}

local PAIRS_MAX = 2048
local KINDS = { "propose", "certificate", "checkpoint", "view_change", "new_view", "sync" }

local function name_event(at)
  if type(at) ~= "table" then return type(at) == "string" and at or "decision" end
  return at.kind == "vote" and "vote " .. (at.phase or "") or at.kind
end

---@param d Draft
---@return { kind: string, at: integer|string|table, number: integer }[] list of all pairs
function meetings.list(d)
  local events, list = { 0, d.able.kill and "restart" or nil }, {}
  for _, kind in ipairs(KINDS) do
    events[#events + 1] = d.cast.has[kind] and { kind = kind } or nil
  end
  for _, phase in ipairs(d.cast.phases) do
    table.insert(events, { kind = "vote", phase = phase })
  end
  for _, at in ipairs(events) do
    for name, kind in pairs(kinds) do
      local is_apart = kind.is_planned or kind.oracle or kind.clients or kind.of_dag and d.cast.has.vote
      if d.able[name] and not is_apart then table.insert(list, { kind = name, at = at, number = #list }) end
    end
  end
  return lists.first(list, PAIRS_MAX)
end

---@param d Draft
---@param faults table[] that took effect
---@return integer[] numbers of their pairs
function meetings.identify(d, faults)
  local list = meetings.list(d)
  return lists.map(faults, function(f)
    local pair = lists.find(list, function(own) return own.kind == f[1] and name_event(own.at) == name_event(f.at) end)
    return pair and pair.number
  end)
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
  local is_had = lists.set(d.life.draw.had or {})
  local open = lists.filter(
    meetings.list(d),
    function(pair) return not is_had[pair.number] and (kinds[pair.kind].cuts_power or false) == d.life.cuts_power end
  )
  if #open == 0 then return false end
  local step = #open * 618 // 1000
  while find_divisor(#open, step) ~= 1 do
    step = step + 1
  end
  local pair = open[(d.life.draw.seed + turn * step) % #open + 1]
  provoke(d, name_event(pair.at), kinds[pair.kind].lies and d.cast.traitor or nil)
  local f = d:add(pair.kind)
  if f then
    f.at, f.wait = pair.at, nil
  end
  return f ~= nil
end

return meetings
