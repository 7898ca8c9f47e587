-- How a question to a DAG is decided. In a fresh round the subject has one unit too few for a quorum, its own among
-- them, and nothing of later rounds. It gets the traitor's doubtful unit, and after a wait those of correct replicas,
-- the control. Its own unit of the next round is the step: before the control "accepted", after it "refused".
--
-- Before each question comes its twin, in which the traitor's genuine unit is made anew as the doubtful one is. It
-- shows that such a unit is well-formed and still counts, which it would not once the traitor is known to fork; and how
-- long the subject pauses between units.
local experiment, parents, scene, trial =
  probe.use "experiment", probe.use "parents", probe.use "scene", probe.use "trial"

local layer = {}

local TRIES = 6 -- rounds in which a question looks for a unit that suits it
local NO_QUORUM = {
  reason = "description",
  text = "the traitor's unit, signed anew, did not complete a quorum: check `sign` and `quorum`",
}

---@class Layer
---@field round integer
---@field subject integer
---@field traitor integer
---@field unit Message the traitor's genuine unit
---@field units table<integer, Message> the units of the round that wait for the subject, by creator
---@field helpers integer[] the other correct replicas; the subject has the units of the first `quorum - 2`
---@field seen Seen
---@field form? Form
---@field parents? Parent[] of the genuine unit
---@field step? Message

local seen, front, top = { at = {}, of = {} }, {}, -1 -- `front`: the highest round of each creator

local function has_unit_from(m, round)
  for _, part in ipairs(m.statements) do
    if part.kind == "propose" and part:has("sequence") and part.sequence >= round then return true end
  end
  return false
end

-- Follows the units. With a layer, the subject receives none of its round or a later one.
local function listen(c, s)
  c:intercept(function(_, m)
    if m.from >= c.n or m.to >= c.n or not m.decoded then return end
    local is_own_unit = parents.is_unit(m)
    parents.note(seen, m)
    if is_own_unit then
      front[m.from], top = math.max(front[m.from] or 0, m.sequence), math.max(top, m.sequence)
    end
    if not s then return end
    if is_own_unit and m.from == s.subject and m.sequence > s.round then s.step = s.step or m:copy() end
    if m.to ~= s.subject or not has_unit_from(m, s.round) then return end
    if is_own_unit and m.sequence == s.round then s.units[m.from] = s.units[m.from] or m:copy() end
    return hold("probe", "it waits for the end of the question")
  end)
end

-- Delivers what has waited, and returns whether the subject makes units of new rounds again.
local function close(c, s)
  local goal = top + 2
  listen(c)
  c:release()
  return c:await(function() return (front[s.subject] or 0) >= goal end, scene.patience(c))
end

