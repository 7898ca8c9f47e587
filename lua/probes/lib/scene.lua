-- A scene is one fresh slot in which a probe decides what one replica, the subject, receives and when.
--
--   local s = scene.open(c)              -- waits for a proposal that no replica has seen
--   s.subject = s:choose()
--   s:isolate()                          -- what is sent to the subject now waits in s.inbox, or until the end
--   s:give(s:await(function(m) return m.kind == "propose" end))
--   s:close()                            -- delivers what is left
--
-- The search for a slot gives up after 64 + 16n proposals, or after 16 decisions without a proposal. If members
-- change, a question is inconclusive when the traitor is not a member at its slot, or has a third of the power.
local experiment, relays, traffic = probe.use "experiment", probe.use "relays", probe.use "traffic"
local shape = probe.use "shape"
local lists = require "lists"

local scene = {
  -- the subject does not get messages of the kind other either, since one of them may bring a decision
  is_strict = false,
  on_message = nil, -- a function that sees each message between replicas
}

-- messages that wait for the subject; in the inbox; delivered in one call
local KEPT_MAX, INBOX_MAX, BATCH = 20000, 200, 100
-- an answer of the kind other up to this size only acknowledges its call
local ACK_BYTES = 200
local SLOTS_MAX = 16 -- that pass before a wait for the present one is given up
local FAST_SLOTS = 4 -- a cluster is fast if it begins more within one THROTTLE
local THROTTLE = 1 / 8 -- view timers by which a client's messages are then delayed
local TICK = 0.0001

---@alias Message table
---@alias Route "pass"|"keep"|"hold"|"drop"|nil keep: for the inbox, or until the end; hold: until the end, on any link

---@class Scene
---@field c table the context
---@field proposal Message the first copy of the slot's proposal
---@field leader integer its author
---@field epoch integer
---@field view integer
---@field sequence integer
---@field height? integer the sequence number, if the proposal has one; else `sequence` is its view, which says nothing
---  of the members
---@field value string
---@field early Message[] the leader's votes that came before its proposal, and were delivered
---@field subject? integer
---@field inbox Message[] what was sent to the subject about this slot, and is not delivered yet
---@field later Message[] all else that waits for the subject
---@field given Message[] what the subject has received about this slot
---@field vote? Message the subject's latest vote in this slot
---@field restarted? { after: integer, vote: Message? } the length of `given`, and `vote`, when the subject was killed
---@field links table<Message, integer> the link on which the probe gave it one of these
---@field held table<Message, string> those that wait on hold, by the name of that
---@field has_unknown? boolean the subject got a message of the kind other
---@field has_stepped? fun(): boolean looks for the step, if s.watch alone does not find it
---@field reads_once? boolean as that of a question
---@field must_step? boolean the control is a quorum without the traitor, so a subject that takes no step is stuck
---@field variant? string a line of rules that fits what the replicas did
---@field doubtful? { m: Message, from: integer, after: integer, may_be_true: boolean? } `after` is the length of
---  `given` when it was sent
---@field watch? fun(m: Message) is called with each message of the subject, but not with those that it relays
---@field is_wanted? fun(m: Message): boolean narrows what goes to the inbox
---@field is_barred? fun(m: Message): boolean such a message never reaches the subject, also after s:close
---@field loses_proposal? boolean set by `suits`: the proposal is to reach no replica
---@field withheld_count? integer traffic.count when a proposal was last withheld to end the view
---@field misses_slot? boolean the subject gets nothing of a slot that is prepared, so only a proof can tell it of that
---@field is_urgent? boolean the others wait for the subject's step, so a control without one is given up within the
---  view
---@field needs_slots? boolean the others must get far ahead, so the load is not slowed down
---@field is_last? boolean as that of a question
---@field on_close? fun(): Message[] gives further messages to deliver in the end
---@field step? Message|string what shows that the subject took the step in question
local Scene = {}
Scene.__index = Scene

scene.author, scene.phase, scene.is_proposal, scene.compare =
  traffic.author, traffic.phase, traffic.is_proposal, traffic.compare
scene.has_kind = shape.has_kind -- users' probes call it by this name

local function is_between_replicas(c, m) return m.from < c.n and m.to < c.n end

