-- The strategies of a hunt on processes: each draws the faults of one run.
-- A strategy uses only the kinds of fault that the protocol and the cluster allow, and the hunt reports a strategy that
-- can do nothing. A new strategy needs a `struct tc_adversary_class` with its name.

local lists, form = require "lists", schedule.use "form"
local new_random, Draft = schedule.use "random", schedule.use "draft"

-- under one fault, unless its strategy says otherwise: little is new while the cluster just decides
local DECISIONS_MAX = 6

---@class Strategy
---@field is_measured? boolean its faults last for their whole time, because their effect on the speed counts
---@field needs string[] it can do nothing without one of these kinds of fault
---@field uses string[] the further kinds
---@field draw fun(d: Draft, run: integer) `run` counts its runs from 0
---@field plan? fun(d: Draft, run: integer): boolean adds the faults of a run that is neither drawn nor varied, if this
---  is one
---@field vary? fun(d: Draft) changes the faults of an earlier run a little

---@type table<string, Strategy>
local strategies = { swarm = schedule.use "swarm", operations = schedule.use "operations" }
strategies.brink = schedule.use "brinks"

strategies.random = {
  needs = { "drop" },
  uses = { "corrupt", "set" },
  draw = function(d)
    local share, lasts = d.r:pick { 0.25, 0.06, 0.02 }, d.cast.time(d.r, { 2, 4 })
    d:add("drop", { by = d.cast.traitor, share = share, at = 0, lasts = lasts })
    local lie = d:add(d.r:pick { "corrupt", "set" })
    if lie then
      lie.share, lie.at, lie.wait, lie.lasts, lie.ends = share, nil, nil, lasts, nil
    end
    if d.r:chance(0.5) then d:add("drop", { share = share / 4, at = 0, lasts = lasts }) end
  end,
}

-- A round is one type of message in one decision.
strategies.byzzfuzz = {
  needs = { "set" },
  uses = { "drop", "kill" },
  draw = function(d)
    for _ = 1, d.r:int(0, 2) do
      local sides, row, at = { {}, {} }, d.r:pick(d.cast.types), d.r:int(0, 3)
      for _, id in ipairs(d.c.replicas) do
        table.insert(d.r:pick(sides), id)
      end
      for i = 1, sides[1][1] and sides[2][1] and 2 or 0 do
        d:add(
          "drop",
          { type = row.name, from = sides[i], to = sides[3 - i], slots = 1, at = at, lasts = 2 * d.cast.timeout }
        )
      end
    end
    for _ = 1, d.r:int(1, 2) do
      local lie = d:add "set"
      lie.at, lie.wait, lie.slots = d.r:int(0, 3), nil, 1
    end
    if d.r:chance(0.2) then d:add "kill" end
  end,
}

strategies.strategic = {
  needs = { "equivocate", "double_vote", "stale", "certificate", "usurp", "replay" },
  uses = { "drop", "kill", "cut" },
  draw = function(d)
    d:add_some(strategies.strategic.uses, d.r:int(0, 2))
    d:add_some(strategies.strategic.needs, d.r:int(1, 3))
    local withheld = d.r:chance(0.5) and d:add "drop"
    if withheld then
      withheld.by, withheld.from, withheld.node = d.cast.traitor, nil, nil
    end
  end,
}

strategies.twins = {
  needs = { "twin" },
  uses = { "cut" },
  draw = function(d)
    local before
    for _ = 1, d.r:int(1, 3) do -- rounds, each with its own sides
      local round = d:add "twin"
      round.at, round.wait, round.ends = nil, nil, nil
      if before then Draft.follow(round, before) end
      if d.r:chance(0.6) then d:add("cut", { node = round.sees, at = 0, wait = round.wait, lasts = round.lasts }) end
      before = round
    end
  end,
}

