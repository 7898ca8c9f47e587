-- The field scan: each field of each type of message gets each of a few changes. Random changes would try many twice
-- before they have tried all. The hunt's surveys list the fields (survey.lua).
--
-- The field scan takes three of every eight runs of swarm until it is complete. It empties each field, changes it by
-- one, and sets it to its boundary values. Up to 18 changes share a run. The other replicas' messages are delayed, so
-- that a lie arrives while its receiver still needs the message. Each lie is repeated, first with the true message
-- after it, and then alone. Fields that appear only in a recovery are changed in runs with the faults of their survey.
--
-- Fields that no survey saw, or only a survey with a finding, are left to random changes.

local changes, lists = require "experiment.changes", require "lists"
local fields, roles = schedule.use "fields", schedule.use "roles"

local field_scan = {}

local AT_ONCE = 18 -- changes in a run
local LASTING = 8 -- decisions
local COUNT_MAX = 24 -- messages of one change: a receiver may dial again at once for each
local SLOTS_MAX = 4 -- that the last setting disturbs
local SORTS = { "list", "message", "number", "bytes", "boolean", "last" }

-- The votes of the last phase are lost, so the view changes while replicas hold a certificate. Where views restart with
-- each sequence number, this is repeated until each replica has led a later one.
local function lose_commits(c, cast)
  local faults = {}
  for at = 0, not (cast.has.view_change and cast.phases[1]) and -1 or c.rounds and math.min(c.n, SLOTS_MAX) - 1 or 0 do
    faults[#faults + 1] = {
      "drop",
      kind = "vote",
      phase = cast.phases[#cast.phases],
      at = { kind = "propose", decisions = at },
      lasts = 3 * c.view_timeout,
      ends = { kind = "view_change" },
    }
  end
  return faults
end

-- The settings bring recoveries about. Each returns its faults, and the decisions within which its messages are sent.
-- proxy/runner/sources/draws/ has their number.
---@type (fun(c: table, cast: Cast): table[], integer)[]
field_scan.SETTINGS = {
  function(c) return { { "drop", from = "leader", lasts = 2.5 * c.view_timeout, ends = 2 } }, 4 end,
  function(c) return { { "drop", to = c.n - 1, lasts = 1.5 * c.view_timeout, ends = 6 } }, 8 end,
  function(c) return { { "kill", node = c.n - 1, lasts = 2 * c.view_timeout, ends = 4 } }, 6 end,
  function(c, cast) return lose_commits(c, cast), c.rounds and SLOTS_MAX + 1 or 3 end,
}

-- A coarse change is refused or does harm at once. One that is nearly true passes the first checks, and may do harm
-- only at the right moment, so it lasts. A round names a row of experiment/changes.lua for each sort of field.
local ROUNDS = {
  { number = "zero", bytes = "empty", list = "empty", message = "absent", boolean = "true" },
  { number = "negative", bytes = "wrong", list = "shortened", message = "empty", boolean = "false", last = "+1" },
  { number = "2^31-1", bytes = "shortened", list = "doubled" },
  { number = "+1", is_lasting = true },
  { number = "-1", is_lasting = true },
  { number = "large", bytes = "single", list = "single" },
}
-- The few fields that a receiver must often compare with another: lists, which may have a count beside them, and
-- numbers whose name occurs twice in a message. Such a lie does harm only at some moments, so each gets three runs, and
-- only the second has the truth.
local RELATED = {}
for turn = 1, 3 do
  table.insert(RELATED, { list = "empty", is_lasting = true, is_alone = turn ~= 2 })
  table.insert(RELATED, { number = "+1", is_lasting = true, is_alone = turn ~= 2, needs_namesake = true })
end
-- A recovery has few messages with many fields. So these are first changed in bulk: a receiver gets many false copies
-- in place of one message. That tests them all unless it heeds only the first copy, or closes the connection.
local IN_BULK =
  { { number = "+1", bytes = "wrong", list = "shortened", last = "+1" }, ROUNDS[1], ROUNDS[3], { number = "-1" } }
-- Of PERIOD runs, these SHARE belong to the field scan. None meets the attacks on the first slot
-- (proxy/runner/sources/draws/attack.c).
local PERIOD, SHARE, TURNS = 8, 3, { [0] = 0, [2] = 1, [4] = 2 }

---Puts a change into the first run of its traitor and setting that has room on a link. A link carries one change of a
---type, or only one that lasts, or any number in bulk. Returns the run's number.
local function place(runs, first, lie, is_lasting, is_bulk)
  local entry = lie.entry
  for at = first, #runs + 1 do
    local run = runs[at]
      or { by = entry.by, setting = entry.setting, is_lasting = is_lasting, is_bulk = is_bulk, taken = {} }
    runs[at] = run
    local is_alike = run.by == entry.by and run.setting == entry.setting and run.is_lasting == is_lasting
    for turn = 1, is_alike and #run < AT_ONCE and #entry.to or 0 do
      lie.to = entry.to[(#run + turn) % #entry.to + 1]
      local link = is_lasting and not entry.setting and lie.to or lie.to .. " " .. entry.type
      if not run.taken[link] or is_bulk then
        lie.is_extra = run.taken[link]
        run.taken[link], run[#run + 1] = true, lie
        return at
      end
    end
  end
end

local function select_paths(round, paths)
  if not round.needs_namesake then return paths end
  local _, by_name = lists.group(paths, fields.get_name)
  return lists.filter(paths, function(path) return by_name[fields.get_name(path)][2] end)
end

local function plan_part(rounds, entries, is_bulk)
  local runs = {}
  for _, round in ipairs(rounds) do
    -- The last runs of the round before may have room, but one run must not repeat a lie.
    local first, last = round.is_lasting and #runs + 1 or math.max(#runs - 1, 1), {}
    for _, sort in ipairs(SORTS) do
      for _, entry in ipairs(round[sort] and entries or {}) do
        for _, path in ipairs(select_paths(round, entry[sort] or {})) do
          local change = changes.by_name[round[sort]].hows[sort == "last" and "number" or sort]
          local lie = { entry = entry, field = path, change = change, is_alone = round.is_alone }
          last[entry] = place(runs, last[entry] or first, lie, round.is_lasting, is_bulk)
        end
      end
    end
  end
  return runs
end

---@param entry SentType
---@return string[] paths of all sorts
function field_scan.list_paths(entry)
  return lists.join(lists.map(SORTS, function(sort) return entry[sort] end))
end

local planned -- all runs of the field scan, in their order; a life has only one list of types

---The parts take turns. When one is complete, the others get its runs. A type of the recoveries is changed in the
---setting in which it had most fields.
local function plan_runs(sent)
  local usual = lists.filter(sent, function(entry) return not entry.setting end)
  local rare = lists.map(lists.group(lists.filter(sent, "setting"), "type"), function(entries)
    return lists.best(entries, function(entry) return #field_scan.list_paths(entry) end)
  end)
  local parts, runs = { plan_part(ROUNDS, usual), plan_part(RELATED, usual) }, {}
  parts[3] = lists.join { plan_part(IN_BULK, rare, true), plan_part(ROUNDS, rare) }
  for turn = 1, math.max(#parts[1], #parts[2], #parts[3]) do
    for _, part in ipairs(parts) do
      runs[#runs + 1] = part[turn]
    end
  end
  return runs
end

local function list_others(c, one, another)
  return lists.filter(c.replicas, function(id) return id ~= one and id ~= another end)
end

---A traitor that tracks its peers sends nothing to one that has the truth already. So the others' copies are late.
local function delay_copies(d, lie)
  table.insert(d.faults, {
    "delay",
    type = lie.type,
    from = list_others(d.c, lie.by, lie.to),
    to = lie.to,
    seconds = d.cast.time(d.r, { 0.1 }),
    lasts = lie.lasts,
    ends = lie.ends,
  })
end

---A receiver that has a quorum of the others may no longer look at the traitor's vote or report.
local function delay_quorums(d, run, ends)
  local others = list_others(d.c, run.by)
  table.insert(d.faults, {
    "delay",
    kind = run.setting and "view_change" or "vote",
    from = others,
    to = others,
    seconds = d.cast.time(d.r, { 0.01 }),
    lasts = d.cast.time(d.r, { 3 }),
    ends = ends,
  })
end

local function add_lies(d, run, within)
  local told = {}
  for at = #run, 1, -1 do -- proposals last: a lie in them may cost the traitor its lead
    local lie = run[at]
    local f = {
      "set",
      by = run.by,
      type = lie.entry.type,
      to = lie.to,
      field = lie.field,
      count = COUNT_MAX,
      truth = not lie.is_alone and 1 or nil,
      lasts = d.cast.time(d.r, { 3 }),
      by_signer = d.c.gossips and not d.c.tracks_peers or nil,
    }
    lists.assign(f, lie.change)
    -- a rare message may come only once, and where leaders take turns, its only receiver may be another
    if run.setting then
      f.at, f.ends, f.to, f.truth =
        { type = f.type }, within, lie.entry.to[2] and f.to, at % 2 == 0 and not run.is_bulk and 1 or nil
      f.lasts = tonumber(("%.3g"):format(within * d.cast.timeout + f.lasts))
      if lie.is_extra then
        f.extra, f.by_signer, f.count = true, nil, d.c.n
      end
    elseif run.is_lasting then
      f.ends = LASTING
      if d.c.tracks_peers and 2 * #run <= AT_ONCE then delay_copies(d, f) end
    else -- a receiver may close the connection for a lie, so it gets one in each decision
      f.at, f.ends, f.count, told[f.to] = told[f.to], math.min(d.c.n + 1, LASTING), 2, (told[f.to] or 0) + 1
    end
    table.insert(d.faults, f)
  end
end

---The surveys saw a fresh cluster. If the life has a traitor that sends all the types in its present role, that one
---lies.
local function choose_liar(d, run)
  local id = lists.find(d.c.replicas, function(id) return (d.life.names[id] or id) == d.life.traitor end)
  return lists.all(run, function(lie) return lists.has(lie.entry.senders, id) end) and id or run.by
end

---Adds the faults of a run of the field scan.
---@param d Draft
---@param number integer of the run since the field scan began, from 0
---@return boolean has_added false if the run does not belong to the field scan, or the field scan is complete
function field_scan.draw(d, number)
  local turn = d.able.set and TURNS[number % PERIOD]
  planned = planned or turn and plan_runs(d.life.draw.sent or {})
  local run = turn and planned[number // PERIOD * SHARE + turn + 1]
  if not run then return false end
  local setting, within, liar = {}, run.is_lasting and LASTING or d.c.n + 2, choose_liar(d, run)
  if run.setting then
    setting, within = field_scan.SETTINGS[run.setting](d.c, d.cast)
  end
  add_lies(d, run, within)
  if not d.c.gossips and d.cast.has[run.setting and "view_change" or "vote"] then delay_quorums(d, run, within) end
  local lies = roles.rename(d.faults, { [liar] = run.by, [run.by] = liar })
  d.faults, d.cast.is_leading = roles.rename(lists.join { setting, lies }, d.life.names), false
  return true
end

return field_scan
