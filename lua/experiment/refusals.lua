-- Notices a needless view change: a correct replica gets the timely proposal of a correct leader, and votes against it
-- or leaves its view without a vote. It follows the view after a state's planned ones, in an undisturbed stage.
local messages, states, traffic =
  require "experiment.messages", require "experiment.states", require "probes.lib.traffic"

---@class experiment.Refusals
---@field refuser? turncoat.Node
---@field private state experiment.State
---@field private offered_at table<turncoat.Node, number> when each replica was given the proposal
---@field private has_answered experiment.Nodes it has voted in that view, or has left it
---@field private entered_at number when the first message of that view was sent
local Refusals = {}
Refusals.__index = Refusals

---A lock is a reason to refuse, and so is a proof that consists of votes which the state has lost.
---@param state experiment.State
---@return experiment.Refusals? refusals nil if a replica may refuse in this state
function Refusals.new(state)
  local plan = state.plans[1]
  if not plan or state.lagging or plan.deaf or plan.prepares and states.ends_by_votes(state.c) then return nil end
  return setmetatable({ state = state, offered_at = {}, has_answered = {}, entered_at = math.huge }, Refusals)
end

---@private
---@param m turncoat.Message a proposal for that view
function Refusals:note_offer(m)
  local c, state = self.state.c, self.state
  local is_timely = c.now < self.entered_at + c.view_timeout / 4
  local conflicts = false
  for at, plan in ipairs(state.plans) do
    local is_other_value = at > 1 or m.value ~= state.slot.value -- only the first view's value is known
    conflicts = conflicts or (plan.prepares or {})[m.to] and is_other_value or m.to == plan.decider
  end
  if is_timely and not conflicts and not self.has_answered[m.to] then
    self.offered_at[m.to] = self.offered_at[m.to] or c.now + c.latency
  end
end

---Without the traitor's votes, the view needs each correct replica. One that refuses in silence must then leave it.
---@param m turncoat.Message
---@param traitor turncoat.Node?
---@return boolean
function Refusals:withholds(m, traitor)
  if not m.decoded or m.kind ~= "vote" or messages.get_author(m) ~= traitor then return false end
  return self.state:count_views(m) == #self.state.plans
end

---@param m turncoat.Message that is delivered
function Refusals:note(m)
  local c, state = self.state.c, self.state
  if not m.decoded or not messages.IS_STATEMENT[m.kind] or traffic.is_relayed(c, m) then return end
  local views, node = state:count_views(m), m.from
  if not views or views < #state.plans then return end
  local is_that_view = views == #state.plans
  if m.kind ~= "view_change" then self.entered_at = math.min(self.entered_at, c.now) end
  if is_that_view and traffic.is_proposal(c, m) then self:note_offer(m) end
  if state.has_rival and node == state.slot.leader then return end -- the traitor's process knows another proposal
  if self.has_answered[node] or m.kind ~= "vote" and (m.kind ~= "view_change" or is_that_view) then return end
  local waited = c.now - (self.offered_at[node] or math.huge)
  local is_against = m.kind == "vote" and is_that_view and messages.get(m, "value") == NIL and waited >= 0
  local has_left = m.kind == "view_change" and waited > c.view_timeout / 4 and not c.gossips
  self.has_answered[node] = true
  if is_against and waited < c.view_timeout / 8 or has_left then self.refuser = self.refuser or node end
end

return Refusals
