-- Follows what each replica is doing, and lists the crashes that its calls make possible, for crash_walk.lua.
local points = schedule.use "crash_points"

local BEHIND = 2 -- sequence numbers; a restarted replica that lacks so many is catching up
local CRASHES_MAX = 1024
local EVERY_LOSS = { "kill", "all", "suffix", "torn" }
-- The situations in the order of the report, and how often a call on one file counts as a new point in each.
local SITUATIONS = { "decision", "proposal", "view change", "recovery", "catch-up" }
local IS_STEADY = { decision = true, proposal = true }
-- Points that stand for all crashes of a situation, as long as no run has begun with it.
local VIEW_CHANGES, RESTARTS = "the crashes in a view change", "the crashes after a restart"
local STAGES = { ["view change"] = VIEW_CHANGES, recovery = RESTARTS, ["catch-up"] = RESTARTS }
local REPEATS_MAX = { decision = 8, proposal = 4, ["view change"] = 3, recovery = 3, ["catch-up"] = 1 }

---@class Crash
---@field name string such as "decision: after write 2 of data/journal, torn"
---@field situation string
---@field point string
---@field loss string
---@field follows_promise boolean
---@field cause Crash? in a recovery or a catch-up: the crash after which it was first seen
---@field is_wanted boolean this run is to try it
---@field is_tried boolean?
---@field misses integer? stagings that did not reach it

---@class Followed one replica
---@field round Round? nil: its present calls belong to no situation
---@field sightings table[] of repeated calls in this round; they are listed if it ends without a view change
---@field decided integer
---@field has_spoken boolean? it has made a promise or a decision since its latest point
---@field has_promised boolean? the same of promises alone
---@field is_voter boolean? it was ever seen to make a promise
---@field is_restarted boolean? it has made no promise since its start
---@field is_connected boolean? it has had a message since its start, so its usual calls belong to no recovery
---@field has_proposed boolean? in its present round

---@class CrashSurvey
---@field replicas table<integer, Followed>
---@field crashes Crash[] in the order in which they were first seen
---@field by_point table<string, Crash[]> by situation and point
---@field is_usual table<string, true> the calls of a decision, with their files
---@field top integer the highest sequence number
---@field decided_at number its time
---@field decisions integer
---@field is_thorough boolean the argument `every`
---@field tries experiment.Tries
---@field is_skipped table<string, true> the names that the argument `skip` has left out
---@field is_full boolean? crashes were left out of the list
local Survey = {
  IS_STEADY = IS_STEADY,
  VIEW_CHANGES = VIEW_CHANGES,
  RESTARTS = RESTARTS,
  PROMISES = { propose = true, vote = true, certificate = true, view_change = true, new_view = true },
}
Survey.__index = Survey

---@param c table the context
---@param tries experiment.Tries
---@return CrashSurvey
function Survey.new(c, tries)
  local replicas = {}
  for _, id in ipairs(c.replicas) do
    replicas[id] = { decided = 0, sightings = {} }
    c:watch_writes(id)
  end
  local survey = { replicas = replicas, crashes = {}, by_point = {}, is_usual = {}, top = 0, decisions = 0 }
  survey.decided_at, survey.is_thorough = c.now, c.args.every
  survey.tries, survey.is_skipped = tries, {}
  return setmetatable(survey, Survey)
end

---@param id integer
---@param situation string? nil: none, until its next decision
function Survey:enter(id, situation)
  local r = self.replicas[id]
  r.round, r.sightings, r.has_proposed = situation and points.begin(situation, REPEATS_MAX[situation]), {}, false
  if situation == "recovery" then r.round.ignores_folders = not self.is_thorough end
end

---@param id integer
---@return string? situation
function Survey:get_situation(id)
  local round = self.replicas[id].round
  return round and round.situation
end

---@param id integer a replica that is being started
function Survey:note_start(id)
  local r = self.replicas[id]
  r.is_restarted, r.is_connected, r.has_spoken, r.has_promised = true, false, false, false
  self:enter(id, "recovery")
end

function Survey:add_crashes(c, sighting)
  local here = self.by_point[sighting.key] or {}
  for _, loss in ipairs(sighting.losses) do
    local name = ("%s: %s, %s"):format(sighting.situation, sighting.point, loss)
    local is_skipped = c.args.skip ~= "" and name:find(c.args.skip, 1, true)
    local is_chosen = name:find(c.args.only, 1, true) and (not self.tries.is_aimed or self.tries:is_wanted(name))
    local is_new = is_chosen and not here[loss]
    if is_new and is_skipped then
      self.is_skipped[name] = true
    elseif is_new and #self.crashes == CRASHES_MAX then
      self.is_full = true
    elseif is_new then
      here[loss] = setmetatable({ name = name, loss = loss }, { __index = sighting })
      here[loss].is_wanted = self.tries:is_wanted(name) or self.tries:is_wanted(STAGES[sighting.situation] or name)
      self.by_point[sighting.key] = here
      table.insert(here, here[loss])
      table.insert(self.crashes, here[loss])
    end
  end
end

