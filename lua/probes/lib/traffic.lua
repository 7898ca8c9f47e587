-- What the messages of a run have shown so far: which slot is the newest, which replicas take part, and the habits of
-- the program, such as where its votes go. lib/scene.lua passes each message here.
--
-- The habits are whether votes go to all replicas or to a collector, whether the leader votes, whether it does so
-- before or after its proposal, and whether votes are the responses of calls. Votes without a view are recognised by
-- their value.
local lists = require "lists"
local names, shape = probe.use "names", probe.use "shape"

local traffic = {
  count = 0, -- of the proposals that were newer than all before
  voted = {}, -- by replica: `count` at its last vote
  has_calls = false, -- messages are answered
  has_answers = false, -- votes come as the answers of calls
  has_shifted = false, -- a replica has led a slot for which c:leader had foretold another
  is_calm = false, -- no message was missed and no scene has left a trace, so the very next slot can be a scene
}

local AHEAD_MAX = 64

---@class Place
---@field epoch? integer
---@field view integer
---@field sequence integer

---@class Habit how the replicas cast the votes of one phase
---@field last table<integer, { value: any, to: integer }> by replica: its latest
---@field sample Message one of them
---@field value any that of the latest vote
---@field voters integer[] those for this value, in the order of their votes
---@field order integer[] the same for the value before
---@field collector integer the receiver of the latest vote
---@field is_broadcast? boolean a vote went to several replicas
---@field has_other_collector? boolean a vote went to a replica that was not the latest to propose
---@field has_leaders_vote? boolean

local newest -- the place of the newest proposal, with its `author`, `value` and foretold `successor`
local ahead = {} -- votes for which no proposal has come yet
-- by replica: the place or value of its newest proposal or vote; when it last did something new
local front, active = {}, {}
local asked = {} -- by replica: the view of its latest view change
local habits = {} -- by phase
local misfit -- the first sign that the description does not fit: as traffic.explain returns it

traffic.author = require("experiment.messages").get_author

---Whether the sender only passes the message on for another replica.
---@param c table
---@param m Message
---@return boolean
function traffic.is_relayed(c, m) return c.gossips and traffic.author(m) ~= m.from end

---The phase of a vote or proposal, by the names of the rules.
---@param c table
---@param m Message
---@return string
function traffic.phase(c, m) return m.phase ~= "" and m.phase or shape.of(c).phases[1] end

---Whether it proposes a value; a leader's messages of later phases do not.
---@param c table
---@param m Message
---@return boolean
function traffic.is_proposal(c, m)
  return m.kind == "propose" and traffic.phase(c, m) == shape.of(c).phases[1] and m:has("slot") and m:has("value")
end

---Whether the message tells its view. Scripts see view 0 in a vote that has only a sequence number, also in later
---views.
---@param m Message
---@param place { view: integer } the one that it is compared with
---@return boolean
function traffic.has_view(m, place)
  return m:has("view") and (m.view > 0 or place.view == 0 or m.kind ~= "vote" or names.has_field(m, "view"))
end

---Compares the place of a message with another in the order in which replicas work.
---@param c table
---@param m Message
---@param place Place
---@return integer? order negative if it is earlier, 0 for the same slot; nil if the message does not tell
function traffic.compare(c, m, place)
  local view = traffic.has_view(m, place) and m.view - place.view or nil
  local sequence = m:has("sequence") and m.sequence - place.sequence or nil
  local first, second = view, sequence
  if shape.of(c).epochs and view and place.epoch and m.epoch ~= place.epoch then return m.epoch - place.epoch end
  if shape.of(c).blocks then return view end
  if shape.of(c).rounds then
    first, second = sequence, view
  end
  if first == nil then return second ~= 0 and not shape.of(c).rounds and second or nil end
  return first ~= 0 and first or second
end

---The line of a protocol file that changes entries of these rules.
---@param c table
---@param entries string
---@return string
function traffic.spell_variant(c, entries)
  return ("rules = %s{ %s }"):format(shape.of(c).preset and shape.of(c).preset .. " " or "", entries)
end

local function get_place(m)
  return { epoch = m.epoch, view = m.view, sequence = m:has("sequence") and m.sequence or m.view }
end
traffic.get_place = get_place

local function note_activity(c, m)
  local last, value = front[m.from], m:has("value") and m.value
  local order = last and last.view and traffic.compare(c, m, last)
  if last and (order and order <= 0 or not order and value == last.value) then return end
  front[m.from], active[m.from] = m:has("view") and get_place(m) or {}, c.now
  front[m.from].value = value
end