---Slows the load of a fast cluster down, which would decide hundreds of slots during a wait.
---@param c table
---@return fun(): table? throttle for scene.listen
function scene.throttle(c)
  local count, since, is_fast = traffic.count, c.now, false
  return function()
    if c.now > since + THROTTLE * c.view_timeout then
      count, since = traffic.count, c.now
    end
    is_fast = is_fast or traffic.count > count + FAST_SLOTS
    return is_fast and delay(THROTTLE * c.view_timeout, "the probe slows the load down") or nil
  end
end

---Calls the function with each message between replicas, in place of the one before.
---@param c table
---@param handle? fun(m: Message, is_fresh: boolean, early?: Message[]): table? gives a verdict
---@param throttle? fun(m: Message): table? gives the verdict for a client's message
function scene.listen(c, handle, throttle)
  c:intercept(function(_, m)
    if throttle and m.from >= c.n then return throttle(m) end
    if not is_between_replicas(c, m) then return end
    if relays.is_echo(m) then return drop("it passes the invalid message on") end
    if scene.on_message then scene.on_message(m) end
    local early = traffic.note(c, m)
    if handle then return handle(m, early ~= nil, early) end
  end)
end

---How long a correct cluster may take to make progress again.
---@param c table
---@return number seconds
function scene.patience(c) return math.max(c.recovery_bound, 10 * c.pace, 4 * c.start_time, 10) end

---The run's traitor; if it has none yet, the first of the candidates that may be one.
---@param c table
---@param candidates integer[]
---@return integer?
function scene.betray(c, candidates)
  if c.traitors[1] then return c.traitors[1] end
  return lists.find(candidates, function(node) return c:power(node) > 0 and c:betray(node) end)
end

---The replicas that vote.
---@param c table
---@param sequence? integer now if not given
---@return integer[]
function scene.members(c, sequence)
  return lists.filter(c.replicas, function(node) return c:power(node, sequence) > 0 end)
end

---Whether these replicas are more than may be faulty, by power where votes have weights.
---@param c table
---@param nodes integer[]
---@param sequence? integer
---@return boolean
function scene.has_correct(c, nodes, sequence)
  local total, power, is_even = 0, 0, true
  for _, node in ipairs(c.replicas) do
    total, is_even = total + c:power(node, sequence), is_even and c:power(node, sequence) == 1
  end
  for _, node in ipairs(nodes) do
    power = power + c:power(node, sequence)
  end
  if is_even then return #nodes > c.f end
  return 3 * power >= total
end

---Whether an answer can mean something: members change, and the traitor must be one that the cluster tolerates.
---@param c table
---@param sequence? integer
---@return boolean
function scene.is_fair(c, sequence)
  local traitor = c.traitors[1]
  return not traitor or c:power(traitor, sequence) > 0 and (c.f == 0 or not scene.has_correct(c, { traitor }, sequence))
end

local find_front = require("experiment.states").find_front

---The likely leader of the next scene. Where leaders take turns, another traitor would have to wait for its turn.
---@param c table
---@param views integer how many views after the scene's
---@return integer
function scene.foresee_leader(c, views)
  if not shape.of(c).rounds then return c:leader(c.view + views) end
  return c:leader(c.first_round + views, find_front(c) + (traffic.is_calm and 1 or 2))
end

-- Waits for the condition, but not for long once the cluster has gone on by so many slots. Those may also show only in
-- decisions. Slots whose proposals the scene `s` withholds do not count.
local function await_slots(c, condition, slots, timeout, s)
  local count, decided, began = traffic.count, nil, c.now
  local function is_in_vain()
    if c.now < began + c.view_timeout then return false end
    if traffic.lacks_votes() then return true end
    count = math.max(count, s and s.withheld_count or 0)
    if traffic.count > count then return traffic.count > count + slots end
    decided = decided and decided >= 0 and decided or find_front(c)
    return decided >= 0 and find_front(c) > decided + SLOTS_MAX
  end
  c:await(function() return condition() or is_in_vain() end, timeout)
  return condition()
end

