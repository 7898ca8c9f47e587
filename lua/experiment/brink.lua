-- A replica takes a step when one more input arrives. The brink keeps that input back, so that whatever comes in its
-- place decides: a lie that the replica wrongly counts, its own timer, or nothing.
--
-- For example, with a quorum of three, a replica at the brink of its decision has its own commit and one more. A
-- proposal, a new view or a certificate is the only input of its step.
local lists, messages = require "lists", require "experiment.messages"
local shape, traffic = require "probes.lib.shape", require "probes.lib.traffic"

local get, get_author, name_step = messages.get, messages.get_author, messages.name_step

---@class experiment.Brink
local brink = {}

local BRINKS_MAX = 24 -- of one stage, since a script has few names for held messages
local LIES_SHARE = 0.1 -- of the view timer, in which a replica can act on the lies
local LEAD_SHARE = 0.0025 -- of the view timer, by which the input precedes a timer
-- Three replicas wait for these shares of the view timer, and then get their input at their next timer. The shares
-- differ because the cluster file knows the view timer only roughly, and a replica may look at it only now and then.
local WAIT_SHARES = { 0.9, 0.7, 0.5 }

---The replicas that count towards a step before any input has arrived, apart from the receiver.
---@param c turncoat.Context
---@param m turncoat.Message an input
---@return turncoat.Node[]
local function list_implied(c, m)
  local is_first_vote = m.kind == "vote" and traffic.phase(c, m) == shape.of(c).phases[1]
  return is_first_vote and c.rules and c.rules.proposal_votes and { c:leader(get(m, "view"), get(m, "sequence")) } or {}
end

---@param c turncoat.Context
---@param m turncoat.Message
---@return boolean is_collected it is a vote that goes to one replica only
local function is_collected(c, m)
  local habit = m.kind == "vote" and not c.gossips and traffic.habit(traffic.phase(c, m))
  return habit and habit.order[1] ~= nil and not habit.is_broadcast or false -- one earlier slot must have shown that
end

---A replica that counts a lie in place of the traitor's vote shows that only without the genuine one. A replica that
---counts it beside that vote shows it only with both. So the subject gets the first of these tests, and the others get
---the second. A collector is alone, so it gets the second test in another stage.
---@param stage experiment.Stage
---@param node turncoat.Node
---@return boolean is_replaced the traitor's genuine message is kept from the replica
function brink.is_replaced(stage, node)
  if node == stage.collector then return not stage.cell.is_mirrored end
  return stage.cell.lie ~= nil and node == stage.subject
end

---Makes a test for the messages that would take a correct replica past the step. It counts the others as delivered.
---@param c turncoat.Context
---@param first turncoat.Message an input of the step
---@param traitor? turncoat.Node its inputs are kept back, too
---@param is_replaced? fun(node: turncoat.Node): boolean no lie is to count beside the traitor's input there
---@return fun(m: turncoat.Message): boolean is_last_input
function brink.make_test(c, first, traitor, is_replaced)
  local step = name_step(first)
  local phase = first.kind == "vote" and traffic.phase(c, first) or first.kind == "view_change" and first.kind
  local sequence, implied = get(first, "sequence"), list_implied(c, first)
  local counted = {} ---@type table<turncoat.Node, turncoat.Node[]> by receiver

  ---@param signers turncoat.Node[]
  ---@return boolean
  local function is_quorum(signers) return c:is_quorum(lists.distinct(signers), phase, sequence) end

  ---@param node turncoat.Node
  ---@return turncoat.Node[] signers that count for it from the beginning. The traitor does, as a lie may stand for it
  local function list_first_signers(node)
    local signers, with_traitor = lists.join { { node }, implied }, lists.join { { node, traitor }, implied }
    return (is_replaced and is_replaced(node) or is_quorum(with_traitor)) and signers or with_traitor
  end

  ---@param m turncoat.Message an input of the step
  ---@return boolean
  local function completes_step(m)
    if not phase then return true end
    local author, signers = get_author(m), counted[m.to] or list_first_signers(m.to)
    if lists.has(signers, author) then return false end
    local more = { author, table.unpack(signers) }
    if author == traitor or is_quorum(more) then return true end
    counted[m.to] = more
    return false
  end

  return function(m)
    if not m.decoded or m.to == traitor then return false end
    if name_step(m) ~= step then return m.kind == "sync" or m.kind == "certificate" end
    return completes_step(m)
  end
