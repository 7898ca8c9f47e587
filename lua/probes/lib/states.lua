-- The states into which scenes drive a cluster. A state begins at the proposal of one slot, and says which messages are
-- lost from then on. Questions, the map of reactions and hunts all reach their states in this way.
--
--   local state = states.begin(c, "prepared", slot)    -- nil if this slot does not suit
--   if state:loses(m) then return drop() end           -- for each message between replicas, the proposal included
--
-- A state has a plan for each view that must fail. Nothing here names a protocol or needs its rules.
local shape, traffic = probe.use "shape", probe.use "traffic"

local states = {}

---@class Slot
---@field view integer
---@field sequence integer
---@field value any that of its proposal
---@field leader integer
---@field early? Message[] the leader's votes that were delivered before its proposal

---@class Plan what happens in one view. With an empty plan, the proposal reaches no replica
---@field prepares? table<integer, boolean> the replicas that get a quorum of first votes; later votes are lost
---@field decides? boolean the slot is decided, and only later proposals are lost
---@field absent? integer a replica whose first vote is missing, so that certificates have no spare vote
---@field mute? integer a replica whose request for the next view is lost
---@field sees? table<integer, table<integer, boolean>> where rounds end by votes: the first votes that each one gets

---@class State
---@field c table
---@field slot Slot
---@field plans Plan[] the first one is for the slot's view
---@field holder? integer the replica that has prepared the latest value
---@field lagging? integer a replica that misses decisions
---@field missed? integer how many it misses, if no view fails
---@field restarts? boolean the user of the state restarts the lagging replica at once
---@field has_changed? boolean the view after the plans has begun
local State = {}
State.__index = State

local IS_STEP = { propose = true, vote = true, certificate = true }
local MISSED = 4 -- decisions, for a replica that must catch up

local function get(m, name) return m:has(name) and m[name] or nil end
local function get_author(m) return get(m, "signer") or m.from end

-- The members but these, in the order in which they follow the slot's leader. The leader is the last.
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

local function get_leader(c, slot, views)
  return views == 0 and slot.leader or c:leader(slot.view + views, slot.sequence)
end

---Whether a round ends by votes for nothing, as in Tendermint, and not by view changes.
---@param c table
---@return boolean
function states.ends_by_votes(c) return shape.of(c).rounds == true and not shape.has_kind(c, "view_change") end

-- ---- plans ----

-- The node, if the other members are a quorum.
local function spare(c, slot, node) return node and c:is_quorum(list_others(c, slot, node)) and node or nil end

