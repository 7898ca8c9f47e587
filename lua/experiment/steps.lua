-- The steps of a state: the types of message that it brings about, at which an experiment can disturb it.
local lists = require "lists"
local messages, states = require "experiment.messages", require "experiment.states"
local shape, traffic = require "probes.lib.shape", require "probes.lib.traffic"

---@class experiment.Steps
local steps = { EACH = "each step" }

---@alias experiment.Role "backup"|"leader"|"lagging"

---@class experiment.Step
---@field name string its type; with "earlier " before it if it belongs to a view that is to fail
---@field type string
---@field kind string
---@field situation string steps of different states are alike if they have the same type and situation
---@field roles experiment.Role[] of its senders, the most usual first
---@field has_proof? boolean one of its messages carried another statement
---@field has_quorum? boolean one of its messages carried a certificate

local EARLIER = "earlier "
local ROLES = { "backup", "leader", "lagging" }

---@param state experiment.State
---@param m turncoat.Message
---@return boolean is_step it helps the lagging replica to catch up, or is of a slot that it has not missed
local function concerns_lagging(state, m)
  if not messages.IS_STATEMENT[m.kind] then return m.to == state.lagging or m.from == state.lagging end
  if m.to ~= state.lagging then return false end
  local slots = select(2, state:locate(m))
  if m.kind == "certificate" or not slots then return slots ~= nil and slots < state.missed end
  return slots >= state.missed
end

---@param state experiment.State
---@param m turncoat.Message between two replicas
---@return string? name nil if the message is no step of this state
function steps.name(state, m)
  local c, last = state.c, #state.plans
  if not m.decoded or m.kind == "reply" then return nil end
  if messages.IS_STATEMENT[m.kind] and m.kind ~= "certificate" and traffic.is_relayed(c, m) then return nil end
  if state.missed then return concerns_lagging(state, m) and m.type or nil end
  if not messages.IS_STATEMENT[m.kind] then
    return (last == 0 or m.kind == "sync" and m.to == state.lagging) and m.type or nil
  end
  local views, slots = state:count_views(m), select(2, state:locate(m))
  if last == 0 then return (slots or views or 0) >= 0 and m.type or nil end
  if views == last then return m.type end
  local ends_view = m.kind == "view_change" or m.kind == "vote" and messages.get(m, "value") == NIL
  return views == last - 1 and (ends_view or m.kind == "propose") and EARLIER .. m.type or nil
end

---@param name string
---@return boolean
local function is_earlier(name) return name:sub(1, #EARLIER) == EARLIER end

---@param step experiment.Step
---@return boolean is_lost it is the proposal of a view that is to fail, which serves only to make early lies of
function steps.is_lost(step) return is_earlier(step.name) and step.kind == "propose" end

---@param step experiment.Step
---@return boolean is_usual it is a vote or certificate of the view after a change, and so like one of the normal case
function steps.is_usual(step)
  local is_ballot = step.kind == "vote" or step.kind == "certificate"
  return is_ballot and step.situation == "view change" and not is_earlier(step.name)
end

---@param step experiment.Step
---@return boolean ends replicas give up a view with it
function steps.ends_view(step) return step.kind == "view_change" or step.kind == "vote" and is_earlier(step.name) end

---@return experiment.Step step that stands for all steps of a state
function steps.make_each() return { name = steps.EACH, type = "", kind = "", situation = "", roles = {} } end

---@param state experiment.State
---@param name string of a step
---@return turncoat.Node leader of the view of that step, or of the first slot that the lagging replica gets
local function find_leader(state, name)
  local c, slot, missed = state.c, state.slot, state.missed or 0
  if missed > 0 then return c:leader(slot.view + (shape.of(c).blocks and missed or 0), slot.sequence + missed) end
  return states.get_leader(c, slot, math.max(#state.plans - (is_earlier(name) and 1 or 0), 0))
end

---The role of a replica in a step.
---@param state experiment.State
---@param name string of the step
---@param node turncoat.Node
---@return experiment.Role
function steps.get_role(state, name, node)
  if node == state.lagging then return "lagging" end
  return node == find_leader(state, name) and "leader" or "backup"
end

---Adds a message to the steps that a state was seen to have.
---@param list experiment.Step[]
---@param state experiment.State
---@param m turncoat.Message
---@param name string of its step
function steps.note(list, state, m, name)
  if state.missed and m.kind == "vote" then return end -- the other states have these steps
  local step = lists.find(list, function(other) return other.name == name end)
  local role = steps.get_role(state, name, m.from)
  if not step then
    local situation = state.plans[1] and "view change" or state.missed and "catching up" or "normal case"
    if state.restarts and not messages.IS_STATEMENT[m.kind] then situation = "start" end
    step = { name = name, type = m.type, kind = m.kind, situation = situation, roles = {} }
    list[#list + 1] = step
  end
  step.has_proof = step.has_proof or m.statements[2] ~= nil
  step.has_quorum = step.has_quorum or m:certificates()[1] ~= nil
  if m.kind == "propose" or m.kind == "new_view" then role = "leader" end
  if not lists.has(step.roles, role) then table.insert(step.roles, role == "backup" and 1 or #step.roles + 1, role) end
end

---Makes a step of which only the name is known.
---@param c turncoat.Context
---@param name string
---@return experiment.Step
function steps.guess(c, name)
  if name == steps.EACH then return steps.make_each() end
  local type = is_earlier(name) and name:sub(#EARLIER + 1) or name
  local step = { name = name, type = type, kind = "other", situation = "", roles = ROLES }
  for _, row in ipairs(c.types) do
    if row.name == type then step.kind = row.kind end
  end
  if step.kind == "propose" or step.kind == "new_view" then step.roles = { "leader" } end
  return step
end

return steps
