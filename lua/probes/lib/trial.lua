-- How a question is decided. The subject has all but the last piece of a premise, and gets the doubtful message. After a wait it
-- gets a genuine one, the control. A step before the control is "accepted", a step after it "refused".
--
-- Before the first doubtful message of a series comes its twin: the same scene without one, where the control is made as the
-- doubtful messages are. It shows that they arrive and are well-formed, how fast the subject reacts, and that it gets over the wait.
local scene = probe.use "scene"

local trial = {}

local TRIES = 3
local UNFAIR = "the members have changed: the traitor is none, or has a third of the power"
local waits, twins = {}, {} -- by series: seconds; how the subject recovered from the twin

---@class Question
---@field name string
---@field text string
---@field series string questions of one series share their twin
---@field is_last? boolean no other question can follow it in a run
---@field wait? number the first wait, in view timers
---@field doubt? function|true makes the doubtful message; without one the question is its own twin

---@alias Outcome "early"|"prompt"|"slow"|"never"|"unasked"|"skipped"

local LUA_MISTAKES = { "attempt to ", "bad argument " } -- Lua's own errors have no kind, only these words

---Calls a function that makes a message. A key that is not held, or a field that a function computes, is a reason here and no
---error; a mistake of the script stays one.
---@param make function
---@param ... any its arguments
---@return Message? m
---@return any why or the function's second result
function trial.make(make, ...)
  local is_made, m, why = pcall(make, ...)
  if is_made then return m or nil, why end
  if probe.is_mistake(m) then error(m, 0) end
  for _, words in ipairs(LUA_MISTAKES) do
    if m:find(words, 1, true) then error(m, 0) end
  end
  return nil, (m:gsub("^[^\n]-%.lua:%d+: ", ""):gsub("\n.*", ""))
end

---How long the subject is given to react to a doubtful message.
---@param c table
---@param q Question
---@return number seconds
function trial.wait(c, q)
  return waits[q.series] or c.view_timeout * (q.wait or 1 / 16)
end

---Waits, calls `control`, and tells when the subject took its step.
---@param s Scene
---@param q Question
---@param control function gives the subject what it lacks
---@param has_stepped? fun(): boolean whether s.step is set, if not given
---@return Outcome
function trial.observe(s, q, control, has_stepped)
  local c, wait = s.c, trial.wait(s.c, q)
  has_stepped = has_stepped or function() return s.step ~= nil end
  if has_stepped() or c:await(has_stepped, wait) then return "early" end
  local began = c.now
  control()
  if not c:await(has_stepped, c.view_timeout + 4 * wait + 2 * c.pace) then return "never" end
  waits[q.series] = math.max(wait, 3 * (c.now - began))
  return c.now - began > wait and "slow" or "prompt"
end

---The details of an answer. The evidence is the doubtful message, the subject's step, and what else it received about the slot.
---@param s Scene
---@param text? string
---@return table
function trial.details(s, text)
  local evidence = s.doubtful and { "doubtful:", { s.doubtful.m, from = s.doubtful.from, to = s.subject } } or {}
  evidence[#evidence + 1] = s.step
  evidence[#evidence + 1] = #s.given > 0 and "it had received:" or nil
  for i = 1, math.min(#s.given, 28) do
    local m = s.given[i]
    evidence[#evidence + 1] = s.links[m] and { m, from = s.links[m], to = s.subject } or m
  end
  return { replica = s.subject, view = s.view, sequence = s.sequence, text = text, evidence = evidence }
end

-- One scene, from its beginning until the subject has caught up.
local function play(c, q, attempt, doubt)
  local outcome, s, text = attempt(c, q, doubt)
  if not s and outcome == "skipped" then return outcome, { text = text } end
  if not s then return "inconclusive", { text = scene.is_fair(c) and text or UNFAIR } end
  local details = trial.details(s, text)
  s:close()
  if not scene.is_fair(c, s.sequence) then return outcome == "early" and "inconclusive" or "unfair", { text = UNFAIR } end
  if outcome == "early" then return "accepted", details end
  local state = s:recover()
  details.alone = q.is_last or state ~= "recovered" and doubt ~= nil
  if outcome == "skipped" then return outcome, { text = text, alone = details.alone } end
  if outcome == "unasked" then return "inconclusive", details end
  if not doubt and outcome ~= "never" then twins[q.series] = state end
  if state == "stuck" and doubt and not q.restarts and twins[q.series] == "recovered" then
    details.text = ("no step in %.0f s, though it got all that it missed"):format(scene.patience(c) / 2)
    return "stuck", details
  end
  if outcome == "slow" then return outcome, details end
  if outcome == "prompt" or doubt and q.reads_once then return "refused", details end
  details.text = doubt and "the control was not accepted" or "a genuine message was not accepted after the wait"
  return "inconclusive", details
end

local function play_in_time(c, q, attempt, doubt)
  local answer, details
  for _ = 1, TRIES do
    answer, details = play(c, q, attempt, doubt)
    if answer ~= "slow" and answer ~= "unfair" then return answer, details end
    if answer == "slow" and q.doubt and not doubt then return "refused", details end -- a twin only measures
  end
  return "inconclusive", { text = answer == "slow" and "each control took longer than the wait before it" or UNFAIR }
end

---Asks a question, after its twin if this run has had none. With q.reads_once the twin is the only control that must be accepted:
---a replica may read just one proposal in a view.
---@param c table
---@param q Question
---@param attempt fun(c: table, q: Question, doubt?: function): Outcome, Scene?, string? plays the scene up to trial.observe
---@return string answer
---@return table details
function trial.ask(c, q, attempt)
  if q.doubt and not twins[q.series] then
    local answer, details = play_in_time(c, q, attempt, nil)
    if answer == "accepted" then return "skipped", { text = "the step is taken without it" } end
    if answer ~= "refused" then return answer, details end
  end
  return play_in_time(c, q, attempt, q.doubt)
end

return trial
