-- The kinds of fault that operators meet: of disks, joining, upgrades, outages, requests, resources, clocks, side
-- services and addresses. They have the form of faults.lua; operations.lua draws them. Three more keys:
--
--   oracle       The oracle that this fault is meant for. It needs a run of its own.
--   cuts_power   It needs the unsynced data of the disks to be followed.
--   words        The values that its key `how` may have.

local faults = schedule.use "faults"
local lists = require "lists"

local FLOODED = { vote = true, propose = true, checkpoint = true, view_change = true }

local incidents = {}

---Only a write that has just been made can be torn.
local function draw_point(r, cast, how)
  local point = { when = "after", call = "write", nth = r:int(1, 6), from = cast.victim, decisions = cast.decision + 1 }
  if how ~= "torn" then
    point.when, point.call, point.nth = r:pick { "before", "after" }, nil, r:int(1, 12)
  end
  return point
end

incidents.power_off = {
  words = { "all", "suffix", "torn" },
  actions = { "power_off", "restart" },
  restarts = true,
  draw = function(c, r, cast)
    local f = {
      node = r:chance(0.4) and c.replicas or cast.victim,
      how = r:pick { "all", "all", "suffix", "torn" },
      lasts = cast.time(r, { 0.02, 0.05, 0.5 }),
    }
    local kind = r:pick { "vote", "write", "reply", "propose" }
    if kind == "write" then f.at = draw_point(r, cast, f.how) end
    if not cast.has[kind] then return f end
    if kind == "propose" and f.node == cast.victim then f.node = "leader" end
    f.at = {
      kind = kind,
      phase = kind == "vote" and r:pick(cast.phases) or nil,
      from = kind ~= "propose" and cast.victim or nil,
      decisions = cast.decision + 1,
    }
    return f
  end,
  strike = function(c, id, f) c:power_off(id, f.how) end,
  mend = faults.kill.mend,
}

incidents.fail_sync = {
  actions = { "fail_sync", "power_off", "restart" },
  restarts = true,
  draw = function(_, r, cast)
    local node = cast.target(r)
    return { node = node, lasts = cast.time(r, { 0.3, 1 }), ends = r:int(1, 3) }
  end,
  strike = function(c, id) c:fail_sync(id) end,
  mend = function(c, id)
    c:power_off(id, "all")
    c:repair(id)
    c:restart(id)
  end,
}

incidents.fill_disk = {
  actions = { "fill_disk", "kill", "restart" },
  restarts = true,
  draw = incidents.fail_sync.draw,
  strike = function(c, id) c:fill_disk(id) end,
  mend = function(c, id)
    c:kill(id)
    c:repair(id)
    c:restart(id)
  end,
}

incidents.damage = {
  keys = { "files" },
  words = { "truncate", "flip", "wipe" },
  actions = { "damage", "wipe", "restart" },
  restarts = true,
  draw = function(_, r, cast) return { node = cast.target(r), how = r:pick(incidents.damage.words) } end,
  strike = function(c, id, f)
    if f.how == "wipe" then
      c:wipe(id)
    else
      c:damage(id, f.how, f.files)
    end
  end,
  mend = faults.kill.mend,
}

incidents.restore = {
  needs = { lasts = "number" },
  actions = { "back_up", "restore", "restart" },
  restarts = true,
  draw = function(_, r, cast)
    return { node = cast.target(r), lasts = cast.time(r, { 1, 3 }), ends = r:pick { 1, 2, 5 } }
  end,
  strike = function(c, id) c:back_up(id) end,
  mend = function(c, id)
    c:restore(id)
    c:restart(id)
  end,
}

incidents.join = {
  keys = { "late" },
  words = { "blocks", "snapshot" },
  actions = { "join" },
  lasting = true,
  draw = function(_, r, cast) return { node = cast.target(r), at = cast.decision + r:pick { 1, 3, 6 } } end,
  strike = function(c, id, f) c:join(id, f.how) end,
}

incidents.upgrade = {
  actions = { "upgrade", "downgrade" },
  lasting = true,
  draw = function(c, r, cast)
    return {
      node = r:pick { cast.target(r), r:subset(c.replicas), c.replicas },
      lasts = r:chance(0.3) and cast.time(r, { 3 }) or nil,
    }
  end,
  strike = function(c, id) c:upgrade(id) end,
  mend = function(c, id) c:downgrade(id) end,
}

