-- Which votes does a replica count? It gets one vote fewer than a quorum, and then a doubtful one.
local ballots, premises, scene, trial = probe.use "ballots", probe.use "premises", probe.use "scene", probe.use "trial"

local function list_series(c, list, phase, step)
  local rules, series = c.rules, step or "certify-" .. phase
  local function add(name, text, q)
    if phase:match("^[aeiou]") then text = text:gsub("a %%s", "an %%s") end
    q.name, q.text, q.phase, q.step, q.limit = series .. "-" .. name, text:format(phase), phase, step, 300
    q.series = q.by_heads and q.name or series
    q.unless = name ~= "too-few" and series .. "-too-few" or nil
    list[#list + 1] = q
  end
  add("too-few", (step or "a certificate") .. " with one %s too few", {})
  for _, doubt in ipairs(ballots.doubts) do
    if (#rules.phases > 1 or doubt.needs ~= "other_phase") and (rules.rounds or not doubt.rounds) then
      -- Where blocks carry evidence, a traitor that is caught loses its vote.
      add(doubt.name, doubt.text, { doubt = doubt.make, needs = doubt.needs, is_last = doubt.conflicts and rules.rounds })
    end
  end
  if rules.rounds then add("by-heads", "%ss of most replicas, with too little power", { by_heads = true }) end
  -- A collector that restarts has lost its view along with the votes.
  if step then add("restart", "the same %s before and after a restart", { doubt = true, restarts = true }) end
  if rules.proposal_votes and phase == rules.phases[1] then
    add("leader", "the leader's %s beside its proposal", { group = "leader", doubt = function(_, b) return b.vote:sign(b.traitor) end })
  end
end

local function list_questions(c)
  local list = {}
  for _, phase in ipairs(c.rules.phases) do
    local step = premises.step_after(c.rules, phase)
    if c.rules.blocks and (step or premises.find(c.rules[c.rules.phases[1]], "carried", phase)) then
      list_series(c, list, phase, nil) -- votes go to a collector, whose step is the certificate
    elseif step then
      list_series(c, list, phase, step)
    end
  end
  return list
end

-- The subject's step: its next vote, or a certificate. A decision is read from its log.
local function watch(c, s, q, b)
  s.watch = function(m)
    if scene.author(m) == s.subject and s:is_vote(m, q.phase) then b.own = b.own or m:copy() end
    if s.step then return end
    if q.step then
      if scene.author(m) == s.subject and s:is_vote(m, q.step) then s.step = m:copy() end
      return
    end
    for _, part in ipairs(m.statements) do
      if part.kind == "certificate" and part:has("value") and part.value == s.value and scene.phase(c, part) == q.phase then
        s.step = m:copy()
      end
    end
  end
  return function()
    if not s.step and q.step == "decide" and (c:decided(s.subject) or -1) >= s.sequence then
      s.step = ("replica %d decided sequence %d"):format(s.subject, s.sequence)
    end
    return s.step ~= nil
  end
end

-- Opens a slot in which the subject gets the proposal and the votes of earlier phases, but none of the traitor's.
local function open(c, q, b)
  local rank = premises.rank(c.rules, q.phase)
  local leader_votes = c.rules.proposal_votes and rank == 1
  local s = scene.open(c, function(s)
    if q.group == "leader" and s.leader ~= b.traitor or leader_votes and not q.group and s.leader == b.traitor then return false end
    if q.needs == "earlier" and not b.earlier then return false end
    s.subject = q.step and s:choose()
    return s.subject or not q.step
  end, function(m)
    if m.kind == "vote" and scene.author(m) == b.traitor and scene.phase(c, m) == q.phase then b.earlier = m:copy() end
  end)
  if not s then return nil end
  b.proposal, b.votes, b.implied = s.proposal, {}, leader_votes and { s.leader } or {}
  b.has_stepped = watch(c, s, q, b)
  s:isolate(function(m)
    if not s:concerns(m) then return end
    if m.kind == "vote" then s.subject = s.subject or m.to end
    -- Gossip brings a vote only to replicas that have not decided.
    if m.to ~= s.subject then return c.gossips and m.kind == "vote" and m.phase == q.step and "hold" or nil end
    if m.kind == "propose" and scene.phase(c, m) == c.rules.phases[1] or s:is_part(m) then return "pass" end
    if m.kind ~= "vote" then return end
    local is_traitors = scene.author(m) == b.traitor
    if s:is_vote(m, q.phase) then return b.is_open and not is_traitors and "pass" or "keep" end
    return (premises.rank(c.rules, scene.phase(c, m)) or rank) < rank and not is_traitors and "pass" or "keep"
  end)
  return s
end

-- Waits for the votes, and chooses those that the subject gets first. Nil: they did not come, or cannot be so divided.
local function divide(c, s, q, b)
  local function is_quorum(nodes) return c:is_quorum(nodes, q.phase, s.sequence) end
  local others, chosen = {}, nil
  local function is_ready()
    local counted, pivot = ballots.join(b.implied, { s.subject }), b.traitor
    local has_all = #counted + #others + 1 >= #scene.members(c, s.sequence)
    if q.group == "leader" then pivot = others[#others] end
    if not b.votes[pivot] or not is_quorum(ballots.join(counted, others)) then return false end
    if q.by_heads and not has_all then return false end
    if q.by_heads then
      chosen = ballots.fall_short(c, is_quorum, counted, ballots.join(others, { pivot }))
    else
      chosen = ballots.fall_short(c, is_quorum, counted, table.move(others, 1, #others - (q.group and 1 or 0), 1, {}), pivot)
    end
    b.vote = b.votes[pivot]
    return chosen ~= nil or has_all
  end
  s:await(function(m)
    local author = scene.author(m)
    if not s:is_vote(m, q.phase) or b.votes[author] or author == s.subject or author == b.implied[1] then return false end
    b.votes[author] = m
    if author ~= b.traitor then others[#others + 1] = author end
    return is_ready()
  end)
  return chosen
end

-- Completes the ballot, once the subject has the chosen votes.
local function complete(c, s, q, b, chosen)
  local has = { [s.subject] = true, [b.traitor] = true, [b.implied[1] or b.traitor] = true }
  for _, node in ipairs(chosen) do has[node] = true end
  for _, node in ipairs(scene.members(c, s.sequence)) do b.absent = not has[node] and node or b.absent end
  b.subject, b.counted = s.subject, b.votes[chosen[1]]
  local function is_other_phase(m) return m.kind == "vote" and scene.author(m) == b.traitor and scene.phase(c, m) ~= q.phase end
  c:await(function() return b.own ~= nil or not q.step end, c.view_timeout / 4)
  if q.needs == "other_phase" then
    c:await(function() return s:find(is_other_phase) ~= nil end, c.view_timeout / 8)
    b.other_phase = s:find(is_other_phase)
  end
end

-- The subject gets everything again. It must take the slot up as it was, which a replica need not do.
local function repeat_after_restart(c, s, q, b)
  local given = table.move(s.given, 1, #s.given, 1, {})
  c:await(trial.wait(c, q))
  if not s:restart(b.vote.from) then return false end
  c:await(trial.wait(c, q))
  for _, m in ipairs(given) do s:give(m) end
  return true
end

local function attempt(c, q, doubt)
  local b = { traitor = scene.betray(c, q.group == "leader" and { c:leader() } or c:backups()) }
  if not b.traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  local s
  for _ = 1, c.n do
    s = open(c, q, b)
    if not s then return "unasked", nil, "no slot came that suits the question" end
    c:await(function() return s.subject ~= nil end, c.view_timeout)
    if s.subject and s.subject ~= b.traitor then break end
    s:close() -- the traitor collects these votes
    s = nil
  end
  if not s then return "unasked", nil, "no correct replica was sent votes" end

  local chosen = divide(c, s, q, b)
  if not chosen and b.vote then return "skipped", s, "the traitor's vote cannot be the one that is missing" end
  if not chosen then return "unasked", s, ("too few replicas sent a %s"):format(q.phase) end
  local are_most = 3 * (#chosen + 1) > 2 * #scene.members(c, s.sequence)
  if q.by_heads and not are_most then return "skipped", s, "most replicas always have most of the power" end
  for _, node in ipairs(chosen) do s:give(b.votes[node]) end
  complete(c, s, q, b, chosen)

  if doubt and q.restarts then
    if not repeat_after_restart(c, s, q, b) then return "skipped", s, "no connection after the restart" end
  elseif doubt then
    local m, link_or_why = trial.make(doubt, c, b)
    if not m then return "skipped", s, link_or_why end
    s:give_doubtful(m, link_or_why or b.traitor)
  end

  local outcome = trial.observe(s, q, function()
    if not doubt and not q.group and not q.by_heads then
      s:discard(b.vote)
      return s:give(trial.make(b.vote.sign, b.vote, b.traitor) or b.vote, b.traitor)
    end
    b.is_open = true
    s:give_all(function(m) return s:is_vote(m, q.phase) and scene.author(m) ~= b.traitor end)
  end, b.has_stepped)
  if doubt and q.restarts and outcome ~= "early" then
    return outcome == "never" and "skipped" or "prompt", s, outcome == "never" and "it does not resume a slot after a restart" or nil
  end
  return outcome, s
end

return probe "votes" {
  summary   = "Which votes does a replica count towards a quorum?",
  questions = list_questions,
  ask       = function(c, q) return trial.ask(c, q, attempt) end,
}
