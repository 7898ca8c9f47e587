-- QBFT in which a policy sets the timer of each round, and a leader keeps its place for `term` heights. A correct
-- leader proposes a fifth of the cluster's view_timeout after a height begins. See tests/bench/timeouts.md.

local KEPT = 64 -- heights that a replica remembers
local SHARED_EVERY = 8 -- heights between two of its measurements
local SHORTEST = 0.001 -- seconds

---@class History what a policy knows; times are seconds
---@field first number the cluster's view_timeout
---@field round integer rounds that have failed at this height
---@field leader integer of this round
---@field heights { took: number, round: integer, leader: integer }[] the latest ones, oldest first; the leader is that
---  of round 0
---@field usual number? the median of the replicas' measurements of a height; nil until 2f + 1 have sent one

---@alias Policy fun(h: History, policies: table<string, Policy>): number seconds for this round

local function median(list)
  table.sort(list)
  return list[#list // 2 + 1]
end

local function mean(list)
  local sum = 0
  for _, value in ipairs(list) do
    sum = sum + value
  end
  return sum / #list
end

local function doubled(h, seconds) return seconds * (1 << math.min(h.round, 20)) end

---@type table<string, Policy>
local policies = {}

function policies.fixed(h) return h.first end

function policies.doubling(h) return doubled(h, h.first) end

-- The smoothed mean and four smoothed deviations, with the gains of TCP's retransmission timer.
function policies.adaptive(h)
  if not h.heights[1] then return doubled(h, h.first) end
  local average, deviation = h.heights[1].took, h.heights[1].took / 2
  for i = 2, #h.heights do
    local difference = h.heights[i].took - average
    average, deviation = average + difference / 8, deviation + (math.abs(difference) - deviation) / 4
  end
  return doubled(h, average + math.max(4 * deviation, h.first / 10))
end

-- A leader that was late or failed at the last height is predicted to do so again, and is given up on early.
function policies.predictive(h)
  if not h.usual then return doubled(h, h.first) end
  local last = h.heights[#h.heights]
  local is_suspect = h.round == 0 and last and last.leader == h.leader and (last.round > 0 or last.took > 2 * h.usual)
  return doubled(h, (is_suspect and 1.5 or 4) * h.usual)
end

local function leader(round, n, height)
  local term = math.tointeger(settings.term)
  if not term or term < 1 then
    error("settings.term: expected a whole number of heights from 1, found " .. tostring(settings.term), 0)
  end
  return (math.max(height - 1, 0) // term + round) % n
end

---@param r table
---@param qbft fun(r: table, hooks: Hooks): table
---@param policy Policy? in place of the one that the settings name
local function replica(r, qbft, policy)
  policy = policy
    or policies[settings.policy]
    or error(
      "settings.policy: expected fixed, doubling, adaptive or predictive, found " .. tostring(settings.policy),
      0
    )
  local h = { first = r.timeout, heights = {} }
  local measured, began, longest = {}, r:now(), 0 -- measured: the latest message of each replica
  local hooks = { joins = r.bugs["f-requests-joined"] and math.max(r.f, 1) or nil }

  function hooks.proposer(height, round) return leader(round, r.n, height) end

  function hooks.timeout(height, round)
    h.round, h.leader = round, leader(round, r.n, height)
    local seconds = policy(h, policies)
    if type(seconds) ~= "number" or seconds ~= seconds then
      error("the policy must return seconds, found " .. tostring(seconds), 0)
    end
    longest = math.max(seconds, SHORTEST, r.bugs["timer-never-shrinks"] and longest or 0)
    return longest
  end

  function hooks.started(height, round, seconds)
    r:report("timer", { sequence = height, view = round, seconds = seconds, leader = leader(round, r.n, height) })
  end

  function hooks.expired(height, round) r:report("expired", { sequence = height, view = round }) end

  function hooks.execute(committed, is_fetched)
    local took = r:now() - began
    began = r:now()
    if is_fetched then return end -- its time says nothing about the leader
    if #h.heights == KEPT then table.remove(h.heights, 1) end
    h.heights[#h.heights + 1] = { took = took, round = committed.round, leader = leader(0, r.n, committed.height) }
    if committed.height % SHARED_EVERY ~= 0 then return end
    local times = {}
    for i, height in ipairs(h.heights) do
      times[i] = height.took
    end
    r:broadcast(
      "measurement",
      { height = committed.height, microseconds = math.floor(math.max(median(times), 0) * 1e6) }
    )
  end

  local on = qbft(r, hooks)

  function on.measurement(m)
    if m.from >= r.n or (measured[m.from] and measured[m.from].height > m.height) then return end
    measured[m.from] = m
    local times = {}
    for _, latest in pairs(measured) do
      times[#times + 1] = latest.microseconds / 1e6
    end
    if #times > 2 * r.f then h.usual = (r.bugs["measurements-averaged"] and mean or median)(times) end
  end

  -- A crash may have come between saving a round change and reporting its cause.
  local state = r.saved.state
  if state and state.round > 0 then hooks.expired(#r.saved + 1, state.round - 1) end

  return on
end

return model "timeouts" {
  summary = "QBFT with a policy for its timers: fixed, doubling, adaptive, predictive, or your own function",
  extends = "qbft",
  cluster = reference { n = 4, view_timeout = 0.05, view_timeout_max = 0.4 },
  settings = { policy = "adaptive", term = 4 },
  replica = replica,
  bugs = {
    ["timer-never-shrinks"] = {
      "A replica keeps the longest timer that its policy has ever given.",
      breaks = "liveness",
      caught_by = "timers-return",
    },
    ["f-requests-joined"] = {
      "A replica joins a round change that f replicas ask for, not f + 1.",
      breaks = "liveness",
      caught_by = "leader-kept",
    },
    ["measurements-averaged"] = {
      "The usual time of a height is the mean of the replicas' measurements, not their median.",
      breaks = "liveness",
      caught_by = "a threshold on timer_longest",
    },
  },

  messages = { measurement = { height = "number", microseconds = "number" } },
  leader = leader,
  judged = { timers = { settle = KEPT + 2 * SHARED_EVERY } },
}
