-- The strategies of a hunt on processes: each draws the faults of one run, or varies those of an earlier one.

local new_random = schedule.use "random"

local FAULTS_MAX = 8
local FIRST_KINDS = { "equivocate", "down", "kill", "drop", "equivocate", "cut" } -- alone in the first runs of swarm

local kinds = {}
for _, module in ipairs { "faults", "lies" } do
  for name, kind in pairs(schedule.use(module)) do kinds[name] = kind end
end

-- ---- the parts of a run ----

---What the faults of a run have in common, so that they meet: the replicas that they aim at, and the time.
local function draw_cast(c, r)
  local roles = { leader = c:leader(), next = c:leader(c.view + 1), other = r:pick(c.replicas) }
  local role = r:weighted { leader = 1, next = 1.5, other = 2 }
  local cast = { victim = roles[role], traitor = c:traitor(roles[r:weighted { leader = 3, next = 1, other = 1 }]),
                 timeout = c.view_timeout, decision = r:int(0, 2), types = {}, phases = {}, has = {} }
  for _, row in ipairs(c.types) do
    if row.kind ~= "request" and row.kind ~= "reply" then table.insert(cast.types, row) end
    if row.kind == "vote" and not cast.has[row.phase] then table.insert(cast.phases, row.phase) end
    cast.has[row.kind], cast.has[row.phase] = true, true
  end
  cast.phases = c.rules and c.rules.phases or cast.phases
  function cast.target(random)
    if random:chance(0.55) then return role == "other" and cast.victim or role end
    return random:pick { "leader", "leader", "next", random:pick(c.replicas) }
  end
  return cast
end

local function draw_time(r, cast, factors)
  return tonumber(("%.2g"):format(cast.timeout * r:pick(factors) * (0.8 + 0.4 * r:real())))
end

---Sets when a fault begins and ends. `earlier`: the faults before it, which may bring about the event that it waits for.
local function draw_timing(r, cast, f, earlier)
  local kind, has_restart = kinds[f[1]], false
  for _, other in ipairs(earlier) do has_restart = has_restart or kinds[other[1]].restarts end
  local function weigh(event, weight) return #earlier > 0 and cast.has[event] and weight or 0 end
  local when = r:weighted { decision = 6, vote = cast.has.vote and 1 or 0, restart = has_restart and 3 or 0, after = #earlier > 0 and 1.5 or 0,
                            view_change = weigh("view_change", 2), new_view = weigh("new_view", 0.7), sync = weigh("sync", 1) }
  local other = r:pick(earlier)
  f.at, f.wait, f.lasts, f.ends = nil, nil, nil, nil
  if when == "decision" then
    f.at = cast.decision + r:pick { 0, 0, 0, 1, 1, 2 }
    f.at = f.at > 0 and f.at or nil
    f.wait = r:chance(0.15) and draw_time(r, cast, { 0.02, 0.2, 1 }) or nil
  elseif when == "vote" then
    f.at = { kind = "vote", phase = r:pick(cast.phases), decisions = cast.decision > 0 and cast.decision or nil }
  elseif when == "after" then
    f.at, f.wait = other.at, other.lasts and tonumber(("%.3g"):format((other.wait or 0) + other.lasts)) or other.wait
  else
    f.at = when == "restart" and when or { kind = when }
  end
  if kind.lasting then return f end
  f.lasts = draw_time(r, cast, kind.lies and { 1, 2, 4 } or kind.message and { 0.2, 1, 1.5, 2.5, 4.5 } or { 0.05, 0.3, 1, 1.5, 2.5 })
  if cast.has.new_view and when ~= "new_view" and r:chance(0.1) then f.ends = { kind = r:pick { "view_change", "new_view" } } end
  return f
end

---A draft: the faults of a run so far, and how to add one.
local function new_draft(c, r, able, faults)
  local draft = { faults = faults, cast = draw_cast(c, r), able = able }
  for _, f in ipairs(faults) do draft.cast.traitor = f.by or draft.cast.traitor end

  ---Adds a fault of this kind, if the cluster can have it; `given` replaces what the kind would draw.
  function draft.add(name, given)
    local f = able[name] and #faults < FAULTS_MAX and (given or kinds[name].draw(c, r, draft.cast))
    if not f then return end
    local own = { at = f.at, wait = f.wait, lasts = f.lasts }
    f[1], f.by, f.seed = name, f.by or kinds[name].lies and draft.cast.traitor or nil, r:int(1, 999)
    draw_timing(r, draft.cast, f, faults)
    if own.at or own.wait then f.at, f.wait = own.at, own.wait end
    f.lasts = own.lasts or f.lasts
    table.insert(faults, f)
    return f
  end

  ---Adds `count` faults, of kinds that are drawn from `names` by their weights.
  function draft.add_some(names, count)
    local weights = {}
    for _, name in ipairs(names) do weights[name] = able[name] and (kinds[name].weight or 1) or nil end
    for _ = 1, next(weights) and count or 0 do draft.add(r:weighted(weights)) end
  end
  return draft
