-- The kinds of fault that need no traitor: of the network, of processes and of the load.
--
-- To add a kind, add a table here or in lies.lua, and describe it in proxy/commands/cli/catalogue.def. The strategy
-- swarm then draws it.
--
--   draw(c, r, cast)            Returns the keys of a new fault. `r` is from random.lua, and `cast` from draft.lua.
--                               Without it, the fault has none.
--   begin(c, f), finish(c, f)   Begin and end the fault `f`. They set f.state.has_acted if the fault had an effect.
--   strike(c, id, f)            In their place: begins the fault for each replica of the required key `node`.
--   mend(c, id, f)              Ends it likewise.
--   message(c, f, m)            Returns the action for a message that the fault matches, or true if it has acted and
--                               lets it pass.
--   see(c, f, m)                Receives every message until the fault is over.
--   decide(c, f)                Is called for each decision while the fault is active.
--   patience(c)                 The default of `lasts`, for a fault that ends itself by f.state.stop.
--   find_mistake(f)             Returns what is wrong with the kind's own keys, if anything is.
--   can(c)                      Returns true, or nil and the reason why the cluster cannot have this fault. By
--                               default, the cluster must allow its `actions`.
--   needs, keys                 The required keys with their types, and the optional keys.
--   weight                      How often the kind is drawn.
--   lies                        The fault needs a traitor, `by`.
--   of_dag                      Only runs in which a DAG's traitor forks draw it.
--   is_planned                  It has runs of its own, and is not drawn among other faults.
--   is_setup                    It takes effect before the cluster starts (setups.lua).
--   is_final                    It leaves the cluster changed, so no run of a hunt follows it in the same life.
--   lasting                     It is drawn without `lasts`.
--   clients                     It affects the clients' messages; with "too", all others as well.
--   actions                     What it does to processes.
--   restarts                    Its end counts as the event "restart".
--
-- All keys of a fault are printed, and the printed line must be enough to repeat the fault. What changes during a run
-- is in f.state and f.memory (course.lua).

local lists = require "lists"

local faults = {}

local function list_replicas(c, r, except)
  return r:subset(lists.filter(c.replicas, function(id) return id ~= except end))
end

