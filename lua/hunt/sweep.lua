-- The sweep: each field of each type of message gets each of a few changes. Random changes would try many twice
-- before they have tried all. The hunt's surveys list the fields: one run without faults, and one with each of SETTINGS.
--
-- This field scan takes three of every eight runs of swarm until it is complete. It empties each field, changes it
-- by one, and sets it to its largest values. One of the three runs is reserved for lists, and for numbers whose name
-- occurs twice in a message. Up to 18 changes share a run. If replicas gossip, the true copies of a nearly true
-- message are delayed. Some message types appear only with a silent leader, a deaf replica or a restart. They are
-- changed in runs with that fault.
--
-- The scan leaves these fields to random changes:
--
--   - fields of types that no survey saw, or that only a survey with a finding saw
--   - the elements of a list after the first
--   - names with quotes, dots, brackets or characters beyond ASCII
--   - whatever exceeds 7,000 bytes of names in a survey
--
-- No lie changes a field that may name the sender of an unsigned message, such as `id`.

local fields = schedule.use "fields"

local sweep = {}

local LOOKS = 6       -- messages of a type whose fields are listed
local RECEIVERS = 3   -- of a type
local TEXT_MAX = 7000 -- bytes of a survey's list, which each later run has to read
local AT_ONCE = 18    -- changes in a run
local LASTING = 8     -- decisions
local COUNT_MAX = 24  -- messages of one change: a receiver may dial again at once for each

-- The faults that bring about the messages of recoveries. proxy/hunt/schedule_search.h has their number.
local SETTINGS = {
  function(c) return { "drop", from = "leader", lasts = 2.5 * c.view_timeout, ends = 2 } end,
  function(c) return { "drop", to = c.n - 1, lasts = 1.5 * c.view_timeout, ends = LASTING } end,
  function(c) return { "kill", node = c.n - 1, lasts = c.view_timeout, ends = 4 } end,
}

-- A coarse change is refused or does harm at once. One that is nearly true passes the first checks, and may do harm only at the
-- right moment, so it lasts.
local ROUNDS = {
  { number = { value = 0 }, bytes = { value = "" }, list = { size = 0 }, message = { absent = true }, boolean = { value = true } },
  { number = { value = -1 }, bytes = { add = 1 }, list = { size = -1 }, message = { size = 0 }, boolean = { value = false } },
  { number = { add = 1 }, is_lasting = true },
  { number = { add = -1 }, is_lasting = true },
  { number = { value = (1 << 31) - 1 }, bytes = { size = -1 }, list = { times = 2 } },
}
-- The few fields that a receiver must often compare with another: lists, which may have a count beside them, and numbers whose name occurs
-- twice in a message.
local RELATED = {
  { list = { size = 0 }, is_lasting = true },
  { number = { add = 1 }, is_lasting = true, needs_namesake = true },
}
-- The parts of the sweep go on side by side, each with one run of PERIOD. None meets the attacks on the first slot
-- (proxy/hunt/schedule_job.c).
local PERIOD = 8
local PARTS = { [0] = { rounds = ROUNDS }, [2] = { rounds = RELATED }, [4] = { rounds = ROUNDS, needs_setting = true } }
local SORTS = { "list", "message", "number", "bytes", "boolean" }

---A type of message as a survey saw it. The sorts of part ("number", "list", …) are keys, too, with their paths.
---@class SentType
---@field type string
---@field setting integer? of SETTINGS; nil: it is sent without faults
---@field by integer? a sender that may be a traitor
---@field to integer[] some of its receivers

-- ---- a survey ----

---@param c table
---@param draw { setting: integer?, sent: SentType[]? }
---@param able table<string, boolean>
---@return table survey for sweep.see and sweep.list; its `faults` are those of the run
function sweep.begin_survey(c, draw, able)
  local survey, fault = { setting = draw.setting, rows = {}, known = {} }, draw.setting and SETTINGS[draw.setting](c)
  for _, entry in ipairs(draw.sent or {}) do survey.known[entry.type] = survey.known[entry.type] or not entry.setting end
  survey.faults = { fault and able[fault[1]] and fault or nil }
  return survey
