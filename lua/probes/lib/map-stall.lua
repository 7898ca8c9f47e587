-- Drives a cluster into a state of experiment/states.lua, and stalls it at one type of message: no replica gets the
-- messages of that type. The replicas that wait for them can then become subjects (map-subject.lua), one by one.
--
--   local s = stall.open(c, "prepared", row, {})     -- nil if the cluster does not take part any more
--   if s:collect() then … end
--   s:close()
--
-- Without proposals there are no slots. The cluster is then stalled at the next wave of such messages.
local relays, scene, shape = probe.use "relays", probe.use "scene", probe.use "shape"
local states, traffic = require "experiment.states", probe.use "traffic"
local routes, steps, variants = probe.use "map-routes", probe.use "map-steps", require "experiment.variants"

local stall = {
  PAUSE = 0.0001, -- seconds that end a call of the script, so that its messages are written
  timing = 1, -- by which the present job multiplies the view timer of the cluster file
}

local SLOTS_MAX = 12 -- for each replica, that pass until a wait is given up
local LAG_SLOTS_MAX = 600 -- in all, while a replica lags: it may wait for a checkpoint
local TIMER_MIN = 2 -- seconds that a view timer is assumed to have at least, since a cluster file may understate it
local WINDOW = 0.7 -- view timers for which a stall is used; later, the replicas' timers would decide
local CHANCE_FACTOR = 4 -- by which a message that is known to come is awaited longer, if it is no part of a step
local EARLY_MAX, BATCH = 64, 200 -- votes before their proposal; messages that one call sends

---@class Stall
---@field c table
---@field type? string of the messages that wait; nil: the scene is only watched
---@field kind? string theirs
---@field habits Habits
---@field state? experiment.State nil if the protocol has no proposals
---@field first_wave? table<string, boolean> then: the messages of the wave before, by steps.identify
---@field views integer how many views fail before the messages come
---@field failed integer how many of them a replica has asked to leave
---@field lost_count? integer traffic.count when a proposal was last lost in a view that is to fail
---@field loads table<integer, integer> by replica: the requests that clients have sent to it since then
---@field values table<any, integer> the values that were prepared, with their views counted from the scene's
---@field said table<string, integer> the statements so far, by steps.identify, with their views as in `values`
---@field inbox table<integer, Message[]> by receiver: one message of each sender. The first one is to be changed
---@field earlier table<integer, Message> by sender: its latest message of the type before this stall
---@field followers table<integer, Message> by receiver: what it needs after such a message to show a step
---@field waiting Message[] all that is delivered when the stall ends
---@field arrivals integer how many messages the inboxes have got
---@field voters table<integer, table<integer, boolean>> by the number of a plan: the replicas that voted in its view
---@field began? number when the first one came
---@field reach? number how many seconds that took
---@field deadline? number until when subjects may be asked
---@field is_answer? boolean the messages answer calls, so each subject reads only one of a sender
---@field has_gone_on? boolean the other replicas have left the slots that the lagging one misses
---@field is_aside? boolean its types do not belong to the run's scene
---@field is_frozen? boolean
---@field is_silent? boolean not even heartbeats pass
---@field has_restart? boolean
---@field spoils_next? boolean a subject may have stored a variant for the next slot
---@field leader? integer that of the messages' view
---@field subjects? integer[] the receivers with the same role that have not been asked yet
---@field subject? Subject
---@field complaints table<integer, string> by replica: the name of its first request to leave the stalled view
---@field is_asked table<integer, boolean> by replica: it is or was the subject
local Stall = {}
Stall.__index = Stall

local current, on_proposal -- the stall; the function that gets fresh proposals while one is awaited
local latest = {} -- by type and sender
local early = {} -- votes that wait for their proposal
local is_carrying = {} -- by link: a statement was seen on it
local led = {} -- by replica: traffic.count when it last led
local decided = {} -- by replica: its latest decision when a stall ended that had disturbed the cluster
local pace, proposed_at = 0, nil -- the longest time between two proposals before the first stall; when the last came
local first_slot -- the traffic.count from which a slot may be used; nil before the first stall

---@param c table
---@return number seconds from which all waits of the map are derived
function stall.get_timer(c) return stall.timing * c.view_timeout end

---The time in which a replica handles a message that has arrived.
---@param c table
---@return number seconds
function stall.get_gap(c) return math.min(0.004, stall.get_timer(c) / 100) end

---How long a step may take that a replica takes only at the next tick of a timer.
---@param c table
---@return number seconds
function stall.get_tick(c)
  return math.min(0.12 * stall.get_timer(c), stall.timing * (c.tracks_peers and 0.3 or 0.25)) + c.latency
end

