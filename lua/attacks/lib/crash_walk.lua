-- The course of the attack crash-points. It brings each situation about, and crashes the first replica that reaches a
-- point with an untried crash. That replica must be back before the next crash, so the latest crash is the cause of a
-- failure. Only crashes in a recovery or a catch-up follow each other directly.
local Survey = schedule.use "crash_survey"
local lists, shape = require "lists", require "probes.lib.shape"
local Tries = require "experiment.tries"
local states, traffic = require "experiment.states", require "probes.lib.traffic"

local DOWN = 0.02 -- seconds
local SURVEYED = 3 -- decisions before the first crash
local LAG = 4 -- decisions that a replica misses before a catch-up
local LAG_MAX = 16 -- beyond it a series of crashes ends, because a chain may expel an absent validator
local MISSES_MAX = 2 -- stagings that reach nothing new, after which their crashes stay untried
local SERIES_MAX = 24 -- crashes in recoveries and catch-ups before the replica must be back
local STALL_TIMEOUTS = 2 -- view timeouts for which a restarted replica is left alone with its promise
local STALL = "the others must not decide yet" -- the name of a hold
-- The names of the kills that bring a recovery or a catch-up about, and of the stages of the walk.
local RESTART, LATE_RESTART = "a kill and a restart", "a kill and a late restart"
local RARE, VIEW_CHANGES, RESTARTS = "the wait for rare points", Survey.VIEW_CHANGES, Survey.RESTARTS
local IS_STEADY = Survey.IS_STEADY
local IS_AFTER_START = { recovery = true, ["catch-up"] = true }

---@class LostProposal
---@field state experiment.State? nil: the next proposal will be lost
---@field at number? when it was first dropped
---@field entered table<integer, true> the replicas whose view change has begun

---@class CrashWalk
---@field survey CrashSurvey
---@field tries experiment.Tries
---@field aimed_at integer? the replica that gets all aimed crashes of this round
---@field origin string? the name of the crash that began the present series
---@field accepts (fun(crash: Crash, id: integer): boolean)? which crash to make next
---@field victim integer? it was crashed, and is not back yet
---@field is_down boolean?
---@field latest Crash?
---@field cause Crash? what the victim is recovering from, if that can be repeated
---@field is_in_series boolean? the victim has crashed in its recovery or catch-up
---@field is_reread table<string, true> the files after whose torn write a replica was started twice
---@field is_stalled boolean?
---@field waking number? seconds by which a stall was too short for a restarted replica
---@field lost LostProposal?
---@field failure string? why the walk cannot go on
---@field is_complete boolean?
local Walk = {}
Walk.__index = Walk

---@param c table the context
---@param tries experiment.Tries
---@return CrashWalk
function Walk.new(c, tries)
  premise_open(c, "the attack ended before the walk had begun")
  return setmetatable({ survey = Survey.new(c, tries), tries = tries, is_reread = {} }, Walk)
end

-- ---- events ----

function Walk:crash(c, id, crash)
  if crash and crash.loss ~= "kill" then
    c:power_off(id, crash.loss)
  else
    c:kill(id)
  end
  self.is_in_series, self.aimed_at = self.victim ~= nil, self.tries.is_aimed and id or nil
  self.victim, self.is_down, self.latest, self.accepts = id, true, crash, nil
  self.cause = crash and IS_STEADY[crash.situation] and crash or nil
  self.is_stalled = crash and crash.follows_promise and not crash.is_tried
  for _, replica in ipairs(c.replicas) do
    self.survey:enter(replica, nil)
  end
  if not crash then return end
  c:note(("replica %d crashes in a %s"):format(id, crash.name))
  crash.is_tried = true
  self.tries:make(c, crash.name, id, self.is_in_series and self.origin or nil)
  if not self.is_in_series then self.origin = crash.name end
end

function Walk:is_view_changing(c)
  local lost = self.lost
  return lost and lost.at and c.now >= math.max(lost.at, self.survey.decided_at) + c.view_timeout / 2
end

