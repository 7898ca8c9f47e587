-- The attack that asks cells of the map of reactions in one life of a cluster. `turncoat probe` writes a file for each
-- run (proxy/commands/probe/map_run.c), which calls this module with a plan:
--
--   return probe.use "reactions" { scene = "lost", jobs = { { type = "NewView", expected = { … } } } }
--
-- The run reports the tables "map.cells" (answers, and a job's memory), "map.done" (a job is complete) and "map.scene"
-- (the types that the scene has shown). It ends when the cluster no longer takes part.
--
-- All members are traitors, so that carried statements can be signed again. The oracles therefore judge nothing.
local job, mesh, scene, session = probe.use "job", probe.use "mesh", probe.use "scene", probe.use "session"
local shape, stall, states, steps = probe.use "shape", probe.use "stall", probe.use "states", probe.use "steps"

local COUNT, GENUINE = "-\tcount", "-\tgenuine"
local CELLS_MAX = 200 -- in one report
local IDLE_MAX = 3 -- stalls in a row that bring nothing new
local HAS_ALL_VARIANTS = { steady = true, prepared = true }

---@class Life
---@field c table
---@field plan { scene: string, jobs: table[], repeats: boolean? } with `repeats`, an expected answer fails the run
---@field crashes table<integer, integer> by replica: those that are dealt with
---@field last? { job: Job, stall: Stall } the latest stall, whose answers wait until the cluster has recovered
---@field is_used? boolean there was a stall

local function report(life, j)
  local c = life.c
  for first = 1, math.max(#j.cells, j.has_learned and 1 or 0), CELLS_MAX do
    local cells = table.move(j.cells, first, math.min(first + CELLS_MAX - 1, #j.cells), 1, {})
    c:report("map.cells", { type = j.type, cells = cells, memory = j.has_learned and j.memory or nil })
    j.has_learned = false
    c:await(0.0001)
  end
  for _, cell in ipairs(life.plan.repeats and j.cells or {}) do
    local text = ("%s: %s%s"):format(cell.text, cell.answer, cell.detail and "; " .. cell.detail or "")
    if cell.answer ~= "" then c:check("reaction", cell.answer ~= j.expected[cell.key], text) end
  end
  j.cells = {}
end

-- Returns a replica that has crashed since the last call.
local function take_crash(life)
  local crashed
  for _, node in ipairs(life.c.replicas) do
    local count = life.c:crashes(node)
    crashed = crashed or count > (life.crashes[node] or 0) and node or nil
    life.crashes[node] = count
  end
  return crashed
end

local function is_complete(j)
  if j.is_unreached then return true end
  if not j.wait then return false end
  if not j:list_pending()[1] then j:list_pairs() end
  return not j:list_pending()[1] and not j.events[1]
end

-- Reports the answers of the latest stall. A crash since then may be the late effect of any of its variants. Returns
-- whether there was none.
local function settle(life)
  local last, crashed = life.last, take_crash(life)
  life.last = nil
  if not last then return not crashed end
  local j, sent = last.job, last.stall.sent
  if crashed and not last.stall.is_explained and sent[1] then
    j:retract()
    j:divide(sent, "stall")
    if #sent == 1 then j:answer(sent[1].key, "crashes", crashed, sent[1]) end
  end
  report(life, j)
  if is_complete(j) then life.c:report("map.done", { type = j.type }) end
  return not crashed
end

local function answer_once(j, key, answer, subject)
  if j:wants(key) then j:answer(key, answer, subject) end
end

local function calibrate(life, s, j)
  local c = life.c
  local count, reaction = session.calibrate(s)
  if not count and s.kind == "view_change" and s.subject == s.leader and not j.is_for_backups then
    j.is_for_backups = true
    s:choose(true)
    if s.subjects[1] ~= s.leader then return end
  end
  local has_acted = reaction.steps and not reaction.has_crashed
  j.count, j.steps, j.arrivals = has_acted and count or nil, reaction.steps, s.count
  j.disconnects, j.is_unreached, s.is_explained = reaction.has_disconnected, reaction.has_crashed, reaction.has_crashed
  local own_time = (reaction.latency or c.latency) - c.latency
  local is_on_tick = own_time > 4 * stall.get_gap(c) or c.tracks_peers and has_acted
  j.wait = is_on_tick and stall.get_tick(c) or c.latency + stall.get_gap(c) + 2 * math.max(own_time, 0)
  answer_once(j, COUNT, tostring(j.count or "none"), s.subject)
  answer_once(j, GENUINE, reaction.has_crashed and "crashes" or has_acted and "does " .. j.steps or "nothing", s.subject)
  j:list((s:list_variants()))
  j.events = {}
  for _, event in ipairs(j.count and not (s.state and s.state.missed) and { "restart", "silence" } or {}) do
    local is_possible = event == "silence" or c:can "restart"
    j.events[#j.events + 1] = is_possible and j:wants("-\t" .. event) and event or nil
  end
end

-- A restart or a silence takes so long that no variant can be asked after it.
local function ask_event(s, j)
  local answer = not s.sent[1] and session.prepare(s, j) and session.ask_after(s, j, j.events[1])
  if answer then j:answer("-\t" .. table.remove(j.events, 1), answer, s.subject) end
end

local function ask_subjects(life, s, j)
  local c, crashes = life.c, stall.count_crashes(life.c)
  s.frozen_at = c.now
  s:choose(j.is_for_backups)
  while s.subjects[1] and stall.count_crashes(c) == crashes and not is_complete(j) and session.has_time(s) do
    s:watch(table.remove(s.subjects, 1))
    if not j.wait then
      calibrate(life, s, j)
      if c.now > s.frozen_at + c.view_timeout / 4 and j.wait then return end
    elseif not j:list_pending()[1] then
      return ask_event(s, j)
    elseif j:list_pending(s, 0)[1] and session.prepare(s, j) then
      local menu, has_earlier = s:list_variants()
      s.lacks_earlier = not has_earlier
      session.ask(s, j, menu)
    end
  end
end

-- Only a fresh cluster shows that a type cannot be reached, or that the scene alone makes a replica crash.
local function give_up(life, j, is_removed)
  local crashed = take_crash(life)
  if life.is_used or j.answers[COUNT] then return end
  if is_removed then j:skip(COUNT) end
  answer_once(j, COUNT, "unreached")
  if crashed then answer_once(j, GENUINE, "crashes", crashed) end
  report(life, j)
  life.c:report("map.done", { type = j.type })
end

local function find_row(c, type)
  for _, row in ipairs(c.types) do
    if row.name == type then return row end
  end
  return { name = type, kind = "other", is_removed = true }
end

-- Returns whether the cluster can be used further.
local function do_job(life, j)
  local c, row, idle = life.c, find_row(life.c, j.type), 0
  j.is_brief = steps.IS_STATEMENT[row.kind] and not HAS_ALL_VARIANTS[life.plan.scene]
  while not is_complete(j) and idle < IDLE_MAX do
    local s = stall.open(c, life.plan.scene, row)
    if life.last and not settle(life) then return false end
    if not s or not s:collect(j.arrivals) then return give_up(life, j, row.is_removed) end
    s.sent, s.is_sent, s.limit = {}, {}, math.huge
    ask_subjects(life, s, j)
    s:close()
    life.last, life.is_used = { job = j, stall = s }, true
    idle = (j.cells[1] or j.has_learned) and 0 or idle + 1
    if s.is_explained then return false end
  end
  return idle < IDLE_MAX
end

local function report_scene(life)
  for _, entry in ipairs(states.list) do
    local text = shape.of(life.c).blocks and entry.in_chain or entry.text
    if entry.name == life.plan.scene then life.c:report("map.scene", { text = text, types = stall.types }) end
  end
end

local function run(life)
  local c, plan = life.c, life.plan
  if plan.repeats then c:check("reaction", nil, "the scene has not come to this message") end
  for _, node in ipairs(scene.members(c)) do
    c:betray(node)
  end
  mesh.await(c)
  for _, planned in ipairs(plan.jobs) do
    if not do_job(life, job.new(c, planned)) then break end
  end
  if life.last and life.last.stall.sent[1] and not life.last.stall.is_explained then stall.open(c, "steady", {}) end
  settle(life)
  local s = not plan.jobs[1] and stall.open(c, plan.scene, {})
  if s then s:survey() end
  report_scene(life)
  c:finish()
end

---@param plan table
---@return table attack
return function(plan)
  return attack "reactions" {
    summary = "Asks how a replica reacts to changed messages.",
    kinds = "all",
    brief = true,
    expect = {},
    processes = function() return {} end,
    run = function(c) run { c = c, plan = plan, crashes = {} } end,
  }
end
