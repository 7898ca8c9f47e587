-- One experiment on a running cluster: it drives the cluster into the cell's state, disturbs one step, and waits until
-- every correct replica has decided again. The oracles judge meanwhile.
--
--   staging ──► reached ──► recovering ──► over
--      └────────────────────────┘ if the state does not come about
--
-- The state's messages are lost until `recovering`. The disturbance begins with its step, in any phase. Lies go on
-- until `over`, so a halt that needs them lasts long enough to be judged.
local lists, names = require "lists", require "probes.lib.names"
local messages, states = require "experiment.messages", require "experiment.states"
local steps, traffic = require "experiment.steps", require "probes.lib.traffic"

---@alias experiment.Phase "staging"|"reached"|"recovering"|"over"
---@alias experiment.Outcome
---| "done"
---| "missed" the state or the step did not come
---| "void" it came, but no lie could be made of it
---| "stuck" a correct replica has crashed, or has not decided again

---@class experiment.Rule withholds messages for a while
---@field fits fun(m: turncoat.Message): any
---@field hold_name? string under which they wait until it ends. Without one, they are lost
---@field ends number seconds

---@class experiment.Stage
---@field c turncoat.Context
---@field cell experiment.Cell
---@field state experiment.State
---@field history experiment.History
---@field traitor? turncoat.Node
---@field subject turncoat.Node the correct replica that a disturbance singles out
---@field phase experiment.Phase
---@field source_count integer the genuine messages of the cell's step so far
---@field lie_count integer
---@field timer_count integer that are pending
---@field variant_counts table<string, integer> by type: how many variants were sent
---@field has_rare_changes? boolean its lies also use the rare rows of changes.lua
---@field votes_once? boolean no lie is a vote with the traitor's signature
---@field brinks table<string, boolean> the steps that were held one input short
---@field collector? turncoat.Node the latest correct one that was held at the brink for lies
---@field has_reached_brink? boolean an input was kept from a replica that lacked only this one. nil: none was to be
---@field has_restarted? boolean for the moments with a restart
---@field is_too_early? boolean the restarted replica may have slept through the lies
---@field private sleeper? { node: turncoat.Node, told_at: number } it was restarted, and has not answered the lies
---@field private rival? turncoat.Message the traitor's proposal in place of the slot's
---@field private split? experiment.Split
---@field private rules experiment.Rule[]
---@field private is_lie table<string, boolean> by the text of a message, where replicas gossip
---@field private busy_until number when the last timer of the disturbance expires
---@field private silent_from? number from then on the traitor sends no step, until the next decision
---@field private is_last_word? fun(m: turncoat.Message): any the traitor's messages that still pass
---@field private is_overdue? boolean the decision that is awaited has taken longer than any recovery should
---@field private front number Stage:find_settled when the state was reached, or the disturbance last acted
---@field private needs_traitor? boolean a replica may never get again what it has lost with a connection
---@field private restarted_at? number when a replica was last restarted
---@field private first_front number the highest decision when the stage began
---@field private crashes integer of the correct replicas, until then
local Stage = {
  SOURCE_BYTES_MAX = 1 << 19, -- of a message that lies are made of
}
Stage.__index = Stage

local NEXT =
  { staging = { reached = true, recovering = true }, reached = { recovering = true }, recovering = { over = true } }
local LATE = "late messages" -- under a name that begins so, a hold does not count as a loss
local PAUSE = 0.0001 -- seconds that end a call of the script
local DECISIONS = 2 -- after which a view that was to fail is known to have succeeded
local PIPELINE_MAX = 3 -- slots that may be proposed and not yet decided
local HALT_BOUNDS = 8 -- for which a halt goes on under the lies. The oracles' bound grows with the replicas' timers
local VOTE_BOUNDS = 2 -- for which a replica's vote is awaited