---Whether a slot was seen from its proposal to its end. The first one may have begun before the probe.
---@param c table
---@return boolean
function scene.has_seen_slot(c)
  if traffic.count ~= 2 or shape.of(c).blocks then return traffic.count > 2 end
  return find_front(c) == traffic.newest().sequence
end

---Waits until a few slots of the run have shown the program's habits.
---@param c table
---@param condition? fun(): any something more that they should show
---@return boolean has_shown
function scene.study(c, condition)
  scene.listen(c)
  local function has_shown() return scene.has_seen_slot(c) and (not condition or condition()) end
  if has_shown() then return true end
  local is_shown = await_slots(c, has_shown, SLOTS_MAX, scene.patience(c)) and true or false
  traffic.is_calm = is_shown
  return is_shown
end

-- Takes the handler's message off its link, and returns a copy and the verdict. Where votes are answers, they and the
-- calls for them wait on hold, so that the call stays open. Otherwise it is dropped and sent anew, so that its sender
-- does not wait.
local function withhold(s, m, is_for_now)
  local copy = m:copy()
  if s.held[m] then
    s.held[copy] = s.held[m]
  elseif m ~= s.proposal and s.c:is_answer(m) then
    s.held[copy] = is_for_now and "answer" or "probe"
  elseif m ~= s.proposal and traffic.has_answers and (m.kind == "propose" or m.kind == "certificate") then
    s.held[copy] = "probe"
  end
  return copy, s.held[copy] and hold(s.held[copy], "the probe keeps a copy") or drop("the probe keeps a copy")
end

-- Sends the message on a link. One that is on hold there is released, unless its connection has closed.
local function deliver(s, m, from, to)
  local name = s.held[m]
  s.held[m] = nil
  if name and from == m.from and to == m.to and s.c:release(name, m) > 0 then return end
  if traffic.has_answers then s.c:await(TICK) end -- the answer that it replaces is on hold only after the present call
  s.c:send(m, { from = from, to = to })
end

---Waits for a proposal of which no replica has heard, and keeps it until s:isolate.
---@param c table
---@param suits? fun(s: Scene): any whether this slot will do; it may set s.subject
---@param see? fun(m: Message, is_fresh: boolean): table? is called with each message until then, and may give a verdict
---@return Scene? s nil if no slot did
function scene.open(c, suits, see)
  local first, opened = traffic.count + 1, nil
  if not traffic.is_calm then
    first, traffic.voted = first + 1, {} -- the first proposal may have passed another link already
  end
  traffic.is_calm = false
  scene.listen(c, function(m, is_fresh, early)
    local verdict = see and see(m, is_fresh)
    if verdict or not is_fresh or traffic.count < first or opened then return verdict end
    local place = traffic.newest()
    local s = setmetatable({
      c = c,
      leader = scene.author(m),
      view = place.view,
      sequence = place.sequence,
      epoch = place.epoch,
      value = m.value,
      early = early,
      inbox = {},
      later = {},
      given = {},
      links = {},
      keys = {},
      held = {},
    }, Scene)
    s.height = m:has("sequence") and m.sequence or nil
    s.proposal, verdict = withhold(s, m)
    if not scene.is_fair(c, s.height) or suits and not suits(s) then return end
    opened = s
    if not s.loses_proposal then return verdict end
    s.held = {} -- on hold, it would keep its sender waiting
    return drop("the probe withholds it")
  end)
  await_slots(c, function() return opened end, 64 + SLOTS_MAX * c.n, scene.patience(c) + 4 * c.n * c.pace)
  if not opened then scene.listen(c) end
  return opened
end

---A subject: a correct backup that voted lately, with as little power as there is.
---@param ... integer replicas that it must not be
---@return integer?
function Scene:choose(...)
  local c, unfit, best = self.c, lists.set { self.leader, ... }, nil
  if shape.of(c).blocks then unfit[c:leader(self.view + 1)] = true end -- its vote may never cross the wire
  for node = c.n - 1, 0, -1 do
    local is_fit = not unfit[node]
      and not c:is_traitor(node)
      and (traffic.voted[node] or -5) >= traffic.count - 4
      and c:power(node) > 0
    if is_fit and (not best or c:power(node) < c:power(best)) then best = node end
  end
  return best
end

