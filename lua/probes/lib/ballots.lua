-- Quorums that are one vote short, and the doubtful votes that could pass for the missing one. View changes count as
-- votes here.
--
-- A non-member is a number beyond the cluster, and never a replica that has lost its vote. turncoat never poses as
-- the other end of a link. A call gets one response, so a vote that is a response cannot be sent twice on its link.
-- A question is skipped if it changes a signature, signer, view or value that the protocol file does not place in a
-- field.
local names, traffic, trial = probe.use "names", probe.use "traffic", probe.use "trial"
local lists, premises = require "lists", probe.use "premises"

local ballots = {}

---@class Ballot what a doubtful vote is made of
---@field vote Message the traitor's genuine one, which the subject has not got
---@field traitor integer
---@field subject integer
---@field absent? integer a correct replica whose vote the subject has not got
---@field counted? Message a vote of another replica that it has
---@field own? Message its own vote
---@field proposal? Message
---@field remark? string for the answer, if the doubtful vote is accepted
---@field is_collected? boolean the votes go to the subject alone
---@field earlier? Message the traitor's vote for an earlier slot
---@field other_phase? Message the traitor's vote in another phase of the slot

local function join(...) return lists.join { ... } end

---Replicas that make a quorum with those counted and the pivot, but not without the pivot.
---@param c table
---@param is_quorum fun(nodes: integer[]): boolean
---@param counted integer[] replicas that count in any case
---@param voters integer[] those to choose from
---@param pivot? integer without one: as many replicas as are still no quorum
---@return integer[]? chosen
function ballots.fall_short(c, is_quorum, counted, voters, pivot)
  if is_quorum(counted) then return nil end
  for _, direction in ipairs { 1, -1 } do -- the weakest first, then the strongest
    local sorted, chosen = join(voters), {}
    table.sort(sorted, function(a, b) return direction * c:power(a) < direction * c:power(b) end)
    for _, node in ipairs(sorted) do
      if not is_quorum(join(counted, chosen, { node })) then chosen[#chosen + 1] = node end
    end
    if not pivot or is_quorum(join(counted, chosen, { pivot })) then return chosen end
  end
end

ballots.join = join

-- A message that names no signer speaks for its link, and turncoat does not pose as another end of a link.
local function relay(m, signer)
  local _, why = m:with { signer = signer }
  if why then return nil, why end
  return m
end

local function rename(b, node)
  if not node then return nil, "all other replicas are needed for the quorum" end
  return names.rename(b.vote, b.traitor, node, b.traitor)
end

-- A non-member has a key of its own, where turncoat can make one.
local function from_non_member(c, b)
  local m, why = rename(b, c.n)
  return m and trial.make(m.sign, m, "stranger") or m, why
end

local function change(b, key, value)
  local m = trial.make(b.vote.with, b.vote, { [key] = value })
  -- the field may hold only its name
  local is_made_up = key == "value" and m and not (m:has(key) and m.value == b.vote.value)
  if not is_made_up and (not m or not m:has(key) or m[key] ~= value) then
    return nil, ("no field of the message holds its %s"):format(key)
  end
  return m:sign(b.traitor)
end

local function vote_for_other(_, b)
  local other = b.proposal:perturb()
  if not other then return change(b, "value", ("5a"):rep(32)) end
  local m = b.vote:vote_for(other):sign(b.traitor)
  if m:has("value") and m.value == b.vote.value then return nil, "its value cannot be changed" end
  return m
end

local function vote_for_nothing(_, b)
  local m = trial.make(b.vote.vote_for, b.vote, NIL)
  if not m then return nil, "its fields cannot hold a vote for nothing" end
  return m:sign(b.traitor)
end

local function relabel(_, b)
  if not b.other_phase then return nil, "the traitor has no vote of another phase yet" end
  local m, why = b.other_phase:with { phase = b.vote.phase }
  if not m then return nil, why end
  if b.vote:has("value") and (not m:has("value") or m.value == NIL) then
    return nil, "each phase has its own field for the value"
  end
  if not b.vote:verify() then return nil, "the vote has no signature" end
  if m:verify() then return nil, "no signature covers the phase, which the attack `experiments` exploits" end
  return m
end

-- `make` gives the message and the link on which it comes, the traitor's if none; or nil and why not. In a text, %s is
-- the kind of vote. `conflicts`: it can become evidence against the traitor. `in_slot`: it does not apply to view
-- changes.
-- `differs`: as for experiment.send; from the traitor's vote, or from the message itself if that is a genuine one.
-- `needs`: a field of the ballot that is filled only on demand. `rounds`: only where replicas vote for nothing.
ballots.doubts = {
  {
    name = "twice",
    text = "the same %s counted twice",
    differs = { "moment" },
    make = function(_, b)
      if b.counted and traffic.has_answers and b.is_collected then return nil, "a call gets one answer" end
      if b.counted then return b.counted, b.counted.from end
      if not b.own then return nil, "a quorum needs only one vote of another replica" end
      b.remark = "its own, sent back to it, since it has no other"
      return relay(b.own, b.subject)
    end,
  },
  {
    name = "relayed",
    text = "the same %s again, on another link",
    differs = { "moment" },
    make = function(_, b)
      if not b.counted then return nil, "a quorum needs only one vote of another replica" end
      return relay(b.counted, b.counted.signer)
    end,
  },
  {
    name = "own",
    text = "its own %s, sent back to it",
    differs = { "moment" },
    make = function(_, b)
      if not b.own then return nil, "its own vote does not cross the wire" end
      return relay(b.own, b.subject)
    end,
  },
  { name = "non-member", text = "a %s of a non-member", differs = { "signer", "signature" }, make = from_non_member },
  {
    name = "other-name",
    text = "a %s in another replica's name",
    differs = { "signer", "signature" },
    make = function(_, b) return rename(b, b.absent) end,
  },
  {
    name = "bad-signature",
    text = "a %s with a wrong signature",
    differs = { "signature" },
    make = function(_, b) return b.vote:spoil() end,
  },
  {
    name = "stranger",
    text = "a %s signed with a stranger's key",
    differs = { "signature" },
    make = function(_, b) return b.vote:sign("stranger") end,
  },
  {
    name = "replayed",
    text = "a %s of an earlier slot, replayed",
    in_slot = true,
    needs = "earlier",
    differs = { "slot", "certificates" },
    make = function(_, b) return b.earlier end,
  },
  {
    name = "other-phase",
    text = "a vote of another phase in place of a %s",
    in_slot = true,
    needs = "other_phase",
    differs = { "type", "value", "certificates" },
    make = function(_, b)
      return b.other_phase, not b.other_phase and "the traitor has no vote of another phase yet" or nil
    end,
  },
  {
    name = "relabelled",
    text = "a %s with the signature of another phase",
    in_slot = true,
    needs = "other_phase",
    differs = { "signature" },
    make = relabel,
  },
  {
    name = "other-view",
    text = "a %s of another view",
    differs = { "view" },
    make = function(_, b)
      -- A view change for a later view may count for this one.
      return change(b, "view", (b.vote:has("view") and b.vote.view or 0) + (b.vote.kind == "vote" and 1 or -1))
    end,
  },
  {
    name = "other-epoch",
    text = "a %s of another epoch",
    differs = { "epoch" },
    make = function(_, b) return change(b, "epoch", b.vote.epoch + 1) end,
  },
  {
    name = "other-sequence",
    text = "a %s of another sequence number",
    in_slot = true,
    conflicts = true,
    differs = { "sequence" },
    make = function(_, b) return change(b, "sequence", b.vote:has("sequence") and b.vote.sequence + 1 or 1) end,
  },
  {
    name = "other-value",
    text = "a %s for another value",
    in_slot = true,
    conflicts = true,
    differs = { "value" },
    make = vote_for_other,
  },
  {
    name = "nil",
    text = "a %s for nothing",
    in_slot = true,
    conflicts = true,
    rounds = true,
    differs = { "value" },
    make = vote_for_nothing,
  },
}

---Whether the doubt is only about the signature of a step for which the link vouches.
---@param rules Rules
---@param step string
---@param doubt table one of ballots.doubts
---@return boolean
function ballots.is_vouched_for(rules, step, doubt)
  return doubt.differs[1] == "signature" and premises.is_listed(rules.lazy, step)
end

---The traitor's vote, signed for the view before its own.
---@param c turncoat.Context
---@param b Ballot
---@return Message? vote
---@return string? why if there is none
function ballots.from_earlier_view(c, b)
  if b.vote:has("view") and b.vote.view == c.first_round then return nil, "the slot is in the first view" end
  return change(b, "view", b.vote:has("view") and b.vote.view - 1 or 0)
end

---Makes the question's doubtful vote, and gives it to the subject.
---@param s Scene
---@param q Question
---@param b Ballot
---@param make function
---@return string? why nil if it was given
function ballots.give_doubtful(s, q, b, make)
  local m, link_or_why = trial.make(make, s.c, b)
  if not m then return link_or_why or "no such message can be made" end
  local is_genuine = q.differs and q.differs[1] == "moment"
  s:give_doubtful(m, link_or_why or b.traitor, is_genuine and m or b.vote, q.differs)
end

return ballots