---@param c table the context
---@param e table the event of on_write
function Walk:handle_point(c, e)
  if not self.victim and self:is_view_changing(c) and not self.lost.entered[e.node] then
    self.lost.entered[e.node] = true
    self.survey:enter(e.node, "view change")
  end
  local situation = self.survey:get_situation(e.node)
  local is_listing = not self.victim and (not self.lost or situation == "view change")
  if IS_AFTER_START[situation or ""] then is_listing = not self.is_in_series end
  for _, crash in ipairs(self.survey:note_point(c, e, is_listing, self.cause)) do
    local may_crash = self.accepts and e.node == (self.aimed_at or e.node)
    if may_crash and self.accepts(crash, e.node) then return self:crash(c, e.node, crash) end
  end
end

-- A proposal of a later view ends its receiver's view change.
function Walk:lose_proposal(c, m)
  local lost = self.lost
  if m.kind == "propose" and m:has("view") then
    if c.rounds and m:has("sequence") and m.sequence <= self.survey.top then return end
    if not lost.state then
      local slot = traffic.get_place(m)
      slot.leader, lost.at = traffic.author(m), c.now
      lost.state = states.make(c, slot, { plans = { {} } }) -- no view change is lost, since a replica is to crash
    end
    local is_later = m.view > lost.state.slot.view
    if is_later and self.survey:get_situation(m.to) == "view change" then self.survey:enter(m.to, nil) end
  end
  if lost.state and lost.state:loses(m) then return drop("so that the view changes") end
end

---@param c table the context
---@param m table a message
---@return table? action
function Walk:handle_message(c, m)
  self.survey:note_message(m)
  if m.from >= c.n or m.to >= c.n then return end
  if self.is_stalled and Survey.PROMISES[m.kind] then return hold(STALL) end
  if self.lost then return self:lose_proposal(c, m) end
end

-- ---- waiting ----

local function get_patience(c) return math.min(c.start_time + 3 * math.max(c.recovery_bound, 4 * c.pace), 1800) end

-- Returns whether the condition has come true.
function Walk:await(c, condition, seconds)
  local victim = self.victim
  c:prolong(seconds + 1)
  return c:await(function()
    if victim and c:crashes(victim) > 0 then self.failure = ("replica %d has failed"):format(victim) end
    return self.failure or condition()
  end, seconds) and not self.failure
end

-- Returns early at a crash, or if the cluster does not decide.
function Walk:await_decisions(c, count)
  local survey, was_down = self.survey, self.is_down
  for _ = 1, count do
    local before = survey.decisions
    local function is_over() return survey.decisions > before or self.is_down ~= was_down end
    if not self:await(c, is_over, get_patience(c)) or self.is_down ~= was_down then return end
  end
end

-- A replica that has forgotten its promise contradicts it only while the others have not decided that slot.
-- If it takes part only long after the stall, it may still have been starting, so the crash gets a longer stall.
function Walk:tempt(c)
  local r, crash = self.survey.replicas[self.victim], self.latest
  local function has_spoken() return not r.is_restarted end
  self:await(c, has_spoken, c.start_time + STALL_TIMEOUTS * c.view_timeout + (self.waking or 0))
  self.is_stalled = false
  c:release(STALL)
  local released = c.now
  if self.waking or not self:await(c, function() return self.is_down or has_spoken() end, get_patience(c)) then
    return
  end
  if self.is_down or c.now - released < c.view_timeout then return end
  self.waking, crash.is_tried = c.now - released, false
end

-- Waits until the victim is back, or has crashed again. It is back once it has voted, and has decided with the others.
function Walk:restart(c, accepts)
  local survey, id = self.survey, self.victim
  local r = survey.replicas[id]
  self:await(c, function() return false end, DOWN)
  local goal = survey.top
  c:restart(id)
  survey:note_start(id)
  self.is_down, self.accepts = false, accepts
  if self.is_stalled then self:tempt(c) end
  local function is_back() return not r.is_restarted and r.decided > goal and r.decided + 1 >= survey.top end
  local is_over = self:await(c, function() return self.is_down or is_back() end, get_patience(c))
  self.accepts = nil
  if not is_over then self.failure = self.failure or ("replica %d did not come back"):format(id) end
  if self.is_down or self.failure then return end
  self.victim, self.is_in_series, self.cause = nil, false, nil
  self:reread(c, id)
end

