-- Draws the first 200 runs of hunts for imagined clusters, and checks what they contain. No fault is performed.
local strategies, swarm, kinds = schedule.use "strategies", schedule.use "swarm", schedule.use "draft".kinds
local lists = require "lists"
local form, write = schedule.use "form", schedule.use "text".write

local RUNS, SLOW_RUNS = 200, 24 -- as 'turncoat help swarm' promises
local OF_BRINK = { brink = true, assemble = true } -- the kinds of fault that only the strategy brink draws

-- A cluster with the messages of PBFT, which allows every action.
local function imagine(real, n)
  local c = { n = n, f = (n - 1) // 3, view = 0, view_timeout = 1, types = real.types, replicas = {} }
  for id = 0, n - 1 do
    table.insert(c.replicas, id)
  end
  function c.leader(_, view) return (view or 0) % n end
  function c.backups() return { table.unpack(c.replicas, 2) } end
  function c.others(_, id)
    return lists.filter(c.replicas, function(other) return other ~= id end)
  end
  function c.traitor(_, id) return id end
  function c.peers(_, id) return { (id + 1) % n } end
  function c.sides() return { "signer" } end
  return setmetatable(c, { __index = real })
end

local function restarts_alone(c, down, f)
  if down[1] ~= "kill" or f[1] ~= "kill" or #form.as_list(down.node) ~= c.n - 1 then return false end
  local is_meanwhile = write(f.at) == write(down.at) and (f.wait or 0) + f.lasts < down.lasts
  return is_meanwhile and not form.has(down.node, f.node)
end

local function note_run(c, faults, had)
  for _, f in ipairs(faults) do
    assert(not form.find_mistake(f, c.n), write(f))
    had[f[1]] = true
    if f[1] == "kill" and f.at == "scene" then had["restart in " .. faults[1].how] = true end
    if restarts_alone(c, faults[1], f) then had["restart alone"] = true end
  end
end

local function expect(had, names, where)
  for _, name in ipairs(names) do
    assert(had[name], ("%s: no run has %s"):format(where, name))
  end
end

local function list_wanted()
  local wanted = {}
  for name, kind in pairs(kinds) do
    if not kind.is_setup and not kind.of_dag and not OF_BRINK[name] then table.insert(wanted, name) end
  end
  for _, name in ipairs(kinds.scene.drawn) do
    table.insert(wanted, "restart in " .. name)
  end
  for _, shape in ipairs(swarm.shapes) do
    if shape[1] ~= "fork" then table.insert(wanted, write { table.unpack(shape) }) end -- PBFT has votes
  end
  return wanted
end

local had

for name, draw in pairs(swarm.forms) do
  swarm.forms[name] = function(d, ...)
    draw(d, ...)
    if d.faults[1] then had[write { name, ... }] = true end
  end
end

-- The runs that are left to chance count for nothing.
function swarm.draw() end

local function check_hunt(real, n, seed)
  local c, where = imagine(real, n), ("n = %d, seed %d"):format(n, seed)
  local life = { able = kinds, draw = { seed = seed }, parts = {}, cuts_power = false }
  had = {}
  for run = 0, RUNS - 1 do
    local offered =
      { strategy = "swarm", seed = seed * RUNS + run, run = run, has_processes = true, has_clients = true }
    note_run(c, strategies.draw(c, life, offered).faults, had)
    if run == SLOW_RUNS - 1 then expect(had, { "restart alone", "restart in prepared", "lone_request" }, where) end
    real:await(0.00002) -- renews the limit on instructions
  end
  expect(had, list_wanted(), where)
  had = {}
  for run = 0, SLOW_RUNS - 1 do
    note_run(c, strategies.draw(c, life, { strategy = "brink", seed = seed * RUNS + run, run = run }).faults, had)
    real:await(0.00002)
  end
  expect(had, lists.keys(OF_BRINK), where)
end

return attack "shapes" {
  summary = "Checks the schedules that hunts draw.",
  run = function(c)
    for seed, n in ipairs { 4, 4, 4, 5, 7, 10 } do
      check_hunt(c, n, seed)
    end
    c:check("shapes", true)
    c:finish()
  end,
}