end

local function list_kinds(lies)
  local names = {}
  for name, kind in pairs(kinds) do
    if not kind.lies == not lies then table.insert(names, name) end
  end
  return names
end

-- ---- the strategies. needs: one of these kinds; uses: the further ones. draw(c, r, draft, run), where run counts from 0 ----

local strategies = {}
local benign, lying = list_kinds(false), list_kinds(true)
local strategic = { "equivocate", "double_vote", "stale", "certificate", "usurp", "replay" }

strategies.swarm = {
  needs = benign,
  uses  = lying,
  draw  = function(_, r, draft, run)
    if run < #FIRST_KINDS then
      draft.cast.traitor = draft.leader
      if draft.add(FIRST_KINDS[run + 1]) then return end
    end
    local names = r:subset(benign)
    if r:chance(0.6) then table.insert(names, "drop") end
    local lies = r:chance(0.3) and r:pick { 1, 1, 2 } or 0
    draft.add_some(names, lies > 0 and r:int(0, 2) or r:pick { 1, 2, 2, 2, 3, 3, 3, 4, 5 })
    draft.add_some(r:subset(lying), lies)
    if #draft.faults == 0 then draft.add_some(benign, 1) end
  end,
}

strategies.random = {
  needs = { "drop" },
  uses  = { "corrupt", "set" },
  draw  = function(_, r, draft)
    local share, lasts = r:pick { 0.25, 0.06, 0.02 }, draw_time(r, draft.cast, { 2, 4 })
    draft.add("drop", { by = draft.cast.traitor, share = share, at = 0, lasts = lasts })
    local lie = draft.add(r:pick { "corrupt", "set" })
    if lie then lie.share, lie.at, lie.wait, lie.lasts = share, nil, nil, lasts end
    if r:chance(0.5) then draft.add("drop", { share = share / 4, at = 0, lasts = lasts }) end
  end,
}

strategies.byzzfuzz = {
  needs = { "set" },
  uses  = { "drop", "kill" },
  draw  = function(c, r, draft)
    local function in_round(f)
      if f then f.at, f.wait, f.slots = r:int(0, 3), nil, 1 end
    end
    for _ = 1, r:int(0, 2) do -- partitions
      local side, rest, row = r:subset(c.replicas), {}, r:pick(draft.cast.types)
      for _, id in ipairs(c.replicas) do
        if not (" " .. table.concat(side, " ") .. " "):find(" " .. id .. " ") then table.insert(rest, id) end
      end
      local one = #rest > 0 and draft.add("drop", { type = row.name, from = side, to = rest })
      local other = one and draft.add("drop", { type = row.name, from = rest, to = side })
      in_round(one)
      if other then other.at, other.wait, other.slots = one.at, nil, 1 end
    end
    for _ = 1, r:int(1, 2) do in_round(draft.add "set") end
    if r:chance(0.2) then draft.add "kill" end
  end,
}

strategies.strategic = {
  needs = strategic,
  uses  = { "drop", "kill", "cut" },
  draw  = function(_, r, draft)
    draft.add_some({ "drop", "kill", "cut" }, r:int(0, 2))
    draft.add_some(strategic, r:int(1, 3))
    local withheld = r:chance(0.5) and draft.add "drop"
    if withheld then withheld.by, withheld.from, withheld.node = draft.cast.traitor, nil, nil end
  end,
}

strategies.twins = {
  needs = { "twin" },
  uses  = { "cut" },
  draw  = function(_, r, draft)
    local wait = 0
    for _ = 1, r:int(1, 3) do -- rounds, each with its own sides
      local round = draft.add "twin"
      round.at, round.wait, round.ends = nil, wait > 0 and wait or nil, nil
      local cut = r:chance(0.6) and draft.add("cut", { node = round.sees })
      if cut then cut.at, cut.wait, cut.lasts, cut.ends = nil, round.wait, round.lasts, nil end
      wait = tonumber(("%.3g"):format(wait + round.lasts))
      if #draft.faults > FAULTS_MAX - 2 then break end
    end
  end,
}

