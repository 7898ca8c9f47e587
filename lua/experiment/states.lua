-- The table of states. A state begins at the proposal of one slot, and says which messages are lost from then on.
-- Experiments, questions, the map of reactions, hunts and the crash walk all reach their states in this way.
--
--   local state = states.begin(c, "prepared", slot)    -- nil if this slot does not suit
--   if state:loses(m) then return drop() end           -- for each message between replicas, the proposal included
--
-- A state has a plan for each view that must fail. Nothing here names a protocol or needs its rules.
local lists = require "lists"
local messages, shape, traffic = require "experiment.messages", require "probes.lib.shape", require "probes.lib.traffic"

local get, get_author = messages.get, messages.get_author

---@class experiment.States
local states = {}

---@class experiment.Slot
---@field view number
---@field sequence number
---@field epoch? number
---@field value? string|turncoat.Nil that of its proposal
---@field leader turncoat.Node
---@field early? turncoat.Message[] the leader's votes that were delivered before its proposal

---@alias experiment.Nodes table<turncoat.Node, boolean>

---@class experiment.Plan what happens in one view. With an empty plan, the proposal reaches no replica
---@field prepares? experiment.Nodes the replicas that get a quorum of first votes; later votes are lost
---@field decides? boolean the slot is decided, and only later proposals are lost
---@field is_hidden? boolean then the lagging replica gets nothing of the slot, and not just no last votes
---@field absent? turncoat.Node a replica whose first vote is missing, so that certificates have no spare vote
---@field mute? turncoat.Node a replica whose request for the next view is lost
---@field deaf? turncoat.Node a replica that does not learn that the view has ended
---@field decider? turncoat.Node the only replica that gets the last votes. No other replica learns of its decision
---@field sees? table<turncoat.Node, experiment.Nodes> where rounds end by votes: the first votes that each one gets

---@class experiment.Cast wishes for the roles in a state
---@field is_for_leader? boolean the replica under test is the next leader, and not a backup
---@field traitor? turncoat.Node its requests for a view arrive, and it lags only if it `stars`
---@field stars? boolean the traitor holds the prepared value, or is the lagging replica
---@field is_mirrored? boolean the next leader and a backup swap their parts, in a state that is staged alone

---@class experiment.Course how a state comes about
---@field plans experiment.Plan[] the first one is for the slot's view
---@field holder? turncoat.Node the replica that has prepared the latest value
---@field lagging? turncoat.Node a replica that misses decisions
---@field missed? integer how many it misses, if no view fails
---@field has_rival? boolean the user of the state replaces the slot's proposal, which is the traitor's, by another
---@field restarts? boolean the user of the state restarts the lagging replica once it has missed them

---@class experiment.State: experiment.Course
---@field c turncoat.Context
---@field slot experiment.Slot
---@field has_changed? boolean the view after the plans has begun
local State = {}
State.__index = State

local IS_STEP = { propose = true, vote = true, certificate = true }
local MISSED, MISSED_AWAY = 4, 12 -- decisions, for a replica that must catch up; and for one that is down meanwhile

