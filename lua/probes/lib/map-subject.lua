-- The replica under test in a frozen stall: gives it messages, and observes what it does.
local relays, shape = probe.use "relays", probe.use "shape"
local routes, stall = probe.use "map-routes", probe.use "map-stall"
local steps, variants = probe.use "map-steps", require "experiment.variants"

local subject = {}

local SLACK = 3 -- times as long as usual, for which a step that the map has is awaited
local LEARNING_SLACK = 2 -- the same before a silence is recorded as `nothing`, so that a timer may be halved later

---@class Subject
---@field c table
---@field stall Stall
---@field node integer
---@field inbox Message[] its part of the stall's
---@field seen table<string, "step"|"complaint"|"request"|"batch"> what it has sent since the last observation
---@field new_votes table<string, boolean> those of these names that are votes for a value, which it had not sent before
---@field forgotten table<string, boolean> the statements, by steps.identify, whose repetition after a restart is a step
---@field before { decided: integer?, crashes: integer, disconnects: integer, lost: integer } at that observation
---@field given_at number when it last got a message
---@field substitute? Message waits for a fetched message to replace
---@field is_idle? boolean all that replicas send now is noise
local Subject = {}
Subject.__index = Subject

---@class Reaction
---@field steps? string the subject's steps, sorted; nil if it took none
---@field latency? number seconds until the first one
---@field has_crashed? boolean
---@field has_disconnected? boolean
---@field has_complained? boolean
---@field is_lost? boolean a message could not be written to it

local function forget(self)
  local c, node = self.c, self.node
  self.seen, self.new_votes, self.forgotten = {}, {}, {}
  self.before =
    { decided = c:decided(node), crashes = c:crashes(node), disconnects = c:disconnects(node), lost = c:unsent(node) }
end

---Makes a receiver the subject of the stall.
---@param s Stall
---@param node integer
---@return Subject
function subject.new(s, node)
  s.subject = setmetatable({ c = s.c, stall = s, node = node, inbox = s.inbox[node], given_at = 0 }, Subject)
  s.is_asked[node] = true
  forget(s.subject)
  return s.subject
end

---Takes a message of any replica that is no repetition.
---@param m Message
function Subject:note(m)
  local c, s = self.c, self.stall
  if self.is_idle then s.habits.noise[steps.get_type(m)] = true end
  if m.from ~= self.node then return end
  local name, is_complaint = steps.name(s, m)
  if not name then return end
  -- Timers send requests to catch up, too. So one is a step only if it comes at once, and if no vote is awaited.
  local is_prompt = c.now <= self.given_at + c.latency + 4 * stall.get_gap(c)
  if s.is_silent and self.node == s.leader and not is_complaint and (m.kind == "propose" or m.kind == "vote") then
    self.seen[name] = "batch" -- the timer of its batch may expire before the silence or in it
  elseif m.kind == "sync" and (not is_prompt or s.habits.is_fetched or steps.IS_STATEMENT[s.kind]) then
    self.seen[name] = self.seen[name] or "request"
  else
    self.seen[name] = is_complaint and "complaint" or "step"
  end
  if m.kind == "vote" and not is_complaint and not self.forgotten[steps.identify(m)] then
    self.new_votes[name] = true
  end
end

