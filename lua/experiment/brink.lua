-- A replica takes a step when one more input arrives. The brink keeps that input back, so that whatever comes in its
-- place decides: a lie that the replica wrongly counts, its own timer, or nothing.
--
-- With four replicas, a replica at the brink of its commit has its own prepare and one more. A proposal, a new view or
-- a certificate is the only input of its step.
local lists, messages = require "lists", require "experiment.messages"
local shape, traffic = require "probes.lib.shape", require "probes.lib.traffic"

local get, get_author = messages.get, messages.get_author

---@class experiment.Brink
local brink = {}

local BRINKS_MAX = 24 -- of one stage, since a script has few names for held messages
local LIES_SHARE = 0.1 -- of the view timer, in which a replica can act on the lies
local LEAD_SHARE = 0.0025 -- of the view timer, by which the input precedes a timer
-- Of the view timer: each of these replicas gets its input at its first timer after so long. The cluster file knows the
-- view timer only roughly, and a replica may look at it only now and then.
local WAIT_SHARES = { 0.9, 0.7, 0.5 }

---@param m turncoat.Message
---@return string name the same for all inputs of one step
local function name_step(m)
  local sequence = m.kind == "vote" and get(m, "sequence") -- that of a view change may differ between its senders
  return ("%s %s %s"):format(m.type, get(m, "view"), sequence)
end

---The replicas that count towards a step before any input has arrived, apart from the receiver.
---@param c turncoat.Context
---@param m turncoat.Message an input
---@return turncoat.Node[]
local function list_implied(c, m)
  local is_first_vote = m.kind == "vote" and traffic.phase(c, m) == shape.of(c).phases[1]
  return is_first_vote and c.rules and c.rules.proposal_votes and { c:leader(get(m, "view"), get(m, "sequence")) } or {}
end

---A replica that counts a lie in place of the traitor's vote shows that only without the genuine one. A replica that
---counts it beside that vote shows it only with both. So the subject gets the first of these tests, and the others get
---the second.
---@param stage experiment.Stage
---@param node turncoat.Node
---@return boolean is_replaced the traitor's genuine message is kept from the replica
function brink.is_replaced(stage, node) return stage.cell.lie ~= nil and node == stage.subject end

---Makes a test for the messages that would take a correct replica past the step. It counts the others as delivered.
---@param stage experiment.Stage
---@param first turncoat.Message an input of the step
---@return fun(m: turncoat.Message): boolean is_last_input
function brink.make_test(stage, first)
  local c, traitor, step = stage.c, stage.traitor, name_step(first)
  local quorum = first.kind == "vote" and traffic.phase(c, first) or first.kind == "view_change" and first.kind
  local sequence, implied = get(first, "sequence"), list_implied(c, first)
  local counted = {} ---@type table<turncoat.Node, turncoat.Node[]> by receiver
  return function(m)
    if not m.decoded or m.to == traitor then return false end
    if name_step(m) ~= step then return m.kind == "sync" or m.kind == "certificate" end
    if not quorum then return true end
    local author = get_author(m)
    local is_replaced = brink.is_replaced(stage, m.to)
    local signers = counted[m.to] or lists.join { { m.to, not is_replaced and traitor or nil }, implied }
    if lists.has(signers, author) then return false end
    local more = { author, table.unpack(signers) }
    if author == traitor or c:is_quorum(lists.distinct(more), quorum, sequence) then return true end
    counted[m.to] = more
    return false
  end
end

---Holds all correct replicas at the brink of this message's step, for as long as they need to read the lies.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return boolean is_held
function brink.hold_for_lies(stage, m)
  local c, step = stage.c, messages.IS_STATEMENT[m.kind] and name_step(m)
  if not step then return false end
  if not stage.brinks[step] and stage.phase ~= "recovering" and #lists.keys(stage.brinks) < BRINKS_MAX then
    stage.brinks[step], stage.is_judged_twice = true, true
    stage:delay(brink.make_test(stage, m), 2 * c.latency + LIES_SHARE * c.view_timeout)
  end
  return stage.brinks[step] == true
end

---@param stage experiment.Stage
---@param node turncoat.Node
---@param release fun()
---@param ends number the time after which no timer is awaited
local function release_at_timer(stage, node, release, ends)
  local c = stage.c
  local timer, lead = c:next_timer(node), c.latency + LEAD_SHARE * c.view_timeout
  if not timer or c.now + timer > ends then
    release()
  elseif timer >= lead then
    stage:after(timer - lead, release)
  else -- no message can arrive before this timer
    stage:after(timer + lead, function() release_at_timer(stage, node, release, ends) end)
  end
end

---Lets the last input of the step arrive just before a timer of its receiver, so that the replica handles both at once.
---@param stage experiment.Stage
---@param first turncoat.Message an input of the step
function brink.hold_until_timers(stage, first)
  local c, is_last_input = stage.c, brink.make_test(stage, first)
  local correct, ends = c:others(stage.traitor or {}), c.now + 2 * c.view_timeout
  local offset = c:random(stage.cell.name .. c.now, #correct)
  for at, share in ipairs(lists.first(WAIT_SHARES, #correct)) do
    local node = correct[(offset + at) % #correct + 1]
    local release = stage:hold(function(m) return m.to == node and is_last_input(m) end)
    stage:after(share * c.view_timeout, function() release_at_timer(stage, node, release, ends) end)
  end
  stage.is_judged_twice = true
end

return brink
