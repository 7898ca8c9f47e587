-- Learns how a subject treats the genuine messages of a stall: how many it needs, what it then does, and how fast.
-- First it gets none of them, so that a step that it takes anyway is not taken for theirs.
local stall, steps = probe.use "map-stall", probe.use "map-steps"

local habits = {}

---@class Habits of the replicas, for one type of message in one scene
---@field wait? number seconds that a subject gets for a variant; nil while the habits are being learned
---@field count? integer the genuine messages that make a subject act; nil if they do not
---@field steps? string what it then does
---@field has_crashed? boolean it crashes instead
---@field arrivals? integer as in a stall
---@field reach? number as in a stall
---@field patience? number seconds for a step that was seen to take longer than a tick
---@field noise? table<string, boolean> without roles: the types that timers send
---@field acts_anyway? boolean a subject takes a step before it has got any of the messages
---@field disconnects? boolean connections also close after genuine messages
---@field is_for_backups? boolean they are view changes, but only backups show a step
---@field is_fetched? boolean a subject reads them only as the answer to its request; false: that did not help either
---@field is_stateless? boolean a subject takes its step again for each such message

local NOISE_TIMERS = 0.55 -- view timers in which each periodic message is expected once

local function observe_idle(subject, known)
  local c = subject.c
  known.noise, subject.is_idle = known.noise or {}, not subject.stall.state
  local reaction =
    subject:observe(known.patience or subject.is_idle and NOISE_TIMERS * stall.get_timer(c) or stall.get_tick(c))
  known.acts_anyway, subject.is_idle = reaction.steps ~= nil, false
end

local function count_messages(subject, known)
  if not known.is_fetched then observe_idle(subject, known) end
  if known.acts_anyway and known.patience then return nil, {} end -- a timer causes the slow step
  local c, s, reaction = subject.c, subject.stall, nil
  local pause = stall.get_tick(c) -- a slow step must not be taken for the effect of the next message
  if s.kind == "vote" or s.kind == "view_change" or not s.state then
    pause = math.max(pause, stall.get_timer(c) / 5 + c.latency)
  end
  for count = 1, #subject.inbox do
    subject:give(count)
    reaction = subject:observe(known.patience or count < #subject.inbox and pause or stall.get_tick(c))
    if reaction.steps or reaction.has_crashed then return count, reaction end
  end
  return nil, reaction
end

-- Returns whether the messages, which had no effect, are to be tried in another way.
local function try_otherwise(subject, known)
  local c, s = subject.c, subject.stall
  local is_next_leader = s.kind == "view_change" and subject.node == s.leader
  -- A replica may build or execute a block before it acts.
  local may_be_slow = not s.state or steps.IS_STATEMENT[s.kind] and not s.state.missed and not known.acts_anyway
  local late = may_be_slow and not known.patience and subject:observe(stall.get_timer(c) / 3)
  if late and late.steps then
    known.patience, s.subjects = late.latency + (#subject.inbox + 1) * stall.get_tick(c), {}
    return true
  end
  if is_next_leader and not known.is_for_backups then
    known.is_for_backups = true
    s:choose()
    return s.subjects[1] ~= s.leader
  end
  local may_be_fetched = s.kind == "sync" and s.state and subject.node == s.state.lagging and not c.tracks_peers
  if not may_be_fetched or known.is_fetched == false then return false end
  known.is_fetched, s.subjects = not known.is_fetched, {}
  return true
end

-- CometBFT also reads on a tick once it has got a burst. A shorter wait would miss a disconnection.
local function choose_wait(c, reaction)
  local own_time = math.max((reaction.latency or 0) - c.latency, 0)
  local is_on_tick = own_time > 4 * stall.get_gap(c) or c.tracks_peers
  if is_on_tick then return math.max(stall.get_tick(c), c.latency + 1.25 * own_time) end
  return c.latency + stall.get_gap(c) + 2 * own_time
end

---Adds to the habits of the subject's stall. This uses the subject up.
---@param subject Subject
---@return boolean is_complete false: it must be tried with another subject
function habits.learn(subject)
  local s, known = subject.stall, subject.stall.habits
  local count, reaction = count_messages(subject, known)
  if not count and try_otherwise(subject, known) then return false end
  known.count, known.steps, known.has_crashed = count, reaction.steps, reaction.has_crashed
  known.wait, known.arrivals, known.reach = choose_wait(s.c, reaction), s.arrivals, s.reach
  local again = {}
  if (count or 1) == 1 and not steps.IS_STATEMENT[s.kind] and not s.is_answer and not known.is_fetched then
    subject:give(1)
    again = subject:observe(known.wait)
  end
  known.is_stateless = count and again.steps == known.steps
  known.disconnects = reaction.has_disconnected or again.has_disconnected or known.is_fetched or false
  return true
end

---The answers of the cells `count` and `genuine`.
---@param known Habits
---@return string count
---@return string genuine
function habits.describe(known)
  if known.has_crashed then return "none", "crashes" end
  if not known.count then return "none", "nothing" end
  return tostring(known.count), "does " .. known.steps
end

return habits