incidents.outage = {
  needs = { node = "nodes", lasts = "number" },
  actions = { "outage" },
  oracle = "reconnection",
  draw = function(c, r) return { node = c.replicas, lasts = r:pick { 60, 120, 300 } } end,
  begin = function(c, f)
    c:outage(lists.keys(f.state.node), f.lasts)
    f.state.has_acted = true
  end,
}

incidents.requests = {
  needs = { count = "number" },
  keys = { "bytes" },
  words = { "transactions", "queries" },
  actions = { "burst" },
  oracle = "inclusion",
  lasting = true,
  draw = function(_, r, cast)
    local f = r:pick { { count = 100 }, { count = 20 }, { count = 3, bytes = 100000 }, { count = 50, how = "queries" } }
    f.node = cast.target(r)
    return f
  end,
  strike = function(c, id, f) c:burst(id, f.count, f.how == "queries" and f.how or f.bytes) end,
}

incidents.exhaust = {
  lies = true,
  needs = { to = "nodes" },
  keys = { "rate" },
  words = { "all", "sequence", "view", "value", "nothing" },
  oracle = "growth",
  can = schedule.use "lies".flood.can,
  lasting = true,
  draw = function(c, r, cast)
    return {
      to = peer_of(c, cast.traitor),
      kind = cast.has.vote and "vote" or "propose",
      how = r:pick { "all", "sequence", "view" },
      rate = 500,
    } -- the usual rate would cost as much as twenty other runs
  end,
  message = function(c, f, m)
    if not FLOODED[m.kind] or m:has("signer") and not is_own(m) then return end
    c:flood(m, { to = m.to, rate = f.rate, vary = f.how })
    f.state.has_acted = true
  end,
}

incidents.wrong_time = {
  needs = { seconds = "number" },
  actions = { "skew" },
  oracle = "block-time",
  draw = function(c, r, cast)
    return {
      node = r:pick { "leader", "next" },
      seconds = r:pick { -45, 45, 3600 },
      lasts = cast.time(r, { 4 }),
      ends = c.n + 1,
    }
  end,
  strike = faults.skew.strike,
  mend = faults.skew.mend,
}

---The function that does `action` to the side services of a fault: all of each replica, or the one that `side` gives by
---its name or its place.
local function for_sides(action)
  return function(c, f)
    for id in pairs(f.state.node) do
      for place, name in ipairs(c:sides(id)) do
        if f.side == nil or f.side == place or f.side == name then
          c[action](c, id, name)
          f.state.has_acted = true
        end
      end
    end
  end
end

local function define_side_fault(action, ending)
  return {
    needs = { node = "nodes" },
    keys = { "side" },
    actions = { action, ending == "restart_side" and ending or nil },
    lasting = not ending,
    find_mistake = function(f)
      if f.side == nil or type(f.side) == "string" or math.type(f.side) == "integer" then return nil end
      return "side: expected the name of a side service, or its place from 1"
    end,
    draw = function(c, r, cast)
      local owners = lists.filter(c.replicas, function(id) return c:sides(id)[1] end)
      local node = c:sides(cast.victim)[1] and cast.victim or r:pick(owners)
      return { node = node, side = r:int(1, #c:sides(node)) }
    end,
    begin = for_sides(action),
    finish = ending and for_sides(ending),
  }
end

incidents.kill_side = define_side_fault("kill_side", "restart_side")
incidents.pause_side = define_side_fault("pause_side", "resume_side")
incidents.cut_side = define_side_fault("cut_side")

incidents.move = {
  actions = { "move" },
  lasting = true,
  draw = function(_, r, cast) return { node = cast.target(r) } end,
  strike = function(c, id) c:move(id) end,
}

for _, kind in pairs(incidents) do
  kind.is_incident = true
end
for _, name in ipairs { "power_off", "fail_sync" } do
  incidents[name].cuts_power = true
end
for _, name in ipairs { "damage", "restore", "join", "upgrade", "kill_side", "pause_side", "cut_side", "move" } do
  incidents[name].is_final = true
end

return incidents