-- The sorted names of what it has sent, of one or two classes; nil if there is none.
local function list_seen(self, class, other_class)
  local names = {}
  for name, own in pairs(self.seen) do
    if own == class or own == other_class then names[#names + 1] = name end
  end
  return names[1] and table.concat(names, " ")
end

local function has_crashed(self) return self.c:crashes(self.node) > self.before.crashes end

local function has_decided(self)
  local s = self.stall
  local is_in_flight = self.c.tracks_peers and not steps.IS_STATEMENT[s.kind] and self.node ~= s.state.lagging
  return not is_in_flight and self.c:decided(self.node) ~= self.before.decided
end

---What can be made of its first message.
---@return experiment.Menu
function Subject:list_variants()
  local c, s, genuine, second = self.c, self.stall, table.unpack(self.inbox)
  local roles = { sender = genuine.from, subject = self.node, leader = s.leader, peer = second and second.from }
  roles.holder = s.state and s.state.holder
  for step = 1, c.n do
    local node = (s.leader + step) % c.n
    local is_third = node ~= roles.sender and node ~= roles.subject
    if not roles.peer and (is_third or step == c.n) then roles.peer = node end
  end
  local earlier = {}
  for step = 0, c.n - 1 do
    earlier[#earlier + 1] = s.earlier[(genuine.from + step) % c.n]
  end
  return variants.list(c, genuine, roles, earlier)
end

local function send(self, m, from)
  local c = self.c
  if self.stall.habits.is_fetched then
    self.substitute = m
    c:release(routes.HOLD, { kind = "sync" })
    c:await(function() return not self.substitute end, stall.get_tick(c))
  else
    c:send(m, { from = from, to = self.node })
  end
  self.given_at = c.now
  c:await(stall.PAUSE)
end

---Sends it a genuine message.
---@param at integer the place in its inbox
function Subject:give(at)
  local m, waiting = self.inbox[at], self.stall.waiting
  for place = #waiting, 1, -1 do
    if waiting[place] == m then table.remove(waiting, place) end
  end
  send(self, m, m.from)
end

---Sends it a variant of its first message.
---@param m Message
---@param from? integer the link; that of the first message if not given
function Subject:give_variant(m, from)
  local c, s = self.c, self.stall
  if m.decoded and s.state then
    if relays.is_flooding(c) then relays.note_doubt(m, self.node) end
    local next_slot = (shape.of(c).blocks and s.views or 0) + 1
    s.spoils_next = s.spoils_next or select(2, s.state:locate(m)) == next_slot
  end
  send(self, m, from or self.inbox[1].from)
end

---Gives it its follower, and tells what it has done since the last observation.
---@param seconds number the longest wait for a step
---@return Reaction
function Subject:observe(seconds)
  local c, s, began = self.c, self.stall, self.c.now
  if s.followers[self.node] and not s.habits.acts_anyway then c:send(s.followers[self.node]) end
  local function has_acted() return list_seen(self, "step") or has_decided(self) or has_crashed(self) end
  local function has_disconnected() return c:disconnects(self.node) > self.before.disconnects end
  local first = math.min(seconds, c.latency + stall.get_gap(c)) -- a closed connection would not end a longer wait
  c:await(has_acted, first)
  if s.habits.disconnects ~= false or not has_disconnected() then c:await(has_acted, seconds - first) end
  local latency = has_acted() and c.now - began or nil
  if latency then c:await(stall.get_gap(c)) end
  local reaction = {
    steps = list_seen(self, "step"),
    latency = latency,
    has_crashed = has_crashed(self),
    has_disconnected = has_disconnected(),
    has_complained = not s.habits.is_fetched and list_seen(self, "complaint", "request") ~= nil,
    is_lost = c:unsent(self.node) > self.before.lost or self.substitute ~= nil,
  }
  -- What follows a decision depends on which replica leads next. In a chain or a new view, it is a side effect.
  local is_side_effect = reaction.steps and (shape.of(c).blocks or s.views > 0)
  if has_decided(self) and not is_side_effect then reaction.steps = "decide" end
  forget(self)
  return reaction
end

---Waits a little for the connection of its first sender to come back.
---@param doublings integer of the pause between two looks
---@return boolean is_connected
function Subject:await_link(doublings)
  local c = self.c
  for doubling = 0, doublings do
    if c:is_connected(self.inbox[1].from, self.node) then
      c:await(stall.get_gap(c) + 2 * c.latency)
      forget(self)
      return true
    end
    c:await(stall.get_gap(c) * (1 << doubling))
  end
  return false
end

-- Makes the next repetition of each statement count as a step. A replica that tracks its peers repeats those of earlier
-- views only if a peer happens to lack them, so these stay known.
local function forget_statements(self)
  local s = self.stall
  for statement, views in pairs(s.said) do
    if views >= s.views or not s.c.tracks_peers then
      s.said[statement], self.forgotten[statement] = nil, true
    end
  end
end

-- The steps among these names that a replica takes by itself. It sends the others only if a peer happens to lack them.
local function list_own_steps(c, text)
  local is_own, names = {}, {}
  for _, row in ipairs(c.types) do
    is_own[row.name] = row.kind == "propose" or row.kind == "vote" or row.kind == "view_change"
  end
  for name in (text or ""):gmatch "%S+" do
    local is_kept = is_own[name:match "^[^(]*"] ~= false and not name:find "earlier%-view"
    if is_kept or not shape.has_kind(c, "propose") then names[#names + 1] = name end
  end
  return names
end

local function has_name(text, name) return (" " .. text .. " "):find(" " .. name .. " ", 1, true) ~= nil end

-- No timer explains a backup's new vote for a value. The leader's timer may make it propose, and vote for that.
local function has_further_vote(self, recorded)
  for name in pairs(self.node ~= self.stall.leader and self.new_votes or {}) do
    if not name:find "%-view" and not has_name(recorded, name) then return true end
  end
  return false
end

---For a subject that has just taken its step: what it sends first if it now hears nothing, or what it sends again after
---a restart. Its timers decide when each step comes, and how many more follow. So the recorded answer stands as long as
---all its steps still come, and no further vote does. A subject that bore the silence without a step must still do so.
---@param event "silence"|"restart"
---@param recorded? string the answer that the map has
---@return string answer
function Subject:ask_after(event, recorded)
  local c, s = self.c, self.stall
  local function list_sent() return list_own_steps(c, list_seen(self, "step", event == "silence" and "complaint")) end
  local function has_sent() return list_sent()[1] end
  local awaited = list_own_steps(c, (recorded or ""):match "^does (.*)")
  local function has_sent_recorded()
    for _, name in ipairs(awaited) do
      if not self.seen[name] or self.seen[name] == "request" then return false end
    end
    return true
  end
  c:await(math.max(s.habits.wait, stall.get_tick(c)))
  forget(self)
  local timers = 1.5 * (1 + s.views)
  if event == "restart" then
    forget_statements(self)
    s:restart(self.node)
    c:await(has_sent, (c.tracks_peers and 1 or 1 / 4) * stall.get_timer(c))
    c:await(stall.get_tick(c))
  else
    s.is_silent = true
    -- A short timer has expired during the stall already, and its replica does not ask again.
    local complaint = recorded ~= "nothing" and s.complaints[self.node]
    if complaint then self.seen[complaint] = "complaint" end
    c:await(has_sent, (recorded and 1 or LEARNING_SLACK) * timers * stall.get_timer(c))
    c:await(stall.get_gap(c))
  end
  local answer = has_sent() and "does " .. table.concat(list_sent(), " ") or "nothing"
  local is_same = recorded and recorded ~= "crashes" and c:await(has_sent_recorded, SLACK * timers * stall.get_timer(c))
  if has_crashed(self) then return "crashes" end
  if event == "silence" and recorded == "nothing" then return answer end
  if is_same and has_further_vote(self, recorded) then return "does " .. table.concat(list_sent(), " ") end
  return is_same and recorded or answer
end

return subject
