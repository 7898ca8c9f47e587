-- The scene for doubtful votes: the subject has one vote of q.phase too few for q.step, or for its certificate if there
-- is no q.step.
local lists = require "lists"
local ballots, premises, scene = probe.use "ballots", probe.use "premises", probe.use "scene"
local mesh, shape, traffic, trial = probe.use "mesh", probe.use "shape", probe.use "traffic", probe.use "trial"

local tally = {}

-- By series: how it is staged after a twin without a step. "others": the subject's own vote is not counted.
-- "untouched": the same, and the control is not signed anew, which tells whether the signature was at fault.
local stagings = {}
local NEXT_STAGING = { usual = "others", others = "untouched" }
-- the collector sends nothing while a call is open, so the answers that it must not get are dropped
local drops_answers = false
local starts_slowly = false -- a subject took no step right after its restart
local shows_own = {} -- by series: the subject's own vote crossed the wire in the twin

-- Whether a step is for the slot's value, or for that of a doubtful vote: a replica may take the value from the last
-- vote.
local function is_for_slot(s, q, part)
  local other = s.doubtful
    and q.differs
    and q.differs[1] == "value"
    and s.doubtful.m:has("value")
    and s.doubtful.m.value
  return part:has("value") and (part.value == s.value or part.value == other and other ~= NIL)
end

-- Whether a collector's message shows that it has a quorum: a certificate of the phase, or the call for the next one.
local function is_certifying(c, s, q, m)
  for _, part in ipairs(m.statements) do
    if part.kind == "certificate" and is_for_slot(s, q, part) and scene.phase(c, part) == q.phase then return true end
  end
  return q.step and m.kind == "propose" and scene.phase(c, m) == q.step and s:concerns(m)
end

-- The subject's step: its next vote, or a certificate. A decision is read from its log.
local function watch(c, s, q, b)
  s.watch = function(m)
    local is_own = scene.author(m) == s.subject
    if is_own and s:is_vote(m, q.phase) then b.own = b.own or m:copy() end
    if s.step then return end
    local is_next_vote = is_own
      and m.kind == "vote"
      and scene.phase(c, m) == q.step
      and is_for_slot(s, q, m)
      and (scene.compare(c, m, s) or 0) == 0
    if is_next_vote or s:follows_doubt(m, q.step) or b.is_collected and is_certifying(c, s, q, m) then
      s.step = m:copy()
    end
  end
  function s.has_stepped() return s:shows_step(q.step) end
end

-- Whether the proposal counts as the leader's vote, and the line of rules that says so if the description does not.
local function read_leaders_habit(c, q, b)
  if q.phase ~= c.rules.phases[1] then return false end
  if b.is_collected then return c.rules.proposal_votes and traffic.habit(q.phase).has_other_collector end
  local sends_vote = traffic.habit(q.phase).has_leaders_vote or false
  local variant = sends_vote == c.rules.proposal_votes
    and traffic.spell_variant(c, "proposal_votes = " .. tostring(not sends_vote))
  return c.rules.proposal_votes or not sends_vote, variant or nil
end

local function list_counted(s, q, b)
  local staged = stagings[q.series] and b.implied
  return staged or ballots.join(b.implied, { s.subject })
end

local function completes_quorum(c, s, q, b, node)
  return c:is_quorum(ballots.join(list_counted(s, q, b), b.passed, { node }), q.phase, s.height)
end

