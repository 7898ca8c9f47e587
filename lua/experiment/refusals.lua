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
  if #state.plans ~= 1 or state.lagging or plan.deaf or plan.prepares and states.ends_by_votes(state.c) then
    return nil
  end
  return setmetatable({ state = state, offered_at = {}, has_answered = {}, entered_at = math.huge }, Refusals)
end

---@private
---@param m turncoat.Message a proposal for that view
function Refusals:note_offer(m)
  local c, state = self.state.c, self.state
  local is_timely = c.now < self.entered_at + c.view_timeout / 4
  local plan = state.plans[1]
  local conflicts = (plan.prepares or {})[m.to] and m.value ~= state.slot.value or m.to == plan.decider
  if is_timely and not conflicts and not self.has_answered[m.to] then
    self.offered_at[m.to] = self.offered_at[m.to] or c.now + c.latency
  end
end

---@param m turncoat.Message that is delivered
function Refusals:note(m)
  local c, state = self.state.c, self.state
  if not m.decoded or not messages.IS_STATEMENT[m.kind] or traffic.is_relayed(c, m) then return end
  local views, node = state:count_views(m), m.from
  if not views or views < 1 then return end
  if m.kind ~= "view_change" then self.entered_at = math.min(self.entered_at, c.now) end
  if views == 1 and traffic.is_proposal(c, m) then self:note_offer(m) end
  if self.has_answered[node] or m.kind ~= "vote" and (m.kind ~= "view_change" or views == 1) then return end
  local waited = c.now - (self.offered_at[node] or math.huge)
  local is_against = m.kind == "vote" and views == 1 and messages.get(m, "value") == NIL and waited >= 0
  local has_left = m.kind == "view_change" and waited > c.view_timeout / 4 and not c.gossips
  self.has_answered[node] = true
  if is_against and waited < c.view_timeout / 8 or has_left then self.refuser = self.refuser or node end
end

return Refusals