---@param c table the context
---@param e table the event of on_decide or on_transfer
function Survey:note_decision(c, e)
  local r = self.replicas[e.node]
  if e.sequence > self.top then
    self.top, self.decided_at, self.decisions = e.sequence, c.now, self.decisions + 1
  end
  local is_new = e.sequence > r.decided
  r.decided, r.has_spoken = math.max(r.decided, e.sequence), r.has_spoken or is_new
  if not is_new then return end
  local must_vote = r.is_voter and c:power(e.node) > 0
  if r.is_restarted and (must_vote or e.sequence < self.top) then
    if self:get_situation(e.node) == "catch-up" then self:enter(e.node, "catch-up") end
    return
  end
  local is_late_round = c.rounds and not e.view_unknown and e.view > c.first_round
  for _, sighting in ipairs(is_late_round and {} or r.sightings) do
    self:add_crashes(c, sighting)
  end
  r.is_restarted = false
  local leads = c:leader(c.rounds and c.first_round or c.view, e.sequence + 1) == e.node
  self:enter(e.node, leads and r.is_voter and "proposal" or "decision")
end

function Survey:note_connection(id)
  local r = self.replicas[id]
  if not r or not r.is_restarted then return end
  r.is_connected = true
  local is_behind = r.decided + BEHIND <= self.top
  if is_behind and self:get_situation(id) == "recovery" then self:enter(id, "catch-up") end
end

---@param m table a message
function Survey:note_message(m)
  self:note_connection(m.from)
  self:note_connection(m.to)
  local r = self.replicas[m.from]
  if not r then return end
  local situation = self:get_situation(m.from)
  if not Survey.PROMISES[m.kind] or m.occurrence > 0 or (m:has("signer") and not is_own(m)) then return end
  r.has_spoken, r.has_promised, r.is_voter = true, true, true
  if m.kind == "view_change" and IS_STEADY[situation or ""] then self:enter(m.from, nil) end
  if r.is_restarted or (situation == "proposal" and m.kind ~= "propose" and not r.has_proposed) then
    self:enter(m.from, nil)
  end
  r.is_restarted, r.has_proposed = false, r.has_proposed or m.kind == "propose"
end

-- A leader writes as the backups do, so only what it has made durable before its proposal is new.
local function list_losses(c, e, situation, point, has_spoken)
  if c.args.every then return EVERY_LOSS end
  local losses = points.list_losses(e, point, has_spoken)
  if situation ~= "proposal" then return losses end
  return losses[1] == "all" and { "all" } or {}
end

---@param c table the context
---@param e table the event of on_write
---@param is_listing boolean new crashes are added to the list
---@param cause Crash?
---@return Crash[] crashes those of the list that are possible now
function Survey:note_point(c, e, is_listing, cause)
  local r = self.replicas[e.node]
  local round, has_spoken, has_promised = r.round, r.has_spoken, r.has_promised
  local point = round and round:name(e)
  r.has_spoken, r.has_promised = false, false
  if not point then return {} end
  local situation, call = round.situation, e.call .. " " .. round.file
  if r.has_proposed and situation == "proposal" then self:enter(e.node, nil) end
  if situation == "recovery" and r.is_connected and self.is_usual[call] then return {} end
  local key = situation .. point
  if is_listing then
    local sighting = { key = key, situation = situation, point = point, follows_promise = has_promised, cause = cause }
    sighting.losses = list_losses(c, e, situation, point, has_spoken)
    -- A fix that adds a sync makes some crashes equal to others, but its test must still make them.
    if self.tries.is_aimed and e.when == "after" then sighting.losses = EVERY_LOSS end
    if situation == "decision" and self.is_usual[call] then
      table.insert(r.sightings, sighting)
    else
      self:add_crashes(c, sighting)
    end
  end
  self.is_usual[call] = self.is_usual[call] or situation == "decision"
  return self.by_point[key] or {}
end

---The table `crash_points` of result.json.
---@return table
function Survey:tabulate()
  local result = { points = 0, crashes = #self.crashes, tried = 0, situations = {}, list = {} }
  for _, situation in ipairs(SITUATIONS) do
    result.situations[situation] = { crashes = 0, tried = 0 }
  end
  for _ in pairs(self.by_point) do
    result.points = result.points + 1
  end
  for i, crash in ipairs(self.crashes) do
    local sums, tried = result.situations[crash.situation], crash.is_tried and 1 or 0
    sums.crashes, sums.tried, result.tried = sums.crashes + 1, sums.tried + tried, result.tried + tried
    result.list[i] = { name = crash.name, tried = tried == 1 }
  end
  return result
end

---@param result table from `tabulate`
---@return string
function Survey.describe(result)
  local parts = {}
  for i, situation in ipairs(SITUATIONS) do
    local sums = result.situations[situation]
    local share = sums.crashes == 0 and "none seen" or ("%d of %d"):format(sums.tried, sums.crashes)
    parts[i] = situation .. " " .. share
  end
  local format = "%d of %d crashes at %d points were tried (%s)"
  return format:format(result.tried, result.crashes, result.points, table.concat(parts, ", "))
end

return Survey