-- Waits until the subject has sent its unit of a fresh round, and all others of that round wait for it.
local function open(c)
  local traitor = scene.betray(c, c.replicas)
  local s = {
    traitor = traitor,
    subject = (traitor + c.n - 1) % c.n,
    units = {},
    helpers = {},
    seen = seen,
    form = parents.form(c),
  }
  for _, node in ipairs(c.replicas) do
    s.helpers[#s.helpers + 1] = node ~= traitor and node ~= s.subject and node or nil
  end
  listen(c)
  if not c:await(function() return top >= 0 end, scene.patience(c)) then return nil end
  s.round = top + 3 -- the two rounds before it are seen whole
  listen(c, s)
  local function is_ready()
    for _, node in ipairs(c.replicas) do
      if node ~= s.subject and not s.units[node] then return false end
    end
    return (front[s.subject] or 0) >= s.round
  end
  if not c:await(is_ready, scene.patience(c)) then return nil, close(c, s) end
  s.unit = s.units[traitor]
  s.parents = s.form and s.form.read(s.unit, seen)
  return s
end

local function open_suitable(c, q)
  for _ = 1, TRIES do
    local s = open(c)
    if not s then return nil, "again", "not every replica sent a unit of the round" end
    if not q.suits or q.suits(c, s) then return s end
    close(c, s)
  end
  return nil, "skipped", "the parents of the traitor's units were not seen"
end

local function give(c, s, first, last)
  for i = first, last do
    c:send(s.units[s.helpers[i]])
  end
end

local function await_step(c, s, seconds)
  return c:await(function() return s.step ~= nil end, seconds)
end

-- Returns the seconds until the step, or nil with an answer and its reason.
local function play_twin(c, q)
  local s, answer, why = open_suitable(c, q)
  if not s then return nil, answer, why end
  local m, why_not = trial.make(
    function() return (q.suits and s.form.write(s.unit, s.parents) or s.unit):sign(s.traitor) end
  )
  if not m or m.value ~= s.unit.value then
    close(c, s)
    return nil, "skipped", why_not or "the traitor's unit has another digest when it is made anew"
  end
  local began = c.now
  give(c, s, 1, c.quorum - 2)
  c:send(m, { from = s.traitor, to = s.subject })
  local seconds = await_step(c, s, c.view_timeout + 4 * c.pace) and c.now - began
  if not close(c, s) or not seconds then return nil, "again", NO_QUORUM end
  return seconds
end

local function play(c, q, s, wait)
  local doubtful, why = trial.make(q.doubt, c, s)
  if not doubtful then
    close(c, s)
    return "skipped", why
  end
  local given, evidence, noted = c.quorum - 2 - (q.spares or 0), {}, { doubtful[1] and "doubtful:" }
  give(c, s, 1, given)
  for i, m in ipairs(doubtful) do
    local doubt = {
      m = m,
      genuine = s.unit,
      differs = q.differs,
      from = s.traitor,
      to = s.subject,
      has_stepped = function() return s.step end,
    }
    if i == #doubtful then
      experiment.send(c, doubt)
    else
      c:send(m, doubt)
    end -- those before the last are genuine
    evidence[#evidence + 1] =
      { m, from = s.traitor, to = s.subject, label = i == #doubtful and "invalid message" or "received" }
    noted[#noted + 1] = { m, from = s.traitor, to = s.subject }
  end
  local details = { replica = s.subject, sequence = s.round, evidence = evidence, noted = noted }
  local is_early = experiment.wait(c, function() return s.step ~= nil end, wait, s.subject)
  if not is_early then give(c, s, given + 1, #s.helpers) end
  local began = c.now
  local delay = await_step(c, s, c.view_timeout + 4 * wait) and c.now - began
  evidence[#evidence + 1], noted[#noted + 1] = trial.label_step(s.step), s.step
  if is_early then
    listen(c)
    return "accepted", details
  end
  local goal = top + 2
  details.alone = not close(c, s)
  if delay and delay <= wait then
    experiment.note_able()
    return "refused", details
  end
  if details.alone and not s.step and top >= goal then
    details.text = ("no unit in %.0f s, though it got all that it missed"):format(scene.patience(c))
    return "stuck", details
  end
  details.text = delay and "it reacted too slowly to tell which unit it acted on"
    or "it did not act on the valid units either"
  details.reason = delay and "turncoat" or "replica"
  return "inconclusive", details
end

---Asks a question. q.doubt(c, s) returns a list of doubtful messages, or nil and why; q.suits(c, s) says whether the
---traitor's unit will do, and that its parents are changed; q.spares is the number of correct units that the doubtful
---ones replace, beyond one; q.differs says how the last of them differs from the traitor's unit.
---@param c table
---@param q table
---@return string answer
---@return table|string details
function layer.ask(c, q)
  for _, node in ipairs(c.replicas) do
    if c:power(node) ~= 1 then return "skipped", "the replicas have different weights" end
  end
  if c.f == 0 or c.quorum >= c.n then return "skipped", "the cluster tolerates no traitor" end
  if q.suits and not parents.form(c) then return "skipped", "the word `parents` is no path to a list of digests" end
  experiment.begin(c, q)
  local seconds, answer, why = play_twin(c, q)
  if not seconds then return answer, why end
  local s
  s, answer, why = open_suitable(c, q)
  if not s then return answer, why end
  experiment.forget_losses(c)
  return experiment.conclude(play(c, q, s, math.max(3 * seconds, 2 * c.pace, c.view_timeout / 16)))
end

return layer
