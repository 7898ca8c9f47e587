-- Presses a weakness to its harm. A replica that accepts a lie mostly breaks only a rule, because the value is the
-- genuine one, or the genuine messages follow. A split tells the same lie where it decides between two values.
--
-- One correct replica is kept apart from the others. The traitor leads, and gives one side a rival value:
--
--   steady          that replica gets the rival. It needs votes or a certificate that only lies can give it
--   prepared        it has prepared the genuine value, and lies may make it decide. The others get the rival next
--   lone-decision   it has decided the genuine value. The others get the rival next, which needs a false proof
local lists, messages, product = require "lists", require "experiment.messages", require "experiment.product"

local get, get_author, sign = messages.get, messages.get_author, messages.sign

---@class experiment.Split
---@field private stage experiment.Stage
---@field private apart turncoat.Node
---@field private ends number seconds
---@field private genuine? turncoat.Message the proposal of the traitor's process
---@field private rival? turncoat.Message the one in its place
local Split = {}
Split.__index = Split

local VIEW_TIMERS = 2 -- for which the sides stay apart, for each view of the state
local LATE_SHARE = 0.25 -- of the view timer, for the genuine votes to the replica that has the rival

---@private
---@param node turncoat.Node
---@return boolean
function Split:gets_rival(node) return (node == self.apart) == (#self.stage.state.plans == 0) end

---The state decides what arrives in the slot's first view. The next slots wait, so that a sync has only this one.
---@package
---@param m turncoat.Message
---@return boolean is_held it could tell one side of the other's value
function Split:is_held(m)
  local state, traitor = self.stage.state, self.stage.traitor
  if not m.decoded or not messages.is_help(m) then return false end
  local views, slots = state:locate(m)
  if m.kind == "propose" and (slots or 0) > #state.plans then return true end
  if m.from == traitor or (m.from == self.apart) == (m.to == self.apart) then return false end
  local is_own_vote = m.kind == "vote" and get_author(m) == m.from
  return not (views == 0 and slots == 0 and (is_own_vote or state.plans[1]))
end

---@param stage experiment.Stage whose last view the traitor leads
---@return experiment.Split
function Split.new(stage)
  local c, state, plan = stage.c, stage.state, stage.state.plans[1]
  local seconds = VIEW_TIMERS * (#state.plans + 1) * c.view_timeout + c.pace
  local self = setmetatable({ stage = stage, apart = plan and plan.decider or stage.subject }, Split)
  if plan then plan.mute = nil end -- the view change needs all but the replica that is apart
  self.ends = c.now + seconds
  stage:delay(function(m) return self:is_held(m) end, seconds)
  return self
end

---@private
---@param lies turncoat.Message[]
---@param to turncoat.Node
---@return turncoat.Message[] lies only those for the value of that replica, since another one could take their place
function Split:select_lies(lies, to)
  local value = self.rival and self:gets_rival(to) and self.rival.value or self.stage.state.slot.value
  return lists.filter(lies, function(lie) return get(lie, "value") == value end)
end

---@param stage experiment.Stage
---@param vote? turncoat.Message of the traitor
---@param to turncoat.Node
---@return turncoat.Message[] lies the same under the names of the other replicas, with a signature that does not verify
local function list_false_names(stage, vote, to)
  if not vote or not stage.history:is_signed(vote) then return {} end
  return lists.map(stage.c:others(stage.traitor, to), function(node)
    local lie = messages.try(vote.with, vote, { signer = node })
    return lie and not lie:verify() and lie or nil
  end)
end

---The traitor's process knows only the genuine value, so the traitor repeats a replica's vote under its own name.
---@private
---@param m turncoat.Message a correct replica's vote, on its way to the traitor
function Split:copy_vote(m)
  if m.from ~= self.apart and not (self.rival and get(m, "value") == self.rival.value) then return end
  local lies, own = self.stage:copy_statement(m)
  lies = lists.join { lies, list_false_names(self.stage, own, m.from) }
  self.stage:send(lists.join { { own }, self:select_lies(lies, m.from) }, m.from)
end

---A replica keeps the first proposal or certificate that it accepts, so the lies come before the plain rival.
---@private
---@param m turncoat.Message of the traitor's process, for a replica that gets the rival
---@return turncoat.Verdict
function Split:replace_value(m)
  local stage, rival = self.stage, assert(self.rival)
  local is_proposal = m.kind == "propose" and get(m, "value") == self.genuine.value
  local plain = is_proposal and rival or m.kind ~= "vote" and product.rename_value(m, self.genuine, rival)
  if plain then
    local lies = stage:make_lies(is_proposal and m or plain, true)
    stage:send(lists.join { self:select_lies(lies, m.to), { plain } }, m.to)
  end
  return drop "its receiver is to know only the rival value"
end

---@param m turncoat.Message between two replicas
---@return turncoat.Verdict?
function Split:tell_lies(m)
  local stage, state = self.stage, self.stage.state
  local views, slots = state:locate(m)
  if stage.c.now >= self.ends or self:is_held(m) and m.to ~= stage.traitor then return nil end
  if not self.genuine and m.kind == "propose" and m.from == stage.traitor and views == #state.plans then
    self.genuine, self.rival = m:copy(), sign(messages.perturb(m), stage.traitor)
    if self.rival then
      stage.source_count, stage.lie_count = stage.source_count + 1, stage.lie_count + 1
    end
  end
  local is_own_vote = m.kind == "vote" and get_author(m) == m.from and (slots or 0) == 0
  if m.to == stage.traitor then return is_own_vote and self:copy_vote(m) or nil end
  local has_rival = self.rival and self:gets_rival(m.to)
  if m.from == stage.traitor then return has_rival and m.kind ~= "view_change" and self:replace_value(m) or nil end
  if not has_rival and m.to ~= self.apart then return nil end
  local verdict = stage.cell.moment.deliver(stage, m, self:select_lies(stage:make_lies(m, false), m.to))
  if not (has_rival and m.to == self.apart) then return verdict end
  return delay(LATE_SHARE * stage.c.view_timeout, "a false vote under this name is to come first")
end

return Split
