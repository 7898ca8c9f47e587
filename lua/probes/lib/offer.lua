-- The scene for doubtful messages of a leader: the subject gets one in place of the genuine message, which follows as
-- the control.
local premises, proofs, scene = probe.use "premises", probe.use "proofs", probe.use "scene"
local traffic, trial = probe.use "traffic", probe.use "trial"

local offer = {}

local has_certified = {} -- by the rank of a step: the traitor has sent a certificate for it
local has_led = false -- the traitor, in this run

---@class Offer what a doubtful message of a leader is made of
---@field s Scene
---@field genuine Message
---@field traitor integer
---@field earlier? Message the traitor's message of this type for an earlier slot, to which the subject replied with a
---  vote
---@field known? integer[] where votes go to all replicas: those whose votes the subject has without the certificate
---@field is_withheld? fun(m: Message): any set by `suits`: such a message reaches no replica during the scene
---@field before? Message the leader's message for the phase before

---Whether the message is a vote of the subject in this phase, for a value.
---@param s Scene
---@param m Message
---@param phase string
---@return boolean
function offer.is_reply(s, m, phase)
  return m.kind == "vote"
    and scene.author(m) == s.subject
    and scene.phase(s.c, m) == phase
    and m:has("value")
    and m.value ~= NIL
end

---Gives the subject the parts of the slot's block that travel by themselves. It may read them only after a proposal.
---@param s Scene
function offer.give_parts(s)
  for _, part in ipairs(s.inbox) do
    if s:is_part(part) then s.c:send(part) end
  end
end

-- Whether a row of certificates names its slot as fully as the votes do. Others only prove what another message says.
local function may_collect(c)
  local has = {}
  for _, row in ipairs(c.types) do
    has[row.kind .. (row.placed and " placed" or "")] = true
  end
  return not c.gossips and (has["certificate placed"] or has.certificate and not has["vote placed"])
end

