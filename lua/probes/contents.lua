-- Does a replica check what is inside a validly signed message? The questions follow from the inner signatures of the
-- protocol's types, and from what each kind of message carries. They use the scenes of the other probes, and leave out
-- what those ask.
local lists = require "lists"

local change, endurance, entry, heard = probe.use "change", probe.use "endurance", probe.use "entry", probe.use "heard"
local nouns, shape = probe.use "nouns", probe.use "shape"
local lag, lead, members, names = probe.use "lag", probe.use "lead", probe.use "members", probe.use "names"
local offer, premises, scene, seals = probe.use "offer", probe.use "premises", probe.use "scene", probe.use "seals"
local tally, traffic, trial = probe.use "tally", probe.use "traffic", probe.use "trial"

local NAME_BYTES = 38 -- of a series, which leaves room for the longest ending
local CARRIERS = { "propose", "vote", "certificate", "view_change", "new_view", "checkpoint", "sync", "other" }
local CARRIED = { "propose", "vote", "certificate", "view_change", "checkpoint" }
local NOUNS = {
  propose = "proposal",
  view_change = "view change",
  new_view = "new view",
  sync = "catch-up message",
  other = "further message",
}

local absent = {} -- by series: why its message does not exist, once a scene has shown that

local function merge(...)
  local all = {}
  for _, part in ipairs { ... } do
    lists.assign(all, part)
  end
  return all
end