end

---@param stage experiment.Stage
---@param first turncoat.Message an input of the step
---@return fun(m: turncoat.Message): boolean is_last_input
local function make_test(stage, first)
  local step = name_step(first)
  local test = brink.make_test(stage.c, first, stage.traitor, function(node) return brink.is_replaced(stage, node) end)
  return function(m)
    local is_last = test(m)
    stage.has_reached_brink = stage.has_reached_brink or is_last and name_step(m) == step
    return is_last
  end
end

---@param stage experiment.Stage
---@param first turncoat.Message an input of a step
---@return turncoat.Node[] replicas the correct ones from the subject on, or only the collector of these votes
local function list_receivers(stage, first)
  local c = stage.c
  if is_collected(c, first) then return { first.to } end
  return lists.rank(c:others(stage.traitor or {}), function(node) return -((node - stage.subject) % c.n) end)
end

---Holds all correct replicas at the brink of this message's step, for as long as they need to read the lies.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return boolean is_held
function brink.hold_for_lies(stage, m)
  local c, step = stage.c, messages.IS_STATEMENT[m.kind] and name_step(m)
  if not step then return false end
  if not stage.brinks[step] and stage.phase ~= "recovering" and #lists.keys(stage.brinks) < BRINKS_MAX then
    stage.brinks[step] = true
    if is_collected(c, m) and m.to ~= stage.traitor then stage.collector = m.to end
    stage:delay(make_test(stage, m), 2 * c.latency + LIES_SHARE * c.view_timeout)
  end
  return stage.brinks[step] == true
end

---Calls `release` when a message would arrive just before the replica's next timer.
---@param c turncoat.Context
---@param clock experiment.Stage|turncoat.Context sets the script's timers
---@param node turncoat.Node
---@param release fun()
---@param ends number the time after which no timer is awaited
function brink.release_at_timer(c, clock, node, release, ends)
  local timer, lead = c:next_timer(node), c.latency + LEAD_SHARE * c.view_timeout
  if not timer or c.now + timer > ends then
    release()
  elseif timer >= lead then
    clock:after(timer - lead, release)
  else -- no message can arrive before this timer
    clock:after(timer + lead, function() brink.release_at_timer(c, clock, node, release, ends) end)
  end
end

---Lets the last input of the step arrive just before a timer of its receiver, so that the replica handles both at once.
---@param stage experiment.Stage
---@param first turncoat.Message an input of the step
function brink.hold_until_timers(stage, first)
  local c, is_last_input = stage.c, make_test(stage, first)
  local ends = c.now + 2 * c.view_timeout
  for at, node in ipairs(lists.first(list_receivers(stage, first), #WAIT_SHARES)) do
    local release = stage:hold(function(m) return m.to == node and is_last_input(m) end)
    stage:after(WAIT_SHARES[at] * c.view_timeout, function() brink.release_at_timer(c, stage, node, release, ends) end)
  end
  stage.has_reached_brink = false
end

---Leaves one replica at the brink. It is a backup if possible, so that the others take the step without it. They may
---then stop repeating what it lacks.
---@param stage experiment.Stage
---@param first turncoat.Message an input of the step
---@param seconds number
function brink.starve_replica(stage, first, seconds)
  local leader = stage.c:leader(get(first, "view"), get(first, "sequence"))
  local receivers, is_last_input = list_receivers(stage, first), make_test(stage, first)
  local victim = lists.find(receivers, function(node) return node ~= leader end) or receivers[1]
  stage:cut(function(m) return m.to == victim and is_last_input(m) end, seconds)
  stage.has_reached_brink = false
end

return brink