-- Each action alone on each type of the leader's messages, then several together.
strategies.performance = {
  is_measured = true,
  needs = { "delay" },
  uses = { "drop", "duplicate" },
  draw = function(d, run)
    local actions, types = { "delay", "drop", "duplicate" }, d.cast.sent
    local type_count = math.max(#types, 1)
    for step = 1, run < #actions * type_count and 1 or d.r:int(2, 3) do
      local at = step == 1 and run or d.r:int(0, 1 << 20)
      local name, row = actions[at % #actions + 1], types[at // #actions % type_count + 1]
      d:add(name, {
        by = d.cast.leader,
        type = row and row.type,
        at = 0,
        lasts = 4 * d.cast.timeout,
        copies = name == "duplicate" and 20 or nil,
        count = name == "duplicate" and 100 or nil,
        seconds = name == "delay" and d.cast.time(d.r, { 0.2, 0.6 }) or nil,
      })
    end
  end,
}

strategies.stress = {
  needs = { "flood", "set", "splice", "replay" },
  uses = { "duplicate", "down", "drop", "contact", "burst" },
  draw = function(d)
    d:add_some(strategies.stress.uses, d.r:int(0, 2))
    d:add_some(d.r:subset(strategies.stress.needs), d.r:int(1, 3))
  end,
}

---The kinds of fault that a strategy misses, each with the reason.
---@class Limit
---@field cannot string? if it can do nothing
---@field lacks string? if it can do a part

---@return Limit? limit nil if it misses none
local function describe_limits(strategy, able, reasons)
  local can, parts = lists.any(strategy.needs, function(kind) return able[kind] end), {}
  local _, by_reason = lists.group(
    lists.join { strategy.needs, can and strategy.uses or {} },
    function(kind) return not able[kind] and (reasons[kind] or "there is no such fault") or nil end
  )
  for why, names in pairs(by_reason) do
    table.insert(parts, ("%s (%s)"):format(table.concat(names, ", "), why:gsub("%c", " ")))
  end
  return parts[1] and { [can and "lacks" or "cannot"] = table.concat(parts, "; ") }
end

local function count_awaited(f)
  return type(f.at) == "table" and (f.at.decisions or 0) or type(f.at) ~= "string" and (f.at or 0) or nil
end

---Decisions before the first fault test nothing, unless a fault collects their messages or must miss them.
local function skip_idle_decisions(faults)
  local idle = math.maxinteger
  for _, f in ipairs(faults) do
    local kind = Draft.kinds[f[1]]
    idle = (kind.see or kind.is_incident) and 0 or math.min(idle, count_awaited(f) or idle)
  end
  for _, f in ipairs(idle > 0 and faults or {}) do
    if type(f.at) == "number" then f.at = f.at - idle end
    if type(f.at) == "table" then
      local event = lists.assign({}, f.at) -- other faults may share the table
      f.at, event.decisions = event, event.decisions > idle and event.decisions - idle or nil
    end
  end
end

local hunt = {}

---@param c table the context
---@return table<string, boolean> able the kinds of fault that the cluster can have
---@return table<string, string> reasons why it cannot have the others
function hunt.list_able(c)
  local able, reasons = {}, {}
  for name, kind in pairs(Draft.kinds) do
    able[name], reasons[name] = form.can(c, kind)
    if kind.lies and c.f == 0 then
      able[name], reasons[name] = nil, "the cluster tolerates no traitor"
    end
  end
  return able, reasons
end

---@param c table the context
---@return table<string, Limit> limits by strategy
function hunt.list_limits(c)
  local limits, able, reasons = {}, hunt.list_able(c)
  for name, strategy in pairs(strategies) do
    limits[name] = describe_limits(strategy, able, reasons)
  end
  return limits
end

---Draws the faults of one run.
---@param c table the context
---@param life Life
---@param offered OfferedRun
---@return Draft
function hunt.draw(c, life, offered)
  local strategy = assert(strategies[offered.strategy], "unknown strategy")
  local d = Draft.new(c, new_random(offered.seed), life.able, life.traitor)
  d.life, d.has_clients = life, offered.has_clients
  d.cast.sent = lists.filter(life.draw.sent or {}, function(entry) return not entry.setting end)
  local is_planned = strategies.operations.add(d, offered) or strategy.plan and strategy.plan(d, offered.run)
  if not is_planned and strategy.vary and d:inherit(offered.parent or {}) then
    for _ = 1, d.r:pick { 1, 1, 2 } do
      strategy.vary(d)
    end
  elseif not is_planned then
    strategy.draw(d, offered.run)
  end
  if life.parts[1] then skip_idle_decisions(d.faults) end
  local is_flooding = c.gossips and not c.tracks_peers
  for _, f in ipairs(d.faults) do
    local kind = Draft.kinds[f[1]]
    f.at = f.at ~= 0 and f.at or nil
    if f.lasts and not (f.ends or kind.oracle or strategy.is_measured) then f.ends = DECISIONS_MAX end
    -- A quarter stay faults of single links: relayed copies then race with a lie, and liveness is judged meanwhile.
    if is_flooding and (f.by or f.from) and kind.message and f.seed and f.seed % 4 ~= 0 then f.by_signer = true end
  end
  for place, f in ipairs(offered.setup or {}) do
    table.insert(d.faults, place, { f[1], set = f.set })
  end
  return d
end

return hunt
