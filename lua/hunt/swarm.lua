-- The strategy swarm. Each run has one of a few forms, and its own subset of the kinds of fault.
-- A shape is a form with the choices that matter most. The first 200 runs have each shape, whatever the seed.
-- With --corpus DIR, half of the drawn runs vary a schedule of the corpus.

local lists = require "lists"
local Draft, field_scan = schedule.use "draft", schedule.use "field_scan"

-- alone in the first runs, which then need no shrinking
local FIRST_KINDS = { "equivocate", "down", "kill", "equivocate", "cut" }
-- the runs that go through the shapes, which belong neither to the field scan nor to an incident
local SHAPE_RUN, SHAPE_PERIOD = 8, 4
local PAIR_RUN, PAIR_PERIOD = 3, 8 -- likewise for the runs of pairs.lua
local DEALT = 4 -- kinds of fault in a shape that makes sure that each is used
local SETTLED = 6 -- decisions after which the oracles know that the cluster works with a changed load

local benign, lying = {}, {}
for name, kind in pairs(Draft.kinds) do
  local is_apart = name == "contact" or kind.of_dag or kind.is_incident or kind.is_planned
  if not is_apart then table.insert(kind.lies and lying or benign, name) end
end

---The replicas get different parts of one decision or a few, or one of them falls behind.
local function add_lag(d)
  local r, cast = d.r, d.cast
  local at = cast.decision
  if not cast.has.vote or r:chance(0.15) then
    return d:add(
      r:pick { "pause", "cut", "kill", "drop" },
      { node = cast.target(r), at = at, lasts = cast.time(r, { 0.1, 0.3, 0.7 }) }
    )
  end
  local step = r:int(0, #cast.phases + 1) -- the last phase twice as often
  local f = {
    kind = step == 0 and "propose" or "vote",
    phase = cast.phases[math.min(step, #cast.phases)],
    -- before the decision's first vote
    at = cast.has.propose and { kind = "propose", decisions = at > 0 and at or nil } or at,
    slots = r:chance(0.4) and 1 or nil,
    lasts = cast.time(r, { 0.7, 1.5, 2.5 }),
    ends = r:pick { 2, 3, 5, false } or nil,
  }
  f[r:weighted { to = 3, except = 2 }] = r:chance(0.92) and cast.target(r) or nil
  return d:add(r:chance(0.85) and "drop" or "hold", f)
end

---The leader fails, or the one replica that is ahead does, in the decision that `lag` is about or just after it.
local function add_failure(d, lag)
  local r, cast = d.r, d.cast
  local how = r:weighted { down = 4, silent = 2, cut = 1, kill = 1, pause = 1 }
  local f =
    { at = cast.decision + r:pick { 0, 1, 1, 1, 1, 2 }, lasts = how ~= "down" and cast.time(r, { 1.5, 2.5 }) or nil }
  f.ends = f.lasts and r:pick { 1, 2 }
  f[how == "silent" and "from" or "node"] = lag and lag.except or "leader"
  if lag and not lag.slots and r:chance(0.3) then Draft.follow(f, lag) end
  return d:add(how == "silent" and "drop" or how, f)
end

---The traitor changes its messages of this kind.
local function add_false_help(d, kind)
  for _, row in ipairs(d.cast.types) do
    if row.kind == kind and d.r:chance(0.7) then
      d:add(
        d.r:pick { "set", "set", "splice" },
        { type = row.name, at = { kind = kind }, lasts = d.cast.time(d.r, { 2 }), ends = 3 }
      )
    end
  end
end

---Messages of the view change or of catching up are false, lost or late: by some time, or until the other step has
---begun.
local function add_setback(d, lag)
  local r, cast, weights = d.r, d.cast, {}
  for kind, weight in pairs { view_change = 3, new_view = 2.5, sync = 2, vote = 0.5 } do
    weights[kind] = cast.has[kind] and weight or nil
  end
  if not next(weights) then return end
  local kind = r:weighted(weights)
  local how = r:weighted { drop = kind == "new_view" and 1 or 3, hold = 2, lie = 1.2 }
  if how == "lie" then return add_false_help(d, kind) end
  local times = how == "drop" and kind ~= "sync" and { 0.5, 1.5, 3.5, 4.5 } or { 0.05, 0.2, 0.6, 1.2 }
  local f = {
    kind = kind,
    at = { kind = kind == "vote" and cast.has.view_change and "view_change" or kind },
    lasts = cast.time(r, times),
    ends = 2,
  }
  f[r:weighted { to = 5, from = 1, except = 1 }] = r:chance(0.9)
      and (r:chance(0.5) and lag and lag.to or cast.target(r))
    or nil
  local other = kind == "sync" and r:pick { "view_change", "new_view" } or "sync"
  f = d:add(how, f)
  if f and how == "hold" and cast.has[other] and r:chance(0.5) then
    f.ends, f.lasts = { kind = other }, cast.time(r, { 2 })
  end
end

local function add_scene(d, name, is_for_leader)
  return d:add("scene", { how = name, for_leader = is_for_leader or nil, at = d.cast.decision })
end

-- A form adds no fault if the cluster cannot have it.
local forms = {}

-- A replica restarts inside the view change of a scene, or while it catches up.
function forms.restart_in_scene(d, name)
  local r, cast = d.r, d.cast
  if not (d.able.kill and add_scene(d, name, r:chance(0.5))) then return end
  local node = r:weighted { subject = 3, next = 1 }
  if name == "restarted" then node = "leader" end
  -- Without the leader's answer the view change stays open until the replica has taken part, and is killed.
  local wait = cast.time(r, { 0.01, 0.05 })
  d:add("hold", { kind = cast.has.new_view and "new_view" or "propose", at = "scene", lasts = 2 * wait })
  d:add("kill", { node = node, at = "scene", wait = wait, lasts = cast.time(r, { 0.02, 0.3, 1.2 }) })
end

-- The recovery from a scene loses its leader, or some of its messages.
function forms.setback_in_scene(d, name)
  local r = d.r
  if not add_scene(d, name, r:chance(0.5)) then return end
  local failure = r:chance(0.7) and add_failure(d)
  if failure then failure.at = "scene" end
  if not failure or r:chance(0.5) then add_setback(d, { to = "subject" }) end
end

function forms.split_locks(d, at) d:add("split_locks", { at = at or d.r:int(0, d.c.n - 1) }) end

function forms.lone_request(d)
  if d.has_clients then d:add("lone_request", { at = 0 }) end
end

-- Most of a protocol's code runs only when replicas that differ change the view or catch up.
function forms.recovery(d)
  local r = d.r
  local lag = r:chance(0.85) and add_lag(d)
  if not lag or r:chance(0.75) then add_failure(d, lag) end
  for _ = 1, r:pick { 0, 0, 1, 1, 2 } + (lag and 0 or 1) do
    add_setback(d, lag)
  end
  if r:chance(0.15) then d:add_some(r:subset(r:chance(0.5) and benign or lying), 1) end
end

-- A replica that is one decision behind has two ways to catch up: the view change, and fetching. One is held up until
-- the other, which is slow, has begun.
function forms.race(d, held)
  local r, cast = d.r, d.cast
  local steps = { cast.has.new_view and "new_view" or "view_change", "sync" }
  if not (cast.has[steps[1]] and cast.has.sync and add_scene(d, "behind", r:chance(0.3))) then return end
  local first, second = steps[held], steps[3 - held]
  d:add("hold", { kind = first, to = "subject", at = "scene", lasts = cast.time(r, { 2.5 }), ends = { kind = second } })
  d:add("delay", {
    kind = second,
    to = "subject",
    seconds = cast.time(r, { 0.02, 0.1 }),
    at = { kind = second },
    lasts = cast.time(r, { 1 }),
  })
end

-- With f replicas down a quorum needs all others, so the protocol must repair each loss, also one that outlasts its
-- timers.
function forms.bare_quorum(d)
  local r, cast, backups = d.r, d.cast, d.c:backups()
  local down = { "leader" }
  while #down < d.c.f do
    table.insert(down, table.remove(backups, r:int(1, #backups)))
  end
  if d.c.f == 0 or not d:add("down", { node = down[2] and down or "leader", at = cast.decision }) then return end
  local kind = r:weighted { view_change = 4, new_view = 1, propose = 1, vote = 1 }
  local f =
    { kind = cast.has[kind] and kind or nil, at = cast.decision, lasts = cast.time(r, { 2.5, 4.5, 5.5 }), ends = 2 }
  f[r:weighted { to = 3, from = 1 }] = r:pick(backups)
  d:add("drop", f)
end

-- More than f replicas go down and come back, and another may restart meanwhile.
function forms.many_down(d, size, how, has_restart)
  local r, cast, rest = d.r, d.cast, table.move(d.c.replicas, 1, d.c.n, 1, {})
  local nodes, sizes = {}, { ["f + 1"] = d.c.f + 1, ["n - 1"] = d.c.n - 1, n = d.c.n }
  local at = r:chance(0.6) and cast.phases[1] and { kind = "vote", phase = r:pick(cast.phases) } or cast.decision
  for _ = 1, sizes[size] do
    nodes[#nodes + 1] = table.remove(rest, r:int(1, #rest))
  end
  local lasts = cast.time(r, has_restart and { 2, 3 } or { 0.1, 1.5, 3 })
  if not d:add(how, { node = nodes, at = at, lasts = lasts }) then return end
  if has_restart and rest[1] then
    d:add("kill", { node = r:pick(rest), at = at, wait = cast.time(r, { 0.05, 1 }), lasts = cast.time(r, { 0.1 }) })
  end
  if r:chance(0.4) then add_lag(d) end
  if r:chance(0.3) then d:add(r:pick { "down", "cut" }, { node = cast.target(r), at = "restart" }) end
end

-- One replica misses more than the others keep for it, or no replica hears another while their timers back off.
function forms.long_outage(d, whose)
  local r, cast = d.r, d.cast
  if whose == "one" then
    d:add(
      r:pick { "kill", "cut", "pause" },
      { node = cast.target(r), at = 0, lasts = cast.time(r, { 12 }), ends = r:pick { 12, 25 } }
    )
  else
    d:add(r:pick { "drop", "hold" }, {
      at = cast.phases[1] and { kind = "vote", phase = r:pick(cast.phases) } or 0,
      ends = 2,
      except = r:chance(0.5) and cast.target(r) or nil,
      lasts = cast.time(r, { 8, 16 }),
    })
  end
end

function forms.benign(d) d:add_some(d.r:subset(benign), d.r:pick { 1, 2, 2, 3, 3, 4, 5 }) end

function forms.traitor(d)
  d:add_some(d.r:subset(benign), d.r:int(0, 2))
  d:add_some(d.r:subset(lying), d.r:int(1, 2))
end

-- Without votes every replica may propose, and the rare code is that which mends a fork: fetching, alerts, and a
-- restart among them.
function forms.fork(d)
  local r, cast = d.r, d.cast
  if cast.has.vote or not cast.has.propose then return end
  if r:chance(0.4) then add_lag(d) end
  d:add_some({ "equivocate", "parents" }, r:pick { 1, 1, 2 })
  if r:chance(0.5) then
    local kind = r:pick { "propose", "sync", "other" }
    d:add(r:pick { "drop", "hold" }, { kind = kind, [r:pick { "to", "from" }] = cast.target(r), at = cast.decision })
  end
  if r:chance(0.3) then add_false_help(d, r:pick { "sync", "other" }) end
  if r:chance(0.3) then d:add("kill", { node = cast.target(r), at = cast.decision + r:int(2, 6) }) end
end

-- The clients reach only one replica, and the other faults wait until the cluster has worked in that way.
local function add_contact(d, given)
  local contact = d.has_clients and d:add("contact", given)
  if not contact then return false end
  contact.at, contact.wait, d.cast.decision = nil, nil, d.cast.decision + SETTLED
  return true
end

function forms.contact(d)
  if add_contact(d) then forms.recovery(d) end
end

-- With few requests, timers expire between two decisions, and no later proposal shows a replica that it is behind.
function forms.slow_load(d)
  if d.has_clients and d:add "throttle" then forms.recovery(d) end
end

-- A replica fails and comes back while the cluster is idle.
function forms.paused_load(d)
  local r, cast = d.r, d.cast
  if not d.has_clients then return end
  d:add("burst", { at = 0, lasts = cast.time(r, { 4 }) })
  local f = { node = cast.target(r), at = 0, wait = cast.time(r, { 0.02, 0.5 }), lasts = cast.time(r, { 0.3, 1.5 }) }
  d:add(r:pick { "kill", "cut" }, f)
end

-- Only the leader knows that requests wait, so the others must notice by themselves that one of its decisions has
-- failed.
function forms.unaware(d)
  if not (d.cast.has.view_change and d.cast.has.propose and add_contact(d, { node = "leader" })) then return end
  local kind = d.cast.has.vote and d.r:pick { "propose", "vote" } or "propose"
  d:add("drop", {
    kind = kind,
    slots = 1,
    at = { kind = "propose", decisions = d.cast.decision },
    lasts = d.cast.time(d.r, { 0.5, 1.5 }),
  })
end

-- Receivers refuse most changed messages, so a run tries many.
function forms.fields(d)
  if d.r:chance(0.3) then d:add_some(benign, 1) end
  d:add_some({ "set", "splice" }, d.r:int(4, 7))
end

function forms.dealt(d, ...)
  for _, name in ipairs { ... } do
    d:add(name)
  end
end

-- A form and its arguments. Rare ones come first, since a hunt on a slow program has only some twenty runs.
local SHAPES = {
  { "split_locks", 0, weight = 0 },
  { "many_down", "n - 1", "kill", true, weight = 0.2 },
  { "restart_in_scene", "prepared", weight = 0.3 },
  { "lone_request", weight = 0.05 },
  { "setback_in_scene", "behind", weight = 0.3 },
  { "bare_quorum", weight = 0.7 },
  { "unaware", weight = 0.5 },
  { "race", 1, weight = 0.4 },
  { "slow_load", weight = 0.4 },
  { "setback_in_scene", "twice", weight = 0.2 },
  { "paused_load", weight = 0.2 },
  { "setback_in_scene", "catch-up", weight = 0.2 },
  { "restart_in_scene", "lost", weight = 0.1 },
  { "many_down", "n", "kill", weight = 0.2 },
  { "setback_in_scene", "prepared", weight = 0.3 },
  { "restart_in_scene", "behind", weight = 0.1 },
  { "race", 2, weight = 0.2 },
  { "many_down", "f + 1", "kill", true, weight = 0.2 },
  { "restart_in_scene", "twice", weight = 0.1 },
  { "long_outage", "one", weight = 0.15 },
  { "setback_in_scene", "restarted", weight = 0.1 },
  { "restart_in_scene", "catch-up", weight = 0.1 },
  { "many_down", "f + 1", "cut", true, weight = 0.15 },
  { "setback_in_scene", "lost", weight = 0.1 },
  { "long_outage", "all", weight = 0.15 },
  { "restart_in_scene", "restarted", weight = 0.1 },
  { "many_down", "f + 1", "pause", true, weight = 0.1 },
  { "many_down", "f + 1", "kill", weight = 0.1 },
  { "many_down", "n", "pause", weight = 0.05 },
  { "contact", weight = 0.7 },
  { "recovery", weight = 6 },
  { "fork", weight = 7 },
  { "benign", weight = 1.2 },
  { "traitor", weight = 1.5 },
  { "fields", weight = 0.6 },
  { "split_locks", weight = 0.4 },
}
for _, names in ipairs { benign, lying } do
  for first = 1, #names, DEALT do
    table.insert(SHAPES, { "dealt", weight = 0, table.unpack(names, first, math.min(first + DEALT - 1, #names)) })
  end
end
-- A state without a shape above gets one run of each hunt.
for _, name in ipairs(Draft.kinds.scene.drawn) do
  local has_shape = lists.any(SHAPES, function(shape) return shape[1] == "restart_in_scene" and shape[2] == name end)
  if not has_shape then table.insert(SHAPES, { "restart_in_scene", name, weight = 0 }) end
end

local function add_shape(d, shape)
  forms[shape[1]](d, table.unpack(shape, 2))
  return #d.faults > 0
end

return {
  shapes = SHAPES,
  forms = forms,
  needs = benign,
  uses = { "contact", "scene", table.unpack(lying) },
  plan = function(d, run)
    local later = run - #FIRST_KINDS
    local shape = run % SHAPE_PERIOD == 0 and SHAPES[(run - SHAPE_RUN) // SHAPE_PERIOD + 1]
    if shape then return add_shape(d, shape) end
    if later >= 0 and run % PAIR_PERIOD == PAIR_RUN then return schedule.use "pairs".draw(d, run // PAIR_PERIOD) end
    if later >= 0 then return field_scan.draw(d, later) end
    d.cast.traitor, d.cast.is_leading = d.cast.leader, true
    return d:add(FIRST_KINDS[run + 1]) ~= nil
  end,
  draw = function(d)
    local weights = lists.map(SHAPES, "weight")
    while next(weights) do
      local place = d.r:weighted(weights)
      if add_shape(d, SHAPES[place]) then return end
      weights[place] = nil
    end
  end,
  vary = function(d)
    local how = d.r:weighted { change = #d.faults, fail = 1, setback = 2, benign = 1, lie = 0.5 }
    if how == "change" then return d:change() end
    if how == "fail" then return add_failure(d, d.faults[1]) end
    if how == "setback" then return add_setback(d, d.faults[1]) end
    d:add_some(how == "lie" and lying or benign, 1)
  end,
}