-- A replica may skip a torn record and then append to it. That shows only at the start after the next.
function Walk:reread(c, id)
  local crash = self.latest
  local file = crash and crash.loss == "torn" and crash.point:match(" of (.*)")
  if not file or self.is_reread[file] then return end
  self.is_reread[file] = true
  self:crash(c, id)
  self.latest, self.is_in_series = crash, true
  self:restart(c)
end

-- ---- the situations ----

local function is_open(crash) return crash.is_wanted and not crash.is_tried and (crash.misses or 0) < MISSES_MAX end

function Walk:find_open(situations)
  return lists.find(self.survey.crashes, function(crash) return situations[crash.situation] and is_open(crash) end)
end

-- Returns whether such a crash was made within so many decisions.
function Walk:await_crash(c, accepts, decisions)
  self.accepts = accepts
  self:await_decisions(c, decisions)
  self.accepts = nil
  return self.is_down
end

function Walk:find_next_aim(situations)
  local is_tried = {}
  for _, crash in ipairs(self.survey.crashes) do
    is_tried[Tries.clean(crash.name)] = crash.is_tried
  end
  return lists.find(self.tries.names, function(aim) return situations[aim:match("^[^:]*")] and not is_tried[aim] end)
end

-- Whether crashes in these situations may be left to try. In a whole stage, a new point can come at any time.
function Walk:may_have_open(situations, stage) return self.tries:is_wanted(stage) or self:find_next_aim(situations) end

function Walk:walk_decisions(c)
  local function accepts(crash)
    if self.tries.is_aimed then return Tries.clean(crash.name) == self:find_next_aim(IS_STEADY) end
    return IS_STEADY[crash.situation] and is_open(crash)
  end
  while not self.failure and self:may_have_open(IS_STEADY, RARE) do
    if not self:await_crash(c, accepts, c.args.patience) then
      return self.tries:settle(RARE, not self.failure and "done" or nil)
    end
    self:restart(c)
  end
end

-- Returns whether a crash was made.
function Walk:stage_view_change(c)
  local lost = { entered = {} }
  local has_begun = false
  self.lost = lost
  function self.accepts(crash) return crash.situation == "view change" and is_open(crash) end
  self:await(c, function()
    has_begun = has_begun or self:is_view_changing(c)
    return self.is_down or has_begun and not self:is_view_changing(c)
  end, math.min(c.recovery_bound, 1800))
  local has_crashed = self.is_down
  self.lost, self.accepts = nil, nil
  if has_crashed then self:restart(c) end
  self:await_decisions(c, 1)
  return has_crashed
end

function Walk:walk_view_changes(c)
  local misses, situations = 0, { ["view change"] = true }
  self.tries:settle(VIEW_CHANGES, "done")
  repeat
    if not self:may_have_open(situations, VIEW_CHANGES) then return end
    misses = self:stage_view_change(c) and 0 or misses + 1
  until self.failure or misses == MISSES_MAX or misses > 0 and not self:find_open(situations)
end

-- Repeats the cause, or else kills a backup. Returns whether the recovery or the catch-up had a crash.
function Walk:stage_restart(c, cause, lags)
  local is_repeated = cause and self:await_crash(c, function(crash) return crash == cause end, c.args.patience)
  if not is_repeated then
    self.origin = lags and LATE_RESTART or RESTART
    local is_wanted = self.tries:is_wanted(self.origin) or self.tries:is_wanted(RESTARTS)
    if self.tries.is_given and not is_wanted then return false end
    self:crash(c, self.aimed_at or c:backups()[1] or 0)
    self.tries:make(c, self.origin, self.victim)
  end
  if lags then self:await_decisions(c, LAG) end
  local id, crashes = self.victim, -1
  local function accepts(crash, at) return at == id and IS_AFTER_START[crash.situation] and is_open(crash) end
  while self.victim and not self.failure do
    crashes = crashes + 1
    local is_near = self.survey.top - self.survey.replicas[id].decided <= LAG_MAX
    self:restart(c, crashes < SERIES_MAX and is_near and accepts or nil)
  end
  return crashes > 0
end

function Walk:count_miss(aim)
  for _, crash in ipairs(self.survey.crashes) do
    if crash.situation == aim.situation and crash.cause == aim.cause then crash.misses = (crash.misses or 0) + 1 end
  end
end

