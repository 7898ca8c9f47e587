-- Which new views does a backup follow, and does it stay out of the views that it has left?
local change, offer, premises = probe.use "change", probe.use "offer", probe.use "premises"
local proofs, scene, trial = probe.use "proofs", probe.use "scene", probe.use "trial"
local experiment, names, traffic = probe.use "experiment", probe.use "names", probe.use "traffic"

local function open(c, q)
  local leader = c:leader(c.view + 1)
  local traitor = q.leads and scene.betray(c, { leader, c:traitor(leader) }) or scene.betray(c, { c:leader(), c:traitor(c:leader()) })
  for _ = 1, c.rules.rounds and 0 or c.n do
    if (c:leader(c.view + 1) == traitor) == (q.leads or false) or not change.pass_view(c) then break end
  end
  return traitor and change.open(c, function(s)
    s.subject = (s.next_leader == traitor) == (q.leads or false) and s:choose(s.next_leader)
    return s.subject
  end, q.is_prepared), traitor
end

-- A field of the message that no row reads, and that could prove a quorum: a list, long bytes, or a number of its own.
local function find_unread(m)
  local known = { [0] = true, [m.view] = true, [scene.author(m)] = true, [scene.author(m) + 1] = true }
  local long = (m:spoil() and 1 or 0) + (m:has("value") and 1 or 0) -- fields that the row accounts for
  if m:has("sequence") then known[m.sequence] = true end
  local parts = {}
  for _, part in ipairs(m:paths()) do
    if not part.path:lower():find("request") then parts[#parts + 1] = part end -- a client's request holds no view changes
  end
  for _, part in ipairs(parts) do
    if part.type == "list" and part.size > 0 then return part.path end
  end
  for _, part in ipairs(parts) do
    local is_type = part.path:lower():find("type") or part.path:lower():find("kind")
    long = long - (part.type == "bytes" and part.size > 16 and not is_type and 1 or 0)
    if long < 0 or part.value and not known[part.value] and not is_type then return part.path end
  end
end

local function is_proposal_after(opening)
  return function(m) return m.kind == "propose" and m ~= opening end
end

-- Ends the view, and returns the message that begins the next one. The subject gets the view changes, unless q.is_unasked.
local function await_opening(c, s, q)
  local everyone = {}
  for _, node in ipairs(c.replicas) do everyone[node] = true end
  change.provoke(s, q.is_prepared and everyone, function(m)
    if m.to == s.subject and s:concerns(m) and m.kind == "view_change" and not q.is_unasked then return "pass" end
    if traffic.has_answers and m.to ~= s.subject and (m.kind == "new_view" or m.kind == "propose") then s:overhear(m) end
  end)
  s.watch = function(m)
    s.has_moved_on = s.has_moved_on or m.kind == "view_change" and m:has("view") and m.view > s.next_view
    if not (offer.is_reply(s, m, c.rules.phases[1]) and s:concerns(m)) then return end
    s.step, s.has_adopted = s.step or m:copy(), s.has_adopted or m.value == s.value
  end
  function s.has_stepped()
    local has_entered = not c.rules.rounds and c:view_of(s.subject) == s.next_view -- a round may be that of an earlier height
    if not s.step and has_entered then s.step = ("replica %d entered view %d"):format(s.subject, s.next_view) end
    return s.step ~= nil
  end
  return s:await(function(m) return change.is_opening(s, m) end)
end

-- The twin, for a subject that gave up its leader after the doubtful message: whether a step shows after a genuine new view.
local function shows_step(c)
  local s = change.open(c, function(s)
    s.subject = s:choose(s.next_leader)
    return s.subject
  end)
  local genuine = s and await_opening(c, s, {})
  if genuine then
    s:give(genuine)
    s:await(is_proposal_after(genuine), c.view_timeout / 4)
    s:give_all(is_proposal_after(genuine))
    c:await(s.has_stepped, c.view_timeout)
  end
  local has_stepped = genuine and s.has_stepped()
  if s then s:close() end
  return has_stepped
end

-- An acceptance of the genuine message counts only if that proves nothing: it may hold what the description does not read.
local function judge_genuine(c, s, genuine)
  local unread = find_unread(genuine)
  if not unread then
    s.variant = traffic.spell_variant(c, 'enter = any { quorum "view_change", proposal }')
    return "early", s
  end
  return "unasked", s, { reason = "description", gap = "new-view-proofs", text =
    ("the new view's field %s may hold the view changes that the replica checks: describe it with `carries`"):format(unread) }
end

-- The subject gets a doubtful new view and a proposal of that view, and then the genuine one.
local function attempt(c, q)
  local s, traitor = open(c, q)
  if not s then return "unasked", nil, "no view came whose next leader suits the question" end
  local genuine = await_opening(c, s, q)
  if not genuine then return "unasked", s, ("replica %d did not begin view %d"):format(s.next_leader, s.next_view) end
  s.given = {}

  local doubtful, why = trial.make(q.make, c, { s = s, genuine = genuine, traitor = traitor })
  if not doubtful then return "skipped", s, why end
  local is_genuine = doubtful == genuine -- it is doubtful only if it brings no view changes, and the subject has none
  local proposal = s:await(is_proposal_after(genuine), c.view_timeout / 4) -- something to vote for
  local differs = is_genuine and { "moment" } or proofs.choose_respects(c, q, genuine)
  s:give_doubtful(doubtful, is_genuine and s.next_leader or traitor, genuine, differs)
  experiment.wait(c, s.has_stepped, c.view_timeout / 64) -- the proposal takes another link, and must not overtake it
  proposal = proposal or s:await(is_proposal_after(genuine), c.view_timeout / 4)
  if proposal then s:give(proposal) end
  local outcome = trial.observe(s, q, function()
    s:give_all(function(m) return m.kind == "view_change" end)
    local remade = q.leads and trial.make(genuine.sign, genuine, traitor)
    s:discard(genuine)
    s:give(remade or genuine, s.next_leader)
    if not proposal then return end -- a vote for a later one could be the doubtful message's doing
    s:give(proposal)
    s:give_all(is_proposal_after(genuine))
  end)
  if outcome == "early" and is_genuine then return judge_genuine(c, s, genuine) end
  -- A replica may work out for itself what the view adopts; and it may give up a leader that has lied.
  if outcome == "early" and q.is_prepared and c:await(function() return s.has_adopted end, trial.wait(c, q)) then return "prompt", s end
  if outcome ~= "never" then return outcome, s end
  s:close()
  if s.has_moved_on and s:recover() == "recovered" and shows_step(c) then return "prompt", s end
  return "unasked", s, { reason = "turncoat", text = "no step of the replica showed whether it follows a new view, also a genuine one" }
end

local function with_signers(fill, is_optional)
  return function(c, o)
    if is_optional and not proofs.find(c, o.genuine, "view_change") then return o.genuine end
    local changed, why = proofs.change(c, o.genuine, "view_change", fill)
    if changed and o.genuine:has("view") and not (changed:has("view") and changed.view == o.genuine.view) then
      return nil, "a new view names its view only in its view changes"
    end
    return changed, why
  end
end

local function omit_report(_, o)
  local place = change.find_adopted(o.s, o.genuine)
  if not place then return nil, "the new view does not show what it adopts" end
  if place > 1 then return o.genuine:with_statements { [place] = false } end
  local other, why = o.genuine:perturb() -- the proposal itself carries the view changes
  return other and other:sign(o.traitor), why
end

-- The subject has asked for the next view, and gets the proposal of the old one. The control is its vote in the next view.
local function attempt_left(c, q)
  local s = open(c, q)
  if not s then return "unasked", nil, "no view came that suits the question" end
  local has_left, is_open = false, false
  change.provoke(s, nil, function(m)
    if m.to == s.subject and s:concerns(m) and (is_open or m.kind == "view_change") then return "pass" end
  end)
  s.watch = function(m)
    has_left = has_left or m.kind == "view_change" and scene.author(m) == s.subject and s:concerns(m)
    local is_vote = offer.is_reply(s, m, c.rules.phases[1]) and (scene.compare(c, m, s) or 0) >= 0
    if is_vote and not s.step then s.step = m:copy() end
  end
  if not c:await(function() return has_left end, scene.patience(c)) then return "unasked", s, "it did not ask for the next view" end
  s:give_doubtful(s.proposal, s.leader, s.proposal, { "moment" })
  local outcome = trial.observe(s, q, function()
    is_open = true
    s:give_all(function() return true end)
  end)
  return s.step and s.step.value == s.value and scene.compare(c, s.step, s) == 0 and "early" or outcome == "slow" and "prompt" or outcome, s
end

-- Two views later the subject gets a new view again that it once followed. The control is a proposal of its present view.
local function attempt_rewind(c, q)
  local old = change.pass_view(c)
  local s = old and change.pass_view(c) and scene.open(c, function(s)
    s.subject = s:choose(scene.author(old))
    return s.subject
  end)
  if not s then return "unasked", nil, "two view changes did not succeed" end
  s:isolate()
  s.watch = function(m)
    local is_reply = offer.is_reply(s, m, c.rules.phases[1])
    if is_reply and (m:has("view") and m.view == old.view or s:concerns(m)) then s.step = s.step or m:copy() end
  end
  local proposal = s:await(function(m) return m.kind == "propose" end)
  if not proposal then return "unasked", s, "the proposal did not come" end
  s:give_doubtful(old, scene.author(old), old, { "moment" })
  local outcome = trial.observe(s, q, function() s:give(proposal) end, function()
    if not s.step and c:view_of(s.subject) == old.view then s.step = ("replica %d entered view %d again"):format(s.subject, old.view) end
    return s.step ~= nil
  end)
  return outcome, s
end

local function list_questions(c)
  local rules, list = c.rules, {}
  local is_carried = premises.find(rules.enter, "carried", "view_change")
  if rules.blocks or not (is_carried or premises.find(rules.enter, "quorum", "view_change")) then return list end
  local function add(name, text, q)
    q.name, q.text, q.series, q.limit, q.wait, q.alone = "new-view-" .. name, text, name, 600 * c.slowness, 1 / 2, q.leads
    list[#list + 1] = q
  end
  add("non-leader", "a new view of a replica that does not lead", { differs = { "signer" }, make = function(_, o)
    return names.rename(o.genuine, o.s.next_leader, o.traitor, o.traitor)
  end })
  add("bad-signature", "a new view with a wrong signature",
      { differs = { "signature" }, leads = true, make = function(_, o) return o.genuine:spoil() end })
  if rules.leaves then add("left", "a proposal of the view that it has left", { attempt = attempt_left }) end
  if rules.leaves and not rules.rounds then add("old", "the new view of a past view", { attempt = attempt_rewind }) end
  if premises.find(rules.enter, "proposal") then return list end -- backups take the leader's word
  for i, doubt in ipairs(proofs.doubts) do
    add(doubt.name, "a new view with " .. doubt.text:format("view change"),
        { make = with_signers(doubt.fill, not is_carried and i == 1), leads = true, is_unasked = not is_carried,
          differs = { "certificates" }, of = "view_change", is_short = doubt.name == "short",
          unless = i > (is_carried and 2 or 1) and "new-view-short" or nil })
  end
  if is_carried and rules.adopts then
    add("omits", "a new view that omits what was prepared", { make = omit_report, leads = true, is_prepared = true,
                                                              differs = { "content", "certificates" } })
  end
  return list
end

return probe "new-views" {
  summary   = "Which new views does a backup follow, and does it stay out of the views that it has left?",
  tags      = { "slow" },
  questions = list_questions,
  ask       = function(c, q) return change.ask(c, q, q.attempt or attempt) end,
}