---Whether the message is about the scene's slot. Votes and certificates without a view are recognised by their value.
---@param m Message
---@return boolean
function Scene:concerns(m)
  local order = scene.compare(self.c, m, self)
  return order == 0
    or order == nil and (m.kind == "vote" or m.kind == "certificate") and m:has("value") and m.value == self.value
end

---Whether the message is a vote of this phase for the scene's proposal.
---@param m Message
---@param phase string
---@return boolean
function Scene:is_vote(m, phase)
  return m.kind == "vote"
    and scene.phase(self.c, m) == phase
    and self:concerns(m)
    and m:has("value")
    and m.value == self.value
end

---Whether the message is a part of the slot's proposal that is gossiped apart from it.
---@param m Message
---@return boolean
function Scene:is_part(m) return self.c.tracks_peers and m.kind == "sync" and scene.compare(self.c, m, self) == 0 end

---Whether the subject votes in this phase for the place and value of a made-up doubtful message, which are not both
---the slot's. Nothing else that it has received explains such a vote.
---@param m Message
---@param phase? string
---@return boolean
function Scene:follows_doubt(m, phase)
  local doubtful = self.doubtful and not self.doubtful.may_be_true and self.doubtful.m
  if not doubtful or m.kind ~= "vote" or scene.author(m) ~= self.subject or scene.phase(self.c, m) ~= phase then
    return false
  end
  if not m:has("value") or m.value == NIL or not doubtful:has("value") or m.value ~= doubtful.value then
    return false
  end
  if self:is_vote(m, phase) then return false end
  return doubtful:has("view") and (scene.compare(self.c, m, traffic.get_place(doubtful)) or 0) == 0
end

---Whether the subject has taken its step. A decision sends no message, so it is read from the log.
---@param step? string a phase, or "decide"
---@return boolean
function Scene:shows_step(step)
  if not self.step and step == "decide" and (self.c:decided(self.subject) or -1) >= self.sequence then
    self.step = ("replica %d decided sequence %d"):format(self.subject, self.sequence)
  end
  return self.step ~= nil
end

-- Earlier slots go on, and so does what has no bearing on votes. State transfer may bring anything, so it waits.
local function route_by_default(s, m)
  if m.kind == "request" then return "pass" end
  local order = scene.compare(s.c, m, s)
  if m.kind == "other" then
    if m.size <= ACK_BYTES and s.c:is_answer(m) then return "pass" end -- the subject may send nothing more without it
    if not relays.is_harmless(s.c, m, scene.is_strict) or m:has("sequence") and m.sequence > s.sequence then
      return "keep"
    end
    s.has_unknown = not s.c.tracks_peers
    return "pass"
  end
  local is_change = m.kind == "view_change" or m.kind == "new_view"
  local ends_view_before = order == 0 and is_change and shape.of(s.c).blocks and shape.of(s.c).enter
  if ends_view_before then return "pass" end
  return order and order < 0 and (m.kind ~= "sync" or s.c.tracks_peers and m:has("view")) and "pass" or "keep"
end

local function name_statement(m)
  return ("%s %s %d %s"):format(m.type, m.phase, scene.author(m), m:has("value") and tostring(m.value) or "")
end

-- The inbox has a statement once, however often it is repeated or relayed, and only so much that one call can read it.
local function is_for_inbox(s, m)
  if not s:concerns(m) or #s.inbox >= INBOX_MAX or s.is_wanted and not s.is_wanted(m) then return false end
  if m.kind == "sync" then return true end
  if relays.is_flooding(s.c) and scene.author(m) == s.subject then return false end
  local key = name_statement(m)
  local is_new = not s.keys[key]
  s.keys[key] = true
  return is_new
end

