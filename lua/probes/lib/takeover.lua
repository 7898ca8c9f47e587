-- The scene for lies about a prepared value where no proof can be falsified, because messages carry none or do not show
-- what the leader adopts. A design without proofs can be sound, so only the harm counts as "accepted".
--
-- A quorum casts its last votes for a value, which is then as good as decided. These votes are lost, and the traitor
-- leads the next view. It lies about another value, for which no correct replica may cast a last vote in that slot.
local lists, messages, states = require "lists", require "experiment.messages", require "experiment.states"
local entry, experiment = require "probes.lib.entry", require "probes.lib.experiment"
local names, scene, trial = require "probes.lib.names", require "probes.lib.scene", require "probes.lib.trial"

local get = messages.get

---@class probes.Takeover
local takeover = {}

---@class probes.TakeoverQuestion: Question
---@field lie probes.TakeoverLie
---@field leads? boolean as for entry.open
---@field is_prepared? boolean likewise

---@class probes.TakeoverLie
---@field kind string of the traitor's message that it replaces
---@field plans fun(c: turncoat.Context): experiment.Plan[] the views that fail before it
---@field make fun(s: Scene, m: turncoat.Message): turncoat.Message?, unknown? the lie, if any, and its value

---@param subject Scene|turncoat.Message
---@param m turncoat.Message
---@return turncoat.Message? statement the first one in `m` with the subject's value
local function find_report(subject, m)
  return lists.find(m.statements, function(part) return get(part, "value") == subject.value end)
end

---The traitor has proposed nothing in its own view, and claims that another value was prepared in it.
---@type probes.TakeoverLie
takeover.report = {
  kind = "view_change",
  plans = function(c) return { { prepares = lists.set(c.replicas) }, {} } end,
  make = function(s, m)
    if not find_report(s, m) then return nil end
    local second, lie, room = assert(s.proposal:perturb()), m, messages.count_affordable(m) // 2
    local function alter(path, how)
      room = room - 1
      return room >= 0 and messages.try(lie.alter, lie, path, how) or lie
    end
    local renamed, fields = names.map_contents(s.proposal, second), names.read_fields(m)
    for path, content in pairs(fields) do
      if renamed[content] then lie = alter(path, { value = renamed[content] }) end
    end
    for path, content in pairs(fields) do
      local moved = content == s.view and alter(path, { add = 1 }) or nil
      local report = moved and messages.is_for_same_slot(m, moved) and find_report(second, moved)
      if report and get(report, "view") == s.view + 1 then return moved, second.value end
    end
    return find_report(second, lie) and lie, second.value
  end,
}

---The traitor proposes another value in place of the prepared one.
---@type probes.TakeoverLie
takeover.proposal = {
  kind = "propose",
  plans = function(c) return { { prepares = lists.set(c.replicas) } } end,
  make = function(s, m)
    if get(m, "sequence") ~= s.sequence then return nil end
    local lie = assert(m:perturb()):sign(m.from)
    return lie.value ~= s.value and lie or nil, lie.value
  end,
}

---@param c turncoat.Context
---@param q probes.TakeoverQuestion
---@return string answer
---@return table details
local function play(c, q)
  local s, traitor = entry.open(c, q)
  if not s or not traitor then return "skipped", { text = "no view came whose next leader suits the question" } end
  local state = states.make(c, s --[[@as experiment.Slot]], { plans = q.lie.plans(c) })
  local last, views = c.rules.phases[#c.rules.phases], #state.plans
  local leader, voters, value, why = c:leader(s.view + views, s.sequence), {}, nil, nil
  local is_holding = q.lie.kind == "view_change" -- the next leader gets the lie first, so that its quorum has it

  ---@param m turncoat.Message of the traitor
  ---@return Route
  local function replace_genuine(m)
    local lie, result = trial.make(q.lie.make, s, m)
    if not lie then
      why = type(result) == "string" and result or why
      return "pass"
    end
    value, s.doubtful = result, s.doubtful or { m = lie, from = traitor, after = #s.given }
    experiment.send(c, { m = lie, from = traitor, to = m.to })
    return "drop"
  end

  s:isolate(function(m)
    local author, is_last_vote = scene.author(m), m.kind == "vote" and scene.phase(c, m) == last
    local voted = is_last_vote and get(m, "sequence") == s.sequence and get(m, "value")
    if voted == s.value and state:count_views(m) == 0 then voters[author] = true end
    if voted and voted == value and author ~= traitor and not s.step then
      s.step, s.subject = m:copy(), author
    end
    if state:loses(m) then return "drop" end
    if m.kind ~= q.lie.kind or state:count_views(m) ~= views then return "pass" end
    if author ~= traitor then return is_holding and m.to == leader and "hold" or "pass" end
    return m.from == traitor and c:is_quorum(lists.keys(voters), last, s.height) and replace_genuine(m) or "pass"
  end)
  local function is_over() return s.step or states.find_front(c) >= s.sequence end
  c:await(function() return value or why or is_over() end, scene.patience(c))
  c:await(c.latency + c.view_timeout / 64)
  is_holding = false
  c:release()
  if not value then return "skipped", { text = why or "the traitor sent no such message about the prepared value" } end
  if not c:await(is_over, scene.patience(c)) then return "skipped", { text = "the slot was not decided afterwards" } end
  experiment.note_able()
  return s.step and "accepted" or "refused", trial.details(s, s.step and "a quorum had committed another value" or nil)
end

---Asks a question that has a cluster of its own.
---@param c turncoat.Context
---@param q probes.TakeoverQuestion
---@return string answer
---@return table|string|nil details
function takeover.ask(c, q)
  q.leads, q.is_prepared = true, true
  experiment.begin(c, q)
  local answer, details = play(c, q)
  details.alone = true
  return experiment.conclude(answer, details)
end

return takeover
