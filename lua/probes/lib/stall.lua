-- Drives a cluster into a state of states.lua, and stalls it at one type of message: no replica gets the messages of
-- that type. The replicas that wait for them become subjects, one after the other.
--
--   local s = stall.open(c, "prepared", row)     -- nil if the cluster does not take part any more
--   if s:collect() then
--     s:watch(s.subjects[1])
--     s:give(s.inbox[s.subject][1])
--     local reaction = s:observe(0.01)
--   end
--   s:close()
--
-- Without proposals there are no slots. The cluster is then stalled at the next wave of such messages.
local relays, scene, shape = probe.use "relays", probe.use "scene", probe.use "shape"
local states, steps, traffic, variants =
  probe.use "states", probe.use "steps", probe.use "traffic", probe.use "variants"

local stall = {}

local TICK = 0.0001 -- seconds that end a call of the script, so that its messages are written
local SLOTS_MAX = 12 -- for each replica, that pass until a wait is given up
local LAG_SLOTS_MAX = 600 -- the same while a replica lags: it may wait for a checkpoint
local TIMER_MIN = 2 -- seconds
local WINDOW = 0.7 -- view timers for which a stall is used; later, the replicas' timers would decide
local AHEAD_MAX = 64
local HOLD, LATE = "stalled", "late"

---@class Stall
---@field c table
---@field type? string the messages that wait; nil: the scene is only watched
---@field kind? string theirs
---@field state? State nil if the protocol has no proposals
---@field views integer how many views fail before these messages
---@field values table<any, integer> the values that were prepared, with their views from the scene's on
---@field inbox table<integer, Message[]> by receiver: one message of each sender. The first one is to be changed
---@field followers table<integer, Message[]> by receiver: what it needs after such a message to show a step
---@field waiting Message[] all that is delivered when the stall ends
---@field is_answer? boolean the messages answer calls, so each subject reads only one of a sender
---@field subjects integer[] the receivers that have the same role
---@field subject? integer
---@field said table<string, boolean> the statements so far, by steps.identify
---@field seen table<string, boolean> the subject's steps since the last observation; false for a complaint
---@field began number when the first of the messages came
---@field is_frozen? boolean the subject gets only what it is given
---@field is_silent? boolean not even heartbeats pass
local Stall = {}
Stall.__index = Stall

local current, opening -- the stall; the function that begins it at a proposal
local latest, earlier = {}, {} -- by type and sender: the latest message, and the latest before the present stall
local ahead = {} -- votes that wait for their proposal
local is_known = {} -- the types that were looked at for stall.types
local decided = {} -- by replica: its latest decision when a stall ended that had disturbed the cluster
local led, first_slot = {}, 2 -- by replica: traffic.count when it last led; the count from which a slot may be used

---The types of the messages at which the scenes so far could have stalled. True: in one scene only.
---@type table<string, boolean>
stall.types = {}

---The time in which a replica handles a message that has arrived.
---@param c table
---@return number seconds
function stall.get_gap(c) return math.min(0.004, c.view_timeout / 100) end

---How long a step may take that a replica takes only at the next tick of a timer.
---@param c table
---@return number seconds
function stall.get_tick(c) return math.min(0.12 * c.view_timeout, c.tracks_peers and 0.3 or 0.25) + c.latency end

---@param c table
---@return integer count of all replicas, since the run began
function stall.count_crashes(c)
  local count = 0
  for _, node in ipairs(c.replicas) do
    count = count + c:crashes(node)
  end
  return count
end

-- ---- which messages wait ----

local function is_for_lagging(s, m, slots)
  local state = s.state
  if m.kind == "propose" then return m.to == state.lagging and slots == state.missed and state.missed <= 1 end
  if m.kind == "certificate" then return m.to == state.lagging and slots == 0 and state.missed == 1 end
  return not steps.IS_STATEMENT[m.kind] and (m.to == state.lagging or m.from == state.lagging)
end