---The members but these, in the order in which they follow the slot's leader. The leader is the last.
---@param c turncoat.Context
---@param slot experiment.Slot
---@param ... turncoat.Node?
---@return turncoat.Node[]
local function list_others(c, slot, ...)
  local is_out, nodes = {}, {}
  for _, node in pairs { ... } do
    is_out[node] = true
  end
  for step = 1, c.n do
    local node = (slot.leader + step) % c.n
    if not is_out[node] and c:power(node) > 0 then nodes[#nodes + 1] = node end
  end
  return nodes
end

---@param c turncoat.Context
---@param slot experiment.Slot
---@param views integer how many views after the slot's
---@return turncoat.Node
function states.get_leader(c, slot, views)
  return views == 0 and slot.leader or c:leader(slot.view + views, slot.sequence)
end

local get_leader = states.get_leader

---Whether a round ends by votes for nothing, as in Tendermint, and not by view changes.
---@param c turncoat.Context
---@return boolean
function states.ends_by_votes(c) return shape.of(c).rounds == true and not shape.has_kind(c, "view_change") end

---Whether a leader proposes until a view change replaces it, as in PBFT.
---@param c turncoat.Context
---@return boolean
function states.has_stable_leader(c)
  return not shape.of(c).rounds and not shape.of(c).blocks and shape.has_kind(c, "view_change")
end

---@param c turncoat.Context
---@param m turncoat.Message or a row of c.types
---@return boolean
local function is_first_phase(c, m) return m.phase == "" or m.phase == shape.of(c).phases[1] end

---Whether the leader collects the votes of each phase, and passes them on. The kinds tell that only where no vote was
---seen to go to all replicas, since a certificate may also be a part of another message.
---@param c turncoat.Context
---@return boolean
local function has_collector(c)
  local habit = traffic.habit(shape.of(c).phases[1])
  if habit and habit.is_broadcast then return false end
  if shape.of(c).blocks or shape.of(c).rounds then return false end
  local function is_passed_on(row) return row.kind == "propose" and not is_first_phase(c, row) end
  return shape.has_kind(c, "certificate") or lists.any(c.types, is_passed_on)
end

-- ---- slots ----

---The highest sequence number that a replica has decided.
---@param c turncoat.Context
---@return number sequence -1 before the first decision
function states.find_front(c)
  local front = -1
  for _, node in ipairs(c.replicas) do
    front = math.max(front, c:decided(node) or -1)
  end
  return front
end

local latest ---@type experiment.Slot? of states.open_slot
local epoch_starts = {} ---@type number[] the first sequence numbers of the last two epochs

---Follows a message between replicas.
---@param c turncoat.Context
---@param m turncoat.Message
---@return experiment.Slot? slot if this is the first copy of a new proposal, at which a state can begin
---@return experiment.Slot? any the same, but also for the first proposal of the run
function states.open_slot(c, m)
  local early = traffic.note(c, m)
  if not early then return nil end
  local place = traffic.get_place(m)
  local slot = { view = place.view, sequence = place.sequence, epoch = place.epoch, leader = get_author(m) }
  slot.value, slot.early = m.value, early
  if latest and latest.epoch ~= slot.epoch then epoch_starts = { slot.sequence, epoch_starts[1] } end
  local is_first = not latest -- its proposal may have passed another link already
  latest = slot
  return not is_first and slot or nil, slot
end

---@param c turncoat.Context
---@param slot experiment.Slot
---@return boolean is_last the members change after this slot, or it is as far from the last border as that from its own
local function is_before_border(c, slot)
  for _, node in ipairs(c.replicas) do
    if c:power(node, slot.sequence + 1) ~= c:power(node, slot.sequence) then return true end
  end
  return epoch_starts[2] ~= nil and slot.sequence + 1 == 2 * epoch_starts[1] - epoch_starts[2]
end

-- ---- plans ----

---@param c turncoat.Context
---@param slot experiment.Slot
---@param node turncoat.Node?
---@return turncoat.Node? node if the other members are a quorum
local function spare(c, slot, node) return node and c:is_quorum(list_others(c, slot, node)) and node or nil end

---The voters that `node` may hear, so that only the absent replica's vote for nothing completes its quorum.
---@param c turncoat.Context
---@param slot experiment.Slot
---@param node turncoat.Node
---@param absent turncoat.Node
---@param is_first_view boolean
---@return experiment.Nodes?
local function choose_heard(c, slot, node, absent, is_first_view)
  local phase, heard, counted = shape.of(c).phases[1], {}, {}
  if node ~= absent then counted[1] = node end
  if is_first_view and slot.early and slot.early[1] then counted[#counted + 1] = slot.leader end
  if c:is_quorum(counted, phase) then return nil end
  local voters = list_others(c, slot, absent, node)
  table.sort(voters, function(a, b) return c:power(a) > c:power(b) end)
  for _, voter in ipairs(voters) do
    heard[voter] = not c:is_quorum({ voter, table.unpack(counted) }, phase)
    if heard[voter] then counted[#counted + 1] = voter end
  end
  return c:is_quorum({ absent, table.unpack(counted) }, phase) and heard or nil
end

---A plan in which the proposal gets a quorum of first votes that only `holder` sees.
---@param c turncoat.Context
---@param slot experiment.Slot
---@param views integer how many views after the slot's it is for
---@param holder? turncoat.Node
---@param absent? turncoat.Node as in a plan; chosen if not given
---@return experiment.Plan? plan nil if the voting powers do not allow it
function states.plan_prepared(c, slot, views, holder, absent)
  local others = list_others(c, slot, holder, get_leader(c, slot, views))
  ---@type experiment.Plan
  local plan = { prepares = holder and { [holder] = true } or {}, absent = spare(c, slot, absent or others[#others]) }
  if not states.ends_by_votes(c) then return plan end
  plan.sees = {}
  for _, node in ipairs(c.replicas) do
    plan.sees[node] = plan.absent and choose_heard(c, slot, node, plan.absent, views == 0)
    if not plan.sees[node] then return nil end
  end
  return plan
end

---In a chain, the replica that holds a certificate has left the view, so all others must ask for the next one.
---@param c turncoat.Context
---@param slot experiment.Slot
---@param cast experiment.Cast
---@param plan experiment.Plan?
---@param node turncoat.Node?
---@return experiment.Plan? plan
local function mute(c, slot, cast, plan, node)
  if plan and not shape.of(c).blocks and node ~= cast.traitor then plan.mute = spare(c, slot, node) end
  return plan
end

---@param c turncoat.Context
---@param slot experiment.Slot
---@param cast experiment.Cast
---@return turncoat.Node? backup of the next view
local function choose_backup(c, slot, cast) return list_others(c, slot, get_leader(c, slot, 1), cast.traitor)[1] end

---@alias experiment.Begin fun(c: turncoat.Context, slot: experiment.Slot, cast: experiment.Cast): experiment.Course?

---@type experiment.Begin
local function begin_prepared(c, slot, cast)
  ---@type turncoat.Node?
  local holder = cast.is_for_leader and choose_backup(c, slot, cast) or get_leader(c, slot, 1)
  if shape.of(c).blocks then holder = choose_backup(c, slot, cast) end -- with the certificate, the leader would go on
  holder = cast.stars and cast.traitor or holder
  local plan = mute(c, slot, cast, states.plan_prepared(c, slot, 0, holder), slot.leader)
  return plan and { plans = { plan }, holder = holder }
end

---@type experiment.Begin
local function begin_lost(c, slot, cast) return { plans = { mute(c, slot, cast, {}, slot.leader) } } end

---The second leader does not learn of the first value.
---@type experiment.Begin
local function begin_twice(c, slot, cast)
  local second_leader = get_leader(c, slot, 1)
  local first, second = table.unpack(list_others(c, slot, second_leader, get_leader(c, slot, 2)))
  local is_locked = states.ends_by_votes(c) -- the first holder then does not vote for the second value
  if is_locked then second = get_leader(c, slot, 2) end
  if cast.is_mirrored then
    first, second = get_leader(c, slot, 2), first
  end
  local one = mute(c, slot, cast, states.plan_prepared(c, slot, 0, first), first)
  local two = mute(c, slot, cast, states.plan_prepared(c, slot, 1, second, is_locked and first or nil), second_leader)
  return second and one and two and { plans = { one, two }, holder = second } or nil
end

---A leader that stays serves the oldest request, and so does its successor. The two values of `twice` are then the
---same, unless the first leader is a traitor that proposes another one.
---@type experiment.Begin
local function begin_rivals(c, slot, cast)
  if cast.traitor ~= slot.leader or not states.has_stable_leader(c) then return nil end
  if has_collector(c) or slot.early and slot.early[1] then return nil end -- its process would count the other value
  local course = begin_twice(c, slot, cast)
  if course then course.has_rival = true end
  return course
end

---Where rounds end by votes, the holder misses the end of its round. Elsewhere it misses a whole view, too.
---@type experiment.Begin
local function begin_skipped(c, slot, cast)
  local holder = spare(c, slot, choose_backup(c, slot, cast))
  local plan = holder and states.plan_prepared(c, slot, 0, holder)
  if not plan then return nil end
  plan.deaf = holder
  return { plans = { plan, not states.ends_by_votes(c) and { deaf = holder } or nil }, holder = holder }
end

---Where rounds end by votes, the others get a quorum of last votes only with the absent replica's vote for nothing.
---@type experiment.Begin
local function begin_lone_decision(c, slot, cast)
  local leader = get_leader(c, slot, 1)
  local candidates = list_others(c, slot, leader, cast.traitor)
  local decider = spare(c, slot, candidates[#candidates]) -- the slot's leader if possible, which may collect the votes
  if not decider or shape.of(c).blocks then return nil end
  local plan = { decider = decider, prepares = {} }
  if states.ends_by_votes(c) then
    plan.absent = spare(c, slot, list_others(c, slot, leader, slot.leader, decider, cast.traitor)[1])
    if not plan.absent then return nil end
  end
  for _, node in ipairs(list_others(c, slot, plan.absent)) do
    plan.prepares[node] = true
  end
  return { plans = { plan }, holder = list_others(c, slot, decider, plan.absent, cast.traitor)[1] }
end

---@param missed integer
---@param restarts? boolean
---@return experiment.Begin
local function lag(missed, restarts)
  ---@type experiment.Begin
  return function(c, slot, cast)
    local backups = list_others(c, slot, slot.leader, cast.traitor)
    -- Where leaders take turns, the turn of the last backup comes last.
    local lagging = spare(c, slot, cast.stars and cast.traitor or backups[#backups])
    if not lagging or lagging == slot.leader then return nil end
    return { plans = {}, lagging = lagging, missed = missed, restarts = restarts }
  end
end

---@type experiment.Begin
local function begin_behind(c, slot, cast)
  if not states.has_stable_leader(c) then return lag(1)(c, slot, cast) end
  local lagging = cast.is_for_leader and get_leader(c, slot, 1) or choose_backup(c, slot, cast)
  lagging = cast.stars and cast.traitor or lagging
  return { plans = { mute(c, slot, cast, { decides = true }, slot.leader) }, lagging = lagging }
end

---@type experiment.Begin
local function begin_unaware(c, slot, cast)
  if not states.has_stable_leader(c) then return nil end
  local course = assert(begin_behind(c, slot, { is_for_leader = not cast.is_mirrored, traitor = cast.traitor }))
  course.plans[1].is_hidden = true
  return course
end

---@type experiment.Begin
local function begin_border(c, slot, cast) return is_before_border(c, slot) and lag(2)(c, slot, cast) or nil end

---@class experiment.StateRow
---@field name string
---@field text string
---@field in_chain? string the text for protocols in which each view has one block
---@field begin experiment.Begin
---@field restarts? boolean its states do
---@field is_rare? boolean few slots suit it, and in most clusters none
---@field is_slow? boolean it takes long, so the pairs combine it with few rows
---@field is_alone? boolean it refines another state where leaders stay. A walk stages it without a disturbance, and
---  once more with mirrored parts
---@field needs_traitor? boolean as the slot's leader, so only a walk can stage it

---@type experiment.StateRow[]
states.list = {
  { name = "steady", text = "the cluster decides without faults", begin = function() return { plans = {} } end },
  {
    name = "prepared",
    text = "a value was prepared, and the leader changes",
    in_chain = "a block got its votes, and the view times out",
    begin = begin_prepared,
  },
  { name = "lost", text = "a proposal was lost, and the leader changes", begin = begin_lost },
  {
    name = "twice",
    text = "two values were prepared in two views",
    in_chain = "two blocks got their votes, and both views time out",
    begin = begin_twice,
    is_slow = true,
  },
  {
    name = "rivals",
    text = "two values were prepared in two views, and the first one is the traitor's own",
    begin = begin_rivals,
    is_alone = true,
    needs_traitor = true,
  },
  { name = "behind", text = "a replica is one decision behind", begin = begin_behind },
  {
    name = "unaware",
    text = "a replica has seen nothing of the last decision, and the leader changes",
    begin = begin_unaware,
    is_alone = true,
  },
  { name = "catch-up", text = "a replica catches up", begin = lag(MISSED) },
  { name = "restarted", text = "a replica has just restarted", begin = lag(0, true), restarts = true },
  { name = "skipped", text = "a replica that has prepared a value skips to a later view", begin = begin_skipped },
  {
    name = "lone-decision",
    text = "one replica has decided, and the others change their leader",
    begin = begin_lone_decision,
  },
  {
    name = "away",
    text = "a replica starts far behind, and fetches what it lacks",
    begin = lag(MISSED_AWAY, true),
    restarts = true,
    is_slow = true,
  },
  { name = "border", text = "a replica misses the end of an epoch", begin = begin_border, is_rare = true },
}

---@param c turncoat.Context
---@return string? why no state can be staged on this protocol
function states.find_obstacle(c)
  if not (shape.has_kind(c, "propose") and shape.has_kind(c, "vote")) then
    return "it needs proposals and votes in `says`"
  end
  return #c.groups > 1 and "the replicas form several groups" or nil
end

---Makes a state of plans of one's own.
---@param c turncoat.Context
---@param slot experiment.Slot
---@param course experiment.Course
---@return experiment.State
function states.make(c, slot, course)
  local state = setmetatable(course, State) --[[@as experiment.State]]
  state.c, state.slot = c, slot
  return state
end

---@param name string
---@return experiment.StateRow?
function states.find(name)
  return lists.find(states.list, function(row) return row.name == name end)
end

---Begins a state of states.list.
---@param c turncoat.Context
---@param name string
---@param slot experiment.Slot
---@param cast? experiment.Cast|boolean true stands for `is_for_leader`
---@return experiment.State? state nil if the leaders and voting powers of this slot do not allow it
function states.begin(c, name, slot, cast)
  local row = states.find(name)
  local course = row and row.begin(c, slot, type(cast) == "table" and cast or { is_for_leader = cast == true })
  return course and states.make(c, slot, course)
end

-- ---- places ----

---How many views and slots the message is ahead of the state's slot. In a chain, each view is a slot.
---@param m turncoat.Message
---@return number? views nil if the message does not tell
---@return number? slots
function State:locate(m)
  local slot, view, sequence = self.slot, get(m, "view"), get(m, "sequence")
  -- A vote without a view shows none, or view 0. Its value tells where it belongs.
  if m.kind == "vote" and (not view or view == 0 and slot.view > 0) then
    if get(m, "value") == slot.value then return 0, 0 end
    view = nil
  end
  local views = view and view - slot.view
  if shape.of(self.c).blocks then return views, views end
  return views, sequence and sequence - slot.sequence
end

---How many views the message is ahead of the state's slot.
---@param m turncoat.Message
---@return number? views nil if the message does not tell, or has a round of another sequence number
function State:count_views(m)
  local views, slots = self:locate(m)
  if shape.of(self.c).rounds and slots ~= 0 then return nil end
  return views
end

---Whether the message shows that the planned views have failed, or that the lagging replica has missed its decisions.
---@param m turncoat.Message
---@return boolean
function State:is_reached_by(m)
  if not m.decoded or not messages.IS_STATEMENT[m.kind] or m.kind == "certificate" then return false end
  if self.missed then return (select(2, self:locate(m)) or -1) >= self.missed end
  return (self:count_views(m) or -1) >= #self.plans
end

-- ---- losses ----

---Each replica must get a quorum of any votes, or it would not start its timer.
---@param c turncoat.Context
---@param plan experiment.Plan
---@param m turncoat.Message
---@return boolean
local function is_lost_in_round(c, plan, m)
  if m.kind == "certificate" then return true end
  if m.kind == "propose" then return not plan.prepares or m.to == plan.absent end
  if not is_first_phase(c, m) then return m.to == plan.deaf end
  if not plan.sees or get_author(m) == plan.absent then return false end
  return m.value ~= NIL and not plan.prepares[m.to] and not plan.sees[m.to][get_author(m)]
end

---@param c turncoat.Context
---@param plan experiment.Plan
---@param m turncoat.Message
---@return boolean
local function is_lost_beside_decider(c, plan, m)
  local phases = shape.of(c).phases
  if m.kind == "propose" then return m.to == plan.absent end
  if m.phase ~= phases[#phases] and m.phase ~= "decide" or m.to == plan.decider then return false end
  return m.kind == "certificate" or not states.ends_by_votes(c) or get_author(m) == plan.decider
end

---@param state experiment.State
---@param m turncoat.Message
---@return boolean may_tell it comes from the only replica that decides, and is no step towards that decision
local function may_tell_decision(state, m)
  local plan = state.plans[1]
  if not plan or m.from ~= plan.decider then return false end
  if not IS_STEP[m.kind] then return messages.is_help(m) or not state.c.gossips end
  local views, slots = state:locate(m)
  return (views or 0) > 0 or (slots or 0) > 0
end

---@param state experiment.State
---@param plan experiment.Plan
---@param m turncoat.Message
---@return boolean
local function is_lost_step(state, plan, m)
  local c = state.c
  local phases = shape.of(c).phases
  if plan.decider then return is_lost_beside_decider(c, plan, m) end
  if states.ends_by_votes(c) then return is_lost_in_round(c, plan, m) end
  if plan.decides then return m.to == state.lagging and (plan.is_hidden or m.phase == phases[#phases]) end
  if not plan.prepares or m.to == state.lagging then return true end
  if m.kind == "propose" then return not is_first_phase(c, m) and not plan.prepares[m.to] end
  if not is_first_phase(c, m) then return true end
  if m.kind == "certificate" then return not plan.prepares[m.to] end
  return get_author(m) == plan.absent or not plan.prepares[m.to] and not has_collector(c)
end

---@param state experiment.State
---@param m turncoat.Message a view change or a new view
---@param views number those of the view that it asks for or begins
---@return boolean
local function is_lost_change(state, m, views)
  local plan = state.plans[views] -- that of the view which it ends
  if not plan then return false end
  if m.to == plan.deaf and views < #state.plans then return true end
  return m.kind == "view_change" and plan.mute == get_author(m)
end

---Whether the message must not arrive.
---@param m turncoat.Message between two replicas
---@return boolean
function State:loses(m)
  if not m.decoded then return false end
  if may_tell_decision(self, m) then return true end
  if self.has_changed then return false end
  local c, kind = self.c, m.kind
  local views, slots = self:locate(m)
  if self.missed then
    return m.to == self.lagging and IS_STEP[kind] and slots and slots >= 0 and slots < self.missed or false
  end
  if kind == "sync" then return m.to == self.lagging end
  if not views or shape.of(c).rounds and slots ~= 0 then return false end
  if kind == "new_view" then self.has_changed = views >= #self.plans end -- it may repeat the votes of older views
  if kind == "view_change" or kind == "new_view" then return is_lost_change(self, m, views) end
  local plan = self.plans[views + 1]
  if not plan then return false end
  if kind == "other" then return not c.gossips and m.from == get_leader(c, self.slot, views) end -- a heartbeat
  if not IS_STEP[kind] then return false end
  if slots and slots ~= 0 and not shape.of(c).blocks then return slots > 0 end
  return is_lost_step(self, plan, m)
end

return states
