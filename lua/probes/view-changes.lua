-- Which view changes does the next leader count? It gets one fewer than a quorum, and then a doubtful one.
local ballots, change, premises = probe.use "ballots", probe.use "change", probe.use "premises"
local scene, trial = probe.use "scene", probe.use "trial"

local function open(c, q)
  local after_next = c:leader(c.view + 2)
  local traitor = scene.betray(c, { after_next, c:traitor(after_next) })
  if not traitor then return nil end
  if not c.rules.rounds and c:leader(c.view + 1) == traitor then change.pass_view(c) end
  local s = change.open(c, function(s)
    s.subject = s.next_leader
    return s.subject ~= traitor and s.subject ~= s.leader and (q.prepared ~= "leader" or s.leader ~= traitor)
  end, q.prepared)
  if s then change.provoke(s, q.prepared and { [q.prepared == "leader" and s.leader or traitor] = true }) end
  return s, traitor
end

local function is_from(node, type)
  return function(m) return m.kind == "view_change" and scene.author(m) == node and (not type or m.type == type) end
end

-- Waits for the view changes of all others. Where they come in steps, such as a complaint and then the data for the leader, the
-- subject gets all steps but the last. Gives the type of that.
local function collect(c, s, traitor)
  for _, node in ipairs(scene.members(c, s.sequence)) do
    if node ~= s.subject and not s:await(is_from(node)) then return nil end
  end
  c:await(c.view_timeout / 16)
  local last
  for _, m in ipairs(s.inbox) do last = is_from(traitor)(m) and m.type or last end
  s:give_all(function(m) return m.kind == "view_change" and m.type ~= last end)
  return last
end

-- Gives the subject as many view changes as fall short by the traitor's.
local function divide(c, s, q, b, type)
  local voters, counted = {}, { s.subject, q.prepared == "leader" and s.leader or nil }
  for _, node in ipairs(c.replicas) do
    if node ~= b.traitor and node ~= counted[2] and s:find(is_from(node, type)) then voters[#voters + 1] = node end
  end
  local function is_quorum(nodes) return c:is_quorum(nodes, "view_change", s.sequence) end
  local chosen = ballots.fall_short(c, is_quorum, counted, voters, b.traitor)
  if not chosen then return false end
  b.vote, b.absent = s:find(is_from(b.traitor, type)), voters[#voters]
  for _, node in ipairs(ballots.join(chosen, { counted[2] })) do
    b.counted = s:find(is_from(node, type))
    if b.counted then s:give(b.counted) end
  end
  return true
end

local sample -- the ballot of an earlier view: what cannot be made of it is not worth a view change

local function attempt(c, q, doubt)
  doubt = doubt or q.make
  if q.is_step and not c:carries("view_change", "certificate") then return "skipped", nil, "view changes carry no certificates" end
  if doubt and sample and not q.is_step then
    local m, why = trial.make(doubt, c, sample)
    if not m then return "skipped", nil, why end
  end
  local s, traitor = open(c, q)
  if not s then return traitor and "unasked" or "skipped", nil, "no view came whose next leader suits the question" end
  local b, own, opening = { traitor = traitor, subject = s.subject, s = s }, {}, nil
  s.watch = function(m)
    if is_from(s.subject)(m) and s:concerns(m) then own[m.type] = own[m.type] or m:copy() end
    if opening or not change.is_opening(s, m) then return end
    opening = m:copy()
    if not q.is_step or q.is_step(s, m) then s.step = opening end
  end
  local type = collect(c, s, traitor)
  if not type then return "unasked", s, ("not all replicas asked replica %d for view %d"):format(s.subject, s.next_view) end
  if #s.given > 0 and s.given[#s.given].kind == "view_change" and c:await(function() return opening end, trial.wait(c, q)) then
    return "skipped", s, "another type of view change is enough"
  end
  if not divide(c, s, q, b, type) then return "skipped", s, "the traitor's view change cannot be the one that is missing" end
  c:await(function() return next(own) end, c.view_timeout / 4)
  b.own, sample = own[type], b

  function s.has_stepped() return opening ~= nil end
  local why = doubt and ballots.give_doubtful(s, q, b, doubt)
  if why then return "skipped", s, why end
  local outcome = trial.observe(s, q, function()
    if doubt then return s:give_all(function(m) return m.kind == "view_change" and scene.author(m) ~= traitor end) end
    s:discard(b.vote)
    s:give(trial.make(b.vote.sign, b.vote, traitor) or b.vote, traitor)
  end)
  if not q.is_step or outcome == "never" then return outcome, s end
  if doubt then return s.step and "early" or "prompt", s end
  return s.step and outcome or "skipped", s, not s.step and "its new view does not show what it adopts" or nil
end

-- The traitor's view change with a single vote as the proof of one report: that of the scene's slot, or the first.
local function strip_report(is_of_slot)
  return function(c, b)
    for which, found in ipairs(b.vote:certificates()) do
      if found.phase == c.rules.phases[1] and (found.value == b.s.value) == is_of_slot then
        return b.vote:with_signers({ found.signers[1] }, which)
      end
    end
    return nil, "it has no such report with a proof"
  end
end

-- Whether the new view carries a report of the scene's value, and does not propose that again.
local function overlooks(s, m)
  for _, part in ipairs(m.statements) do
    if part:has("value") and part.value == s.value then return not change.find_adopted(s, m) end
  end
  return false
end

local function list_questions(c)
  local rules, list = c.rules, {}
  if rules.blocks or not (premises.find(rules.enter, "quorum", "view_change") or premises.find(rules.enter, "carried", "view_change")) then
    return list
  end
  local function add(name, text, q)
    q.name, q.text, q.series, q.limit = "lead-" .. name, text, q.prepared or "lead", 600 * c.slowness
    q.unless = name ~= "too-few" and "lead-too-few" or nil
    list[#list + 1] = q
  end
  add("too-few", "lead a view with one view change too few", {})
  for _, doubt in ipairs(ballots.doubts) do
    if not doubt.in_slot then add(doubt.name, doubt.text:format("view change"), { doubt = doubt.make, differs = doubt.differs }) end
  end
  if rules.reports and rules.adopts then
    add("unproved-report", "a report without its proof", { doubt = strip_report(true), prepared = "traitor",
      differs = { "certificates" }, is_step = change.find_adopted })
    add("masking-report", "a broken report that hides a good one", { make = strip_report(false), prepared = "leader", alone = true,
      differs = { "certificates" }, is_step = overlooks })
  end
  return list
end

return probe "view-changes" {
  summary   = "Which view changes does the next leader count?",
  tags      = { "slow" },
  questions = list_questions,
  ask       = function(c, q) return change.ask(c, q, attempt) end,
}
