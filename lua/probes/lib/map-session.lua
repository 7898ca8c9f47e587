-- Asks one subject of a stall. It gets genuine messages until one more would make it act, and then variants in place of
-- that one. A refused variant leaves the subject as it was, so many variants share a session. They count as refused
-- only if the subject then acts on the genuine message or on a further variant.
--
-- Where the answers can be foreseen, variants are tested in groups: all refused ones are sent at once, and accepted
-- changes of different fields are combined in one message. A group with another outcome is asked again in parts.
local messages, variants = require "experiment.messages", require "experiment.variants"
local stall = probe.use "map-stall"
local lists = require "lists"

local session = {}

local REDIAL_DOUBLINGS = 6 -- a connection that takes longer to come back counts as a ban

---@class Sent a variant that a subject got
---@field key string
---@field m Message
---@field from? integer its link, if that is not the genuine one
---@field genuine Message
---@field keys table<integer, boolean> the replicas whose keys it needs
---@field is_far_ahead? boolean

---@class Turn what the sessions of one stall have done
---@field job Job
---@field sent Sent[]
---@field is_sent table<string, boolean> by key
---@field limit number how many variants the stall may have
---@field has_earlier boolean there is an earlier message to take fields from
---@field has_ban? boolean a subject has closed a connection for good
---@field is_explained? boolean a subject has crashed, and the job knows why
---@field is_last? boolean the cluster is unfit for a further stall

---@class Session
---@field subject Subject
---@field turn Turn
---@field job Job
---@field menu experiment.Menu
---@field quiet Sent[] those without an effect, which await their control

---Whether the stall may be used for a further variant.
---@param s Stall
---@param turn Turn
---@return boolean
function session.has_time(s, turn) return not turn.sent[1] or s.c.now < s.deadline end

local function has_links(subject, count)
  local c, inbox = subject.c, subject.inbox
  while #inbox > count and not c:is_connected(inbox[1].from, subject.node) do
    inbox[1] = table.remove(inbox) -- a sender that it has neither counted nor banned
  end
  for at = 1, count do
    if not c:is_connected(inbox[at].from, subject.node) then return false end
  end
  return true
end

---Gives the subject all that it needs but its first message.
---@param subject Subject
---@param turn Turn
---@return boolean is_ready
function session.prepare(subject, turn)
  local habits = turn.job.habits
  local count = habits.count or 1
  if #subject.inbox < count or turn.has_ban and not has_links(subject, count) then return false end
  if habits.acts_anyway then subject:observe(stall.get_tick(subject.c)) end
  for at = 2, count do
    subject:give(at)
  end
  return count == 1 or not subject:observe(habits.wait).steps
end

-- ---- sending ----

-- A replica may keep the highest view change or vote of each sender, and so ignore that sender for good.
local function is_far_ahead(m, genuine)
  if genuine.kind ~= "view_change" and genuine.kind ~= "vote" then return false end
  if not (m.decoded and m:has "view" and genuine:has "view") then return false end
  return math.ult(genuine.view + 1, m.view)
end

local function build(self, key)
  local keys, genuine = {}, self.menu.genuine
  if self.job.memory.resized[key] then variants.resize(self.menu, key, self.job.memory.resized[key]) end
  local m, from = variants.build(self.menu, key, keys)
  if m and (self.job.expected[key] or variants.is_distinct(self.menu, key, m)) then
    return { key = key, m = m, from = from, genuine = genuine, keys = keys, is_far_ahead = is_far_ahead(m, genuine) }
  end
  self.job:skip(key)
  self.subject.c:await(stall.PAUSE) -- a call of the script may build only so many
end