---@param c table
---@return integer count of all replicas, since the run began
function stall.count_crashes(c)
  local count = 0
  for _, node in ipairs(c.replicas) do
    count = count + c:crashes(node)
  end
  return count
end

-- The phase before the attack may be too short to show the pace.
local function get_pace(c) return math.max(c.pace, pace) end

local function note_proposal(c, m)
  if not first_slot and not current and proposed_at then pace = math.max(pace, c.now - proposed_at) end
  led[traffic.author(m)], proposed_at = traffic.count, c.now
end

-- Waits for the condition, but not beyond a crash, or while many slots pass. Lost proposals do not count, since a
-- leader may pipeline many before its view ends.
local function await(c, condition, seconds)
  local is_lagging = current and current.state and current.state.lagging
  local first, slots = traffic.count, is_lagging and LAG_SLOTS_MAX or SLOTS_MAX * c.n
  local deadline, crashes = c.now + seconds, stall.count_crashes(c)
  local function is_over()
    local lost = current and current.lost_count or 0
    return condition() or traffic.count > math.max(first, lost) + slots
  end
  while not is_over() and c.now < deadline and stall.count_crashes(c) == crashes do
    c:await(is_over, stall.get_timer(c) / 4)
  end
  return condition()
end

-- ---- listening ----

-- A leader's vote may overtake its proposal, and would then escape the stall.
local function is_before_proposal(c, m)
  if m.kind ~= "vote" or not m:has "value" or m.value == NIL or not traffic.newest() then return false end
  return #early < EARLY_MAX and (traffic.compare(c, m, traffic.newest()) or 0) > 0
end

local function pass_early(c)
  for _, m in ipairs(early) do
    if not (current and routes.take_early(current, m)) then c:send(m) end
  end
  early = {}
end

local function is_needless_relay(c, m)
  return relays.is_flooding(c) and (m.signer == m.to or m.signer >= c.n or c:is_connected(m.signer, m.to))
end

local function remember(c, m, type)
  if steps.IS_STATEMENT[m.kind] then
    is_carrying[m.from * c.n + m.to] = true
    variants.study(c, m)
  end
  if steps.get_type(m) ~= type or current and current.is_frozen then return end
  latest[type] = latest[type] or {}
  latest[type][m.from] = m:copy()
end

