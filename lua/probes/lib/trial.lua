-- How a question is decided. The subject has all but the last piece of a premise, and gets the doubtful message. After
-- a wait it gets a genuine one, the control. A step before the control is "accepted", a step after it "refused".
--
-- Before the first doubtful message of a series comes its twin: the same scene without one, where the control is made
-- as the doubtful messages are. It shows that they arrive and are well-formed, how fast the subject reacts, and that it
-- gets over the wait.
--
-- If the twin gets no step, it is played again without counting the replica's own vote. At a collector that calls
-- the other replicas for their votes, it is first played again with the other answers dropped.
--
-- The first wait before the control is a sixteenth of view_timeout, or half of view_timeout for new views. Later
-- waits are three times what a control took, and at least that sixteenth. If a control is slower than the wait, the
-- question is repeated.
--
-- A replica is stuck if it recovered after the twin, but now does not decide, vote, propose or ask for a view while
-- the other replicas continue. That must last for half of the recovery bound, and at least 5 s. Where votes have an
-- inner signature, it is also stuck if the votes of a quorum of correct replicas no longer lead to its step.
local experiment, scene, traffic = probe.use "experiment", probe.use "scene", probe.use "traffic"

local trial = {}

local TRIES = 4
local WAIT = 1 / 16 -- view timers: the least wait before a control
local GIVEN_SHOWN = 28 -- messages in the evidence, which has room for 32 lines
local UNFAIR =
  { reason = "turncoat", text = "the members have changed: the traitor is none, or has a third of the power" }
local BLOCKED = {
  reason = "description",
  hopeless = true,
  variant = false,
  text = "the cluster halted once the probe had withheld calls. If replicas wait for an answer without a "
    .. "deadline, give the link `dropped`, as in http { dropped = 200 }",
}
local waits, twins = {}, {} -- by series: seconds; how the subject recovered from the twin

---@class Question
---@field name string
---@field text string
---@field series string questions of one series share their twin
---@field is_last? boolean no other question can follow it in a run
---@field wait? number the first wait, in view timers
---@field differs? Respect[] in what the doubtful message differs from the genuine one
---@field of? string what its certificate is made of: a phase, or "view_change"
---@field is_short? boolean that certificate has one signer too few
---@field doubt? function|true makes the doubtful message; without one the question is its own twin

---@alias Outcome "early"|"prompt"|"slow"|"never"|"unasked"|"skipped"|"again" again: the next try is staged otherwise

trial.make = require("experiment.messages").try

---How long the subject is given to react to a doubtful message.
---@param c table
---@param q Question
---@return number seconds
function trial.wait(c, q) return waits[q.series] or c.view_timeout * (q.wait or WAIT) end

---Waits, calls `control`, and tells when the subject took its step.
---@param s Scene
---@param q Question
---@param control function gives the subject what it lacks
---@param has_stepped? fun(): boolean s.has_stepped, or whether s.step is set, if not given
---@return Outcome
function trial.observe(s, q, control, has_stepped)
  local c, wait = s.c, trial.wait(s.c, q)
  has_stepped = has_stepped or s.has_stepped or function() return s.step ~= nil end
  if experiment.wait(c, has_stepped, wait, s.subject) then return "early" end
  local arrives = c.now + c.latency
  control()
  if not c:await(has_stepped, (s.is_urgent and 1 / 3 or 1) * c.view_timeout + 4 * wait + 2 * c.pace) then
    return "never"
  end
  experiment.note_able()
  waits[q.series] = math.max(waits[q.series] or WAIT * c.view_timeout, 3 * (c.now - arrives))
  return c.now - arrives > wait and "slow" or "prompt"
end

---The subject's step as an item of evidence.
---@param step? Message|string
---@return table|string|nil
function trial.label_step(step) return type(step) == "userdata" and { step, label = "then sent" } or step end

