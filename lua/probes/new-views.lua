-- Which new views does a backup follow, and does it stay out of the views that it has left?
local change, offer, premises = probe.use "change", probe.use "offer", probe.use "premises"
local proofs, scene, trial = probe.use "proofs", probe.use "scene", probe.use "trial"
local entry, names, takeover = probe.use "entry", probe.use "names", probe.use "takeover"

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

-- The subject has asked for the next view, and gets the proposal of the old one. The control is its vote in the next
-- view.
local function attempt_left(c, q)
  local s = entry.open(c, q)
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
  if not c:await(function() return has_left end, scene.patience(c)) then
    return "unasked", s, "it did not ask for the next view"
  end
  s:give_doubtful(s.proposal, s.leader, s.proposal, { "moment" })
  local outcome = trial.observe(s, q, function()
    is_open = true
    s:give_all(function() return true end)
  end)
  return s.step and s.step.value == s.value and scene.compare(c, s.step, s) == 0 and "early"
    or outcome == "slow" and "prompt"
    or outcome,
    s
end

-- Two views later the subject gets a new view again that it once followed. The control is a proposal of its present
-- view.
local function attempt_rewind(c, q)
  local old = change.pass_view(c)
  local s = old
    and change.pass_view(c)
    and scene.open(c, function(s)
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
  local has_left = c:view_of(s.subject) ~= old.view -- it may have sent nothing in the present view
  s:give_doubtful(old, scene.author(old), old, { "moment" })
  local outcome = trial.observe(s, q, function() s:give(proposal) end, function()
    if not s.step and has_left and c:view_of(s.subject) == old.view then
      s.step = ("replica %d entered view %d again"):format(s.subject, old.view)
    end
    return s.step ~= nil
  end)
  return outcome, s
end

local function list_questions(c)
  local rules, list = c.rules, {}
  local is_carried = premises.find(rules.enter, "carried", "view_change")
  if not premises.has_view_changes(rules) then return list end
  local function add(name, text, q)
    q.name, q.text, q.limit, q.wait = "new-view-" .. name, text, 600 * c.slowness, 1 / 2
    q.series, q.alone = q.attempt and name or "entry", q.lie or q.leads and not rules.rounds
    list[#list + 1] = q
  end
  add("non-leader", "a new view of a replica that does not lead", {
    differs = { "signer" },
    make = function(_, o) return names.rename(o.genuine, o.s.next_leader, o.traitor, o.traitor) end,
  })
  add(
    "bad-signature",
    "a new view with a wrong signature",
    { differs = { "signature" }, leads = true, make = function(_, o) return o.genuine:spoil() end }
  )
  if rules.leaves then add("left", "a proposal of the view that it has left", { attempt = attempt_left }) end
  if rules.leaves and not rules.rounds then add("old", "the new view of a past view", { attempt = attempt_rewind }) end
  if not c:carries("new_view", "view_change") and not c:carries("propose", "view_change") then
    add("unproved-omits", "another value than the committed one, without a proof", { lie = takeover.proposal })
  end
  if premises.find(rules.enter, "proposal") then return list end -- backups take the leader's word
  for i, doubt in ipairs(proofs.doubts) do
    add(doubt.name, "a new view with " .. doubt.text:format("view change"), {
      make = with_signers(doubt.fill, not is_carried and i == 1),
      leads = true,
      is_unasked = not is_carried,
      differs = { "certificates" },
      of = "view_change",
      is_short = doubt.name == "short",
      unless = i > (is_carried and 2 or 1) and "new-view-short" or nil,
    })
  end
  if is_carried and rules.adopts then
    add(
      "omits",
      "a new view that omits what was prepared",
      { make = omit_report, leads = true, is_prepared = true, differs = { "content", "certificates" } }
    )
  end
  return list
end

return probe "new-views" {
  summary = "Which new views does a backup follow, and does it stay out of the views that it has left?",
  tags = { "slow" },
  questions = list_questions,
  ask = function(c, q) return (q.lie and takeover.ask or change.ask)(c, q, q.attempt or entry.attempt) end,
}