---@param c turncoat.Context
---@param traitor? turncoat.Node
---@return integer
local function count_crashes(c, traitor)
  local count = 0
  for _, node in ipairs(c.replicas) do
    count = count + (node ~= traitor and c:crashes(node) or 0)
  end
  return count
end

---@param cell experiment.Cell
---@param state experiment.State
---@param history experiment.History
---@param traitor? turncoat.Node
---@return experiment.Stage
function Stage.new(cell, state, history, traitor)
  local c = state.c
  local self = setmetatable({ c = c, cell = cell, state = state, history = history, traitor = traitor }, Stage)
  local correct = c:others(traitor or {})
  local subject = state.lagging or state.holder
  self.subject = subject ~= traitor and subject or correct[c:random(cell.name, #correct)]
  self.phase, self.source_count, self.lie_count, self.rules, self.busy_until = "staging", 0, 0, {}, c.now
  self.variant_counts, self.timer_count, self.brinks, self.is_lie = {}, 0, {}, {}
  self.first_front, self.crashes = states.find_front(c), count_crashes(c, traitor)
  self.front = self.first_front
  self.split = cell.moment and cell.moment.begin and cell.moment.begin(self)
  return self
end

---Where slots overlap, the earlier ones are decided whatever happens now.
---@private
---@return number sequence the highest decision that would show nothing
function Stage:find_settled()
  local front = states.find_front(self.c)
  local proposed = self.history.proposal and messages.get(self.history.proposal, "sequence") or front
  return math.max(front, math.min(proposed - 1, front + PIPELINE_MAX))
end

---@private
---@param phase experiment.Phase
function Stage:enter(phase)
  assert(NEXT[self.phase][phase], "a stage cannot go from " .. self.phase .. " to " .. phase)
  self.phase = phase
  if phase == "reached" then self.front = self:find_settled() end
end

-- ---- what disturbances do ----

---@return number count since the stage began
function Stage:count_decisions() return states.find_front(self.c) - self.first_front end

---Ends the present call of the script, which may do only so much.
function Stage:pause()
  self.c:prolong(1, not self.cell.is_pressing)
  self.c:await(PAUSE)
end

---Sets a timer. The cluster has to recover only after it, unless it is for a lie in a later slot.
---@param seconds number
---@param act fun()
function Stage:after(seconds, act)
  local is_awaited = self.source_count <= 1 or self.phase ~= "recovering"
  if is_awaited then self.busy_until = math.max(self.busy_until, self.c.now + seconds + 2 * PAUSE) end
  self.timer_count = self.timer_count + 1
  self.c:after(math.max(seconds, PAUSE), function()
    self.timer_count = self.timer_count - 1
    if is_awaited then self.front = self:find_settled() end
    if self.phase ~= "over" then act() end
  end)
end

---@param m turncoat.Message
---@return experiment.Rule?
function Stage:find_rule(m)
  return lists.find(self.rules, function(rule) return self.c.now < rule.ends and rule.fits(m) end)
end

---Keeps the fitting messages back.
---@param fits fun(m: turncoat.Message): any
---@return fun() release ends that, and delivers them
function Stage:hold(fits)
  local rule = { fits = fits, hold_name = LATE .. " " .. #self.rules, ends = math.huge }
  table.insert(self.rules, rule)
  return function()
    rule.ends = self.c.now
    self.c:release(rule.hold_name)
  end
end

---Keeps the fitting messages back for a while, and then delivers them.
---@param fits fun(m: turncoat.Message): any
---@param seconds number
function Stage:delay(fits, seconds) self:after(seconds, self:hold(fits)) end

---Loses the fitting messages for a while. If only a new connection would make up for that, they are only late.
---@param fits fun(m: turncoat.Message): any
---@param seconds number
function Stage:cut(fits, seconds)
  if self.c.retransmits then
    table.insert(self.rules, { fits = fits, ends = self.c.now + seconds })
    self:after(seconds, function() end)
  else
    self:delay(fits, seconds)
  end
end

---Makes the cluster depend on every correct replica, so that none can just fetch the decision.
---@param seconds number until the silence begins
---@param is_last_word? fun(m: turncoat.Message): any the messages that still pass
function Stage:silence_traitor(seconds, is_last_word)
  self.silent_from, self.is_last_word, self.front = self.c.now + seconds, is_last_word, self:find_settled()
end

---The same after connections were reset, unless a replica may never get again what it has missed there.
---@param seconds number
function Stage:press_after_reset(seconds)
  self.needs_traitor = not self.c.catches_up
  if self.c.catches_up then self:silence_traitor(seconds) end
end

---A delay would excuse a halt, so there is none once the decision is overdue.
---@return turncoat.Verdict? verdict for a correct replica's message that a lie is to overtake
function Stage:yield()
  return not self.is_overdue and delay(self.c.view_timeout / 200, "the traitor's message is to come first") or nil
end

---@param node turncoat.Node
function Stage:restart(node)
  self.c:kill(node)
  self.c:restart(node)
  self.restarted_at, self.needs_traitor = self.c.now, not self.c.catches_up
end

---@param lies turncoat.Message[]
---@param to turncoat.Node
function Stage:send(lies, to)
  for _, lie in ipairs(self.c:is_connected(self.traitor, to) and lies or {}) do
    self.c:send(lie, { from = self.traitor, to = to })
  end
end

---@param lies turncoat.Message[]
---@param to turncoat.Node
function Stage:send_to_restarted(lies, to)
  self:send(lies, to)
  self.sleeper = not self.history.waking and { node = to, told_at = self.c.now } or nil
end

-- ---- messages ----

---A replica that takes part only long after the lies may have ignored them, because it was still starting.
---@private
---@param m turncoat.Message
function Stage:note_waking(m)
  local c, sleeper = self.c, self.sleeper
  if not sleeper or m.from ~= sleeper.node or not messages.IS_STATEMENT[m.kind] then return end
  self.sleeper = nil
  self.is_too_early = c.now - sleeper.told_at > c.view_timeout + c.pace
  if self.is_too_early then self.history.waking = c.now - sleeper.told_at + c.view_timeout / 2 end -- starts vary
end

---The messages that the lies are made of: the genuine one, or its copies for the neighbouring slots.
---@private
---@param m turncoat.Message
---@return turncoat.Message[]
function Stage:list_sources(m)
  local distance, sources = self.cell.moment.distance, {}
  if not distance then return { m } end
  if not self.history:can_copy(m) or m:is_anonymous() then return sources end
  for _, key in ipairs(messages.PLACES) do
    local moved = messages.move(m, key, distance)
    sources[#sources + 1] = m.from == self.traitor and messages.sign(moved, m.from) or moved
  end
  return sources
end

---@param m turncoat.Message of a correct replica
---@return turncoat.Message[] lies of the same statement under the traitor's name
---@return turncoat.Message? own that statement
function Stage:copy_statement(m)
  local own = messages.try(names.rename, m, messages.get_author(m), self.traitor, self.traitor)
  return own and self:make_lies(own, true) or {}, own
end

---@param m turncoat.Message of the cell's step
---@param is_own boolean it is the traitor's
---@return turncoat.Message[] lies none if the cell's lie is not made of such a message
function Stage:make_lies(m, is_own)
  local lie = assert(self.cell.lie)
  if lie.source == (is_own and "others" or "own") then return {} end
  if lie.kinds and not lie.kinds[m.kind] or m.size > Stage.SOURCE_BYTES_MAX then return {} end
  if self.votes_once and m.kind == "vote" and lie.source == "own" then return {} end
  local lies = lists.join(lists.map(self:list_sources(m), function(source) return lie.make(self, source) end))
  self.source_count, self.lie_count = self.source_count + 1, self.lie_count + #lies
  return lies
end

---@package
---@param m turncoat.Message of the cell's step
---@return turncoat.Verdict?
function Stage:tell_lies(m)
  local moment = assert(self.cell.moment)
  if m.kind == "propose" and self:is_silent(m.from) then return nil end -- another valid proposal would help, too
  if m.to == self.traitor or m.from ~= self.traitor and moment.replaces then return nil end
  if self.c:is_answer(m) and not moment.replaces then return nil end
  local text = self.c.gossips and m.decoded and m:text()
  if text and self.is_lie[text] then return nil end -- a replica passes it on, and lies of lies would never end
  local lies = self:make_lies(m, m.from == self.traitor)
  for _, lie in ipairs(text and lies or {}) do
    self.is_lie[lie:text()] = lie:text() ~= text
  end
  return lies[1] and moment.deliver(self, m, lies)
end

---@private
---@param m turncoat.Message that is delivered while the state comes about
function Stage:taint_vote(m)
  local cell = self.cell
  if not (cell.lie and cell.lie.taint and cell.step.name == steps.EACH) or m.size > Stage.SOURCE_BYTES_MAX then
    return
  end
  local is_own = m.kind == "vote" and m.from == self.traitor and messages.get_author(m) == m.from
  if is_own and not self.votes_once and not self.c:is_answer(m) then self:send(cell.lie.taint(self, m), m.to) end
end

---@param proposal turncoat.Message that of the slot
---@return boolean is_ready false if the state needs another value, and the protocol file cannot make one
function Stage:prepare_rival(proposal)
  if not self.state.has_rival then return true end
  self.rival = messages.sign(messages.perturb(proposal), self.traitor)
  if self.rival then self.state.slot.value = self.rival.value end
  return self.rival ~= nil
end

---The traitor's process knows only its genuine proposal, so its votes are changed, too.
---@private
---@param m turncoat.Message that the state does not lose
---@return turncoat.Verdict?
function Stage:support_rival(m)
  if not self.rival or m.from ~= self.traitor or not m.decoded or messages.get_author(m) ~= m.from then return nil end
  local views, slots = self.state:locate(m)
  if views ~= 0 or slots ~= 0 or m.kind ~= "propose" and m.kind ~= "vote" then return nil end
  local lie = m.kind == "propose" and self.rival or messages.sign(messages.try(m.vote_for, m, self.rival), m.from)
  return lie and replace(lie, "the traitor's own value") or nil
end

---A replica that catches up must hear the traitor first, or it would have no use for the lie.
---@private
---@param m turncoat.Message
---@return boolean
function Stage:would_spoil_lie(m)
  local cell = self.cell
  if not cell.lie or self.lie_count > 0 or m.to ~= self.state.lagging or m.from == self.traitor then return false end
  return cell.lie.source == "own" and m.type == cell.step.type and m.kind ~= "propose"
end

---A replica that has a quorum may no longer read the traitor's vote, so the other votes are a little late at first.
---@private
---@param m turncoat.Message
---@return boolean
function Stage:must_yield(m)
  local cell = self.cell
  if not cell.lie or cell.lie.source ~= "own" or m.from == self.traitor or m.to == self.traitor then return false end
  local is_counted = m.kind == "vote" or m.kind == "view_change"
  local is_step = cell.step.name == steps.EACH or m.type == cell.step.type
  return is_counted
    and is_step
    and self.phase ~= "recovering"
    and not cell.moment.distance
    and cell.moment.name ~= "after"
end

---@param node turncoat.Node?
---@return boolean
function Stage:is_silent(node) return node == self.traitor and self.c.now >= (self.silent_from or math.huge) end

---@private
---@param m turncoat.Message
---@return turncoat.Verdict?
function Stage:apply_rules(m)
  local is_withheld = self:is_silent(m.from) and messages.is_help(m)
  if is_withheld and not (self.is_last_word and self.is_last_word(m)) then return drop "the traitor is silent" end
  local rule = self:find_rule(m)
  if rule then return rule.hold_name and hold(rule.hold_name, self.cell.name) or drop(self.cell.name) end
  if self:must_yield(m) then return self:yield() end
end

---@param m turncoat.Message between two replicas
---@param step? string its name, if it is a step of this state
---@return turncoat.Verdict?
function Stage:route(m, step)
  local cell, state = self.cell, self.state
  self:note_waking(m)
  if self.phase == "staging" and state:is_reached_by(m) then self:enter "reached" end
  local is_lost = self.phase ~= "recovering" and (state:loses(m) or self:would_spoil_lie(m))
  local is_step = step and cell.step and (cell.step.name == step or cell.step.name == steps.EACH and m.kind ~= "other")
  if cell.is_pressing then is_step = m.decoded and messages.is_help(m) end -- in whatever view
  local is_due = is_step and (not is_lost or cell.is_pressing or cell.moment and cell.moment.distance == 1)
  if is_due and cell.moment and cell.moment.prepare then is_due = cell.moment.prepare(self, m) end
  local verdict = is_due and cell.lie and (self.split or self):tell_lies(m) or nil
  if self.phase == "staging" and not is_step and not is_lost then self:taint_vote(m) end
  if is_due and cell.incident and self.source_count == 0 and (m.from == self.traitor) == (cell.source == "own") then
    self.source_count = 1
    cell.incident.begin(self, m)
  end
  if is_lost then return self.c.retransmits and drop "the scene loses it" or hold(LATE, "the scene delays it") end
  return verdict or self:support_rival(m) or self:apply_rules(m)
end

-- ---- waiting ----

---@private
---@return boolean
function Stage:has_crash() return count_crashes(self.c, self.traitor) > self.crashes end

---Waits, and keeps the attack up meanwhile. A crash of a correct replica ends the wait.
---@param condition fun(): any
---@param seconds number
---@return boolean is_true
function Stage:await(condition, seconds)
  local c, deadline = self.c, self.c.now + seconds
  while not condition() and not self:has_crash() and c.now < deadline do
    c:prolong(2 * c.view_timeout, not self.cell.is_pressing)
    c:await(condition, math.min(c.view_timeout, deadline - c.now + PAUSE))
  end
  return condition() and true or false
end

---@private
---@param sequence number
---@param since? number each must also have voted or proposed after this time
---@return boolean have_decided all correct members have
function Stage:have_decided(sequence, since)
  for _, node in ipairs(self.c.replicas) do
    local is_due = node ~= self.traitor and self.c:power(node) > 0
    if is_due and (self.c:decided(node) or -1) < sequence then return false end
    if is_due and since and traffic.last_activity(node) < since then return false end
  end
  return true
end

---@private
---@return boolean is_reached
function Stage:reach_state()
  local c, state = self.c, self.state
  local lagging = state.restarts and state.lagging
  local seconds = (2 << #state.plans) * (c.view_timeout + c.pace) + (state.missed or 0) * (c.pace + c.view_timeout)
  local function has_incident() return self.cell.incident ~= nil and self.source_count > 0 end
  local function has_passed()
    if has_incident() and c.now >= self.busy_until + c.view_timeout then return true end -- it may prevent the state
    return not state.missed and self:count_decisions() > DECISIONS
  end
  if lagging and state.missed > 0 then c:kill(lagging) end
  self:await(function() return self.phase ~= "staging" or has_passed() end, seconds)
  if lagging then self:restart(lagging) end
  local is_reached = self.phase == "reached"
  if is_reached then -- late copies must not undo the state
    local front = states.find_front(c)
    local function has_ended() return self:have_decided(front + 1) or state.lagging and self.lie_count > 0 end
    self:await(has_ended, c.view_timeout + (lagging and c.start_time or 0))
  end
  self:enter "recovering"
  c:release(LATE)
  return is_reached or has_incident()
end

---@private
---@param front number a decision
---@return boolean has_decided a correct replica has made a later one before the oracles could call that a halt
function Stage:await_decision(front)
  local c = self.c
  local patience = c.start_time + c.recovery_bound + 4 * c.pace
  local correct = c:others(self.traitor or {}) -- a silent traitor's process counts its own vote, and may decide
  local function has_decided(node) return (c:decided(node) or -1) > front end
  local function has_any_decided() return lists.any(correct, has_decided) end
  self.is_overdue = not self:await(has_any_decided, patience)
  local is_decided = self:await(has_any_decided, HALT_BOUNDS * patience)
  self.is_overdue = nil
  return is_decided
end

---Gives each correct replica the time to vote that the oracle replica-progress allows it. That oracle judges.
---@private
---@param count integer of traffic.lua. The vote must be for a later proposal
function Stage:await_votes(count)
  local c = self.c
  self.silent_from = nil
  local function owes_vote(node) return c:power(node) > 0 and traffic.owes_vote(c, node, count) end
  local function have_voted() return not lists.any(c:others(self.traitor or {}), owes_vote) end
  self:await(have_voted, VOTE_BOUNDS * (c.start_time + c.recovery_bound + 4 * c.pace))
end

---@private
---@return boolean has_decided
function Stage:decide_without_traitor()
  if self.needs_traitor or self.is_too_early then return true end -- an early experiment is made again
  self:silence_traitor(0)
  local has_decided = self:await_decision(self:find_settled())
  self.silent_from = nil
  return has_decided
end

---Each correct replica must vote while the traitor helps, and the cluster must decide without the traitor. The votes
---come first, because the silence forces a view change, which may heal a replica that only fetches decisions. But the
---traitor does not help at once if it is silent already, or has withheld a truth that the next slot builds on.
---@private
---@param count integer as for Stage:await_votes
---@return boolean has_decided
function Stage:judge_twice(count)
  local cell = self.cell
  local has_withheld = self.lie_count > 0 and cell.moment.replaces and not cell.detail
  local is_silent_first = has_withheld or self.silent_from ~= nil
  if has_withheld and not self:decide_without_traitor() then return false end
  self:await_votes(is_silent_first and count - 1 or count) -- a vote for the decision without the traitor counts
  return is_silent_first or self:decide_without_traitor()
end

---@private
---@return boolean has_recovered
function Stage:recover()
  local c = self.c
  repeat
    local busy_until = self.busy_until
    self:await(function() return c.now >= busy_until end, busy_until - c.now)
    local count = traffic.count
    if not self:await_decision(self.state.lagging and self:find_settled() or self.front) then return false end
    local has_incident_ended = self.cell.incident and self.source_count > 0 and self.busy_until == busy_until
    if (self.lie_count > 0 or has_incident_ended) and not self:judge_twice(count) then return false end
    local front = states.find_front(c)
    local function is_whole() return self:have_decided(front, self.restarted_at) end
    if not self:await(is_whole, c.start_time + c.recovery_bound + 4 * c.pace) then return false end
  until self.busy_until == busy_until -- else the step came only now
  return true
end

---Call it in `run`, once the stage routes the messages.
---@return experiment.Outcome
function Stage:play()
  local c, step = self.c, self.cell.step
  local is_reached = self:reach_state()
  if step and step.name ~= steps.EACH and not messages.IS_STATEMENT[step.kind] then -- a timer may send it
    self:await(function() return self.source_count > 0 end, c.view_timeout)
  end
  local has_recovered = self:recover()
  self:enter "over"
  c:release()
  if not has_recovered or self:has_crash() then return "stuck" end
  if not is_reached or step and self.source_count == 0 then return "missed" end
  if self.cell.incident and self.has_reached_brink == false then return "missed" end
  return self.cell.lie and self.lie_count == 0 and "void" or "done"
end

return Stage