---Some of the messages between replicas: of one type, one kind or all, and on some links.
local function draw_messages(c, r, cast)
  local f, row = {}, r:pick(cast.types)
  local what = row and r:weighted { all = 2, kind = 3, type = 2, vote = 3, propose = 2 }
  if what == "kind" or what == "type" then
    f[what] = what == "kind" and row.kind or row.name
  elseif what == "vote" and #cast.phases > 0 then
    f.kind, f.phase = "vote", r:chance(0.6) and cast.phases[#cast.phases] or r:pick(cast.phases)
  elseif what == "propose" then
    f.kind = "propose"
  end
  local links = r:weighted { to = 5, from = 2, node = 1, except = 2, some = 2, all = (f.kind or f.type) and 2 or 0.2 }
  if links == "some" then
    f.to, f.from = list_replicas(c, r), r:chance(0.3) and list_replicas(c, r) or nil
  elseif links ~= "all" then
    f[links] = cast.target(r)
  end
  if (f.kind == "vote" or f.kind == "propose") and r:chance(0.4) then f.slots = r:pick { 1, 1, 2 } end
  if not f.slots and r:chance(0.15) then f.share = r:pick { 0.1, 0.3, 0.5, 0.8 } end
  return f
end

local function has_messages(c)
  if #c.types > 0 then return true end
  return nil, "its messages are not decoded"
end

-- ---- messages ----

faults.drop = {
  weight = 8,
  draw = draw_messages,
  message = function() return drop() end,
}

faults.delay = {
  weight = 2,
  needs = { seconds = "number" },
  draw = function(c, r, cast)
    local f = draw_messages(c, r, cast)
    f.seconds = cast.time(r, { 0.05, 0.3, 0.8, 1.2, 2.5 })
    return f
  end,
  message = function(_, f) return delay(f.seconds) end,
}

faults.hold = {
  weight = 2,
  draw = draw_messages,
  message = function(_, f) return hold("fault " .. f.state.number) end,
  finish = function(c, f) c:release("fault " .. f.state.number) end,
}

faults.reorder = {
  needs = { seconds = "number" },
  can = has_messages,
  draw = function(c, r, cast)
    local f = draw_messages(c, r, cast)
    f.seconds = cast.time(r, { 0.02, 0.2, 1 })
    return f
  end,
  message = function(_, f) return reorder(f.seconds) end,
}

faults.duplicate = {
  weight = 0.5,
  keys = { "copies" },
  can = has_messages,
  draw = function(c, r, cast) -- limited, since copies of answers to copies multiply
    local f = draw_messages(c, r, cast)
    f.count = r:pick { 1, 10, 100 }
    return f
  end,
  message = function(_, f) return duplicate(f.copies or 1) end,
}

-- ---- links ----

local SEVERED_MAX = 16 -- replicas; with more, the links are too many for one call
local cuts = {} -- the faults "cut" that have begun, by their number

local function apply_cuts(c)
  c:heal()
  for number, f in pairs(cuts) do
    -- it has ended, perhaps with an earlier part of the schedule
    if f.state.stage ~= "active" then cuts[number] = nil end
  end
  for _, f in pairs(cuts) do
    local inside, outside = {}, {}
    for _, id in ipairs(c.replicas) do
      table.insert(f.state.node[id] and inside or outside, id)
    end
    if #inside == 1 and c.n <= SEVERED_MAX then
      for _, id in ipairs(outside) do
        c:sever(inside[1], id)
      end -- its clients stay connected
    else
      c:partition { inside }
    end
  end
end

faults.cut = {
  weight = 2,
  needs = { node = "nodes" },
  draw = function(c, r, cast)
    local side = r:chance(0.3) and list_replicas(c, r, cast.victim)
    return { node = side and #side > 1 and side or cast.target(r) }
  end,
  begin = function(c, f)
    cuts[f.state.number], f.state.has_acted = f, true
    apply_cuts(c)
  end,
  finish = apply_cuts,
}

-- ---- processes and machines ----

local function draw_node(_, r, cast) return { node = cast.target(r) } end

local restarted = {} -- by replica: when a fault started it again, unless one has ended it since

-- Two faults may end at once. The second restart would kill a process before turncoat knows of its start.
local function restart(c, id)
  if restarted[id] ~= c.now then c:restart(id) end
  restarted[id] = c.now
end

local function define_restart(action, weight)
  return {
    weight = weight,
    actions = { action, "restart" },
    restarts = true,
    draw = function(c, r, cast)
      if r:chance(0.08) then return { node = r:chance(0.5) and c.replicas or list_replicas(c, r) } end
      return draw_node(c, r, cast)
    end,
    strike = function(c, id)
      restarted[id] = nil
      c[action](c, id)
    end,
    mend = restart,
  }
end

faults.kill = define_restart("kill", 3)
faults.stop = define_restart("stop", 0.3)

faults.down = {
  weight = 3,
  actions = { "kill" },
  lasting = true,
  draw = function(_, r, cast) return { node = r:chance(0.6) and "leader" or cast.target(r) } end,
  strike = function(c, id) c:kill(id) end,
}

faults.split_locks = {
  actions = { "kill" },
  lasting = true,
  is_planned = true,
  is_final = true,
  can = function(c) return schedule.use "locks".can(c) end,
  begin = function(c, f)
    f.memory.split = schedule.use "locks".begin(c)
    f.state.due = f.memory.split.due
  end,
  message = function(c, f, m)
    local action = schedule.use "locks".handle_message(c, f.memory.split, m)
    f.state.due = f.memory.split.due
    return action
  end,
  finish = function(c, f) schedule.use "locks".finish(c, f.memory.split) end,
}

faults.scene = schedule.use "scenes"

faults.brink = schedule.use "fault_brink"

faults.cluster = schedule.use "setups".kind

faults.pause = {
  weight = 1.5,
  actions = { "pause" },
  draw = draw_node,
  strike = function(c, id) c:pause(id) end,
  mend = function(c, id) c:resume(id) end,
}

faults.skew = {
  weight = 0.3,
  needs = { seconds = "number" },
  keys = { "rate" },
  actions = { "skew" },
  draw = function(_, r, cast)
    local node = cast.target(r)
    return { node = node, seconds = r:pick { 0, -5 }, rate = r:pick { 0.3, 3 } }
  end,
  strike = function(c, id, f) c:skew(id, f.seconds, f.rate) end,
  mend = function(c, id) c:repair(id) end,
}

faults.slow_sync = {
  weight = 0.3,
  needs = { seconds = "number" },
  actions = { "slow_sync" },
  draw = function(_, r, cast) return { node = cast.target(r), seconds = cast.time(r, { 0.05, 0.3, 1.2 }) } end,
  strike = function(c, id, f) c:slow_sync(id, f.seconds) end,
  mend = faults.skew.mend,
}

faults.twin = {
  lies = true,
  needs = { sees = "nodes" },
  actions = { "twin" },
  is_final = true,
  draw = function(c, r, cast) return { sees = list_replicas(c, r, cast.traitor) } end,
  begin = function(c, f)
    c:twin(f.by, f.sees)
    f.state.has_acted = true
  end,
}

-- ---- the load ----

faults.burst = {
  clients = true,
  message = faults.hold.message,
  finish = faults.hold.finish,
}

faults.throttle = {
  clients = true,
  is_planned = true,
  needs = { seconds = "number", lasts = "number" },
  draw = function(_, r, cast)
    local seconds = cast.time(r, { 0.3, 0.7, 1.2 })
    return { seconds = seconds, at = 0, lasts = cast.time(r, { 4 }) }
  end,
  message = function(c, f, m)
    local link = m.from .. " " .. m.to
    local due = math.min(math.max(f.memory[link] or 0, c.now), f.state.due)
    f.memory[link] = due + f.seconds
    return due > c.now and delay(due - c.now) or nil
  end,
}

local lone = schedule.use "lone"

faults.lone_request = {
  clients = "too",
  is_planned = true,
  lasting = true,
  keys = { "forwards" },
  can = faults.scene.can,
  patience = lone.patience,
  begin = function(c, f)
    f.memory.lone = lone.begin(c, f.forwards, function(_, s)
      c:note(s.outcome)
      -- another fault may be why the request is lost
      if s.verdict ~= nil and f.state.is_alone then c:check(lone.CHECK, s.verdict, s.outcome) end
      f.state.stop(c)
    end)
  end,
  message = function(c, f, m) return lone.handle_message(c, f.memory.lone, m) end,
  decide = function(c, f) lone.handle_decision(c, f.memory.lone) end,
  finish = function(c, f) lone.finish(c, f.memory.lone) end,
}

faults.contact = {
  weight = 2,
  clients = true,
  lasting = true,
  needs = { node = "nodes" },
  can = has_messages,
  -- Not every protocol passes requests on, so a contact that does not lead is never the only one for long.
  draw = function(_, r, cast)
    local is_leader = cast.has.view_change and r:chance(0.75)
    return is_leader and { node = "leader", ends = { kind = "view_change" } }
      or { node = cast.target(r), lasts = cast.time(r, { 1, 2 }) }
  end,
  message = function(_, f, m) return not f.state.node[m.to] and drop() or nil end,
}

return faults
