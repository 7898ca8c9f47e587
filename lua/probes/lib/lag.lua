-- The scene for doubtful proofs of a decision: the subject misses a slot, and the traitor sends it a message to catch
-- up with.
local scene, states, trial = probe.use "scene", require "experiment.states", probe.use "trial"

local lag = {}

lag.MISSED = 4 -- decisions that the subject misses; users' probes read it too

---The transfer as the traitor would send it.
---@param m Message
---@param traitor integer
---@param value? string in place of its own
---@return Message? m
---@return string? why
function lag.as_traitors(m, traitor, value)
  local changed = value and m:with { value = value } or m
  if value and changed.value ~= value then return nil, "no field of the message holds its value" end
  return (changed:with { signer = traitor } or changed):sign(traitor)
end

---The highest sequence number that a replica has decided, at least that of the scene.
---@param c table
---@param s Scene
---@return integer
function lag.find_front(c, s) return math.max(s.sequence, states.find_front(c)) end

---For scene.open: any slot with a subject will do.
---@param s Scene
---@return integer? subject
function lag.choose_subject(s)
  s.subject = s:choose()
  return s.subject
end

---Isolates the subject, which misses some slots for good, and waits until the others have decided these or the inbox
---has a message.
---@param c table
---@param s Scene
---@param route fun(m: Message): Route for the subject's messages that are not lost
---@return integer sequence the highest that is decided
function lag.fall_behind(c, s, route)
  local state = states.make(c, s, { plans = {}, lagging = s.subject, missed = math.maxinteger })
  s.needs_slots = true
  s:isolate(function(m)
    if m.to ~= s.subject or m.kind == "request" then return end
    return not s:concerns(m) and state:loses(m) and "drop" or route(m)
  end)
  c:await(function() return s.inbox[1] or lag.find_front(c, s) >= s.sequence + lag.MISSED end, scene.patience(c))
  local front = lag.find_front(c, s)
  state.missed = front - s.sequence + 1
  return front
end

-- A replica may read a transfer only as the answer to its request. The traitor's answer then waits on hold, so that its
-- stream stays open for the doubtful one, and the answers of the others are lost.
local reads_answers_only = false
-- A message may name its sender in a field that the description lacks, as a signed certificate does. The traitor can
-- then send only its own.
local needs_own = false
local lacks_proofs -- why such questions cannot be asked, once a scene has shown it

-- The places of the certificates that could prove the scene's slot: its own, and those of later slots.
local function find_proofs(s, q, m)
  local places = {}
  for which, found in ipairs(m.kind == q.carrier and m:certificates() or {}) do
    if found.phase == q.of and (found.sequence or -1) >= s.sequence and #found.signers > 0 then
      places[#places + 1] = which
    end
  end
  return places
end

local function route_answer(c, s, q, m)
  if s.is_open then return "pass" end
  local is_first = m:certificates()[find_proofs(s, q, m)[1]].sequence == s.sequence
  if not c:is_traitor(m.from) or not is_first or s.inbox[1] then return "drop" end
  s:overhear(m)
  return "hold"
end

-- The subject misses the scene's slot, and this returns a transfer that proves it. Later slots reach the subject only
-- if it does not ask without them.
local function await_proof(c, s, q)
  function s.concerns(_, m) return #find_proofs(s, q, m) > 0 end
  lag.fall_behind(c, s, function(m)
    if m.kind == "other" then return end
    if reads_answers_only and s:concerns(m) then return route_answer(c, s, q, m) end
    if needs_own and s:concerns(m) and not c:is_traitor(m.from) then return "drop" end
    if m.kind == "sync" or m.kind == q.carrier then return s:concerns(m) and "keep" or nil end
    if (m.kind ~= "vote" and m.kind ~= "propose") or not m:has("sequence") then return "keep" end
    return s.inbox[1] and m.sequence >= s.sequence and "drop" or "pass"
  end)
  return s:await(function() return true end)
end

local function change_proofs(c, s, q, m, doubt)
  local why
  for _, which in ipairs(find_proofs(s, q, m)) do
    m, why = doubt(c, { s = s, genuine = m, traitor = c.traitors[1] }, which)
    if not m then return nil, why end
  end
  return m
end

---Plays the scene, as trial.ask needs it. The message is of the kind q.carrier, and has votes of the phase q.of.
---@param c table
---@param q Question
---@param doubt? fun(c: table, o: Offer, which: integer): Message?, string? changes one certificate
---@return Outcome
---@return Scene?
---@return string|table|nil why
function lag.attempt(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor or lacks_proofs then
    return "skipped", nil, lacks_proofs or "no replica in this role may be a traitor"
  end
  local s = scene.open(c, lag.choose_subject)
  if not s then return "unasked", nil, "no slot came that suits the question" end
  local genuine = await_proof(c, s, q)
  if not genuine then
    lacks_proofs = ("%s the lagging replica a certificate of %s votes for a sequence number that it had missed"):format(
      needs_own and "the traitor did not send" or "no peer sent",
      q.of
    )
    return "skipped", s, lacks_proofs
  end
  local own, why = genuine, nil -- any replica may pass on a bare certificate
  if q.carrier == "sync" or genuine:spoil() then
    own, why = trial.make(lag.as_traitors, genuine, traitor)
  end
  local m = own
  if own and doubt then
    m, why = trial.make(change_proofs, c, s, q, own, doubt)
  end
  if not m then return "skipped", s, why end

  function s.has_stepped() return s:shows_step "decide" end
  if doubt then s:give_doubtful(m, traitor, genuine, q.differs) end
  local control = not doubt and q.remake and trial.make(change_proofs, c, s, q, own, q.remake) or own
  local outcome = trial.observe(s, q, function()
    s.is_open = doubt ~= nil
    if not (reads_answers_only and doubt) then s:give(control, traitor) end
  end)
  if reads_answers_only then s:discard(genuine) end
  s.has_stepped() -- for the evidence
  if doubt or outcome ~= "never" then return outcome, s end
  if genuine:has("path") and not reads_answers_only then
    reads_answers_only = true
    return "again", s, "it ignored a sync that it had not asked for"
  end
  if genuine.from ~= traitor and not needs_own then
    needs_own = true
    return "again", s, "it ignored another replica's message that the traitor passed on"
  end
  lacks_proofs = "the replica ignored even a valid catch-up message from the traitor"
  return "skipped", s, lacks_proofs
end

return lag
