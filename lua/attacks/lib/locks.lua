-- Splits the locks of correct replicas, for the attack split-locks and the fault split_locks.
--
-- In round 0 of one height the votes reach only a few replicas, which lock. Round 1 does not hear of that, and its
-- votes, for a new value, reach only a few others. Then up to f replicas crash, so that every quorum needs replicas of
-- both groups.
--
-- Each group begins with the leader of its round, so the order of the leaders need not be known. Messages are chosen by
-- their signer, so relayed copies are held too. No message is lost: all are delivered once the replicas have left round
-- 1.
local lists, shape = require "lists", require "probes.lib.shape"

local locks = {}

-- a hold of this name counts as a delay, so progress is due afterwards even if losses are final
local HELD = "relayed copies"
local TRIES = 4 -- heights; one fails if a locked replica leads round 1
local PATIENCE = 8 -- view timeouts for two rounds, with their back-off

---@class Split
---@field phase string of the votes that show a lock
---@field tries integer heights that were attacked
---@field height integer? nil between two tries
---@field after integer? the next try begins above this height
---@field groups table<integer, table<integer, boolean>> by round: the replicas that get its votes
---@field locked table<integer, table<integer, string>> by round and replica: the value
---@field left table<integer, boolean> the replicas that have left round 1
---@field down table<integer, boolean>? the crashed replicas; nil until the locks are split
---@field due number? when the present try is given up; nil once all is over
---@field outcome string what was achieved, or what is missing

---@param c table the context
---@return boolean? can
---@return string? why not
function locks.can(c)
  local phases = shape.of(c).phases
  local has_commit = lists.has(phases, "commit") or c.rules and c.rules.preset == "ibft"
  local is_like_ibft = has_commit and c.rounds and shape.has_kind(c, "view_change") and #phases == 2
  if not is_like_ibft then return nil, "it needs rounds, view changes and two voting phases, as in IBFT" end
  if #c.groups > 1 then return nil, "the replicas form several groups" end
  if c.f == 0 then return nil, "the cluster tolerates no crash" end
  return c:can "kill"
end

local function list_except(c, ...)
  local sets = { ... }
  return lists.filter(c.replicas, function(id)
    return not lists.any(sets, function(set) return set[id] end)
  end)
end

local function describe_group(s, round)
  local ids = lists.keys(s.groups[round])
  return ("%s %s prepared %s in round %d"):format(
    ids[2] and "replicas" or "replica",
    table.concat(ids, ", "),
    s.locked[round][ids[1]]:sub(1, 8),
    round
  )
end

-- A group is just so large that no quorum can do without it while f other replicas are down. The next leader stays out
-- of it if it can.
local function choose_group(c, s, leader, round)
  local group, rest =
    { [leader] = true },
    list_except(c, { [leader] = true, [c:leader(c.first_round + round + 1, s.height)] = true }, s.groups[0] or {})
  for i = 1, math.min(c.n - c.f - c.quorum, #rest) do
    group[rest[i]] = true
  end
  return group
end

local function end_try(c, s, why)
  c:release(HELD)
  if not s.down then s.outcome = ("the locks were not split at height %d: %s"):format(s.height, why) end
  s.after, s.height = s.height, nil
  s.due = not s.down and s.tries < TRIES and c.now + PATIENCE * c.view_timeout or nil
end

local function begin_try(c, s, height)
  local seconds = PATIENCE * c.view_timeout + 2 * c.pace
  s.height, s.groups, s.locked, s.left = height, {}, { [0] = {}, {} }, {}
  s.tries, s.due = s.tries + 1, c.now + seconds
  s.outcome = ("no two replicas voted to commit different values in rounds 0 and 1 of height %d"):format(height)
  c:after(seconds, function()
    if s.height == height then
      end_try(c, s, ("rounds 0 and 1 did not end within %d view timeouts"):format(PATIENCE))
    end
  end)
end

-- The value on which the whole group of a round is locked.
local function find_lock(s, round)
  local value
  for id in pairs(s.groups[round] or {}) do
    value = s.locked[round][id]
    if not value then return nil end
  end
  return value
end

local function crash_others(c, s)
  local count = #c.traitors
  s.down = {}
  for _, id in ipairs(list_except(c, s.groups[0], s.groups[1])) do
    if count < c.f and c:power(id) > 0 and c:is_quorum(list_except(c, s.down, { [id] = true })) then
      s.down[id], count = true, count + 1
      c:kill(id)
    end
  end
  s.outcome = ("at height %d %s, and %s"):format(s.height, describe_group(s, 0), describe_group(s, 1))
end

local function handle_round(c, s, m, signer)
  local round = m.view - c.first_round
  if m.kind == "view_change" then
    return round == 1 and s.groups[0] and s.groups[0][signer] and hold(HELD, "round 1 is not to hear of the first lock")
      or nil
  end
  if not s.groups[round] then
    if round == 1 and not find_lock(s, 0) then return end_try(c, s, "too few replicas voted to commit in round 0") end
    if round == 1 and s.groups[0][signer] then return end_try(c, s, "a locked replica led round 1") end
    s.groups[round] = choose_group(c, s, signer, round)
  end
  if m.kind ~= "vote" then return end
  if m.phase == s.phase and m:has("value") and m.value ~= NIL then s.locked[round][signer] = m.value end
  if not s.down and find_lock(s, 1) then
    if find_lock(s, 0) == find_lock(s, 1) then return end_try(c, s, "both rounds had the same value") end
    crash_others(c, s)
  end
  return not s.groups[round][m.to] and hold(HELD, "only a few replicas are to have a quorum") or nil
end

---@param c table the context
---@return Split
function locks.begin(c)
  return {
    phase = shape.of(c).phases[2],
    tries = 0,
    due = c.now + PATIENCE * c.view_timeout,
    outcome = "no proposal with a round and a height was seen",
  }
end

---@param c table the context
---@param s Split
---@param m table a message
---@return table? action
function locks.handle_message(c, s, m)
  if not s.due or m.kind ~= "propose" and m.kind ~= "vote" and m.kind ~= "view_change" then return end
  if not (m:has("view") and m:has("sequence")) then return end
  if not s.height then
    if m.kind == "propose" and m.sequence > (s.after or -1) then begin_try(c, s, m.sequence + 2) end
    return
  end
  if m.sequence > s.height then return end_try(c, s, "the height was decided all the same") end
  if m.sequence < s.height then return end
  local signer = m:has("signer") and m.signer or m.from
  if m.view <= c.first_round + 1 then return handle_round(c, s, m, signer) end
  s.left[signer] = true
  if #list_except(c, s.left, s.down or {}) == 0 then end_try(c, s, "too few replicas voted to commit in round 1") end
end

---Delivers what is still held. The crashed replicas stay down.
---@param c table the context
---@param s Split
function locks.finish(c, s)
  c:release(HELD)
  s.height, s.due = nil, nil
end

return locks
