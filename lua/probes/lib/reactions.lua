-- The attack that asks cells of the map of reactions in one life of a cluster. `turncoat probe` writes a file for each
-- run (proxy/runner/sources/probe/map_run.c), which calls this module with a plan:
--
--   return probe.use "reactions" { scene = "lost", jobs = { { type = "NewView", expected = { … } } } }
--
-- The run reports the tables "map.cells" (answers), "map.memory", "map.done" (a job is complete) and "map.scene" (the
-- types that the scene has shown). It ends when the cluster no longer takes part.
--
-- All members are traitors, so that carried statements can be signed again. The oracles therefore judge nothing.
local mesh, scene, shape, states = probe.use "mesh", probe.use "scene", probe.use "shape", require "experiment.states"
local habits, job, routes = probe.use "map-habits", probe.use "map-job", probe.use "map-routes"
local session, stall = probe.use "map-session", probe.use "map-stall"
local steps, subjects = probe.use "map-steps", probe.use "map-subject"

local COUNT, GENUINE = "-\tcount", "-\tgenuine"
local CELLS_MAX = 200 -- in one report
local IDLE_MAX = 4 -- stalls in a row that bring nothing new
-- The other scenes have the same proposals and view changes. There a few variants suffice.
local EXTENTS = { steady = "all", prepared = "all", lost = "all", twice = "none" }
local TIMINGS = { 1, 2, 0.5, 1 } -- for stall.timing, in each further try to find the habits that the map has
local EVENTS = { "silence", "restart" }
local HAS_EVENTS = { steady = true, prepared = true, lost = true }

---@class MapPlan
---@field scene string
---@field jobs table[] none: the scene is only surveyed
---@field updates? boolean variants are asked although the genuine messages have another effect than before
---@field rewrites? boolean the command has --update, so a line gets its present answer even if the old one would stand
---@field repeats? boolean an expected answer fails the run

---@class Life
---@field c table
---@field plan MapPlan
---@field crashes table<integer, integer> by replica: those that are dealt with
---@field last? Turn that of the latest stall, whose answers wait until the cluster has recovered
---@field is_used? boolean there was a stall

-- ---- reporting ----

local function is_complete(j)
  if j.is_dropped then return true end
  if not j.events then return false end
  if not j:has_pending() then j:list_pairs() end
  return not j:has_pending() and not j.events[1]
end

local function report(life, j)
  local c, memory = life.c, j:take_memory()
  if memory then c:report("map.memory", { type = j.type, memory = memory }) end
  for first = 1, #j.cells, CELLS_MAX do
    c:report("map.cells", { type = j.type, cells = table.move(j.cells, first, first + CELLS_MAX - 1, 1, {}) })
    c:await(stall.PAUSE)
  end
  for _, cell in ipairs(life.plan.repeats and j.cells or {}) do
    local text = ("%s: %s%s"):format(cell.text, cell.answer, cell.detail and "; " .. cell.detail or "")
    if cell.answer ~= "" then c:check("reaction", cell.answer ~= j.expected[cell.key], text) end
  end
  j.cells = {}
  if is_complete(j) then c:report("map.done", { type = j.type }) end
end

-- Returns a replica that has crashed since the last call.
local function take_crash(life)
  local crashed
  for _, node in ipairs(life.c.replicas) do
    local count = life.c:crashes(node)
    if count > (life.crashes[node] or 0) then crashed = crashed or node end
    life.crashes[node] = count
  end
  return crashed
end

-- Reports the answers of the latest stall. A crash since then may be the late effect of any of its variants. Returns
-- whether there was none.
local function settle(life)
  local turn, crashed = life.last, take_crash(life)
  local j, sent = turn.job, turn.sent
  life.last = nil
  if crashed and not turn.is_explained and sent[1] then
    j:retract()
    j:divide(sent, "stall")
    if #sent == 1 then j:answer(sent[1].key, "crashes", crashed, sent[1]) end
  end
  report(life, j)
  return not crashed
end

-- ---- asking ----

local function answer_once(j, key, answer, node)
  if j:wants(key) then j:answer(key, answer, node) end
end

local function choose_extent(life, s)
  if steps.IS_STATEMENT[s.kind] and not s.habits.count and life.plan.scene == "lost" then return "none" end
  if s.has_gone_on and s.state.missed > 0 then return "none" end -- each stall would take many heights
  if s.habits.is_fetched then return "few" end
  if s.kind ~= "propose" and s.kind ~= "view_change" and s.kind ~= "new_view" then return "all" end
  local extent = EXTENTS[life.plan.scene] or "few"
  local is_like_steady = s.views > 0 and states.ends_by_votes(life.c) -- its proposal carries no proof
  return extent == "all" and is_like_steady and "few" or extent
end