local function keep(s, m)
  local list = is_for_inbox(s, m) and s.inbox or s.later
  if #list >= KEPT_MAX then return drop("the probe has no room for it") end
  local copy, verdict = withhold(s, m, list == s.inbox)
  list[#list + 1] = copy
  return verdict
end

-- Whether the message can wait only on hold. It may be a piece of a stream, which a drop would break.
local function must_hold(s, m)
  return not m.decoded or relays.is_flooding(s.c) and (m.kind == "sync" or m.kind == "other") and not s:concerns(m)
end

local function call_watch(s, m)
  if s.watch and m.from == s.subject and not traffic.is_relayed(s.c, m) then s.watch(m) end
end

-- Adds a message that passes to the evidence, but not its relayed copies.
local function note_given(s, m)
  if m.to ~= s.subject or m.kind == "other" or #s.given >= INBOX_MAX or not s:concerns(m) then return end
  if relays.is_flooding(s.c) then
    local key = "given " .. name_statement(m)
    if s.keys[key] then return end
    s.keys[key] = true
  end
  s.given[#s.given + 1] = m:copy()
end

---From now on the subject receives only what is about earlier slots, and what the probe gives it.
---@param route? fun(m: Message): Route is asked first, about the messages on all links; nil leaves it to the scene
function Scene:isolate(route)
  local function handle(m)
    call_watch(self, m)
    if m.kind == "vote" and m.from == self.subject and scene.author(m) == m.from and self:concerns(m) then
      self.vote = m:copy()
    end
    local way = route and route(m) or m.to == self.subject and route_by_default(self, m)
    if way == "hold" or way == "keep" and must_hold(self, m) then
      return hold("probe", "it waits for the end of the question")
    end
    if way == "keep" then return keep(self, m) end
    if way == "drop" then return drop("the probe withholds it") end
    note_given(self, m)
  end
  scene.listen(self.c, handle, not self.needs_slots and scene.throttle(self.c) or nil)
  if self.is_isolated then return end
  self.is_isolated = true
  experiment.forget_losses(self.c)
  for _, m in ipairs(self.early) do
    self.given[#self.given + 1] = m.to == self.subject and m or nil
  end
  if not handle(self.proposal) then deliver(self, self.proposal, self.proposal.from, self.proposal.to) end
end

---Puts a message for another replica into the inbox, in case the subject's copy is held up behind one that it must not
---get.
---@param m Message
function Scene:overhear(m)
  if is_for_inbox(self, m) then self.inbox[#self.inbox + 1] = m:copy() end
end

---The first message of the inbox that passes the test.
---@param test fun(m: Message): any
---@return Message?
function Scene:find(test) return lists.find(self.inbox, test) end

---Waits for such a message in the inbox.
---@param test fun(m: Message): any
---@param timeout? number seconds; if not given scene.patience, or less if the others go on
---@return Message?
function Scene:await(test, timeout)
  local checked, found = 0, nil
  local function search()
    while not found and checked < #self.inbox do
      checked = checked + 1
      found = test(self.inbox[checked]) and self.inbox[checked] or nil
    end
    return found
  end
  if timeout then return self.c:await(search, timeout) end
  return await_slots(self.c, search, SLOTS_MAX, scene.patience(self.c), self)
end

---Takes a message out of the inbox, so that it is not delivered in the end.
---@param m Message
function Scene:discard(m)
  for _, list in ipairs { self.inbox, self.later } do
    for i, kept in ipairs(list) do
      if kept == m then return table.remove(list, i) end
    end
  end
end

-- A relayed message takes its author's link, since the subject may have hung up on a traitor that relayed it.
local function choose_link(s, m, from)
  if not from and relays.is_flooding(s.c) and scene.author(m) ~= s.subject then from = scene.author(m) end
  return from and (not s.c.gossips or s.c:is_connected(from, s.subject)) and from or m.from
end

---Sends the subject a message. One that waited for it is delivered only this once.
---@param m Message
---@param from? integer the link; that on which it came if not given, or if this has no connection
function Scene:give(m, from)
  from = choose_link(self, m, from)
  self:discard(m)
  self.given[#self.given + 1], self.links[m] = m, from
  deliver(self, m, from, self.subject)
end

---Gives the subject the doubtful message, through the checks of lib/experiment.lua.
---@param m Message
---@param from integer the link
---@param genuine? Message the one that it is made from
---@param differs? Respect[] in what it differs from that
function Scene:give_doubtful(m, from, genuine, differs)
  from = choose_link(self, m, from)
  self:discard(m)
  local may_be_true = m == genuine or m.kind == "certificate" or differs and differs[1] == "slot" -- of another slot
  self.doubtful = { m = m, from = from, after = #self.given, may_be_true = may_be_true }
  if relays.is_flooding(self.c) and m ~= genuine then relays.note_doubt(m, self.subject) end
  experiment.send(self.c, {
    m = m,
    genuine = genuine,
    differs = differs,
    from = from,
    to = self.subject,
    has_stepped = self.has_stepped or function() return self.step end,
    deliver = function() deliver(self, m, from, self.subject) end,
  })
end

---Gives the subject all messages of the inbox that pass the test.
---@param test fun(m: Message): any
function Scene:give_all(test)
  for _, m in ipairs(table.move(self.inbox, 1, #self.inbox, 1, {})) do
    if test(m) then self:give(m) end
  end
end

---Kills the subject, starts it again, and waits until it can be sent something.
---@param from integer the link that is needed
---@return boolean is_connected
function Scene:restart(from)
  local c = self.c
  self.restarted = { after = #self.given, vote = self.vote }
  c:kill(self.subject)
  c:partition { { self.subject } } -- nothing is written to it, so its peers would not notice that it is gone
  c:await(function() return not c:is_connected(from, self.subject) end, c.view_timeout)
  c:await(c.view_timeout / 16)
  c:heal()
  c:restart(self.subject)
  -- For a call, turncoat opens a connection itself.
  local call_at = traffic.has_answers and c.now + math.max(c.view_timeout / 4, c.start_time)
  for _ = 1, 1000 do
    c:await(scene.patience(c) / 1000)
    experiment.forget_losses(c)
    if c:is_connected(from, self.subject) or call_at and c.now > call_at then return true end
  end
  return false
end

---Ends the isolation, and delivers what has waited in its order. s.watch is still called, until the next scene.
function Scene:close()
  local c, sent = self.c, 0
  local waiting = lists.join { self.on_close and self.on_close() or {}, self.inbox, self.later }
  self.inbox, self.later = {}, {}
  local function is_barred(m) return self.is_barred and self.is_barred(m) end
  local function watch(m)
    call_watch(self, m)
    if m.to == self.subject and is_barred(m) then return drop("the probe withholds it") end
  end
  scene.listen(c, function(m)
    local verdict = watch(m)
    if verdict then return verdict end
    if m.to ~= self.subject or not m.decoded or #waiting >= 2 * KEPT_MAX or traffic.has_answers or c:is_answer(m) then
      return
    end
    if must_hold(self, m) then return hold("probe", "it waits for the end of the question") end
    waiting[#waiting + 1] = m:copy()
    return drop("the probe keeps a copy")
  end)
  while sent < #waiting do
    sent = sent + 1
    if not self.held[waiting[sent]] and not is_barred(waiting[sent]) then c:send(waiting[sent]) end
    if sent % BATCH == 0 or sent == #waiting then
      c:await(TICK)
      c:await(function() return not self.subject or select(2, c:unsent(self.subject)) == 0 end, c.view_timeout)
    end
  end
  scene.listen(c, watch)
  c:release(nil, self.is_barred and { where = function(m) return not is_barred(m) end })
end

---Waits until the subject has decided what the others had when the scene was closed.
---@return "recovered"|"alive"|"stuck" state stuck: for half of scene.patience it neither decided, voted, proposed nor
---  asked for
---another view, while there was work for it
function Scene:recover()
  local c, began, count = self.c, self.c.now, traffic.count
  local target = math.max(self.sequence, find_front(c))
  local function has_recovered()
    if c:decided(self.subject) then return c:decided(self.subject) >= target end
    return (traffic.voted[self.subject] or 0) > count + SLOTS_MAX and not traffic.has_decisions(c) -- none are read
  end
  if c:await(has_recovered, scene.patience(c) / 2) then return "recovered" end
  local half, decided = c.now, c:decided(self.subject)
  if c:await(has_recovered, scene.patience(c) / 2) then return "recovered" end
  if c:decided(self.subject) ~= decided or traffic.last_activity(self.subject) > half then return "alive" end
  for _, node in ipairs(c.replicas) do
    if node ~= self.subject and traffic.last_activity(node) > began then return "stuck" end
  end
  return "alive"
end

return scene