-- A collector may call the next replica only when it has an answer. So answers pass as they come, until one more would
-- be a quorum.
local function is_passed_on(c, s, q, b, m)
  local author = scene.author(m)
  if not b.passed or author == b.traitor or b.votes[author] then return false end
  if completes_quorum(c, s, q, b, author) then return false end
  b.passed[#b.passed + 1], b.votes[author] = author, m:copy()
  return true
end

-- The subject gets the proposal and the votes of earlier phases. Where the proposal counts as the leader's vote, it
-- also gets a vote that the leader sends beside it, since a program may count either.
local function route(c, s, q, b, m)
  if not s:concerns(m) then return end
  if m.kind == "vote" and not s.subject then
    local is_for_all = c.gossips or traffic.habit(q.phase).is_broadcast
    s.subject = is_for_all and c:leader(s.view + 1) or m.to
  end
  -- Gossip may bring a vote only to replicas that have not decided.
  if m.to ~= s.subject then return c.gossips and m.kind == "vote" and m.phase == q.step and "hold" or nil end
  if m.kind == "propose" and scene.phase(c, m) == c.rules.phases[1] or s:is_part(m) then return "pass" end
  if m.kind ~= "vote" then return end
  local author, rank = scene.author(m), premises.rank(c.rules, q.phase)
  if s:is_vote(m, q.phase) then
    if (b.is_open or author == b.implied[1]) and author ~= b.traitor or is_passed_on(c, s, q, b, m) then
      return "pass"
    end
    return drops_answers and author ~= b.traitor and "drop" or "keep"
  end
  if author == b.traitor then b.other_phase = b.other_phase or m:copy() end
  local is_spared = author == b.traitor and q.needs == "other_phase" and not stagings[q.series]
  return (premises.rank(c.rules, scene.phase(c, m)) or rank) < rank and not is_spared and "pass" or "keep"
end

-- Whether the leader's vote came inside its proposal, or before it.
local function has_early_vote(s, q)
  if lists.any(s.proposal.statements, function(part) return s:is_vote(part, q.phase) end) then return true end
  return lists.any(s.early, function(m) return s:is_vote(m, q.phase) and (not s.subject or m.to == s.subject) end)
end

-- A replica that counts a false vote with an inner signature may build a block that it then refuses itself, and so show
-- no step.
local function is_sealed(c, vote)
  local row = shape.find_row(c, vote.type)
  return row ~= nil and row.signatures[1] ~= nil
end

local function open(c, q, b)
  local leader_votes, variant = read_leaders_habit(c, q, b)
  local s = scene.open(c, function(s)
    if q.needs == "earlier" and not b.earlier then return false end
    s.subject = not b.is_collected and s:choose() or nil
    b.implied = (leader_votes or has_early_vote(s, q)) and { s.leader } or {}
    local may_lead = q.by_leader or not b.implied[1] and not is_sealed(c, traffic.habit(q.phase).sample)
    return (s.subject or b.is_collected)
      and (s.leader == b.traitor and may_lead or s.leader ~= b.traitor and not q.by_leader)
  end, function(m)
    if m.kind == "vote" and scene.author(m) == b.traitor and scene.phase(c, m) == q.phase then b.earlier = m:copy() end
  end)
  if not s then return nil end
  b.proposal, b.votes, b.other_phase, s.variant = s.proposal, {}, nil, variant
  b.passed = b.is_collected and traffic.has_answers and not q.by_heads and {} or nil
  watch(c, s, q, b)
  s:isolate(function(m) return route(c, s, q, b, m) end)
  return s
end

-- Waits for the votes, and chooses those that the subject gets first. Nil: they did not come, or cannot be so divided.
local function divide(c, s, q, b)
  local function is_quorum(nodes) return c:is_quorum(nodes, q.phase, s.height) end
  local others, chosen = {}, nil
  local counted = list_counted(s, q, b)
  local function is_ready()
    local has_all = #b.implied + #others + 2 >= #scene.members(c, s.height) + (q.by_leader and 1 or 0)
    local pivot = q.by_leader and others[#others] or b.traitor
    b.needs_traitor = not is_quorum(ballots.join(counted, others))
    if not b.votes[pivot] or b.needs_traitor and not (has_all and stagings[q.series]) then return false end
    if q.by_heads and not has_all then return false end
    local voters = q.by_heads and ballots.join(others, { pivot })
      or lists.first(others, #others - (q.by_leader and 1 or 0))
    chosen = ballots.fall_short(c, is_quorum, counted, voters, not q.by_heads and pivot or nil)
    b.vote = b.votes[pivot]
    return chosen ~= nil or has_all
  end
  s:await(function(m)
    local author = scene.author(m)
    if not s:is_vote(m, q.phase) or b.votes[author] or author == s.subject or author == b.implied[1] then
      return false
    end
    b.votes[author] = m
    if author ~= b.traitor then others[#others + 1] = author end
    return is_ready()
  end)
  return chosen
end

-- As divide, where the subject has got the answers that came first.
local function await_last_answer(c, s, q, b)
  b.vote = s:await(function(m) return s:is_vote(m, q.phase) and scene.author(m) == b.traitor end)
  local function is_short_by_one() return completes_quorum(c, s, q, b, b.traitor) end
  b.needs_traitor = true -- the collector may have given up the other calls by the time of the control
  return b.vote and c:await(is_short_by_one, c.view_timeout) and b.passed or nil
end

-- Completes the ballot, once the subject has the chosen votes.
local function complete(c, s, q, b, chosen)
  local has = lists.set(ballots.join(chosen, { s.subject, b.traitor, b.implied[1] }))
  for _, node in ipairs(scene.members(c, s.height)) do
    b.absent = not has[node] and node or b.absent
  end
  b.subject, b.counted = s.subject, b.votes[chosen[1]]
  c:await(function() return b.own ~= nil or b.is_collected end, c.view_timeout / 4)
  if q.needs == "other_phase" then c:await(function() return b.other_phase end, c.view_timeout / 8) end
  if stagings[q.series] then b.own = nil end -- sent back, it would rightly count
end

-- The subject gets everything again. It must take the slot up as it was, which a replica need not do. One that did not
-- may have been starting still: the next try waits until it repeats its own vote.
local function repeat_after_restart(c, s, q, b)
  local given = table.move(s.given, 1, #s.given, 1, {})
  c:await(trial.wait(c, q))
  if not s:restart(b.vote.from) then return false end
  b.own = nil
  mesh.await_peers(c, s.subject)
  if starts_slowly then c:await(function() return b.own end, scene.patience(c) / 2) end
  c:await(trial.wait(c, q))
  for _, m in ipairs(given) do
    if s:is_vote(m, q.phase) then
      s:give_doubtful(m, m.from, m, { "moment" })
    else
      s:give(m)
    end
  end
  return true
end

-- The replicas that may be the traitor. Of those that answer a collector's calls, the best is the one that completes
-- its quorum.
local function list_candidates(c, q, b, habit)
  if q.by_leader then return { scene.foresee_leader(c, 0) } end
  local candidates, voters = {}, { habit.collector }
  local order = #habit.voters > #habit.order and habit.voters or habit.order -- one of them is of a whole slot
  for _, node in ipairs(b.is_collected and traffic.has_answers and order or {}) do
    voters[#voters + 1] = node
    candidates[#candidates + 1] = c:is_quorum(voters, q.phase) and node or nil
  end
  for _, node in ipairs(c:backups()) do
    candidates[#candidates + 1] = not (q.step and b.is_collected and node == habit.collector) and node or nil
  end
  return candidates
end

-- Chooses the traitor and a slot, in which the subject has one vote too few. Returns the scene, and an outcome with its
-- reason if the question cannot be asked.
local function stage(c, q, b)
  scene.study(c, function() return traffic.habit(q.phase) end)
  local habit, s = traffic.habit(q.phase), nil
  if not habit and (not scene.has_seen_slot(c) or traffic.lacks_votes()) then
    return nil, "unasked", "no slot came that suits the question"
  end
  if not habit then
    return nil, "unasked", { reason = "description", hopeless = true, text = "no message is read as a " .. q.phase }
  end
  if habit.is_broadcast and not q.step then q.step = premises.step_after(c.rules, q.phase) end
  b.is_collected = not q.step or not habit.is_broadcast and not c.gossips
  if b.is_collected and (q.restarts or q.by_leader) then return nil, "skipped", "the votes go to a collector" end
  b.traitor = scene.betray(c, list_candidates(c, q, b, habit))
  if not b.traitor then return nil, "skipped", "no replica in this role may be a traitor" end
  for _ = 1, c.n do
    s = open(c, q, b)
    if not s then return nil, "unasked", "no slot came that suits the question" end
    c:await(function() return s.subject ~= nil end, c.view_timeout)
    if s.subject and s.subject ~= b.traitor then break end
    s:close() -- the traitor collects these votes
    s = nil
  end
  if not s then return nil, "unasked", "no correct replica was sent votes" end

  local chosen = (b.passed and await_last_answer or divide)(c, s, q, b)
  if not chosen and b.vote and not stagings[q.series] then
    return s, "skipped", "the traitor's vote cannot be the one that is missing"
  end
  if not chosen then
    return s, "unasked", ("too few replicas sent a %s while the probe held the others back"):format(q.phase)
  end
  local are_most = 3 * (#chosen + 1) > 2 * #scene.members(c, s.height)
  if q.by_heads and not are_most then
    return s, "skipped", "counting these replicas gives the same as adding their powers"
  end
  for _, node in ipairs(b.passed and {} or chosen) do
    s:give(b.votes[node])
  end
  complete(c, s, q, b, chosen)
  return s
end

local function give_control(s, q, b, doubt)
  if not doubt and not q.by_leader and not q.by_heads then
    local remade = stagings[q.series] ~= "untouched" and trial.make(b.vote.sign, b.vote, b.traitor)
    if remade then s:discard(b.vote) end
    return s:give(remade or b.vote, b.traitor)
  end
  -- a replica may give up the view of a leader that has lied
  b.is_open, s.reads_once = true, b.needs_traitor or q.by_leader
  s.must_step = is_sealed(s.c, b.vote) and not b.needs_traitor and not q.restarts and s.leader ~= b.traitor
  s:give_all(
    function(m) return s:is_vote(m, q.phase) and (b.needs_traitor and not b.passed or scene.author(m) ~= b.traitor) end
  )
end

-- A twin without a step is staged in the next way. Its outcome then tells what the program needs.
local function judge_twin(s, q, b, outcome)
  local staging = stagings[q.series]
  if outcome == "never" and b.passed and not drops_answers then
    drops_answers = true
    return "again", s, "the collector did not react while a call was open"
  end
  if outcome == "never" and NEXT_STAGING[staging or "usual"] and not q.by_leader and not q.by_heads then
    stagings[q.series] = NEXT_STAGING[staging or "usual"]
    return "again",
      s,
      {
        reason = "description",
        text = "the replica needs more for this protocol step than the quorum of the protocol file",
      }
  end
  if staging and (outcome == "early" or staging == "untouched" and outcome ~= "never") then
    stagings[q.series] = nil
    return "unasked",
      s,
      {
        reason = "description",
        gap = "sign",
        hopeless = true,
        text = "a vote that turncoat signs anew does not count: check `sign` in the protocol file, and the keys",
      }
  end
  return outcome, s
end

---Plays the scene, as trial.ask needs it.
---@param c table
---@param q Question
---@param doubt? fun(c: table, b: Ballot): Message?, any
---@return Outcome
---@return Scene?
---@return string|table|nil why
function tally.attempt(c, q, doubt)
  local b = {}
  local s, outcome, why = stage(c, q, b)
  if outcome then return outcome, s, why end
  if not doubt then shows_own[q.series] = b.own ~= nil end
  if doubt and shows_own[q.series] and not b.own then
    return "again", s, "the subject did not cast its own vote in time"
  end

  if doubt and q.restarts then
    if not repeat_after_restart(c, s, q, b) then
      return "unasked", s, { reason = "replica", text = "no connection after the restart" }
    end
  elseif doubt then
    why = ballots.give_doubtful(s, q, b, doubt)
    if why then return "skipped", s, why end
  end
  s.is_urgent = b.is_collected and not doubt and not stagings[q.series]
  outcome = trial.observe(s, q, function() give_control(s, q, b, doubt) end)
  if outcome == "early" then s.variant = nil end -- no variant allows that
  if not doubt then return judge_twin(s, q, b, outcome) end
  if not q.restarts or outcome ~= "never" then return outcome, s, outcome == "early" and b.remark or nil end
  starts_slowly = not starts_slowly and c:await(function() return b.own end, scene.patience(c) / 4) ~= nil
  return starts_slowly and "again" or "skipped", s, "it does not resume a slot after a restart"
end

return tally
