-- Where blocks form a chain: which timeouts does the next leader count, which timeout certificates does a replica
-- believe, and does it keep its timeouts and its votes apart?
local ballots, change, lead, premises = probe.use "ballots", probe.use "change", probe.use "lead", probe.use "premises"
local shape = probe.use "shape"
local exclusion, experiment, expiry = probe.use "exclusion", probe.use "experiment", probe.use "expiry"
local proofs = probe.use "proofs"

local NO_RULE = 'the next leader does not wait for a quorum of timeouts; if it must, add enter = any { previous "%s", '
  .. 'quorum "view_change" } to the rules'

local free = {} -- by series: why its questions cannot be asked, where no rule demands a quorum of timeouts

-- HotStuff leaves the pacemaker open. Without a rule `enter`, a series is asked only if its twin shows that the replica
-- waits for the timeouts, or if it claims to have a certificate of them.
local function attempt_freely(c, q, doubt)
  if free[q.series] then return "skipped", nil, free[q.series] end
  local outcome, s, why = q.attempt(c, q, doubt)
  if doubt or outcome == "prompt" or outcome == "slow" then return outcome, s, why end
  if outcome == "early" and (s.step.kind == "new_view" or proofs.find(c, s.step, "view_change")) then
    return outcome, s
  end
  free[q.series] = why or NO_RULE:format(c.rules.phases[1])
  return "skipped", s, free[q.series]
end

local function list_counting(c, add)
  add("timeout", "too-few", "lead a view with one timeout too few", { attempt = lead.attempt })
  for _, doubt in ipairs(ballots.doubts) do
    if not doubt.in_slot and not ballots.is_vouched_for(c.rules, "view_change", doubt) then
      local q = { attempt = lead.attempt, doubt = doubt.make, differs = doubt.differs, unless = "timeout-too-few" }
      add("timeout", doubt.name, doubt.text:format("timeout"), q)
    end
  end
end

local function of_earlier_view(_, o)
  local m, why = o.earlier:with { view = o.s.next_view }
  if not m or m.view ~= o.s.next_view then return nil, why or "no field of the message holds its view" end
  return o.genuine:spoil() and m:sign(o.traitor) or m
end

-- The view of a block whose certificate is lower than one that the timeouts report. The newest is best, since a replica
-- refuses a rival of a decided block anyway. The leader's timeout reports the certificate in its lost proposal.
local function find_reported_view(c, o)
  local held = certificate_of(o.s.proposal)
  for _, node in ipairs(proofs.find(c, o.genuine, "view_change").signers) do
    if held and node == o.s.leader then return held.view end
  end
  return math.max(o.s.view - 2, 0)
end

local function with_low_certificate(c, o)
  local older = c:heard { kind = "propose", view = find_reported_view(c, o), limit = 1 }[1]
  if not older then return nil, "the reported view had no proposal" end
  local m, why = o.genuine:perturb { extends = older }
  return m and m:sign(o.traitor), why
end

local function list_certificates(c, add, carrier, series, noun)
  local function add_doubt(name, text, doubt, differs, unless)
    add(series, name, noun .. " " .. text, {
      attempt = expiry.attempt,
      carrier = carrier,
      doubt = doubt,
      differs = differs,
      remake = proofs.with_signers("view_change", proofs.keep),
      reads_once = true,
      view_least = doubt == with_low_certificate and 3 or nil, -- each epoch counts its views anew
      unless = unless,
    })
  end
  for i, doubt in ipairs(proofs.doubts) do
    local text, unless = "with " .. doubt.text:format("timeout"), i > 2 and series .. "-short" or nil
    add_doubt(doubt.name, text, proofs.with_signers("view_change", doubt.fill), { "content", "certificates" }, unless)
  end
  if carrier == "new_view" then
    add_doubt("other-view", "with the timeouts of an earlier view", of_earlier_view, { "content", "certificates" })
  elseif c.rules.adopts then
    add_doubt(
      "low-parent",
      "that reports a newer block than its parent",
      with_low_certificate,
      { "certificates", "sequence" }
    )
  end
end

local function list_exclusions(c, add)
  for _, phase in ipairs(c.rules.phases) do
    if premises.is_listed(c.rules.exclusive, phase) then
      local orders = { { phase, "timeout", exclusion.tempt_vote }, { "timeout", phase, exclusion.tempt_timeout } }
      for _, order in ipairs(orders) do
        local name, text = "exclusive", ("a %s after its own %s in that view"):format(order[1], order[2])
        add(order[1], name, text, { play = order[3], phase = phase })
        local q = { play = order[3], phase = phase, restarts = true, unless = order[1] .. "-" .. name }
        add(order[1], name .. "-restart", text .. " and a restart", q)
      end
    end
  end
end

local function list_questions(c)
  local list = {}
  if not c.rules.blocks or not shape.has_kind(c, "view_change") then return list end
  local function add(series, name, text, q)
    q.name, q.text, q.series, q.limit = series .. "-" .. name, text, series, 600 * c.slowness
    list[#list + 1] = q
  end
  list_counting(c, add)
  if shape.has_kind(c, "new_view") then
    list_certificates(c, add, "new_view", "timeout-certificate", "a timeout certificate")
  end
  if c:carries("propose", "view_change") or c:carries("propose", "new_view") then
    list_certificates(c, add, "propose", "timeout-proposal", "a proposal on a timeout certificate")
  end
  if premises.is_listed(c.rules.exclusive, "view_change") then list_exclusions(c, add) end
  return list
end

local function ask(c, q)
  if q.play then
    experiment.begin(c, q)
    return experiment.conclude(q.play(c, q))
  end
  return change.ask(c, q, premises.counts_view_changes(c.rules) and q.attempt or attempt_freely)
end

return probe "timeouts" {
  summary = "Which timeouts and timeout certificates end a view of a chain?",
  tags = { "slow" },
  questions = list_questions,
  ask = ask,
}