local function can_stall_at(s, m)
  local c, state, kind = s.c, s.state, m.kind
  if not m.decoded or kind == "reply" or steps.is_relay(c, m) then return false end
  if not state then return not (s.first_wave and s.first_wave[steps.identify(m)]) end
  local views, slots = state:locate(m)
  if state.missed then return is_for_lagging(s, m, slots) end
  if not steps.IS_STATEMENT[kind] then return (views or s.views) == s.views and (slots or 0) >= 0 end
  if (views or s.views) ~= s.views then return false end
  local form = shape.of(c)
  if form.rounds and (slots or 0) ~= 0 then return false end
  if kind == "view_change" or kind == "new_view" then return s.views > 0 or form.blocks == true end
  if s.views == 0 then return (slots or views) == 0 end
  return traffic.is_proposal(c, m) and (form.rounds or form.blocks or not shape.has_kind(c, "new_view"))
end

-- A replica shows that it has entered a new view by voting for its first proposal.
local function is_follower(s, m)
  return s.kind == "new_view" and m.kind == "propose" and s.state:locate(m) == s.views and not s.followers[m.to]
end

-- Takes the handler's message off its link, and returns a copy and the verdict. A call stays open for its answer.
local function keep(s, m)
  local copy = m:copy()
  if s.c:is_answer(m) then
    s.is_answer = true
    return copy, hold("answer", "the probe keeps a copy")
  end
  s.waiting[#s.waiting + 1] = copy
  return copy, drop("the probe keeps a copy")
end

local function has_sender(s, m)
  for _, other in ipairs(s.inbox[m.to]) do
    if other.from == m.from then return true end
  end
  return false
end

local function add_to_inbox(s, m)
  s.began, s.count, s.is_frozen = s.began or s.c.now, s.count + 1, s.is_fetched
  table.insert(s.inbox[m.to], m)
end

local function take(s, m)
  if has_sender(s, m) then return hold(HOLD) end
  local copy, verdict = keep(s, m)
  add_to_inbox(s, copy)
  return verdict
end

-- Acknowledgements, heartbeats and the announcements of gossip keep the links working.
local function may_pass_frozen(s, m)
  if m.kind == "sync" and s.is_disturbed then return steps.IS_STATEMENT[s.kind] end -- a start may wait for them
  if m.kind ~= "other" or steps.get_type(m) == s.type then return false end
  if s.c:is_answer(m) then return true end
  if not s.state then return not m.decoded end
  return s.c.gossips or not s.is_silent and steps.IS_STATEMENT[s.kind] and not s.state.missed
end

local function is_ahead(s, m)
  if not s.state or s.state.missed or not steps.IS_STATEMENT[s.kind] or not traffic.is_proposal(s.c, m) then
    return false
  end
  local _, slots = s.state:locate(m)
  return slots ~= nil and slots > (shape.of(s.c).blocks and s.views or 0) and s.views == 0
end

local function note_step(s, m)
  if s.is_idle then s.noise[steps.get_type(m)] = true end
  if steps.IS_STATEMENT[m.kind] then
    local statement = steps.identify(m)
    if s.said[statement] then return end
    s.said[statement] = true
    local views = s.state and traffic.is_proposal(s.c, m) and s.state:locate(m)
    local plan = views and s.state.plans[views + 1]
    if plan and plan.prepares then s.values[m.value] = s.values[m.value] or views end
  end
  if m.from ~= s.subject then return end
  local name, is_complaint = steps.name(s, m)
  -- Timers send such messages, too, so one counts only if it comes at once.
  local is_late = s.c.now > (s.given_at or 0) + s.c.latency + 4 * stall.get_gap(s.c)
  is_complaint = is_complaint or (is_late or s.is_fetched) and m.kind == "sync"
  if name then
    s.seen[name], s.is_sync[name] = not is_complaint, m.kind == "sync"
  end
  if name and not is_complaint then s.seen_at = s.seen_at or s.c.now end
end

-- The subject reads such a message only on the connection on which it has asked. So its requests wait until there is
-- something to give, which then takes the place of the next answer.
local function route_fetched(s, m)
  local substitute = s.substitute
  if m.type ~= s.type then return not substitute and hold(HOLD) or nil end
  if not substitute or m.to ~= s.subject then return drop("the probe withholds it") end
  s.substitute = nil
  return replace(substitute, "the probe gives this in its place")
end

-- Whether the scene brings such messages each time. Variants and stalls provoke further ones.
local function is_typical(s, m)
  if s.is_aside then return false end
  if steps.IS_STATEMENT[m.kind] then return true end
  if s.type or m.kind == "request" and s.views > 0 then return false end
  return m.kind ~= "sync" or not s.state or s.state.lagging ~= nil or s.c.tracks_peers
end

local function route(s, m)
  if m.decoded then note_step(s, m) end
  local is_lost = s.state and s.state:loses(m)
  if s.is_frozen and s.is_fetched and m.kind == "sync" then return route_fetched(s, m) end
  if s.is_frozen then
    if is_lost then return drop("the scene loses it") end
    return not may_pass_frozen(s, m) and hold(HOLD) or nil
  end
  local type = steps.get_type(m)
  if (type == s.type or not is_known[type]) and can_stall_at(s, m) then
    if not is_known[type] and is_typical(s, m) and utf8.len(type) and variants.has_fields(m) then
      stall.types[type] = not steps.IS_STATEMENT[m.kind]
    end
    is_known[type] = true
    if type == s.type then return take(s, m) end
  end
  -- Where a proposal only names the votes that justify it, its receivers get them in the end.
  if is_lost and m.kind == "vote" and s.views > 0 and states.ends_by_votes(s.c) then return hold(LATE) end
  if is_lost then return drop("the scene loses it") end
  if is_follower(s, m) then
    local copy, verdict = keep(s, m)
    s.followers[m.to] = copy
    return verdict
  end
  if is_ahead(s, m) then return hold(HOLD) end
end

local function remember(c, m, type)
  if steps.IS_STATEMENT[m.kind] then variants.study(c, m) end
  if steps.get_type(m) ~= type or current and current.is_frozen then return end
  latest[type] = latest[type] or {}
  latest[type][m.from] = m:copy()
end

-- A leader's vote may overtake its proposal, and would then escape the stall.
local function is_before_proposal(c, m)
  if m.kind ~= "vote" or not m:has "value" or m.value == NIL or not traffic.newest() then return false end
  return #ahead < AHEAD_MAX and (traffic.compare(c, m, traffic.newest()) or 0) > 0
end

local function pass_ahead(c)
  for _, m in ipairs(ahead) do
    if current and can_stall_at(current, m) and not has_sender(current, m) then
      note_step(current, m)
      add_to_inbox(current, m)
      current.waiting[#current.waiting + 1] = m
    else
      c:send(m)
    end
  end
  ahead = {}
end

local function listen(c, type)
  scene.listen(c, function(m, is_fresh, early)
    local is_relay = m.decoded and steps.is_relay(c, m)
    if
      is_relay
      and relays.is_flooding(c)
      and (m.signer == m.to or m.signer >= c.n or c:is_connected(m.signer, m.to))
    then
      return drop("its signer sends it, too")
    end
    if is_fresh then led[traffic.author(m)] = traffic.count end
    if is_fresh and opening then opening(m, early) end
    if m.kind == "propose" then pass_ahead(c) end
    if opening and m.type == type and is_before_proposal(c, m) then
      ahead[#ahead + 1] = m:copy()
      return drop("the probe keeps a copy")
    end
    if m.decoded and not is_relay then remember(c, m, type) end
    return current and route(current, m)
  end)
end

-- ---- opening ----

local function begin(c, row, state)
  local s = {
    c = c,
    type = row.name,
    kind = row.kind,
    is_aside = row.is_aside,
    state = state,
    views = state and #state.plans or 0,
    count = 0,
  }
  s.values, s.inbox, s.followers, s.waiting, s.said, s.seen, s.is_sync, s.noise = {}, {}, {}, {}, {}, {}, {}, {}
  for _, node in ipairs(c.replicas) do
    s.inbox[node] = {}
  end
  earlier = {}
  for node, m in pairs(latest[row.name or ""] or {}) do
    earlier[node] = m
  end
  current, opening = setmetatable(s, Stall), nil
end

local function has_everyone(c)
  for _, node in ipairs(scene.members(c)) do
    if decided[node] and c:decided(node) == decided[node] then return false end
    local last = math.max(traffic.voted[node] or -1, led[node] or -1)
    if last < traffic.count - 1 and shape.has_kind(c, "vote") then return false end
  end
  return true
end

-- Waits for the condition, but not beyond a crash, or while many slots pass.
local function await(c, condition, seconds)
  local is_lagging = current and current.state and current.state.lagging
  local last, crashes = traffic.count + (is_lagging and LAG_SLOTS_MAX or SLOTS_MAX * c.n), stall.count_crashes(c)
  local deadline = c.now + seconds
  local function is_over() return condition() or traffic.count > last end
  while not is_over() and c.now < deadline and stall.count_crashes(c) == crashes do
    c:await(is_over, c.view_timeout / 4)
  end
  return condition()
end

-- The first wave may have begun already, so it is only gathered and let go.
local function open_without_slots(c, row)
  begin(c, row)
  if not row.name then return current end
  local has_wave = await(c, function() return current.began end, 4 * c.view_timeout + 4 * c.pace)
  c:await(stall.get_tick(c) + c.latency)
  local first_wave = {}
  for _, m in ipairs(c:heard { kind = "other", limit = 256 }) do
    if m.decoded and steps.get_type(m) == row.name then first_wave[steps.identify(m)] = true end
  end
  current:close()
  begin(c, row)
  current.first_wave = first_wave
  return has_wave and current or nil
end

---Waits until all members take part, and begins the scene at the next proposal.
---@param c table
---@param name string of a state
---@param row { name: string?, kind: string? } the type of message that is to wait
---@return Stall?
function stall.open(c, name, row)
  listen(c, row.name)
  if not shape.has_kind(c, "propose") then return name == "steady" and open_without_slots(c, row) or nil end
  function opening(m, early)
    local slot = traffic.get_place(m)
    if traffic.count < first_slot or not has_everyone(c) or shape.of(c).rounds and slot.view > 0 then return end
    if slot.view >> 62 ~= 0 or slot.sequence >> 62 ~= 0 then return end -- the cluster has followed a variant there
    slot.value, slot.leader, slot.early = m.value, traffic.author(m), early
    local state = states.begin(c, name, slot, row.kind == "view_change")
    if state then begin(c, row, state) end
  end
  await(
    c,
    function() return current end,
    (first_slot > 2 and 2 or 6) * math.max(c.view_timeout, TIMER_MIN) + 4 * c.pace + c.start_time
  )
  opening = nil
  return current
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
  self.is_disturbed = true
  c:kill(node)
  c:partition { { node } } -- nothing is written to it, so its peers would not notice that it is gone
  c:await(stall.get_gap(c))
  c:heal()
  c:restart(node)
  c:await(stall.get_gap(c))
  await(c, is_linked, c.view_timeout / 4 + 2 * c.start_time)
end

-- ---- subjects ----

local function get_leader(s)
  if not s.state then return 0 end
  return s.views == 0 and s.state.slot.leader or s.c:leader(s.state.slot.view + s.views, s.state.slot.sequence)
end

-- The message that is changed comes from the replica that has prepared, or else from a backup.
local function rank_sender(s, node)
  local plan = s.state and s.state.plans[s.views]
  if s.state and node == s.state.holder then return -1 end
  if plan and node == plan.mute then return 2 * s.c.n end
  return (node - s.leader - 1) % s.c.n
end

-- Lower is better. A view change is for the next leader, unless the replicas then send it another type of view change.
local function rank_subject(s, node)
  local state, c = s.state, s.c
  if not state then return -#s.inbox[node] end
  if node == state.lagging then return 0 end
  if node == s.leader then return s.kind == "view_change" and not s.is_for_backups and 1 or 4 end
  local plan = state.plans[s.views]
  local is_next = shape.of(c).blocks and node == c:leader(state.slot.view + s.views + 1)
  local is_odd = is_next or c:power(node) == 0 or node == state.holder or plan and node == state.slot.leader
  return is_odd and 3 or 2
end

---Chooses the subjects among the receivers.
---@param is_for_backups? boolean also if the messages are view changes
function Stall:choose(is_for_backups)
  local c, best = self.c, math.huge
  self.leader, self.is_for_backups = get_leader(self), is_for_backups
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

-- How long the first message may take. Timers double with each view, and a cluster file may understate them.
local function get_reach(s)
  local is_calm = s.views == 0 and not (s.state and s.state.lagging)
  local timer = is_calm and s.c.view_timeout or math.max(s.c.view_timeout, TIMER_MIN)
  return (1 + (2 << s.views)) * timer + 6 * s.c.pace
end

-- Its proposal is on the way by then.
local function restart_lagging(s)
  if not (s.state and s.state.restarts) then return end
  s.c:await(stall.get_tick(s.c))
  s:restart(s.state.lagging)
end

---Waits for the messages, and then freezes the cluster.
---@param expected? integer how many came the last time, on all links
---@param reach? number how many seconds the first one took then
---@return boolean has_come
function Stall:collect(expected, reach)
  local c = self.c
  local opened = c.now
  restart_lagging(self)
  if not await(c, function() return self.began end, reach and 2 * reach + c.view_timeout or get_reach(self)) then
    return false
  end
  self.reach = self.began - opened
  local is_broadcast = self.kind == "propose" or self.kind == "new_view"
  expected = expected or (is_broadcast and 1 or c.n) * (c.n - 1)
  local patience = stall.get_tick(c) + (self.kind == "view_change" and c.view_timeout / 2 or 0)
  local is_urgent = self.state and not steps.IS_STATEMENT[self.kind] -- a replica does not wait long for an answer
  c:await(function() return self.count >= expected end, is_urgent and stall.get_gap(c) or patience)
  if self.kind == "new_view" then c:await(function() return #self.waiting >= 2 * self.count end, stall.get_tick(c)) end
  c:release(LATE)
  c:await(stall.get_gap(c))
  self.is_frozen = true
  self.deadline = math.max(self.began + WINDOW * c.view_timeout, c.now + WINDOW / 2 * c.view_timeout)
  c:await(c.tracks_peers and self.kind == "vote" and stall.get_tick(c) / 2 or c.latency + stall.get_gap(c))
  return true
end

---Lets the scene take its course, so that stall.types gets its messages.
function Stall:survey()
  local c, state = self.c, self.state
  local count = traffic.count + self.views + (state and state.missed or 0) + 2
  restart_lagging(self)
  local function has_caught_up()
    return not state.lagging or (c:decided(state.lagging) or math.huge) > state.slot.sequence
  end
  await(
    c,
    function() return not state or traffic.count > count and has_everyone(c) and has_caught_up() end,
    get_reach(self)
  )
  if self.views == 0 and not (state and state.lagging) then await(c, function() end, c.view_timeout + 2 * c.pace) end
end

---Makes this replica the subject, and forgets what it has done so far.
---@param node integer
function Stall:watch(node)
  local c = self.c
  self.subject, self.seen, self.seen_at = node, {}, nil
  self.decided, self.crashes, self.disconnects, self.lost =
    c:decided(node), c:crashes(node), c:disconnects(node), c:unsent(node)
end

---What can be made of the subject's first message.
---@return Menu
---@return boolean has_earlier there is an earlier message of the type
function Stall:list_variants()
  local c, genuine, second = self.c, table.unpack(self.inbox[self.subject])
  local roles = { sender = genuine.from, subject = self.subject, leader = self.leader, peer = second and second.from }
  for step = 1, c.n do
    local node = (self.leader + step) % c.n
    if not roles.peer and (node ~= roles.sender and node ~= roles.subject or step == c.n) then roles.peer = node end
  end
  local old = earlier[genuine.from] or select(2, next(earlier))
  return variants.list(c, genuine, roles, old), old ~= nil
end

---Sends the subject a genuine message, or a variant in place of its first one.
---@param m Message
---@param is_variant? boolean
function Stall:give(m, is_variant)
  local c = self.c
  for at = #self.waiting, 1, -1 do
    if self.waiting[at] == m then table.remove(self.waiting, at) end
  end
  if is_variant and m.decoded and self.state then
    if relays.is_flooding(c) then relays.note_doubt(m, self.subject) end
    local _, slots = self.state:locate(m)
    if slots == (shape.of(c).blocks and self.views or 0) + 1 then self.spoils_next = true end -- the subject may store it
  end
  if self.is_fetched then
    self.substitute = m
    c:release(HOLD, { kind = "sync" })
    c:await(function() return not self.substitute end, stall.get_tick(c))
  else
    c:send(m, { from = is_variant and self.inbox[self.subject][1].from or m.from, to = self.subject })
  end
  self.given_at = c.now
  c:await(TICK)
end

---@class Reaction
---@field steps? string the subject's steps, sorted; nil if it took none
---@field latency? number seconds until the first one
---@field has_crashed boolean
---@field has_disconnected boolean
---@field has_complained boolean
---@field is_lost boolean a message could not be written to it

---Gives the subject the followers, and tells what it has done since the last observation.
---@param seconds number the longest wait for a step
---@return Reaction
function Stall:observe(seconds)
  local c, node, began = self.c, self.subject, self.c.now
  if self.followers[node] and not self.acts_anyway then c:send(self.followers[node]) end
  local shows_decision = steps.IS_STATEMENT[self.kind] or not c.tracks_peers or node == self.state.lagging
  local function has_decided() return shows_decision and c:decided(node) ~= self.decided end
  local function has_acted() return self.seen_at or has_decided() or c:crashes(node) > self.crashes end
  -- A closed connection is no event that would end the wait.
  local first = math.min(seconds, c.latency + stall.get_gap(c))
  c:await(has_acted, first)
  if self.ignores_disconnects or c:disconnects(node) == self.disconnects then c:await(has_acted, seconds - first) end
  local latency = has_acted() and c.now - began or nil
  if latency then c:await(stall.get_gap(c)) end
  local names, has_complained = {}, false
  for name, is_step in pairs(self.seen) do
    names[#names + 1], has_complained = is_step and name or nil, has_complained or not is_step
  end
  -- What follows a decision depends on which replica leads next. In a chain, a decision is a side effect.
  if has_decided() and not (names[1] and (shape.of(c).blocks or self.views > 0)) then names = { "decide" } end
  local reaction = {
    steps = names[1] and table.concat(names, " "),
    latency = latency,
    has_crashed = c:crashes(node) > self.crashes,
    has_disconnected = c:disconnects(node) > self.disconnects,
    has_complained = has_complained,
    is_lost = c:unsent(node) > self.lost or self.substitute ~= nil,
  }
  self:watch(node)
  return reaction
end

---Ends the scene, and delivers what has waited.
---@param wait? number seconds that replicas get for the stalled messages, before those that came later
function Stall:close(wait)
  local c = self.c
  for at, m in ipairs(self.waiting) do
    c:send(m)
    if at % 200 == 0 then c:await(TICK) end
  end
  if wait and self.kind == "new_view" then c:await(wait) end
  current, first_slot = nil, traffic.count + (self.spoils_next and 2 or 1)
  for _, node in ipairs(c.replicas) do
    decided[node] = (self.views > 0 or self.is_silent or self.is_disturbed) and c:decided(node) or nil
  end
  c:release()
end

return stall