local function overlaps(group, key)
  local field = variants.split(key)
  for _, sent in ipairs(group) do
    local other = variants.split(sent.key)
    if field:sub(1, #other) == other or other:sub(1, #field) == field then return true end
  end
  return false
end

-- Sends the first pending variant, together with those that may share its test. Returns what was sent.
local function send_group(self, pending, mode, room)
  local job, group, combined = self.job, {}, nil
  for _, key in ipairs(mode and pending or { pending[1] }) do
    local own_room = math.min(room, job:get_limit(key, "group"))
    local fits = #group < own_room and job:get_mode(key) == mode and not (combined and overlaps(group, key))
    local sent = fits and build(self, key)
    local m = sent and sent.m
    if m and combined then m = variants.build(self.menu, key, {}, combined) end
    if m then
      group[#group + 1], room = sent, own_room
      self.turn.sent[#self.turn.sent + 1], self.turn.is_sent[key] = sent, true
    end
    if m and mode == "combined" then
      combined = m
      self.subject.c:await(stall.PAUSE)
    elseif m then
      self.subject:give_variant(m, sent.from)
    end
  end
  if combined then self.subject:give_variant(combined) end
  return group
end

-- ---- answers ----

local function name_answer(habits, reaction)
  if reaction.has_crashed then return "crashes" end
  if reaction.steps then return reaction.steps == habits.steps and "accepted" or "does " .. reaction.steps end
  if reaction.has_disconnected and not habits.disconnects then return "disconnects" end
end

local function answer_quiet(self, answer)
  for _, sent in ipairs(self.quiet) do
    self.job:answer(sent.key, self.job.habits.count and answer or "survives", self.subject.node, sent)
  end
  self.quiet = {}
end

-- The genuine message no longer counts, and one of the quiet variants is the cause.
local function settle_blocked(self)
  local far = lists.filter(self.quiet, "is_far_ahead")
  if far[1] then self.turn.is_last = true end
  if #self.quiet == 1 then return answer_quiet(self, "blocks") end
  if far[1] then return self.job:isolate(far) end
  self.job:divide(self.quiet, "session")
end

-- A call has only one answer. There, the subject that showed the habits was the control.
local function give_control(self)
  local subject, habits = self.subject, self.job.habits
  if not habits.count or subject.stall.is_answer then return answer_quiet(self, "refused") end
  subject:give(1)
  local reaction = subject:observe(2 * habits.wait)
  if reaction.has_crashed or reaction.is_lost then return self.job:divide(self.quiet, "session") end
  if reaction.steps then return answer_quiet(self, "refused") end
  settle_blocked(self)
end

-- Returns whether the sender has its connection again. If not, the subject may be asked with another sender.
local function recover_link(self)
  local subject, memory = self.subject, self.job.memory
  if subject:await_link(memory.bans and 0 or REDIAL_DOUBLINGS) then return true end
  self.job.has_learned = self.job.has_learned or not memory.bans
  self.turn.has_ban, self.turn.is_last, memory.bans = true, true, true
  if #subject.inbox > (self.job.habits.count or 1) then table.insert(subject.stall.subjects, subject.node) end
  return false
end

-- Whether a restarted replica is ready for the present slot depends on which comes first, its connections or its timer.
-- If the one that showed the habits was not, a step of this one says nothing about a variant for that slot.
local function is_step_by_chance(self, sent, answer)
  local state = self.subject.stall.state
  if self.job.habits.count or not (state and state.restarts) or not answer:find "^does " then return false end
  return self.job.expected[sent.key] ~= answer and messages.is_for_same_slot(sent.genuine, sent.m)
end

-- Takes the outcome of a group. Returns whether the subject can be asked further.
local function settle_group(self, group, mode, reaction)
  local job, answer = self.job, name_answer(self.job.habits, reaction)
  if not answer and reaction.is_lost then
    if not job.habits.is_fetched then job:note_loss(group) end
    return false
  end
  local is_linked = answer == "disconnects" and recover_link(self)
  self.turn.is_explained = reaction.has_crashed
  if reaction.steps and not reaction.has_crashed then answer_quiet(self, "refused") end
  if #group > 1 and answer ~= (mode == "combined" and "accepted" or nil) then
    job:divide(group, "group")
    return false
  end
  for _, sent in ipairs(group) do
    if answer then
      job:answer(sent.key, is_step_by_chance(self, sent, answer) and "survives" or answer, self.subject.node, sent)
    else
      self.quiet[#self.quiet + 1] = sent
      job:note_outcome(sent.key, "refused")
    end
  end
  if job.habits.is_fetched then answer_quiet(self, "refused") end -- it has asked for this message
  return not answer or is_linked or answer == "accepted" and job.habits.is_stateless
end

---Asks a prepared subject pending variants, until one has an effect or the time is over.
---@param subject Subject
---@param turn Turn
function session.ask(subject, turn)
  local job, s = turn.job, subject.stall
  local self = { subject = subject, turn = turn, job = job, menu = subject:list_variants(), quiet = {} }
  if not job:is_typical(self.menu, s:is_staged()) then
    s.subjects = {}
    return
  end
  local limit = s.is_answer and 1 or math.huge
  local wait = job.is_alone and math.max(job.habits.wait, stall.get_tick(s.c)) or job.habits.wait
  while session.has_time(s, turn) and #self.quiet < limit do
    local pending = job:list_pending(turn, #self.quiet)
    if not pending[1] then break end
    local mode = job:get_mode(pending[1])
    limit = math.min(limit, job:get_limit(pending[1], "session"))
    turn.limit = math.min(turn.limit, job:get_limit(pending[1], "stall"))
    local group = send_group(self, pending, mode, math.min(limit - #self.quiet, turn.limit - #turn.sent))
    if group[1] then
      local reaction = subject:observe(wait)
      if not settle_group(self, group, mode, reaction) then return end
      if reaction.has_complained or s.is_answer then break end
    end
  end
  if self.quiet[1] then give_control(self) end
end

return session
