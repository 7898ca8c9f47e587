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
local IDLE_MAX = 4 -- stalls in a row that bring nothing new
-- The other scenes have the same proposals and view changes, with less in them. There a few variants suffice.
local EXTENTS = { steady = "all", prepared = "all", twice = "none" }
local EVENTS = { "silence", "restart" }
local HAS_EVENTS = { steady = true, prepared = true, lost = true }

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
  if not j.events then return false end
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

-- Returns whether the genuine messages, which had no effect, are to be tried in another way.
local function try_otherwise(s, j)
  local may_build = s.subject == s.leader and s.kind == "view_change" or s.kind == "vote" -- a block takes its time
  local late = may_build and not j.patience and s:observe(s.c.view_timeout / 3)
  if late and late.steps then
    j.patience, s.subjects = late.latency + (#s.inbox[s.subject] + 1) * stall.get_tick(s.c), {}
    return true
  end
  if s.kind == "view_change" and s.subject == s.leader and not j.is_for_backups then
    j.is_for_backups = true
    s:choose(true)
    return s.subjects[1] ~= s.leader
  end
  local may_be_fetched = s.kind == "sync" and s.state and s.subject == s.state.lagging and not s.c.tracks_peers
  if may_be_fetched and j.is_fetched ~= false then
    j.is_fetched = not j.is_fetched
    return true
  end
end

-- What the genuine messages have shown. It is kept for the job's further runs.
local function make_calibration(s, j, count, reaction)
  local c, has_acted = s.c, reaction.steps and not reaction.has_crashed
  local own_time = math.max((reaction.latency or 0) - c.latency, 0)
  local is_on_tick = own_time > 4 * stall.get_gap(c) or c.tracks_peers and has_acted
  local made = {
    count = has_acted and count or nil,
    steps = reaction.steps,
    wait = is_on_tick and math.max(stall.get_tick(c), c.latency + 1.25 * own_time)
      or c.latency + stall.get_gap(c) + 2 * own_time,
    arrivals = s.count,
    reach = s.reach,
    disconnects = reaction.has_disconnected or j.is_fetched,
    is_for_backups = j.is_for_backups,
    is_fetched = j.is_fetched,
    acts_anyway = s.acts_anyway,
    noise = s.noise,
  }
  if (count or 1) == 1 and not steps.IS_STATEMENT[s.kind] and not s.is_answer and not j.is_fetched then
    s:give(s.inbox[s.subject][1])
    local again = s:observe(made.wait)
    made.is_stateless, made.disconnects =
      count and again.steps == made.steps, made.disconnects or again.has_disconnected
  end
  return made
end

local function calibrate(s, j)
  local count, reaction = session.calibrate(s, j.patience)
  if not count and try_otherwise(s, j) then return end
  j:calibrate(make_calibration(s, j, count, reaction))
  j.is_unreached, s.is_explained = reaction.has_crashed, reaction.has_crashed
  answer_once(j, COUNT, tostring(j.count or "none"), s.subject)
  answer_once(j, GENUINE, reaction.has_crashed and "crashes" or j.count and "does " .. j.steps or "nothing", s.subject)
end

local function list_cells(life, s, j)
  local has_other_scene = s.kind == "propose" or s.kind == "view_change" or s.kind == "new_view"
  local extent = has_other_scene and (EXTENTS[life.plan.scene] or "few") or "all"
  j:list(s:list_variants(), j.is_fetched and "few" or extent)
  j.events = {}
  for _, event in
    ipairs(
      j.count
          and not j.is_stateless
          and HAS_EVENTS[life.plan.scene]
          and (steps.IS_STATEMENT[s.kind] or not s.state)
          and EVENTS
        or {}
    )
  do
    local is_possible = event == "silence" or life.c:can "restart"
    j.events[#j.events + 1] = is_possible and j:wants("-\t" .. event) and event or nil
  end
end

local function take_event(s, j)
  local event = table.remove(j.events, 1)
  j:answer("-\t" .. event, session.ask_after(s, j, event), s.subject)
end

-- A restart or a silence takes so long that no variant can be asked after it.
local function ask_event(s, j)
  if s.sent[1] or not j.events[1] or not session.prepare(s, j) then return end
  s:give(s.inbox[s.subject][1])
  if s:observe(2 * j.wait).steps then take_event(s, j) end
end

local function ask_subjects(life, s, j)
  local c, crashes = life.c, stall.count_crashes(life.c)
  s:choose(j.is_for_backups)
  while s.subjects[1] and stall.count_crashes(c) == crashes and not is_complete(j) and session.has_time(s) do
    s:watch(table.remove(s.subjects, 1))
    s.ignores_disconnects = not j.wait or j.disconnects
    local is_calibrated = j.wait
    if not is_calibrated then calibrate(s, j) end
    if j.wait and not j.events then list_cells(life, s, j) end
    if not is_calibrated then
      if j.wait and j.events[1] and not s.subjects[1] then return take_event(s, j) end
      if j.wait and c.now + 4 * j.wait > s.deadline then return end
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
  while not is_complete(j) and idle < IDLE_MAX do
    local s = stall.open(c, life.plan.scene, row)
    if s then
      s.is_fetched, s.acts_anyway, s.noise = j.is_fetched, j.acts_anyway, j.noise or {}
    end
    if life.last and not settle(life) then return false end
    if not s or not s:collect(j.arrivals, j.reach) then return give_up(life, j, row.is_removed) end
    s.sent, s.is_sent, s.limit = {}, {}, math.huge
    ask_subjects(life, s, j)
    s:close(j.wait)
    life.last, life.is_used = { job = j, stall = s }, true
    idle = (j.cells[1] or j.has_learned) and 0 or idle + 1
    if s.is_explained or s.is_last then return false end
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
    if not do_job(life, job.new(c, planned, plan.is_thorough)) then break end
  end
  local last = life.last and life.last.stall
  if last and last.sent[1] and not last.is_explained and not last.is_last then
    stall.open(c, "steady", { is_aside = true })
  end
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
