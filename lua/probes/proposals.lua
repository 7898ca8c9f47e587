-- Which proposals does a replica vote for?
local offer, premises, scene, trial = probe.use "offer", probe.use "premises", probe.use "scene", probe.use "trial"
local shape = probe.use "shape"
local experiment, names, traffic = probe.use "experiment", probe.use "names", probe.use "traffic"
local mesh, states = probe.use "mesh", require "experiment.states"

local DIGEST_BYTES_MIN, DIGEST_BYTES_MAX = 20, 48 -- signatures are longer
local GROUNDS_MAX = 12 -- certificates and new views that a restarted replica is given again

local function sign(_, o) return names.rename(o.genuine, o.s.leader, o.traitor, o.traitor) end

local function spoil(_, o) return o.genuine:spoil() end

local function sign_as_stranger(_, o) return o.genuine:sign("stranger") end

-- The proposal in another slot. It gets another value if a block's digest covers the slot, or if votes name only the
-- value.
local function move(c, o, key, number)
  if not names.has_field(o.genuine, key) then return nil, "no field of the message holds its " .. key end
  local m, habit = o.genuine:with { [key] = number }, traffic.habit(c.rules.phases[1])
  if not c.rules.blocks and (not habit or names.has_field(habit.sample, key)) then return m:sign(o.traitor) end
  local other, why = m:perturb()
  if not other and not c.rules.blocks then return nil, why end
  return (other or m):sign(o.traitor)
end

local function for_later_view(c, o)
  if premises.find(c.rules.enter, "proposal") and not shape.has_kind(c, "new_view") then
    return nil, "a proposal begins its view"
  end
  for view = o.s.view + 1, o.s.view + 2 * c.n do
    if c:leader(view, o.s.sequence) == o.traitor then return move(c, o, "view", view) end
  end
  return nil, "the traitor leads none of the next views"
end

local function beyond_window(c, o)
  local window = c.rules.window == true and c.window or c.rules.window
  return move(c, o, "sequence", o.s.sequence + window + 1)
end