local function note_vote(c, m)
  local phase, value = traffic.phase(c, m), m:has("value") and m.value
  local habit = habits[phase] or { last = {}, order = {}, voters = {}, sample = m:copy() }
  local last = habit.last[m.from]
  habits[phase], habit.collector, traffic.voted[m.from] = habit, m.to, traffic.count
  if habit.is_broadcast and habit.has_leaders_vote then return end
  if last and last.value == value and last.to ~= m.to then habit.is_broadcast = true end
  if not last or last.value ~= value then
    if value ~= habit.value then
      habit.order, habit.voters, habit.value = habit.voters, {}, value
    end
    habit.voters[#habit.voters + 1] = m.from
  end
  habit.last[m.from] = { value = value, to = m.to }
  if not newest or value ~= newest.value then return end
  habit.has_leaders_vote = habit.has_leaders_vote or m.from == newest.author
  habit.has_other_collector = habit.has_other_collector or m.to ~= newest.author
end

local function note_misfit(c, m, order)
  local author, sequence = traffic.author(m), m:has("sequence") and m.sequence or nil
  if
    order
    and order < 0
    and not shape.of(c).rounds
    and not shape.of(c).blocks
    and sequence
    and sequence > newest.sequence + 1
    and m.view == 0
  then
    misfit =
      { text = "views begin at 0 again with each sequence number", variant = traffic.spell_variant(c, "rounds = true") }
  elseif not misfit and (not order or order > 0) and not c.tracks_peers and c:leader(m.view, sequence) ~= author then
    misfit = {
      text = ("replica %d leads view %d, where `leader` of the protocol file names replica %d"):format(
        author,
        m.view,
        c:leader(m.view, sequence)
      ),
    }
  end
end

-- Returns the votes that came before the proposal, if all are its author's; nil if the proposal is old.
local function note_proposal(c, m)
  local order = newest and traffic.compare(c, m, newest)
  note_misfit(c, m, order)
  if newest and (order or 0) <= 0 then return nil end
  local is_next = shape.of(c).rounds
    and newest
    and m:has("sequence")
    and m.sequence == newest.sequence + 1
    and m.view == c.first_round
  traffic.has_shifted = traffic.has_shifted or is_next and newest.successor ~= traffic.author(m)
  newest = get_place(m)
  newest.successor = shape.of(c).rounds and c:leader(c.first_round, math.max(newest.sequence + 1, 0))
  newest.author, newest.value = traffic.author(m), m.value
  local early, later, is_fresh = {}, {}, true
  for _, vote in ipairs(ahead) do
    order = traffic.compare(c, vote, newest) or vote:has("value") and vote.value == m.value and 0 or -1
    local list = order == 0 and early or order > 0 and later or {}
    list[#list + 1] = vote
    is_fresh = is_fresh and (order < 0 or traffic.author(vote) == newest.author)
  end
  ahead = later
  if not is_fresh then return nil end
  traffic.count = traffic.count + 1
  for _, vote in ipairs(early) do
    local habit = habits[traffic.phase(c, vote)]
    if habit then habit.has_leaders_vote = true end
  end
  return early
end

---Follows a message between replicas.
---@param c table
---@param m Message that of the handler
---@return Message[]? early for a proposal that is newer than all before, and of which no other replica has heard: the
---  votes that its
---author has sent before it
function traffic.note(c, m)
  local kind = m.kind
  if kind == "view_change" and not traffic.is_relayed(c, m) then
    active[m.from], asked[m.from] = c.now, m:has("view") and m.view or nil
  end
  if kind == "other" then traffic.has_calls = traffic.has_calls or c:is_answer(m) end
  if kind ~= "vote" and kind ~= "propose" then return nil end
  if traffic.author(m) == m.from then
    note_activity(c, m)
    if kind == "vote" then
      note_vote(c, m)
      if traffic.count < 8 then names.note(m) end
    end
  end
  if kind == "propose" then return traffic.is_proposal(c, m) and note_proposal(c, m) or nil end
  traffic.has_answers = traffic.has_answers or c:is_answer(m)
  local order = newest and traffic.compare(c, m, newest)
  local is_ahead = order and order > 0 or not order and not (newest and m:has("value") and m.value == newest.value)
  if is_ahead and #ahead < AHEAD_MAX then ahead[#ahead + 1] = m:copy() end
end

---@return Place? place that of the newest proposal
function traffic.newest() return newest end

---When the replica last cast a new vote, proposed or asked for another view; 0 if it has not.
---@param node integer
---@return number seconds
function traffic.last_activity(node) return active[node] or 0 end

---Whether a vote of the replica is still to come for one of the proposals since `traffic.count` had this value. None is
---due from the leader, whose votes need not cross the wire, or from a replica that waits for a later view.
---@param c table
---@param node integer
---@param count integer
---@return boolean
function traffic.owes_vote(c, node, count)
  local is_ahead = not shape.of(c).rounds and (asked[node] or 0) > newest.view
  return node ~= newest.author and not is_ahead and (traffic.voted[node] or 0) <= count
end

---@param phase string
---@return Habit? habit nil if no vote of the phase was seen
function traffic.habit(phase) return habits[phase] end

---Whether several slots have passed without a vote.
---@return boolean
function traffic.lacks_votes() return traffic.count > 8 and not next(habits) end

---Whether any replica has reported a decision.
---@param c table
---@return boolean
function traffic.has_decisions(c)
  return lists.any(c.replicas, function(node) return c:decided(node) end)
end

---The details of a question that could not be staged: the description's fault if the messages show one, else
---turncoat's.
---@param c table
---@param text string what did not happen
---@return table details
function traffic.explain(c, text)
  local found = misfit
  if not newest then
    found = {
      hopeless = true,
      text = traffic.has_decisions(c)
          and "the replicas decide, but no message is read as a proposal with a value and a view or sequence number"
        or "no proposal and no decision was read: the cluster may lack a load, or the protocol file an entry",
    }
  elseif not next(habits) then
    found = {
      hopeless = true,
      text = "no message is read as a vote; an entry for the answers of calls needs `answer = true`",
    }
  end
  if not found then return { text = text, reason = "turncoat" } end
  return {
    text = text .. ": " .. found.text,
    reason = "description",
    variant = found.variant,
    hopeless = found.hopeless,
  }
end

return traffic