local function listen(c, type)
  scene.listen(c, function(m, is_fresh, leaders_votes)
    local is_relay = m.decoded and steps.is_relay(c, m)
    if is_relay and is_needless_relay(c, m) then return drop("its signer sends it, too") end
    if is_fresh then note_proposal(c, m) end
    if is_fresh and on_proposal then on_proposal(m, leaders_votes) end
    if m.kind == "propose" then pass_early(c) end
    if on_proposal and m.type == type and is_before_proposal(c, m) then
      early[#early + 1] = m:copy()
      return drop("the probe keeps a copy")
    end
    if m.decoded and not is_relay then remember(c, m, type) end
    return current and routes.route(current, m)
  end, function(m) return current and routes.route_load(current, m) end)
end

-- ---- opening ----

local function begin(c, row, habits, state)
  local s = { c = c, type = row.name, kind = row.kind, habits = habits, state = state, arrivals = 0 }
  s.views, s.failed, s.loads, s.is_asked, s.voters = state and #state.plans or 0, 0, {}, {}, {}
  s.complaints = {}
  s.values, s.said, s.inbox, s.earlier, s.followers, s.waiting = {}, {}, {}, {}, {}, {}
  for _, node in ipairs(c.replicas) do
    s.inbox[node], s.earlier[node] = {}, (latest[row.name or ""] or {})[node]
  end
  current = setmetatable(s, Stall)
  return current
end

local function has_everyone(c)
  for _, node in ipairs(scene.members(c)) do
    if decided[node] and c:decided(node) == decided[node] then return false end
    local last = math.max(traffic.voted[node] or -1, led[node] or -1)
    if last < traffic.count - 1 and shape.has_kind(c, "vote") then return false end
  end
  return true
end

-- A cluster decides before all its links work, and a connection may still be in a handshake that fails.
local function has_mesh(c)
  local habit = traffic.habit(shape.of(c).phases[1] or "")
  if c.gossips or not (habit and habit.is_broadcast) then return true end
  local members = scene.members(c)
  for _, from in ipairs(members) do
    for _, to in ipairs(members) do
      if from ~= to and not is_carrying[from * c.n + to] then return false end
    end
  end
  return true
end

-- Offers each slot in which all members take part to `take`, until that returns true.
local function await_slot(c, take)
  local began = c.now
  local mesh_until = first_slot and 0 or traffic.count + SLOTS_MAX * c.n // 2
  function on_proposal(m, leaders_votes)
    if traffic.count < mesh_until and c.now < began + 3 * stall.get_timer(c) and not has_mesh(c) then return end
    local slot = traffic.get_place(m)
    local is_late_round = shape.of(c).rounds and slot.view > c.first_round
    if traffic.count < (first_slot or 2) or not has_everyone(c) or is_late_round then return end
    if slot.view >> 62 ~= 0 or slot.sequence >> 62 ~= 0 then return end -- the cluster has followed a variant there
    slot.value, slot.leader, slot.early = m.value, traffic.author(m), leaders_votes
    if take(slot) then on_proposal = nil end
  end
  local patience = 2 * math.max(stall.get_timer(c), TIMER_MIN) + 4 * get_pace(c) + c.start_time
  if not first_slot then patience = patience + 2 * scene.patience(c) end
  local is_taken = await(c, function() return not on_proposal end, patience)
  on_proposal = nil
  return is_taken
end

-- The first wave may have begun already, so it is only gathered and let go.
local function open_without_slots(c, row, habits)
  local first = begin(c, row, habits)
  if not row.name then return first end
  await(c, function() return first.began end, 4 * math.max(stall.get_timer(c), TIMER_MIN, c.pace))
  c:await(stall.get_tick(c) + c.latency)
  local wave = {}
  for _, m in ipairs(c:heard { kind = row.kind, limit = 256 }) do
    if m.decoded and steps.get_type(m) == row.name then wave[steps.identify(m)] = true end
  end
  first:close()
  if first.began then begin(c, row, habits).first_wave = wave end
  return current
end

---Waits until all members take part, and begins the scene at the next proposal.
---@param c table
---@param name string of a state
---@param row { name: string?, kind: string? } the type of message that is to wait
---@param habits Habits
---@return Stall?
function stall.open(c, name, row, habits)
  listen(c, row.name)
  if not shape.has_kind(c, "propose") then return name == "steady" and open_without_slots(c, row, habits) or nil end
  await_slot(c, function(slot)
    local state = states.begin(c, name, slot, row.kind == "view_change")
    return state and begin(c, row, habits, state)
  end)
  return current
end

---Waits until the cluster has recovered from the last stall, or has had the time for that.
---@param c table
function stall.await_recovery(c)
  listen(c)
  if not shape.has_kind(c, "propose") then return c:await(stall.get_tick(c) + get_pace(c)) end
  await_slot(c, function() return true end)
end

---Kills a replica, starts it again, and waits until it has a connection or has crashed.
---@param node integer
function Stall:restart(node)
  local c = self.c
  local function is_linked()
    for _, peer in ipairs(c.replicas) do
      if peer ~= node and c:is_connected(node, peer) then return true end
    end
  end
  self.has_restart = true
  c:kill(node)
  c:partition { { node } } -- nothing is written to it, so its peers would not notice that it is gone
  c:await(stall.get_gap(c))
  c:heal()
  c:restart(node)
  c:await(stall.get_gap(c))
  await(c, is_linked, stall.get_timer(c) / 4 + 2 * c.start_time)
end

-- ---- the course of the scene ----

local function is_calm(s) return s.state and s.views == 0 and not s.state.lagging end

-- How long the first message may take. Timers double with each view. Where nothing is lost, a message that is no part
-- of a step comes by chance, such as when a timer finds a peer behind.
local function get_patience(s, is_known)
  local timer = is_calm(s) and stall.get_timer(s.c) or math.max(stall.get_timer(s.c), TIMER_MIN)
  local patience = (1 + (2 << s.views)) * timer + 6 * get_pace(s.c)
  if is_known and is_calm(s) and not steps.IS_STATEMENT[s.kind] then return CHANCE_FACTOR * patience end
  return s.habits.reach and 2 * s.habits.reach + timer + get_pace(s.c) or patience
end

local function restart_lagging(s)
  if not (s.state and s.state.restarts) then return end
  s.c:await(stall.get_tick(s.c)) -- its copy of the proposal is then on the way
  s:restart(s.state.lagging)
end

local function await_rest(s)
  local c = s.c
  local senders = (s.kind == "propose" or s.kind == "new_view") and 1 or c.n
  local patience = stall.get_tick(c) + (s.kind == "view_change" and stall.get_timer(c) / 2 or 0)
  if s.state and not steps.IS_STATEMENT[s.kind] then patience = stall.get_gap(c) end -- its receiver may not wait long
  c:await(function() return s.arrivals >= (s.habits.arrivals or senders * (c.n - 1)) end, patience)
  if s.kind == "new_view" then c:await(function() return #s.waiting >= 2 * s.arrivals end, stall.get_tick(c)) end
end

---Waits for the messages, and then freezes the cluster.
---@param is_known boolean the map or an earlier stall has shown that they come
---@return boolean has_come
function Stall:collect(is_known)
  local c, opened = self.c, self.c.now
  restart_lagging(self)
  if not await(c, function() return self.began end, get_patience(self, is_known)) then return false end
  self.reach = math.max(self.began - opened, 0)
  await_rest(self)
  c:release(routes.LATE)
  c:await(stall.get_gap(c))
  self.is_frozen = true
  self.deadline = math.max(self.began + WINDOW * stall.get_timer(c), c.now + WINDOW / 2 * stall.get_timer(c))
  c:await(c.tracks_peers and self.kind == "vote" and stall.get_tick(c) / 2 or c.latency + stall.get_gap(c))
  return true
end

---Whether each view that was to prepare a value had all its votes. A replica that has not got over the last stall may
---withhold its own. The votes of a view's leader and of the next one may never cross the wire.
---@return boolean
function Stall:is_staged()
  local c, state = self.c, self.state
  for at, plan in ipairs(state and state.plans or {}) do
    local view, sequence = state.slot.view + at - 1, state.slot.sequence
    local leader = at == 1 and state.slot.leader or c:leader(view, sequence)
    local collector = shape.of(c).blocks and c:leader(view + 1, sequence)
    for _, node in ipairs(plan.prepares and scene.members(c) or {}) do
      local is_needed = node ~= leader and node ~= collector and node ~= plan.absent
      if is_needed and not (self.voters[at] or {})[node] then return false end
    end
  end
  return true
end

---Lets the scene take its course, so that routes.types gets its messages.
function Stall:survey()
  local c, state = self.c, self.state
  local last = traffic.count + self.views + (state and state.missed or 0) + 2
  local function is_over()
    if not state then return true end
    local has_caught_up = not state.lagging or (c:decided(state.lagging) or math.huge) > state.slot.sequence
    return traffic.count > last and has_caught_up and has_everyone(c)
  end
  restart_lagging(self)
  await(c, is_over, get_patience(self))
  if is_calm(self) then await(c, function() return false end, stall.get_timer(c)) end
  if not state then c:await(math.max(stall.get_timer(c), TIMER_MIN, 2 * c.pace)) end
end

---Ends the scene, and delivers what has waited.
function Stall:close()
  local c = self.c
  for at, m in ipairs(self.waiting) do
    c:send(m)
    if at % BATCH == 0 then c:await(stall.PAUSE) end
  end
  if self.kind == "new_view" then c:await(self.habits.wait or 0) end -- votes that come before it may be discarded
  current, first_slot = nil, traffic.count + (self.spoils_next and 2 or 1)
  local is_disturbed = self.views > 0 or self.is_silent or self.has_restart
  for _, node in ipairs(c.replicas) do
    decided[node] = is_disturbed and c:decided(node) or nil
  end
  c:release()
end

---Lets one view fail.
---@param c table
---@return boolean has_recovered all members take part in a later view
function stall.pass_view(c)
  local s = stall.open(c, "lost", {}, {})
  if not s then return false end
  s.is_aside = true
  await(c, function() return c.view > s.state.slot.view end, get_patience(s))
  s:close()
  return await_slot(c, function(slot) return slot.view > s.state.slot.view end)
end

-- ---- roles ----

local function find_leader(s)
  if not s.state then return 0 end
  local slot = s.state.slot
  return s.views == 0 and slot.leader or s.c:leader(slot.view + s.views, slot.sequence)
end

-- The message that is changed comes from the replica that has prepared, or else from a backup.
local function rank_sender(s, node)
  local plan = s.state and s.state.plans[s.views]
  if s.state and node == s.state.holder then return -1 end
  if plan and node == plan.mute then return s.c.n end
  return (node - s.leader - 1) % s.c.n
end

-- Lower is better. A view change is for the next leader, and all else for a backup without a special part.
local function rank_subject(s, node)
  local state, c = s.state, s.c
  if not state then return -#s.inbox[node] end
  if node == state.lagging then return 0 end
  if node == s.leader then return s.kind == "view_change" and not s.habits.is_for_backups and 1 or 4 end
  local leads_next = shape.of(c).blocks and node == c:leader(state.slot.view + s.views + 1)
  local is_special = leads_next or c:power(node) == 0 or node == state.holder or node == state.slot.leader
  return is_special and 3 or 2
end

---Chooses `subjects` among the receivers, and sorts their inboxes.
function Stall:choose()
  local c, best = self.c, math.huge
  self.leader = find_leader(self)
  for step = 1, c.n do
    local node = (self.leader + step) % c.n
    local rank = self.inbox[node][1] and rank_subject(self, node)
    table.sort(self.inbox[node], function(a, b) return rank_sender(self, a.from) < rank_sender(self, b.from) end)
    if rank and rank < best then
      best, self.subjects = rank, {}
    end
    if rank == best then table.insert(self.subjects, node) end
  end
end

return stall