---The steps for which a leader may send a certificate, each with the phase of its votes.
---@param c table
---@return { step: string, of: string }[]
function offer.list_certificates(c)
  local rules, list = c.rules, {}
  if not rules.blocks and not may_collect(c) then return list end
  local carried = rules.blocks and premises.find(rules[rules.phases[1]], "carried")
  if carried and premises.rank(rules, carried.of) then list[1] = { step = rules.phases[1], of = carried.of } end
  for rank, phase in ipairs(rules.phases) do
    local step = premises.step_after(rules, phase)
    if step and premises.rank(rules, step) == rank + 1 then list[#list + 1] = { step = step, of = phase } end
  end
  return list
end

-- The rank of the latest phase of which the message has a certificate for the slot's value; 0 without one.
local function rank_proved(s, m)
  local rank = 0
  for _, part in ipairs(m.statements) do
    if part.kind == "certificate" and part:has("value") and part.value == s.value then
      rank = math.max(rank, premises.rank(s.c.rules, scene.phase(s.c, part)) or 0)
    end
  end
  return rank
end

---Opens a slot that the traitor leads, if q.by_leader is set or q.group is "leader", and else one that it does not
---lead. The subject gets the leader's messages for the steps before q.step.
---@param c table
---@param q Question
---@param suits? fun(s: Scene, o: Offer): any a further condition
---@param see? function as for scene.open
---@return Offer? o
---@return Outcome? outcome
---@return string? why
function offer.open(c, q, suits, see)
  local leads, rank = q.by_leader or q.group == "leader", premises.rank(c.rules, q.step)
  local habit = rank > 1 and not c.rules.blocks and traffic.habit(c.rules.phases[rank - 1])
  -- it sends the certificates, in the leader's place
  local collector = habit and habit.has_other_collector and habit.collector or nil
  local leader = scene.foresee_leader(c, 0)
  local o = { traitor = scene.betray(c, leads and { collector or leader, c:traitor(leader) } or c:backups()) }
  if not o.traitor then return nil, "skipped", "no replica in this role may be a traitor" end
  local last, voters = nil, {}
  o.s = scene.open(c, function(s)
    local is_led = (collector and habit.collector or s.leader) == o.traitor
    has_led = has_led or is_led
    s.subject = is_led == leads and s:choose()
    o.earlier = rank == 1 and voters[s.subject] or rank > 1 and last or nil
    return s.subject and (not suits or suits(s, o))
  end, function(m, is_fresh)
    local is_for_step = m.kind == "propose" and scene.phase(c, m) == q.step
      or m.kind == "certificate" and rank > 1 and scene.phase(c, m) == c.rules.phases[rank - 1]
    if is_for_step and m.from == o.traitor and scene.author(m) == m.from then last = m:copy() end
    if last and m.kind == "vote" and m:has("value") and m.value == last.value then voters[scene.author(m)] = last end
    return see and see(m, is_fresh)
  end)
  if not o.s and leads and not has_led and traffic.count > 2 then
    return nil, "skipped", "no replica that may be a traitor leads"
  end
  if not o.s then return nil, "unasked", "no slot came that suits the question" end

  local s = o.s
  local function is_leaders(m) return (m.kind == "propose" or m.kind == "certificate") and s:concerns(m) end
  local is_shared = rank > 1 and c.rules.blocks and (traffic.habit(c.rules.phases[rank - 1]) or {}).is_broadcast
  local spare = is_shared and proofs.find_spare(c, { s.subject, o.traitor }) or {}
  o.known = is_shared and { s.subject, rank == 2 and c.rules.proposal_votes and s.leader or nil } or nil
  s:isolate(function(m)
    if o.is_withheld and o.is_withheld(m) then return "drop" end
    if is_shared and s:concerns(m) then
      local of = premises.rank(c.rules, scene.phase(c, m)) or 0
      local is_spare = m.kind == "certificate" or m.kind == "vote" and spare[scene.author(m)]
      if m.to == o.traitor and of >= rank - 1 and is_spare then return "hold" end
      if m.to == s.subject and m.kind == "vote" and of < rank - 1 then return "pass" end
    end
    if m.to ~= s.subject or not is_leaders(m) or rank_proved(s, m) >= rank - 1 then return end
    o.before = m:copy()
    return "pass"
  end)
  o.genuine = s:await(
    function(m) return is_leaders(m) and (not is_shared or m.from == o.traitor and rank_proved(s, m) == rank - 1) end
  )
  has_certified[rank] = has_certified[rank] or o.genuine ~= nil
  if is_shared and not has_certified[rank] then
    s:close()
    return nil, "skipped", "the votes go to all replicas, and the leader sends no certificate of them"
  end
  if rank == 1 and c.tracks_peers then
    s:await(function(m) return s:is_part(m) or #s.proposal.statements > 1 end)
    o.own_copy = s.proposal -- only on the leader's own links does a proposal come with its parts
  end
  return o
end

---Plays the scene, as trial.ask needs it. q.remake, if given, treats the twin's control as the doubtful messages are
---treated. q.made_from names the member of the offer that the doubtful message is compared with, if that is not
---`genuine`. With q.is_by_value only a vote for the slot's value, whose digest the doubtful message claims, is a step.
---@param c table
---@param q Question
---@param doubt? fun(c: table, o: Offer): Message?, string?
---@param suits? function as for offer.open; q.suits if not given and there is a doubt
---@param see? function
---@return Outcome
---@return Scene?
---@return string?
function offer.attempt(c, q, doubt, suits, see)
  local o, outcome, why = offer.open(c, q, suits or doubt and q.suits, see)
  if not o then return outcome, nil, why end
  local s, genuine, doubtful = o.s, o.genuine, nil
  if not genuine then return "unasked", s, "the leader's message did not come" end
  o.genuine = o.own_copy or genuine
  local is_for_doubt = false
  s.watch = function(m)
    if s.step or not offer.is_reply(s, m, q.step) then return end
    if doubtful and q.is_by_value and m.value ~= s.value then return end
    is_for_doubt = doubtful
      and doubtful.kind == "propose"
      and doubtful:has("value")
      and doubtful.value ~= s.value
      and m.value == doubtful.value
    is_for_doubt = is_for_doubt or s:follows_doubt(m, q.step)
    if is_for_doubt or (scene.compare(c, m, s) or m.value == s.value and 0 or -1) >= 0 then s.step = m:copy() end
  end
  function s.has_stepped() return s:shows_step(q.step) end

  if doubt then
    doubtful, why = trial.make(doubt, c, o)
    if not doubtful then return "skipped", s, why end
    s:give_doubtful(doubtful, o.traitor, o[q.made_from or "genuine"], proofs.choose_respects(c, q, o.genuine))
    offer.give_parts(s)
  end
  outcome = trial.observe(s, q, function()
    local remade = not doubt and q.remake and trial.make(q.remake, c, o)
    if remade then s:discard(genuine) end
    s:give(remade or genuine)
    offer.give_parts(s)
  end)
  return is_for_doubt and "early" or outcome, s
end

return offer