-- What the subject received about the slot, its restart, the doubtful message and its step, in the order in which they
-- happened.
local function list_evidence(s)
  local list, has_own = {}, false
  for i = 0, #s.given do
    local m = i <= GIVEN_SHOWN and s.given[i]
    if m then
      local is_own = m.kind == "vote" and not s.links[m] and scene.author(m) == s.subject
      list[#list + 1] = { m, from = s.links[m], to = s.subject, label = is_own and "sent" or "received" }
      has_own = has_own or is_own
    end
    if s.restarted and s.restarted.after == i then
      list[#list + 1] = not has_own and s.restarted.vote and { s.restarted.vote, label = "sent" } or nil
      list[#list + 1] = ("turncoat killed and restarted replica %d"):format(s.subject)
    end
    if s.doubtful and s.doubtful.after == i then
      list[#list + 1] = { s.doubtful.m, from = s.doubtful.from, to = s.subject, label = "invalid message" }
    end
  end
  list[#list + 1] = trial.label_step(s.step)
  return list
end

-- The same for the note of the answer. Replays compare that note, so this form must not change.
local function list_noted(s)
  local list = s.doubtful and { "doubtful:", { s.doubtful.m, from = s.doubtful.from, to = s.subject } } or {}
  list[#list + 1] = s.step
  list[#list + 1] = #s.given > 0 and "it had received:" or nil
  for i = 1, math.min(#s.given, GIVEN_SHOWN) do
    list[#list + 1] = { s.given[i], from = s.links[s.given[i]], to = s.subject }
  end
  return list
end

---The details of an answer.
---@param s Scene
---@param text? string
---@return table
function trial.details(s, text)
  return {
    replica = s.subject,
    view = s.view,
    sequence = s.sequence,
    text = text,
    variant = s.variant,
    evidence = list_evidence(s),
    noted = list_noted(s),
  }
end

---The details of an open question.
---@param c table
---@param why string|table what did not happen, or the details themselves
---@param details? table to which they are added
---@return table
function trial.explain(c, why, details)
  details = details or {}
  for key, value in pairs(type(why) == "table" and why or traffic.explain(c, why)) do
    details[key] = value
  end
  return details
end

-- Why the subject did not take its step after the control either.
local function explain_silence(c, q, s, doubt)
  if q.step == "decide" and not traffic.has_decisions(c) then
    return {
      reason = "description",
      gap = "decided",
      hopeless = true,
      text = "no decision is read: check `decided` in the protocol file",
    }
  end
  if not doubt and traffic.last_activity(s.subject) <= s.closed_at then
    return { reason = "turncoat", text = "the replica took no further part once the probe had withheld its messages" }
  end
  if doubt or s.doubtful then
    return { reason = "replica", text = "after the invalid message, it did not act on a valid message either" }
  end
  return {
    reason = "description",
    text = "the replica needs more for this protocol step than the rules say, or than turncoat can sign",
  }
end

-- Whether the scene may affect the next slot: by a message that is meant for it, or by links that are yet to return.
local function has_left_trace(c, q, s, outcome)
  local respect = s.doubtful and q.differs and q.differs[1]
  if respect == "sequence" or respect == "view" or s.restarted or c.tracks_peers then return true end
  return outcome ~= "prompt" and outcome ~= "skipped"
end

-- The answer of a scene that was played to its end and closed.
local function judge(c, q, s, outcome, doubt, details)
  local count = traffic.count
  local state = s:recover()
  details.alone = q.is_last or s.is_last or state ~= "recovered" and (doubt or q.make) ~= nil
  traffic.is_calm = state == "recovered" and not has_left_trace(c, q, s, outcome)
  if outcome == "skipped" then
    return outcome, { text = s.why, alone = details.alone, has_recovered = state == "recovered" }
  end
  local has_halted = state ~= "recovered" and traffic.count <= count + 1
  if has_halted and traffic.has_calls and not doubt and (outcome == "unasked" or outcome == "never") then
    return "inconclusive", trial.explain(c, BLOCKED, details)
  end
  if outcome == "unasked" then return "inconclusive", trial.explain(c, s.why, details) end
  if outcome == "again" and q.restarts and state ~= "recovered" then
    return "skipped", { text = s.why, alone = true }
  end
  if outcome == "again" then return not has_halted and outcome or "inconclusive", trial.explain(c, s.why, details) end
  if not doubt and outcome ~= "never" then twins[q.series] = state end
  if state == "stuck" and doubt and not q.restarts and twins[q.series] == "recovered" then
    details.text = ("no reaction in %.0f s, though it got all that it missed"):format(scene.patience(c) / 2)
    return "stuck", details
  end
  if outcome == "never" and doubt and s.must_step and not s.loss then
    details.text, details.alone =
      "after the invalid message, a quorum of valid votes no longer led to its reaction", true
    return "stuck", details
  end
  if outcome == "slow" then return outcome, details end
  -- Where the control may come too late, the twin has shown that a subject acts at this point, and this one goes on
  -- working.
  local is_spent = doubt and (q.reads_once or s.reads_once) and state ~= "stuck"
  if is_spent or outcome == "prompt" then
    experiment.note_able()
    return "refused", details
  end
  return "inconclusive", trial.explain(c, s.loss or s.why or explain_silence(c, q, s, doubt), details)
end

-- One scene, from its beginning until the subject has caught up.
local function play(c, q, attempt, doubt)
  local outcome, s, why = attempt(c, q, doubt)
  if not s and outcome == "skipped" then return outcome, { text = why } end
  if not s then return "inconclusive", trial.explain(c, scene.is_fair(c) and why or UNFAIR) end
  local details = trial.details(s, type(why) == "string" and why or nil)
  s.why, s.loss, s.closed_at = why, experiment.find_loss(s.subject), c.now
  s:close()
  if not scene.is_fair(c, s.height) then
    return outcome == "early" and "inconclusive" or "again", trial.explain(c, UNFAIR)
  end
  if outcome == "early" and not doubt and s.has_unknown and not scene.is_strict then
    scene.is_strict = true
    outcome, s.why =
      "again", { reason = "description", text = "the reaction may be due to a message that `says` lists as `other`" }
  end
  if outcome == "early" then return "accepted", details end
  return judge(c, q, s, outcome, doubt, details)
end

local function play_in_time(c, q, attempt, doubt)
  local answer, details, is_transient
  for _ = 1, TRIES do
    experiment.begin(c, q)
    answer, details, is_transient = experiment.conclude(play(c, q, attempt, doubt))
    if answer == "slow" and q.doubt and not doubt then return "refused", details end -- a twin only measures
    if answer ~= "slow" and answer ~= "again" and not (is_transient and not details.alone) then
      return answer, details
    end
  end
  if answer == "slow" then
    details.text, details.reason = "it reacted too slowly to tell which message it acted on", "turncoat"
  end
  return "inconclusive", details
end

---Asks a question, after its twin if this run has had none. With q.reads_once the twin is the only control that must be
---accepted: a replica may read just one proposal in a view.
---@param c table
---@param q Question
---@param attempt fun(c: table, q: Question, doubt?: function): Outcome, Scene?, string|table|nil plays the scene up to
---trial.observe; the last result says why it was skipped or failed, as for trial.explain
---@return string answer
---@return table details
function trial.ask(c, q, attempt)
  if q.doubt and not twins[q.series] then
    local answer, details = play_in_time(c, q, attempt, nil)
    if answer == "accepted" then return "skipped", { text = "the replica reacts without it" } end
    if answer ~= "refused" then return answer, details end
  end
  return play_in_time(c, q, attempt, q.doubt)
end

return trial
