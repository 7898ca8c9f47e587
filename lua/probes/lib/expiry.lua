-- The scene for doubtful timeout certificates. A view of a chain loses its proposal, and the subject gets none of the
-- timeouts, so only a certificate can take it to the next view.
--
-- With q.carrier = "new_view" the certificate is a message of its own, and the subject is the next leader, which must
-- not propose. With "propose" the traitor is the next leader and its proposal carries the certificate, and the subject
-- must not vote.
local change, offer, proofs = probe.use "change", probe.use "offer", probe.use "proofs"
local scene, trial = probe.use "scene", probe.use "trial"

local expiry = {}

local MISSES_MAX = 3 -- an epoch may end in place of the view

local misses = {} -- by carrier: scenes without a certificate
local absent = {} -- by carrier: no such message has a certificate
local earlier = {} -- by carrier: the genuine message of the scene before

local function open(c, q, traitor)
  return change.open(c, function(s)
    if q.carrier == "propose" then
      s.subject = s.next_leader == traitor and s.leader ~= traitor and s.leader -- a member, even where members change
    else
      s.subject = s.next_leader ~= traitor and s.leader ~= traitor and s.next_leader -- a leader may have no timer
    end
    return s.view >= (q.view_least or 0) and s.subject
  end)
end

-- The traitor's certificate is to hold the subject's own timeout, so that one entry fewer is still too few for it.
local function await_certificate(c, s, q, traitor)
  local counted, spare = { s.subject, traitor }, { [s.subject] = false, [traitor] = false }
  local function is_spare(m)
    if m.kind ~= "view_change" then return m.kind == "new_view" end
    local node = scene.author(m)
    if spare[node] == nil then
      spare[node] = c:is_quorum(counted)
      counted[#counted + 1] = node
    end
    return spare[node]
  end
  s.collectors = {}
  change.provoke(s, nil, function(m)
    if m.kind == "vote" and s:concerns(m) then s.collectors[m.to] = true end
    if m.to == traitor and s:concerns(m) and is_spare(m) then return "hold" end
  end)
  return s:await(function(m) return m.kind == q.carrier and m.from == traitor and proofs.find(c, m, "view_change") end)
end

local function is_step(s, q, m)
  if q.carrier == "propose" then return offer.is_reply(s, m, s.c.rules.phases[1]) and s:concerns(m) end
  return m.kind == "propose" and change.is_opening(s, m)
end

---Plays the scene, as trial.ask needs it.
---@param c table
---@param q Question
---@param doubt? fun(c: table, o: Offer): Message?, string?
---@return Outcome
---@return Scene?
---@return string? why
function expiry.attempt(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  if absent[q.carrier] then return "skipped", nil, absent[q.carrier] end
  local s = open(c, q, traitor)
  if not s then return "unasked", nil, "no view came whose next leader suits the question" end
  s.watch = function(m)
    s.has_timed_out = s.has_timed_out or m.kind == "view_change" and s:concerns(m)
    s.proposer = s.proposer or m.kind == "propose" and s:concerns(m) and scene.author(m)
    if not s.step and is_step(s, q, m) then s.step = m:copy() end
  end
  local genuine = await_certificate(c, s, q, traitor)
  if s.proposer and s.proposer ~= s.next_leader then
    return "again", s, "another replica than expected led the next view"
  end
  misses[q.carrier] = (misses[q.carrier] or 0) + (genuine and 0 or 1)
  local may_come = earlier[q.carrier] or q.carrier == "propose" and misses.propose < MISSES_MAX
  if not genuine and may_come then return "again", s, "the timeout certificate did not come" end
  if not genuine then
    absent[q.carrier] = "after a timeout, no such message came with a certificate whose signers the description names"
    return "skipped", s, absent[q.carrier]
  end
  local o = { s = s, genuine = genuine, traitor = traitor, known = { s.subject }, earlier = earlier[q.carrier] }
  earlier[q.carrier] = genuine
  if doubt then
    local doubtful, why = trial.make(doubt, c, o)
    if not doubtful then return "skipped", s, why end
    s:give_doubtful(doubtful, traitor, genuine, q.differs)
  end
  local outcome = trial.observe(s, q, function()
    s:discard(genuine)
    s:give(not doubt and trial.make(q.remake, c, o) or genuine)
    if doubt then s:give_all(function(m) return m.kind == "new_view" end) end -- it may have hung up on the traitor
  end)
  local has_collected = s.collectors[s.subject] and not s.collectors[traitor]
  if outcome == "never" and q.carrier == "propose" and (has_collected or not s.has_timed_out) then
    return "again", s, "the replica took no part in the view, or its vote did not cross the wire"
  end
  return outcome, s
end

return expiry