end

---@param c table
---@param survey table
---@param m Message that the setting lets pass
function sweep.see(c, survey, m)
  if m.from >= c.n or m.to >= c.n or survey.known[m.type] then return end
  if c.gossips and not c.tracks_peers and m.decoded and m.origin == "relayed" then return end
  local rows = survey.rows
  local row = rows[m.type] or { type = m.type, is_leading = m.kind == "propose" or m.kind == "new_view", links = {}, paths = {}, looks = 0 }
  if not rows[m.type] then rows[m.type], rows[#rows + 1] = row, row end
  row.links[m.from] = row.links[m.from] or {}
  row.links[m.from][m.to], row.looks = true, row.looks + 1
  for _, group in ipairs(row.looks <= LOOKS and m.decoded and m.kind ~= "request" and fields.group_parts(c, m) or {}) do
    local path = group[1].path
    if not row.paths[path] and not path:find("^envelope%.") then row.paths[path], row.paths[#row.paths + 1] = true, group[1] end
  end
end

---A run has one traitor, so types share a sender where they can.
local function choose_sender(c, row, senders)
  for _, list in ipairs { senders, c.replicas } do
    for _, id in ipairs(list) do
      if row.links[id] and c:traitor(id) == id then
        senders[#senders + 1] = id
        return id
      end
    end
  end
end

---@param c table
---@param survey table
---@return SentType[] sent with as many paths as there is room for
---@return integer unlisted the number of types and paths that are left out
function sweep.list(c, survey)
  local sent, senders, room, unlisted = {}, {}, TEXT_MAX, #survey.rows
  local function fits(text, more)
    room = room - #text - more
    return room >= 0 and not text:find('[%c"\\\128-\255]')
  end
  local function add(row)
    local entry = { type = row.type, setting = survey.setting, by = c.f > 0 and choose_sender(c, row, senders) or nil, to = {} }
    for _, id in ipairs(entry.by and c.replicas or {}) do
      if row.links[entry.by][id] and #entry.to < RECEIVERS then table.insert(entry.to, id) end
    end
    if fits(row.type, 140) then
      table.insert(sent, entry)
      unlisted = unlisted - 1 + (entry.by and #row.paths or 0)
    end
  end
  for _, is_leading in ipairs { true, false } do -- few replicas lead
    for _, row in ipairs(survey.rows) do
      if row.is_leading == is_leading then add(row) end
    end
  end
  for depth = 1, TEXT_MAX // 20 do
    for _, entry in ipairs(sent) do
      local part = entry.by and survey.rows[entry.type].paths[depth]
      if part and fits(part.path, 4) then
        entry[part.type] = entry[part.type] or {}
        table.insert(entry[part.type], part.path)
        unlisted = unlisted - 1
      end
    end
  end
  return sent, unlisted
end

-- ---- the runs ----

---Puts a change into the first run of its traitor and setting that has room on a link. A link carries one change of a type, or only one
---that lasts. Returns the run's number.
local function place(runs, first, lie, is_lasting)
  local entry = lie.entry
  for at = first, #runs + 1 do
    local run = runs[at] or { by = entry.by, setting = entry.setting, is_lasting = is_lasting, taken = {} }
    runs[at] = run
    for turn = 1, run.by == entry.by and run.setting == entry.setting and #run < AT_ONCE and #entry.to or 0 do
      lie.to = entry.to[(#run + turn) % #entry.to + 1]
      local link = is_lasting and not entry.setting and lie.to or lie.to .. " " .. entry.type
      if not run.taken[link] then
        run.taken[link], run[#run + 1] = true, lie
        return at
      end
    end
  end
end

local function select_paths(round, paths)
  if not round.needs_namesake then return paths end
  local counts, selected = {}, {}
  for _, path in ipairs(paths) do counts[fields.get_name(path)] = (counts[fields.get_name(path)] or 0) + 1 end
  for _, path in ipairs(paths) do
    if counts[fields.get_name(path)] > 1 then table.insert(selected, path) end
  end
  return selected
end

---The run with this number, from 1, among those for these types; nil if there are fewer.
local function find_run(rounds, entries, number)
  local runs = {}
  for _, round in ipairs(rounds) do
    local first, last = #runs + 1, {}
    for _, sort in ipairs(SORTS) do
      for _, entry in ipairs(round[sort] and entries or {}) do
        for _, path in ipairs(select_paths(round, entry[sort] or {})) do
          last[entry] = place(runs, last[entry] or first, { entry = entry, field = path, change = round[sort] }, round.is_lasting)
        end
      end
    end
    if runs[number] then return runs[number] end
  end
end

local function count_paths(entry)
  local count = 0
  for _, sort in ipairs(SORTS) do count = count + #(entry[sort] or {}) end
  return count
end

---The types that need a setting, each with the one in which it had most fields; or those that need none.
local function select_types(sent, needs_setting)
  local entries, places = {}, {}
  for setting = needs_setting and 1 or 0, needs_setting and #SETTINGS or 0 do
    for _, entry in ipairs(sent) do
      local at = (entry.setting or 0) == setting and (places[entry.type] or #entries + 1)
      if at and (not entries[at] or count_paths(entry) > count_paths(entries[at])) then places[entry.type], entries[at] = at, entry end
    end
  end
  return entries
end

---@param sent SentType[]
---@return SentType[] usual those that are sent without faults
function sweep.select_usual(sent)
  return select_types(sent, false)
end

---A traitor that tracks its peers sends nothing to one that has the truth already. So the others' copies are late.
local function delay_copies(d, lie)
  local others = {}
  for _, id in ipairs(d.c.replicas) do
    if id ~= lie.by and id ~= lie.to then table.insert(others, id) end
  end
  table.insert(d.faults, { "delay", type = lie.type, from = others, to = lie.to, seconds = d.cast.time(d.r, { 0.1 }), lasts = lie.lasts,
                           ends = lie.ends })
end

---Adds the faults of a run of the sweep.
---@param d Draft
---@param number integer of the run since the sweep began, from 0
---@return boolean has_added false if the run belongs to no part of the sweep, or to one that is over
function sweep.draw(d, number)
  local part, told = d.able.set and PARTS[number % PERIOD], {}
  local run = part and find_run(part.rounds, select_types(d.surveyed, part.needs_setting), number // PERIOD + 1)
  if not run then return false end
  d.faults[1] = run.setting and SETTINGS[run.setting](d.c) or nil
  for at = #run, 1, -1 do -- proposals last: a lie in them may cost the traitor its lead
    local lie = run[at]
    local f = { "set", by = run.by, type = lie.entry.type, to = lie.to, field = lie.field, count = COUNT_MAX,
                lasts = d.cast.time(d.r, { 3 }), by_signer = d.c.gossips and not d.c.tracks_peers or nil }
    for key, value in pairs(lie.change) do f[key] = value end
    if run.setting then -- where leaders take turns, a single receiver may be another in this run
      f.at, f.ends, f.to = { type = f.type }, d.faults[1].ends + 3, lie.entry.to[2] and f.to
    elseif run.is_lasting then
      f.ends = LASTING
      if d.c.tracks_peers and 2 * #run <= AT_ONCE then delay_copies(d, f) end
    else -- a receiver may close the connection for a lie, so it gets one in each decision
      f.at, f.ends, f.count, told[f.to] = told[f.to], math.min(d.c.n + 1, LASTING), 1, (told[f.to] or 0) + 1
    end
    table.insert(d.faults, f)
  end
  return true
end

return sweep