local function add_question(c, list, stage, ending, q)
  local series = stage.series:gsub("[^%w.-]", "-"):sub(-NAME_BYTES)
  q = merge({ name = series .. "-" .. ending:sub(-24), group = series, limit = 3600 * c.slowness }, stage, q)
  if q.attempt == entry.attempt then
    q.make, q.doubt = q.doubt, nil -- that scene has no twin
    q.alone = not c.rules.rounds and not q.is_last -- a stable leader's turn comes again only after n view changes
  end
  for _, other in ipairs(list) do
    if other.name == q.name then return other end -- two types may have signatures of one name
  end
  list[#list + 1] = q
  return q
end

-- ---- the scenes ----

local LEAD = { ask = change.ask, attempt = lead.attempt }
local ENTRY = { ask = change.ask, attempt = entry.attempt, leads = true, wait = 1 / 2 }
local OFFER = { attempt = offer.attempt, by_leader = true, reads_once = true }

local function stage_endurance(c, kind)
  local is_opening = kind == "new_view" or kind == "propose" and c:carries(kind, "view_change")
  return { ask = endurance.ask, alone = true, ends_view = is_opening or kind == "view_change" }
end

-- The scene in which a step depends on a message of this type; nil if the rules have no such step.
local function stage_type(c, row)
  local rules, phase = c.rules, traffic.phase(c, row)
  local is_counted, step
  if premises.rank(rules, phase) then
    is_counted, step = premises.is_counted(rules, phase)
  end
  if row.kind == "vote" and is_counted then
    return { attempt = tally.attempt, phase = phase, step = step, in_quorum = true }
  end
  if row.kind == "propose" and premises.find(rules[phase], "proposal") then return merge(OFFER, { step = phase }) end
  if row.kind == "certificate" and step and not c.gossips then
    return merge(OFFER, { step = step, of = phase, is_collected = true })
  end
  if not premises.has_view_changes(rules) then return nil end
  return row.kind == "view_change" and merge(LEAD, { in_quorum = true }) or row.kind == "new_view" and ENTRY or nil
end

-- ---- inner signatures ----

local function list_seal_makers(m, name)
  return lists.map(seals.doubts, function(doubt)
    return function() return seals.falsify(doubt, m, name) end
  end)
end

local function list_seal(c, list, row, name)
  local stage, series, first = stage_type(c, row), { series = row.name:lower() .. "-" .. name }, nil
  if not stage then
    return add_question(c, list, merge(stage_endurance(c, row.kind), series), "crash", {
      text = ("a crash on %s with a false %s"):format(nouns.of_type(row.name), name),
      fits = function(m) return m.type == row.name end,
      list_makers = function(_, o) return list_seal_makers(o.genuine, name) end,
    })
  end
  for _, doubt in ipairs(seals.doubts) do
    local function falsify(_, o)
      local m = o.vote or o.genuine
      if m.type ~= row.name then return nil, "the replicas send another type of message for this protocol step" end
      return seals.falsify(doubt, m, name, o.counted or o.own)
    end
    if stage.in_quorum or not doubt.in_quorum then
      local q = add_question(c, list, merge(stage, series), doubt.name, {
        text = ("%s with %s"):format(nouns.of_type(row.name), doubt.text:format(name)),
        doubt = falsify,
        differs = { "content", "value" },
        unless = first,
        remake = function(_, o) return o.genuine:sign(o.traitor) end,
      })
      first = first or q.name
    end
  end
end

-- ---- carried statements on which a step depends ----

-- The place of the certificate that the step depends on. A second proof of a prepared value would make up for it.
local function find_proof(c, stage, s, m)
  local places = {}
  for which, found in ipairs(members.list_certificates(m)) do
    local is_fit = #found.signers > 0 and members.name_content(c, found, m) == stage.of
    places[#places + 1] = is_fit and (not stage.proves_slot or found.value == s.value) and which or nil
  end
  if not places[1] or not stage.is_prepared then return places[1] end
  local statements = m.statements
  local holder = statements[members.list_certificates(m)[places[1]].statement]
  while holder:has("carrier") and holder.kind ~= "view_change" do
    holder = statements[holder.carrier]
  end
  if #places == 1 and holder.kind ~= "view_change" then return places[1] end
  return nil, "a carried view change or a second certificate proves the prepared value"
end

-- An edit of a proposal calls `second`, since a block's digest may cover its certificate. A prepared value must stay as
-- it is.
local function restore_value(m, genuine, traitor)
  if m.kind ~= "propose" or m.value == genuine.value then return m end
  local second = names.read_fields(genuine:perturb() or genuine)
  for path, value in pairs(names.read_fields(genuine)) do
    if second[path] ~= value then m = m:alter(path, { like = genuine, by = traitor }) or m end
  end
  if m.value ~= genuine.value then return nil, "the proposal's value covers its proof" end
  return m:sign(traitor)
end

-- An aggregate can only have other signers. Where votes go to a collector, another probe asks about those.
local function find_aggregate_obstacle(c, stage, changes_signers)
  local habit = not c.rules.blocks and traffic.habit(stage.of)
  if not (habit and habit.is_broadcast) then
    absent[stage.series] = "an aggregate signature has no parts: the probe `certificates` asks about its shares"
    return absent[stage.series]
  end
  return not changes_signers and "an aggregate signature has no parts" or nil
end

local function change_proof(stage, make, changes_signers)
  return function(c, o, which)
    local genuine = o.vote or o.genuine
    local is_aggregate = (shape.find_row(c, genuine.type) or {}).aggregate
    local obstacle = is_aggregate and find_aggregate_obstacle(c, stage, changes_signers)
    if obstacle then return nil, obstacle end
    if not which then
      which, obstacle = find_proof(c, stage, o.s, genuine)
    end
    if not which then
      absent[stage.series] = obstacle
        or "the protocol file describes no such proof in this message (see `carries` and `signers`)"
      return nil, absent[stage.series]
    end
    local m, why = make { c = c, m = genuine, which = which, s = o.s, traitor = o.traitor }
    if not m then return nil, why end
    if stage.is_prepared then return restore_value(m, genuine, o.traitor) end
    return m
  end
end

-- The further arguments are the parts of the stage. With stage.is_known, another probe asks the basic questions.
local function list_proof(c, list, ...)
  local stage, first = merge(...), nil
  for _, doubt in ipairs(members.list_doubts(c, stage.of)) do
    if not (doubt.is_basic and stage.is_known) and (stage.proves_slot or not doubt.of_proposal) then
      local q = add_question(c, list, stage, doubt.name, {
        text = stage.noun .. " with " .. doubt.text,
        doubt = change_proof(stage, doubt.make, doubt.is_basic),
        remake = change_proof(stage, members.remake, true),
        -- Without any signer, it may no longer be read as a certificate.
        differs = doubt.name == "empty" and { "content", "certificates", "type", "slot", "signer" }
          or { "content", "certificates", stage.carrier and "signer" },
        unless = first,
      })
      first = first or q.name
    end
  end
end

local function carries_votes(c, kind) return c:carries(kind, "certificate") or c:carries(kind, "vote") end

local function list_view_proofs(c, list)
  local rules, opening = c.rules, shape.has_kind(c, "new_view") and "new_view" or "propose"
  if c:carries(opening, "view_change") and not premises.find(rules.enter, "proposal") then
    list_proof(
      c,
      list,
      ENTRY,
      { series = "new-view-proof", noun = "a new view", of = "view_change", is_known = true, is_unasked = true }
    )
  end
  if not (rules.reports and rules.adopts and carries_votes(c, "view_change")) then return end
  local report = { of = rules.phases[1], proves_slot = true }
  list_proof(
    c,
    list,
    LEAD,
    report,
    { series = "report", noun = "a prepared certificate", prepared = "traitor", is_step = change.find_adopted }
  )
  if opening == "propose" and carries_votes(c, opening) then
    list_proof(c, list, ENTRY, report, {
      series = "justification",
      noun = "a repeated proposal",
      is_prepared = true,
      is_unasked = true,
      is_last = not rules.rounds,
    })
  end
end

local function list_decision_proofs(c, list)
  local quorum = not c.rules.blocks and c.f > 0 and premises.find(c.rules.decide, "quorum")
  if not quorum then return end
  local stage = { attempt = lag.attempt, of = quorum.of, reads_once = true }
  local function is_proof(row) return row.kind == "certificate" and row.phase == quorum.of and row.placed end
  if c:carries("sync", "certificate") then
    list_proof(
      c,
      list,
      stage,
      { series = "transfer-proof", noun = "a catch-up message", carrier = "sync", is_known = true }
    )
  elseif lists.any(c.types, is_proof) then
    list_proof(
      c,
      list,
      stage,
      { series = "decision", noun = "a proof of a decision", carrier = "certificate", is_collected = false }
    )
  end
end

-- ---- all other carried statements ----

local function list_carried_makers(c, o)
  local m, makers, seen = o.genuine, {}, {}
  seen.view_change = premises.has_view_changes(c.rules) -- these have questions of their own
  for which, found in ipairs(members.list_certificates(m)) do
    local of = members.name_content(c, found, m)
    for _, doubt in ipairs(not seen[of] and members.list_doubts(c, of) or {}) do
      local proof = { c = c, m = m, which = which, s = o.s, traitor = o.traitor }
      makers[#makers + 1] = function() return doubt.make(proof) end
    end
    seen[of] = true
  end
  local statements = m.statements
  for place, part in ipairs(statements) do
    local role = place > 1 and part.type .. " in " .. statements[part.carrier].type
    if role and not seen[role] and not (part.kind == "view_change" and premises.has_view_changes(c.rules)) then
      seen[role] = true
      makers[#makers + 1] = function() return m:with_statements { [place] = false } end
      local loose = part:has("signer") and heard.find(part, part.signer)
      for _, falsify in ipairs(loose and members.forgeries or {}) do
        makers[#makers + 1] = function() return m:with_statements { [place] = falsify(loose, { c = c }) or false } end
      end
    end
  end
  return makers
end

local function list_carrier(c, list, kind)
  local noun = NOUNS[kind] or kind
  if not lists.any(CARRIED, function(inner) return c:carries(kind, inner) end) then return end
  add_question(c, list, merge(stage_endurance(c, kind), { series = noun }), "crash", {
    text = ("a crash on a %s with false or missing statements"):format(noun),
    list_makers = list_carried_makers,
    fits = function(m) return m.kind == kind and #m.statements > 1 end,
  })
end

local function list_questions(c)
  local list = {}
  for _, row in ipairs(c.types) do
    for _, name in ipairs(row.signatures) do
      list_seal(c, list, row, name)
    end
  end
  for _, use in ipairs(offer.list_certificates(c)) do
    list_proof(c, list, OFFER, use, {
      series = use.step .. "-certificate",
      noun = use.step .. " on a certificate",
      is_known = true,
      is_collected = not c.rules.blocks or nil,
    })
  end
  if premises.has_view_changes(c.rules) then list_view_proofs(c, list) end
  list_decision_proofs(c, list)
  for _, kind in ipairs(CARRIERS) do
    list_carrier(c, list, kind)
  end
  return list
end

local function ask(c, q)
  if absent[q.series] then return "skipped", absent[q.series] end
  scene.on_message = heard.note
  if q.is_collected ~= nil then
    scene.study(c, function() return traffic.habit(q.of) end)
    local habit = traffic.habit(q.of)
    if habit and (habit.is_broadcast or false) == q.is_collected then
      return "skipped",
        q.is_collected and "the votes go to all replicas, not to a collector" or "the votes go to a collector"
    end
  end
  local answer, details = (q.ask or trial.ask)(c, q, q.attempt)
  -- The rest of the series will be skipped, so it needs no fresh cluster.
  if absent[q.series] and type(details) == "table" and details.has_recovered then details.alone = false end
  return answer, details
end

return probe "contents" {
  summary = "Does a replica check the signatures and statements inside a validly signed message?",
  questions = list_questions,
  ask = ask,
}