function Walk:walk_restarts(c)
  local tries = self.tries
  tries:settle(RESTARTS, "done")
  if tries:is_wanted(RESTARTS) or tries:is_wanted(LATE_RESTART) then self:stage_restart(c, nil, true) end
  if tries.names[1] and tries:is_wanted(RESTART) and not self.failure then self:stage_restart(c, nil, false) end
  while not self.failure do
    local aim = self:find_open(IS_AFTER_START)
    if not aim then return end
    if not self:stage_restart(c, aim.cause, aim.situation == "catch-up") then self:count_miss(aim) end
  end
end

function Walk:walk_situations(c)
  self:walk_decisions(c)
  if not self.failure and shape.has_kind(c, "propose") then self:walk_view_changes(c) end
  if not self.failure then self:walk_restarts(c) end
  if not self.failure and self:find_open(IS_STEADY) then self:walk_decisions(c) end
end

function Walk:repeat_aims(c)
  for _ = 2, Tries.ROUNDS do
    if self.failure or not self.origin then return end
    for _, crash in ipairs(self.survey.crashes) do
      crash.is_tried, crash.misses = false, 0
    end
    self.is_reread, self.aimed_at = {}, nil
    self:walk_situations(c)
  end
end

---Call it in `run`.
---@param c table the context
function Walk:run(c)
  self:await_decisions(c, SURVEYED)
  if self.survey.decisions == 0 then self.failure = "the cluster decided nothing" end
  self:walk_situations(c)
  if self.tries.is_aimed then self:repeat_aims(c) end
  self.is_complete = not self.failure
  c:finish()
end

---Call it when the attack ends.
---@param c table the context
function Walk:report(c)
  local result = self.survey:tabulate()
  local text = Survey.describe(result)
  c:release(STALL)
  if self.failure then
    local after = self.latest and " after the crash in a " .. self.latest.name or ""
    text = ("%s%s; %s"):format(self.failure, after, text)
  end
  c:report("crash_points", result, text)
  if self.failure then
    premise_open(c, "%s", text)
  elseif not self.is_complete then
    premise_open(c, "the attack ended before the walk did; %s", text)
  elseif self.survey.is_full then
    premise_open(c, "the replicas have more crash points than the walk can list; choose some with `only`; %s", text)
  elseif result.tried == 0 and not self.tries.names[1] then
    local is_filtered = c.args.only ~= "" or c.args.skip ~= ""
    local without_files = "this attack crashes replicas while they write to disk, but no replica wrote a file. "
      .. "A write through mmap counts only if the replica syncs it"
    premise_open(c, is_filtered and "`only` and `skip` leave no crash to try" or without_files)
  else
    premise_shown(c, "%s", text)
  end
end

-- A point of a recovery or a catch-up may come only after the same crash.
local function make_offer(crash)
  local kill = crash.situation == "catch-up" and LATE_RESTART or RESTART
  local after = IS_AFTER_START[crash.situation] and (crash.cause and crash.cause.name or kill) or nil
  return { name = crash.name, follows = after, is_due = true }
end

-- The stages come first, so that no crash of theirs is tried by its name before.
function Walk:list_rest(c)
  local rest = {}
  for _, stage in ipairs { RARE, RESTARTS, shape.has_kind(c, "propose") and VIEW_CHANGES or nil } do
    if self.tries:is_wanted(stage) and not self.tries:is_tried(stage) then table.insert(rest, { name = stage }) end
  end
  for _, crash in ipairs(lists.filter(self.survey.crashes, is_open)) do
    table.insert(rest, make_offer(crash))
  end
  return rest
end

---Call it after `report`. A batch also offers the crashes that it has seen, but was not given.
---@param c table the context
function Walk:report_tries(c)
  local tries = self.tries
  if c.args.skip ~= "" then tries:set_skipped(c.args.skip, lists.keys(self.survey.is_skipped)) end
  if self.failure then tries:blame_latest() end
  for _, crash in ipairs(self.survey.crashes) do
    if tries.has_crash and not tries:is_tried(crash.name) then crash.is_tried = false end
  end
  tries:offer(
    c,
    lists.map(self.survey.crashes, function(crash) return not crash.is_wanted and make_offer(crash) or nil end)
  )
  tries:report(c, not self.is_complete and self:list_rest(c) or nil)
end

return Walk
