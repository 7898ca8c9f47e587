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
  end)
  if s then change.provoke(s, q.prepared and { [q.prepared == "leader" and s.leader or traitor] = true }) end
  return s, traitor
end

local function is_from(node)
  return function(m) return m.kind == "view_change" and scene.author(m) == node end
end

-- Waits for the view changes of all others. Gives those that the subject gets first, if they can be chosen.
local function divide(c, s, q, traitor)
  local voters, counted = {}, { s.subject, q.prepared == "leader" and s.leader or nil }
  for _, node in ipairs(c.replicas) do
    if node ~= s.subject and not s:await(is_from(node)) then return nil end
    if node ~= s.subject and node ~= traitor and node ~= counted[2] then voters[#voters + 1] = node end
  end
  c:await(c.view_timeout / 16) -- a second type may follow the first
  local chosen = ballots.fall_short(c, function(nodes) return c:is_quorum(nodes, "view_change", s.sequence) end, counted, voters, traitor)
  return chosen and ballots.join(chosen, { counted[2] }), voters[#voters]
end

-- The doubtful version of each type of view change that the traitor sent. Types that have none are given as they are.
local function make_doubts(c, s, doubt, b, own, chosen)
  local doubts, plain, is_known, why = {}, {}, {}, nil
  for _, vote in ipairs(s.inbox) do
    if is_from(b.traitor)(vote) and not is_known[vote.type] then
      is_known[vote.type], b.vote, b.own, b.counted = true, vote, own[vote.type], nil
      for _, m in ipairs(s.given) do b.counted = is_from(chosen[1])(m) and m.type == vote.type and m or b.counted end
      local m, more = trial.make(doubt, c, b)
      if m then doubts[#doubts + 1] = { m, more or b.traitor } else plain[#plain + 1], why = vote, more end
    end
  end
  return doubts, plain, why
end

local function attempt(c, q, doubt)
  doubt = doubt or q.make
  local s, traitor = open(c, q)
  if not s then return traitor and "unasked" or "skipped", nil, "no view came whose next leader suits the question" end
  local own, opening = {}, nil
  s.watch = function(m)
    if is_from(s.subject)(m) and s:concerns(m) then own[m.type] = own[m.type] or m:copy() end
    if opening or not change.is_opening(s, m) then return end
    opening = m:copy()
    if not q.is_step or q.is_step(s, m) then s.step = opening end
  end
  local chosen, absent = divide(c, s, q, traitor)
  if not chosen then return "unasked", s, ("not all replicas asked replica %d for view %d"):format(s.subject, s.next_view) end
  for _, node in ipairs(chosen) do s:give_all(is_from(node)) end
  c:await(function() return next(own) end, c.view_timeout / 4)

  if doubt then
    local doubts, plain, why = make_doubts(c, s, doubt, { traitor = traitor, subject = s.subject, absent = absent, s = s }, own, chosen)
    if #doubts == 0 then return "skipped", s, why end
    for _, m in ipairs(plain) do s:give(m) end
    if #plain > 0 and c:await(function() return opening end, trial.wait(c, q)) then
      return "skipped", s, "a type of view change that cannot be made doubtful is enough"
    end
    for _, pair in ipairs(doubts) do s:give(pair[1], pair[2]) end
  end
  local outcome = trial.observe(s, q, function()
    if doubt then return s:give_all(function(m) return m.kind == "view_change" and scene.author(m) ~= traitor end) end
    while s:find(is_from(traitor)) do
      local m = s:find(is_from(traitor))
      s:discard(m)
      s:give(trial.make(m.sign, m, traitor) or m, traitor)
    end
  end, function() return s.step ~= nil or q.is_step ~= nil and opening ~= nil end)
  if not q.is_step or outcome == "never" then return outcome, s end
  if doubt then return s.step and "early" or "prompt", s end
  return s.step and outcome or "skipped", s, not s.step and "its new view does not show what it adopts" or nil
end

-- The traitor's view change without the votes that prove one report: that of the scene's slot, or the first.
local function strip_report(is_of_slot)
  return function(c, b)
    for which, found in ipairs(b.vote:certificates()) do
      if found.phase == c.rules.phases[1] and (found.value == b.s.value) == is_of_slot then
        local m, why = b.vote:with_signers({}, which)
        return m and m:sign(b.traitor), why
      end
    end
    return nil, "it has no such report with a proof"
  end
end

-- Whether the new view carries a report of the scene's value, and does not propose that again.
local function overlooks(s, m)
  for _, part in ipairs(m.statements) do
    if part:has("value") and part.value == s.value then return not change.adopts(s, m) end
  end
  return false
end

local function list_questions(c)
  local rules, list = c.rules, {}
  if rules.blocks or not (premises.find(rules.enter, "quorum", "view_change") or premises.find(rules.enter, "carried", "view_change")) then
    return list
  end
  local function add(name, text, q)
    q.name, q.text, q.series, q.limit = "lead-" .. name, text, q.prepared or "lead", 600
    q.unless = name ~= "too-few" and "lead-too-few" or nil
    list[#list + 1] = q
  end
  add("too-few", "a new view with one view change too few", {})
  for _, doubt in ipairs(ballots.doubts) do
    if not doubt.in_slot then add(doubt.name, doubt.text:format("view change"), { doubt = doubt.make }) end
  end
  if rules.reports and rules.adopts then
    add("unproved-report", "a report without its proof", { doubt = strip_report(true), prepared = "traitor", alone = true,
      is_step = change.adopts })
    add("masking-report", "a broken report that hides a good one", { make = strip_report(false), prepared = "leader", alone = true,
      is_step = overlooks })
  end
  return list
end

return probe "view-changes" {
  summary   = "Which view changes does the next leader count?",
  questions = list_questions,
  ask       = function(c, q) return trial.ask(c, q, attempt) end,
}