-- The voters that `node` may hear, so that only the absent replica's vote for nothing completes its quorum.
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
---@param c table
---@param slot Slot
---@param views integer how many views after the slot's it is for
---@param holder? integer
---@param absent? integer as in a plan; chosen if not given
---@return Plan? plan nil if the voting powers do not allow it
function states.plan_prepared(c, slot, views, holder, absent)
  local others = list_others(c, slot, holder, get_leader(c, slot, views))
  local plan = { prepares = holder and { [holder] = true } or {}, absent = spare(c, slot, absent or others[#others]) }
  if not states.ends_by_votes(c) then return plan end
  plan.sees = {}
  for _, node in ipairs(c.replicas) do
    plan.sees[node] = plan.absent and choose_heard(c, slot, node, plan.absent, views == 0)
    if not plan.sees[node] then return nil end
  end
  return plan
end

-- In a chain, the replica that holds a certificate has left the view, so all others must ask for the next one.
local function mute(c, slot, plan, node)
  if plan and not shape.of(c).blocks then plan.mute = spare(c, slot, node) end
  return plan
end

local function choose_backup(c, slot, views) return list_others(c, slot, get_leader(c, slot, views))[1] end

local function begin_prepared(c, slot, is_for_leader)
  local holder = is_for_leader and choose_backup(c, slot, 1) or get_leader(c, slot, 1)
  if shape.of(c).blocks then holder = choose_backup(c, slot, 1) end -- with the certificate, the next leader would go on
  local plan = mute(c, slot, states.plan_prepared(c, slot, 0, holder), slot.leader)
  return plan and { plans = { plan }, holder = holder }
end

-- The second leader does not learn of the first value.
local function begin_twice(c, slot)
  local second_leader = get_leader(c, slot, 1)
  local first, second = table.unpack(list_others(c, slot, second_leader, get_leader(c, slot, 2)))
  local is_locked = states.ends_by_votes(c) -- the first holder then does not vote for the second value
  if is_locked then second = get_leader(c, slot, 2) end
  local one = mute(c, slot, states.plan_prepared(c, slot, 0, first), first)
  local two = mute(c, slot, states.plan_prepared(c, slot, 1, second, is_locked and first or nil), second_leader)
  return second and one and two and { plans = { one, two }, holder = second } or nil
end

local function begin_lag(c, slot, missed)
  local backups = list_others(c, slot, slot.leader)
  local lagging = spare(c, slot, backups[#backups]) -- where leaders take turns, its turn is the last
  return lagging and { plans = {}, lagging = lagging, missed = missed, restarts = missed == 0 }
end

local function begin_behind(c, slot, is_for_leader)
  local is_stable = not shape.of(c).rounds and not shape.of(c).blocks
  if not is_stable or not shape.has_kind(c, "view_change") then return begin_lag(c, slot, 1) end
  local lagging = is_for_leader and get_leader(c, slot, 1) or choose_backup(c, slot, 1)
  return { plans = { mute(c, slot, { decides = true }, slot.leader) }, lagging = lagging }
end

---@type { name: string, text: string, in_chain: string?, views: integer?, begin: function }[]
states.list = {
  { name = "steady", text = "the cluster decides without faults", begin = function() return { plans = {} } end },
  {
    name = "prepared",
    text = "a value was prepared, and the leader changes",
    in_chain = "a block got its votes, and the view times out",
    views = 1,
    begin = begin_prepared,
  },
  {
    name = "lost",
    text = "a proposal was lost, and the leader changes",
    views = 1,
    begin = function(c, slot) return { plans = { mute(c, slot, {}, slot.leader) } } end,
  },
  {
    name = "twice",
    text = "two values were prepared in two views",
    in_chain = "two blocks got their votes, and both views time out",
    views = 2,
    begin = begin_twice,
  },
  { name = "behind", text = "a replica is one decision behind", begin = begin_behind },
  { name = "catch-up", text = "a replica catches up", begin = function(c, slot) return begin_lag(c, slot, MISSED) end },
  {
    name = "restarted",
    text = "a replica has just restarted",
    begin = function(c, slot) return begin_lag(c, slot, 0) end,
  },
}

---Makes a state of plans of one's own.
---@param c table
---@param slot Slot
---@param state table its `plans`, and further fields of a State
---@return State
function states.make(c, slot, state)
  state.c, state.slot = c, slot
  return setmetatable(state, State)
end

---Begins a state of states.list.
---@param c table
---@param name string
---@param slot Slot
---@param is_for_leader? boolean the replica under test is the next leader, and not a backup
---@return State? state nil if the leaders and voting powers of this slot do not allow it
function states.begin(c, name, slot, is_for_leader)
  for _, entry in ipairs(states.list) do
    local state = entry.name == name and entry.begin(c, slot, is_for_leader)
    if state then return states.make(c, slot, state) end
  end
end

-- ---- losses ----

---How many views and slots the message is ahead of the state's slot. In a chain, each view is a slot.
---@param m Message
---@return integer? views nil if the message does not tell
---@return integer? slots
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
---@param m Message
---@return integer? views nil if the message does not tell, or has a round of another sequence number
function State:count_views(m)
  local views, slots = self:locate(m)
  if shape.of(self.c).rounds and slots ~= 0 then return nil end
  return views
end

local function is_first_phase(c, m) return m.phase == "" or m.phase == shape.of(c).phases[1] end

-- Whether the leader collects the votes of each phase, and passes them on. The kinds tell that only where no vote was
-- seen to go to all replicas, since a certificate may also be a part of another message.
local function has_collector(c)
  local habit = traffic.habit(shape.of(c).phases[1])
  if habit and habit.is_broadcast then return false end
  if shape.of(c).blocks or shape.of(c).rounds then return false end
  for _, row in ipairs(c.types) do
    if row.kind == "certificate" or row.kind == "propose" and not is_first_phase(c, row) then return true end
  end
  return false
end

-- Each replica must get a quorum of any votes, or it would not start its timer.
local function is_lost_in_round(c, plan, m)
  if m.kind == "certificate" then return true end
  if m.kind == "propose" then return not plan.prepares or m.to == plan.absent end
  if not plan.sees or not is_first_phase(c, m) or get_author(m) == plan.absent then return false end
  return m.value ~= NIL and not plan.prepares[m.to] and not plan.sees[m.to][get_author(m)]
end

local function is_lost_step(state, plan, m)
  local c = state.c
  local phases = shape.of(c).phases
  if states.ends_by_votes(c) then return is_lost_in_round(c, plan, m) end
  if plan.decides then return m.to == state.lagging and m.phase == phases[#phases] end
  if not plan.prepares or m.to == state.lagging then return true end
  if m.kind == "propose" then return not is_first_phase(c, m) and not plan.prepares[m.to] end
  if not is_first_phase(c, m) then return true end
  if m.kind == "certificate" then return not plan.prepares[m.to] end
  return get_author(m) == plan.absent or not plan.prepares[m.to] and not has_collector(c)
end

---Whether the message must not arrive.
---@param m Message between two replicas
---@return boolean
function State:loses(m)
  if not m.decoded or self.has_changed then return false end
  local c, kind = self.c, m.kind
  local views, slots = self:locate(m)
  if self.missed then
    return m.to == self.lagging and IS_STEP[kind] and slots and slots >= 0 and slots < self.missed or false
  end
  if kind == "sync" then return m.to == self.lagging end
  if not views or shape.of(c).rounds and slots ~= 0 then return false end
  if kind == "new_view" then self.has_changed = views >= #self.plans end -- it may repeat the votes of older views
  if kind == "view_change" then return self.plans[views] ~= nil and self.plans[views].mute == get_author(m) end
  local plan = self.plans[views + 1]
  if not plan then return false end
  if kind == "other" then return not c.gossips and m.from == get_leader(c, self.slot, views) end -- a heartbeat
  if not IS_STEP[kind] then return false end
  if slots and slots ~= 0 and not shape.of(c).blocks then return slots > 0 end
  return is_lost_step(self, plan, m)
end

return states