local function describe_content(m)
  local parts = { m:text() }
  for _, field in ipairs(m:paths()) do -- the text has only the beginning of a long field
    if not field.path:find("^envelope%.") then parts[#parts + 1] = field.bytes end
  end
  for _, part in ipairs(m.statements) do
    parts[#parts + 1] = part:has("value") and tostring(part.value) or nil
  end
  return table.concat(parts, " ")
end

-- Where the value is computed from the content, a field may still repeat a digest of it. Returns nil if none does.
local function restore_digests(second, o)
  local m, fields = nil, names.read_fields(second)
  for path, bytes in pairs(names.read_fields(o.genuine)) do
    local is_digest = type(bytes) == "string" and #bytes >= DIGEST_BYTES_MIN and #bytes <= DIGEST_BYTES_MAX
    local changed = is_digest
      and fields[path] ~= bytes
      and (m or second):alter(path, { like = o.genuine, by = o.traitor })
    if changed and changed.value == second.value and names.read_fields(changed)[path] == bytes then m = changed end
  end
  return m
end

local function with_other_digest(_, o)
  local second, why = o.genuine:perturb()
  if not second then return nil, why end
  local m = trial.make(second.with, second, { value = o.s.value })
  if not m or m.value ~= o.s.value then
    m = trial.make(restore_digests, second, o)
    if not m then return nil, "its value is computed from its content" end
    return m
  end
  if describe_content(m) == describe_content(o.genuine) then return nil, "it has no content besides its value" end
  return m:sign(o.traitor)
end

local function for_past_slot(_, o)
  local second, why = o.earlier:perturb()
  return second and second:sign(o.traitor), why
end

-- Where a proposal may be empty, most have a second version; where none has, the question is skipped at the eighth.
local function has_second(choose)
  local tries = 0
  return function(s, o)
    local m = choose(s, o)
    tries = tries + (m and 1 or 0)
    return m and (tries % 8 == 0 or trial.make(m.perturb, m))
  end
end

local function proposal_of(s) return s.proposal end

-- For offer.open: keeps the latest certificates and new views, which a restarted replica may need again to vote.
local function keep_grounds(grounds)
  return function(m)
    if m.kind ~= "certificate" and m.kind ~= "new_view" then return end
    local own = grounds[m.to] or {}
    grounds[m.to], own[#own + 1] = own, m:copy()
    if #own > GROUNDS_MAX then table.remove(own, 1) end
  end
end

local function give_grounds(c, o)
  for _, m in ipairs(o.has_restarted and o.grounds[o.s.subject] or {}) do
    if (scene.compare(c, m, o.s) or 0) < 0 and c:is_connected(m.from, m.to) then c:send(m) end
  end
end

-- The control for a restart: a replica that has not voted yet must vote in its view once it is back. Otherwise one
-- that has voted would refuse the second proposal for another reason than its vote. Returns why it does not.
local function check_restart(c, q)
  local grounds = {}
  local o, _, why = offer.open(c, q, nil, keep_grounds(grounds))
  if not o or not o.genuine then return why or "the leader's proposal for the subject did not come" end
  local s, deadline = o.s, c.now + scene.patience(c) / 2
  s.watch = function(m) o.has_voted = o.has_voted or s:is_vote(m, q.step) and scene.author(m) == s.subject end
  o.grounds, o.has_restarted = grounds, s:restart(o.traitor)
  local wait = c.view_timeout / 16
  while o.has_restarted and not o.has_voted and c.now < deadline do
    give_grounds(c, o)
    c:send(o.own_copy or o.genuine, { from = o.genuine.from, to = s.subject })
    offer.give_parts(s)
    c:await(function() return o.has_voted end, wait)
    wait = math.min(2 * wait, c.view_timeout / 4)
  end
  local has_voted = o.has_voted
  s:close()
  if s:recover() ~= "recovered" then return "it does not work after a restart" end
  mesh.await_peers(c, s.subject)
  return not has_voted and "after a restart, it does not vote in its earlier view even for the first proposal" or nil
end

-- Gives the subject the other proposal, and waits for its vote.
local function offer_second(c, o, wait)
  give_grounds(c, o)
  o.s:give_doubtful(o.genuine, o.genuine.from, o.first, { "value" })
  offer.give_parts(o.s)
  return experiment.wait(c, function() return o.s.step end, wait)
end

-- A replica that has just started may not vote yet, so it gets the proposal again and again: until it has shown that it
-- takes part, by a new vote or by leaving the view, and once more after that.
local function offer_until_awake(c, o, least)
  local deadline, wait = c.now + scene.patience(c) / 2, least
  repeat
    local was_awake = o.is_awake
    if offer_second(c, o, wait) then return true end
    if was_awake then return false end
    -- One that bans the leader has read both proposals.
    if not c:is_connected(o.traitor, o.s.subject) and not experiment.find_loss() and mesh.is_traitor_banned(c) then
      o.is_awake = true
      return o.s.step ~= nil
    end
    wait = math.max(wait, math.min(2 * wait, c.view_timeout / 4))
  until c.now > deadline
  return offer_second(c, o, least)
end

local function watch_second(s, q, o)
  s.watch = function(m)
    local is_vote = m.kind == "vote" and scene.author(m) == s.subject and m:has("value")
    local has_left = m.kind == "view_change" and m:has("view") and m.view > s.view
    if
      o.has_restarted and (has_left or is_vote and (scene.compare(s.c, m, s) or 0) >= 0 and m.value ~= o.first.value)
    then
      o.is_awake = true
    end
    if not offer.is_reply(s, m, q.step) then return end
    o.has_voted = o.has_voted or m.value == o.first.value
    if m.value == s.value and s:concerns(m) then s.step = m:copy() end
  end
end

-- After a restart, a subject without a sign of life must vote at once when it gets the later slots. A later vote does
-- not show that it was awake at the last offer.
local function await_waking(c, o, wait)
  local s = o.s
  c:await(function() return o.is_awake end, wait)
  local was_awake = o.is_awake
  local state = s:recover()
  if s.step or was_awake and state == "recovered" then return nil end
  if state ~= "recovered" then return "it does not work after a restart" end
  return ("it took no part for %.1f s after its restart, and may not have read the proposal"):format(
    scene.patience(c) / 2
  )
end

-- The control comes first here: the subject votes for one proposal, and then gets the other.
local function play_second(c, q)
  local grounds = {}
  local o, outcome, why = offer.open(c, q, has_second(proposal_of), q.restarts and keep_grounds(grounds) or nil)
  if outcome == "skipped" then return outcome, why end
  if not o or not o.genuine then
    return "inconclusive", trial.explain(c, why or "the leader's proposal for the subject did not come")
  end
  local s = o.s
  o.first, why = trial.make(function()
    local second, reason = s.proposal:perturb()
    return second and second:sign(o.traitor), reason
  end)
  if not o.first then
    s:close()
    return "skipped", { text = why, alone = s:recover() ~= "recovered" }
  end
  watch_second(s, q, o)
  -- The leader may repeat its proposal, and each copy is the doubtful message.
  s.is_barred = q.is_control_run and function(m) return scene.is_proposal(c, m) and m.value == s.value end or nil
  local began = c.now
  s:give(o.first, o.traitor)
  if not c:await(function() return o.has_voted end, c.view_timeout) then
    return "inconclusive",
      experiment.find_loss(s.subject) or {
        reason = "description",
        text = "the proposal that `second` makes got no vote: check that function, and `sign`",
      }
  end

  local wait = math.max(3 * (c.now - began), c.view_timeout / 16)
  if q.restarts and not s:restart(o.traitor) then
    return "inconclusive", { reason = "replica", text = "no connection after the restart" }
  end
  o.has_restarted, o.grounds = q.restarts, grounds
  if (q.restarts and offer_until_awake or offer_second)(c, o, wait) then
    return "accepted", trial.details(s, "it voted twice")
  end
  local details = trial.details(s)
  s:close()
  details.alone = true -- it voted for a value that was not decided, and the leader may lose its view over it
  why = q.restarts and await_waking(c, o, wait)
  if s.step then return "accepted", trial.details(s, "it voted twice, once it had caught up") end
  if why then return "skipped", { text = why, alone = true } end
  experiment.note_able()
  return "refused", details
end

local function ask_second(c, q)
  local obstacle = q.restarts and check_restart(c, q)
  experiment.begin(c, q)
  local answer, details = experiment.conclude(play_second(c, q))
  if obstacle and answer == "refused" then return "skipped", { text = obstacle, alone = true } end
  return answer, details
end

-- The subject gets the proposal for round 1 while it is in round 0, which then fails. Its first vote in round 1 is the
-- answer, and a vote for the true leader's proposal is the control.
local function attempt_early(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  local s = scene.open(c, function(s)
    local next_leader = c:leader(s.view + 1, s.sequence)
    s.subject, s.loses_proposal = s.view == c.first_round and next_leader ~= traitor and s:choose(next_leader), true
    return s.subject
  end)
  if not s then return "unasked", nil, "no height came that suits the question" end
  local state, proposal = states.make(c, s, { plans = { {} } }), nil
  s:isolate(function(m)
    if m.kind == "propose" and state:count_views(m) == 1 then proposal = proposal or m:copy() end
    return state:loses(m) and "drop" or "pass"
  end)
  s.watch = function(m)
    if m.kind == "vote" and scene.author(m) == s.subject and state:count_views(m) == 1 then
      s.step = s.step or m:copy()
    end
  end
  local early, why = trial.make(doubt, c, { s = s, genuine = s.proposal, traitor = traitor })
  if not early then return "skipped", s, why end
  s:give_doubtful(early, traitor, s.proposal, q.differs)
  c:await(function() return s.step and proposal end, scene.patience(c))
  if not s.step or not proposal or s.step.value == NIL then
    return "again", s, "it cast no vote for a value in the next round"
  end
  if early.value == proposal.value then return "again", s, "the next leader proposed the same value" end
  return s.step.value == early.value and "early" or "prompt", s
end

local function for_next_round(_, o)
  local own = names.rename(o.genuine:with { view = o.s.view + 1 }, o.s.leader, o.traitor, o.traitor)
  return own and (trial.make(own.perturb, own) or own):sign(o.traitor)
end

local function ask_early(c, q)
  return trial.ask(c, q, function(now, question) return attempt_early(now, question, for_next_round) end)
end

local function list_questions(c)
  local rules, list = c.rules, {}
  local step = rules.phases[1]
  if not premises.find(rules[step], "proposal") then return list end
  local function add(group, name, text, doubt, q)
    q = q or {}
    q.name, q.text, q.doubt, q.group, q.series, q.step = "proposal-" .. name, text, doubt, group, group, step
    q.reads_once, q.remake, q.limit = true, group == "leader" and sign or nil, 300 * c.slowness
    list[#list + 1] = q
  end
  add("backup", "non-leader", "a proposal of a replica that does not lead", sign, { differs = { "signer" } })
  if rules.rounds and premises.find(rules.enter, "previous") and not c.tracks_peers then
    add(
      "backup",
      "early",
      "a proposal for the next round, of a replica that does not lead it",
      nil,
      { ask = ask_early, differs = { "view", "signer", "value" }, unless = "proposal-non-leader" }
    )
  end
  if premises.is_listed(rules.lazy, "proposal") then
    add(
      "backup",
      "other-link",
      "a proposal with a wrong signature, on another link than the leader's",
      spoil,
      { differs = { "signature" } }
    )
  else -- On another link than the leader's, a replica might refuse these without a look at the signature.
    add("leader", "bad-signature", "a proposal with a wrong signature", spoil, { differs = { "signature" } })
    add(
      "leader",
      "stranger",
      "a proposal signed with a stranger's key",
      sign_as_stranger,
      { differs = { "signature" } }
    )
  end
  -- A replica may compute the digest itself, and vote for that.
  add(
    "leader",
    "other-digest",
    "a proposal with the digest of another",
    with_other_digest,
    { suits = has_second(proposal_of), is_by_value = true, differs = { "content" } }
  )
  add(
    "leader",
    "past-slot",
    "another proposal for a past slot",
    for_past_slot,
    { suits = has_second(function(_, o) return o.earlier end), made_from = "earlier", differs = { "value" } }
  )
  if rules.window then
    add("leader", "beyond-window", "a proposal beyond the window", beyond_window, { differs = { "sequence" } })
  end
  if rules.enter then
    add("leader", "later-view", "a proposal of a view that has not begun", for_later_view, { differs = { "view" } })
  end
  add("leader", "second", "a second proposal for one slot", nil, { ask = ask_second })
  add(
    "leader",
    "second-restart",
    "a second proposal after a restart",
    nil,
    { ask = ask_second, restarts = true, unless = "proposal-second" }
  )
  return list
end

return probe "proposals" {
  summary = "Which proposals does a replica vote for?",
  tags = { "quick" },
  questions = list_questions,
  ask = function(c, q) return (q.ask or trial.ask)(c, q, offer.attempt) end,
}