local function list_cells(life, subject, j)
  local s = subject.stall
  j:list(subject:list_variants(), choose_extent(life, s))
  j.events = {}
  local is_step = j.habits.count and not j.habits.is_stateless and (steps.IS_STATEMENT[s.kind] or not s.state)
  for _, event in ipairs(EVENTS) do
    local key = "-\t" .. event
    if j:wants(key) and is_step and HAS_EVENTS[life.plan.scene] then
      j.events[#j.events + 1] = event
    elseif j:wants(key) and j.expected[key] then
      j:skip(key)
    end
  end
end

-- The subject has just taken its step. A restart or a silence takes so long that the stall ends with it.
local function ask_event(life, subject, turn)
  local event = table.remove(turn.job.events, 1)
  local recorded = not life.plan.repeats and turn.job.expected["-\t" .. event] or turn.job.recorded
  if life.plan.rewrites and not turn.job.is_learning then recorded = nil end
  local answer = subject:ask_after(event, recorded)
  turn.job:answer("-\t" .. event, answer, subject.node)
  turn.is_explained, subject.stall.subjects = answer == "crashes", {}
end

-- Unusual habits may come from what the cluster has been through, so they are first learned again in a fresh one. They
-- may also come from timers that have changed, so the first stage then waits twice and half as long.
local function take_habits(life, subject, turn)
  local j, s = turn.job, subject.stall
  local count, genuine = habits.describe(j.habits)
  local is_unusual = count ~= (j.usual.count or count) or genuine ~= (j.usual.genuine or genuine)
  j.has_learned, turn.is_explained = true, j.habits.has_crashed
  if is_unusual and (j.memory.retries or 0) < (j.is_closed and 1 or #TIMINGS) then
    j.memory.retries, turn.is_last, s.subjects = (j.memory.retries or 0) + 1, true, {}
    return
  end
  j.memory.habits = j.habits
  j.is_dropped = j.habits.has_crashed or is_unusual and not life.plan.updates
  answer_once(j, COUNT, count, subject.node)
  answer_once(j, GENUINE, genuine, subject.node)
  if j.is_dropped then return end
  list_cells(life, subject, j)
  if life.c.now + 4 * j.habits.wait > s.deadline then s.subjects = {} end
  if j.events[1] and not (s.subjects[1] and j:has_pending()) then ask_event(life, subject, turn) end
end

local function ask_subject(life, subject, turn)
  local j = turn.job
  if not j.habits.wait then return habits.learn(subject) and take_habits(life, subject, turn) end
  if not j.events then list_cells(life, subject, j) end
  if j:has_pending() then
    if j:list_pending(turn, 0)[1] and session.prepare(subject, turn) then session.ask(subject, turn) end
  elseif j.events[1] and not turn.sent[1] and session.prepare(subject, turn) then
    subject:give(1)
    if subject:observe(2 * j.habits.wait).steps then ask_event(life, subject, turn) end
  end
end

local function use_stall(life, s, j)
  local turn = { job = j, sent = {}, is_sent = {}, limit = math.huge, has_earlier = next(s.earlier) ~= nil }
  local crashes = stall.count_crashes(life.c)
  s:choose()
  while s.subjects[1] and stall.count_crashes(life.c) == crashes and not is_complete(j) and session.has_time(s, turn) do
    ask_subject(life, subjects.new(s, table.remove(s.subjects, 1)), turn)
  end
  s:close()
  turn.is_last = turn.is_last or turn.is_explained
  life.last, life.is_used = turn, true
end

-- Only a fresh cluster shows that a type cannot be reached, or that the scene alone makes a replica crash.
local function give_up(life, j)
  local crashed = take_crash(life)
  if life.is_used or j.memory.habits then return end
  local row = shape.find_row(life.c, j.type)
  local was_timers = row and row.kind == "other" and j.expected[COUNT] -- a heartbeat comes in time by accident
  if not row or was_timers then j:skip(COUNT) end
  answer_once(j, COUNT, "unreached")
  if crashed then answer_once(j, GENUINE, "crashes", crashed) end
  j.is_dropped = true
  report(life, j)
end

-- In view 0 there is no earlier view that a variant could name. Returns whether the cluster has survived the change.
local function leave_first_view(life, j, row)
  local c = life.c
  local is_due = life.plan.scene == "steady" and steps.IS_STATEMENT[row.kind] and c.view == 0
  if not states.has_stable_leader(c) or not is_due or j.memory.keeps_view then return true end
  if life.last then stall.await_recovery(c) end
  if life.last and not settle(life) then return false end
  if stall.pass_view(c) then return true end
  j.memory.keeps_view, j.has_learned = true, true
  report(life, j)
  return false
end

-- The maps of 7a5219da have the answers of restarted replicas that had caught up. So a changed cell is first asked
-- again in that way, and changed habits get their last try in it.
local function lets_catch_up(j)
  if j.is_closed and not j.is_learning then return j.memory.retries ~= 1 end
  return j.memory.retries == #TIMINGS
end

-- Returns whether the cluster can be used further.
local function do_job(life, j)
  local row, idle = shape.find_row(life.c, j.type) or { name = j.type, kind = "other" }, 0
  stall.timing = TIMINGS[j.memory.retries or 1]
  routes.lets_catch_up = lets_catch_up(j)
  if not leave_first_view(life, j, row) then return false end
  while not is_complete(j) and idle < IDLE_MAX do
    local s = stall.open(life.c, life.plan.scene, row, j.habits)
    if life.last and not settle(life) then return false end
    local is_known = j.habits.wait ~= nil or j.usual.count ~= nil and not j.is_learning
    if not s or not s:collect(is_known) then return give_up(life, j) end
    use_stall(life, s, j)
    if life.last.is_last then return false end
    idle = (j.cells[1] or j.has_learned) and 0 or idle + 1
  end
  return idle < IDLE_MAX
end

local function report_scene(life)
  for _, entry in ipairs(states.list) do
    local text = shape.of(life.c).blocks and entry.in_chain or entry.text
    if entry.name == life.plan.scene then life.c:report("map.scene", { text = text, types = routes.types }) end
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
  if life.last and life.last.sent[1] and not life.last.is_last then stall.await_recovery(c) end
  if life.last then settle(life) end
  local s = not plan.jobs[1] and stall.open(c, plan.scene, {}, {})
  if s then s:survey() end
  report_scene(life)
  c:finish()
end

---@param plan MapPlan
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