strategies.performance = {
  needs = { "delay" },
  uses  = { "drop", "duplicate" },
  draw  = function(_, r, draft, run)
    local actions, types = { "delay", "drop", "duplicate" }, draft.cast.types
    for step = 1, run < #actions * math.max(#types, 1) and 1 or r:int(2, 3) do -- each action alone, then together
      local at = step == 1 and run or r:int(0, 1 << 20)
      local name, row = actions[at % #actions + 1], types[at // #actions % math.max(#types, 1) + 1]
      local f = draft.add(name, { by = draft.leader, type = row and row.name, copies = name == "duplicate" and 20 or nil,
                                  seconds = name == "delay" and draw_time(r, draft.cast, { 0.2, 0.6 }) or nil })
      if f then f.at, f.wait, f.ends, f.lasts = nil, nil, nil, 4 * draft.cast.timeout end
    end
  end,
}

strategies.stress = {
  needs = { "flood", "set", "splice", "replay" },
  uses  = { "duplicate", "down", "drop", "contact", "burst" },
  draw  = function(_, r, draft)
    draft.add_some({ "duplicate", "down", "drop", "contact", "burst" }, r:int(0, 2))
    draft.add_some(r:subset { "flood", "set", "splice", "replay" }, r:int(1, 3))
  end,
}

---Changes a schedule that has reached a new state a little.
local function vary(r, draft, strategy)
  local faults = draft.faults
  for _ = 1, r:pick { 1, 1, 2 } do
    local change, at = r:weighted { add = 4, retime = 2, redraw = 1.5, remove = #faults > 2 and #faults / 2 or 0 }, r:int(1, #faults)
    local f = change ~= "add" and table.remove(faults, at)
    if change == "retime" then
      table.insert(faults, at, draw_timing(r, draft.cast, f, faults))
    elseif change == "redraw" then
      local redrawn = draft.add(f[1])
      if redrawn then redrawn.at, redrawn.wait = f.at, f.wait end
    elseif change == "add" then
      draft.add_some(r:chance(0.8) and strategy.needs or strategy.uses, 1)
    end
    if #faults == 0 then draft.add_some(strategy.needs, 1) end
  end
end

---"-- strategy NAME cannot: why", or "-- strategy NAME lacks: kinds (why); …" if it can do a part.
local function describe_limits(name, strategy, able, reasons)
  local can, missing, parts = false, {}, {}
  for _, kind in ipairs(strategy.needs) do can = can or able[kind] end
  for _, list in ipairs { strategy.needs, can and strategy.uses or {} } do
    for _, kind in ipairs(list) do
      local why = not able[kind] and (reasons[kind] or "there is no such fault")
      if why then missing[why] = missing[why] and missing[why] .. ", " .. kind or kind end
    end
  end
  for why, names in pairs(missing) do table.insert(parts, ("%s (%s)"):format(names, why:gsub("%c", " "))) end
  return #parts > 0 and ("-- strategy %s %s: %s"):format(name, can and "lacks" or "cannot", table.concat(parts, "; ")) or nil
end

---@param c table the context
---@param draw { strategy: string?, seed: integer, run: integer } without a strategy: draws nothing, and says what each lacks
---@param parent table[] faults to vary; empty: new ones are drawn
---@return table[] faults
---@return string[] remarks lines for the hunt
return function(c, draw, parent)
  local able, reasons, remarks, faults = {}, {}, {}, {}
  for name, kind in pairs(kinds) do
    able[name], reasons[name] = (kind.can or function() return true end)(c)
    if kind.lies and c.f == 0 then able[name], reasons[name] = nil, "the cluster tolerates no traitor" end
  end
  for name, strategy in pairs(draw.strategy and {} or strategies) do
    remarks[#remarks + 1] = describe_limits(name, strategy, able, reasons)
  end
  if not draw.strategy then return faults, remarks end
  for _, f in ipairs(parent) do
    if able[f[1]] and #faults < FAULTS_MAX then table.insert(faults, f) end
  end
  local strategy, r = assert(strategies[draw.strategy], "unknown strategy"), new_random(draw.seed)
  local draft = new_draft(c, r, able, faults)
  draft.leader = c:traitor(c:leader())
  if #faults > 0 then vary(r, draft, strategy) else strategy.draw(c, r, draft, draw.run) end
  return faults, remarks
end
