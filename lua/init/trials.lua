-- Learns a model from experiments, and tests its guesses on the program.
local choices, facts, learn, lists = host.use "choices", host.use "facts", host.use "learn", host.use "lists"
local misfits, rules, runs = host.use "misfits", host.use "rules", host.use "runs"
local stated = host.use "stated"
local trials = {}

local EXIT_USAGE, UNAVAILABLE = 64, 503
local ROUNDS_MAX, REVISIONS_MAX = 3, 10
local LOG_SLACK = 8192 -- bytes that the disk may count beyond those of a log
local TOPICS = { "votes", "decided", "value", "sequence", "proposal", "type" }
local BLAMED =
  { agreement = "decided", ["total-order"] = "decided", ["state-digest"] = "decided", justification = "rules" }
local COSTS = { run = 100, says = 20, decided = 10, sign = 5, leader = 5, rules = 3 } -- of a misfit, by its key

---Makes experiments with one cluster file.
---@param setup Setup
---@param cluster string
---@param names string[]
---@param is_judged boolean
---@return Run[]
function trials.make(setup, cluster, names, is_judged)
  return runs.make(
    setup,
    lists.map(names, function(name) return { name = name, cluster = cluster, is_judged = is_judged } end)
  )
end

local function add_doubt(model, basis, summary, evidence)
  model.doubts[#model.doubts + 1] = { basis = basis, summary = summary, evidence = evidence }
end

local function note_errors(model, made)
  local failed = lists.find(made, "error")
  if failed then
    add_doubt(model, "not known", ("the outcome of the experiment `%s`"):format(failed.name), failed.error)
  end
end

local function read_storage(setup, model, restart)
  local written = ((restart.result.thresholds or {})[1] or {}).value
  local logged = 0 -- a log file is no state
  for id = 0, model.project.cluster[1].log and model.n - 1 or -1 do
    logged =
      math.max(logged, LOG_SLACK + (select(3, host.stat(("%s/logs/node-%d.log"):format(restart.directory, id))) or 0))
  end
  model.start_time, setup.stores_data = restart.report.start_time, type(written) == "number" and written > logged
end

local function read_reaction(setup, silent)
  local reaction = silent.report.replaced_at or silent.report.complained_at
  setup.timer = reaction and reaction - silent.report.silent_at
  setup.is_leader_replaced = silent.report.replaced_at ~= nil
  setup.is_load_narrow = silent.report.asked == 1
end

---Finds which incidents of operation fit a cluster, where no roles are to be learned.
---@param setup Setup
---@param model Model
function trials.operate(setup, model)
  local has_roles = model.stock and not model.stock.has_timers or facts.has_roles(setup.facts)
  local needs_timer = has_roles and not model.project.cluster.has_timer
  setup.pace = setup.pace or model.pace
  local made = trials.make(setup, runs.draft(setup, model), { "restart", needs_timer and "silent" or nil }, false)
  read_storage(setup, model, made[1])
  setup.catches_up = made[1].report.has_caught_up
  if needs_timer then
    read_reaction(setup, made[2])
    model.timeout = setup.timer
  end
end

-- An experiment that had to be stopped is not made again.
local function list_faults(setup)
  local names = setup.is_costly and {} or { "deaf", setup.timer and "prepared" }
  return lists.filter(names, function(name) return not setup.is_overdue[name] end)
end

---Learns from runs with a silent leader, an open slot, a deaf replica and a restart.
---@param setup Setup
---@param outline Model with a proposal
---@return Model
function trials.disturb(setup, outline)
  local calm = outline.runs[1]
  setup.pace = outline.pace
  local cluster = runs.draft(setup, outline)
  local made = trials.make(setup, cluster, { "silent", not setup.is_costly and "restart" or nil }, false)
  read_reaction(setup, made[1])
  if not setup.timer and outline.wire.link == "http" and not outline.wire.is_stated then
    outline.project.dropped = UNAVAILABLE -- replicas may suspect the leader only when a call to it fails
    local again = trials.make(setup, runs.draft(setup, outline), { "silent" }, false)[1]
    read_reaction(setup, again)
    made[1], outline.project.dropped = setup.timer and again or made[1], setup.timer and UNAVAILABLE
    cluster = runs.draft(setup, outline)
  end
  made = lists.join { made, trials.make(setup, cluster, list_faults(setup), false) }
  for _, run in ipairs(made) do
    runs.read(run, outline.n)
  end
  local model = learn.outline(outline.project, lists.join { { calm }, made }, outline.picks)
  if not model.proposal then model = outline end
  if setup.is_costly then
    add_doubt(
      model,
      "not known",
      "restarts and catching up",
      "The runs are too slow for all experiments. Give a larger --budget"
    )
  else
    local deaf = made[3].report
    model.has_left_prepared = lists.find(made, function(run) return run.report.has_left_prepared end) ~= nil
    model.has_caught_up, setup.catches_up = deaf.has_caught_up and not deaf.has_skipped, deaf.has_caught_up
    read_storage(setup, model, made[2])
  end
  note_errors(model, made)
  setup.keep(model)
  learn.complete(model)
  return model
end

local function test_signing(setup, model)
  if #setup.idle > #lists.filter(model.project.cluster, "is_follower") then return end -- c.quorum would count them
  local has_secrets = lists.all(lists.keys(model.keys or {}), function(id) return model.keys[id].is_secret end)
  local is_stated = model.report.signs and model.report.verified > 0 and not model.signing
  if not is_stated and not (has_secrets and lists.find(model.votes or {}, "signing")) then return end
  local made = trials.make(setup, runs.draft(setup, model), { "resign" }, false)
  local report = made[1].report
  note_errors(model, made)
  if report.accepts_wrong then
    add_doubt(
      model,
      "possible bug",
      "a vote with a wrong signature was accepted",
      "The leader went on, though it needed that vote for a quorum"
    )
  elseif report.is_accepted then
    model.tested.sign = "a re-signed vote was accepted, a corrupt vote was not"
  end
end

local function test_seconds(setup, model)
  if setup.facts.values.second then
    return stated.check_second(model, trials.make(setup, runs.draft(setup, model), { "second" }, false)[1])
  end
  for _, lines in ipairs(model.seconds or {}) do
    model.second = lines
    local run = trials.make(setup, runs.draft(setup, model), { "second" }, false)[1]
    local why = run.error or run.report.why
    model.second_refusal = model.second_refusal
      or "Init tried the function below, but "
        .. (why and "its proposal could not be sent: " .. why or "no replica voted for its proposal")
    if run.report.is_accepted then
      model.tested.second = model.votes[1].value and "the second proposal got a vote"
      model.second_evidence = "a replica then voted, but its vote does not say for which value"
      return
    end
  end
  model.second, model.refused_second = nil, (model.seconds or {})[1]
end

-- Whether the description has the entry at all, so that reading nothing with it counts against it.
local function has_entry(model, key)
  if key == "decided" then return model.decided end
  return model.proposal or facts.has_roles(model.project.facts)
end

-- What a description lacks is a cost too. Otherwise the one that says least would win.
local function weigh_gaps(model)
  local has_rules = model.rules or model.project.facts.entries.rules
  return (model.proposal and 0 or 2 * COSTS.says)
    + (model.decided and 0 or 2 * COSTS.decided)
    + (has_rules and 0 or 2 * COSTS.rules)
    + ((model.decided or {}).is_counted and COSTS.rules or 0)
end

---@class Score how a description fared in runs without forged messages
---@field model Model
---@field made Run[]
---@field misfits Misfit[] those that come from an oracle have its `finding`
---@field findings table[]
---@field cost number

-- Judges experiments by the whole description, until no rule is left to weaken.
local function judge(setup, model, names)
  local made, findings
  for _ = 1, ROUNDS_MAX do
    made = trials.make(setup, runs.draft(setup, model), names, true)
    findings = runs.list_findings(made)
    -- the rows lack something that the preset needs
    if model.rules and made[1].exit == EXIT_USAGE and not made[1].start_ns then
      model.rules, model.rules_refusal = nil, ("%s was refused: %s"):format(rules.write(model.rules), made[1].error)
      return judge(setup, model, names)
    end
    local function weaken(finding)
      return finding.oracle == "justification" and model.rules and rules.weaken(model, finding)
    end
    if #lists.filter(findings, weaken) == 0 then break end
  end
  local found = lists.filter(misfits.list(made), function(misfit)
    if misfit.key == "run" then return #findings == 0 end -- an early finding ends a run with an error
    return not misfit.is_missing or has_entry(model, misfit.key)
  end)
  for _, finding in ipairs(findings) do
    local key = BLAMED[finding.oracle] or finding.oracle ~= "crashes" and "says"
    found[#found + 1] = key
        and { key = key, text = finding.text:match("^[^;]*"), rule = finding.rule, finding = finding }
      or nil
  end
  local cost = weigh_gaps(model)
  for _, misfit in ipairs(found) do
    cost = cost + COSTS[misfit.key]
  end
  return { model = model, made = made, misfits = found, findings = findings, cost = cost }
end

local function inherit(model, old)
  model.start_time, model.has_caught_up, model.key_files = old.start_time, old.has_caught_up, old.key_files
  model.has_left_prepared = old.has_left_prepared
  learn.complete(model)
  return model
end

local function describe_score(name, score)
  return ("%s: %s"):format(name, score.misfits[1] and score.misfits[1].text or "it would leave more unchecked")
end

-- Tries other candidates in the same experiments, one choice at a time, for as long as the best one has misfits.
local function revise(setup, best, names, topics)
  local weighed, others = { describe_score("the first choice", best) }, choices.list_others(best.model, topics)
  while #best.misfits > 0 and #others > 0 and #weighed <= REVISIONS_MAX do
    local other = table.remove(others, 1)
    local model = inherit(learn.revise(best.model, other.picks), best.model)
    local score = weigh_gaps(model) < best.cost and judge(setup, model, names)
    if score then weighed[#weighed + 1] = describe_score(("%s %s"):format(other.topic, other.name), score) end
    if score and score.cost < best.cost then
      topics = lists.filter(topics, function(topic) return topic ~= other.topic end)
      local same = lists.filter(others, function(rest) return rest.topic == other.topic end)
      best, others = score, lists.join { same, choices.list_others(model, topics) }
    end
  end
  return best, weighed
end

-- Takes out of a description what a run without faults has refuted, so that its gate reports no false violation.
local function withdraw(score, weighed)
  local model, refutations = score.model, score.model.refutations or {}
  local misfit = lists.best(score.misfits, function(item) return COSTS[item.key] end)
  if misfit.key == "rules" and model.rules then
    local strict = "rules = " .. rules.write(model.rules)
    for _, broken in ipairs(lists.filter(score.misfits, "rule")) do
      model.rules.entries[broken.rule] = "false"
    end
    model.rules, model.refuted_rules, refutations.rules =
      nil, { strict, "rules = " .. rules.write(model.rules) }, weighed
  elseif misfit.key == "sign" and model.signing then
    model.signing = nil
    for _, row in ipairs(model.rows) do
      row.signing = nil
    end
  elseif misfit.key == "decided" or (model.decided and not model.proposal) then
    learn.drop_decided(model)
    refutations.decided = weighed
  elseif model.proposal then
    model, refutations.roles = inherit(learn.drop_roles(model), model), weighed
  else
    host.refuse(misfit.text, score.made[1].exit)
  end
  model.refutations = refutations
  return model
end

-- Returns the best description that a run without faults does not refute.
local function settle(setup, model, watched)
  for _ in pairs(COSTS) do
    local first = watched or judge(setup, model, { "watch" })
    watched = nil
    if #first.misfits == 0 or first.made[1].is_overdue then return model end
    stated.check_reading(first)
    local score, weighed = revise(setup, first, { "watch" }, model.refutations and {} or TOPICS)
    if #score.misfits == 0 then return score.model end
    stated.check_findings(score)
    model = withdraw(score, weighed)
    setup.keep(model)
  end
  return model
end

local function note_findings(model, findings)
  for _, finding in ipairs(findings) do
    if finding.oracle ~= "justification" or not model.rules then
      add_doubt(
        model,
        "possible bug",
        ("the cluster violated %s, although no message was forged"):format(finding.oracle),
        ("In the experiment `%s`, %s. Either the program or this file is wrong%s"):format(
          finding.run.name,
          finding.text,
          finding.oracle == "total-order"
              and ". If decisions from a peer have another log line, `decided` must read it too"
            or ""
        )
      )
    end
  end
end

-- The experiments with faults begin without any, so a description that passes them needs no other run.
local function choose_description(setup, model)
  local function list_names(chosen)
    return chosen.proposal and list_faults(setup)[1] and list_faults(setup) or { "watch" }
  end
  local score = judge(setup, model, list_names(model))
  if #score.misfits == 0 then return score end
  local settled = settle(setup, model, score.made[1].name == "watch" and score or nil)
  if settled ~= model or settled.refutations then score = judge(setup, settled, list_names(settled)) end
  local blames_log = lists.find(
    score.misfits,
    function(misfit) return misfit.key == "decided" or misfit.rule == "decide" end
  )
  return blames_log and not settled.refutations and revise(setup, score, list_names(settled), { "decided" }) or score
end

---Chooses between the candidates, and tests signatures, second proposals and rules. Raises a Contradiction.
---@param setup Setup
---@param model Model
---@return Model
function trials.test(setup, model)
  if facts.has_signing(setup.facts) and not model.signing and not setup.has_keys then
    misfits.watch_with_keys(setup, model)
  end
  local score = choose_description(setup, model)
  local made, steps = score.made, 0
  model = score.model
  note_errors(model, made)
  note_findings(model, score.findings)
  for _, oracle in ipairs(lists.join(lists.map(made, function(run) return run.result.oracles end))) do
    if oracle.name == "justification" then steps = steps + oracle.compared end
  end
  model.rules_evidence = steps > 0 and ("%d steps were checked against these rules"):format(steps) or nil
  model.report, model.open, model.is_judged = made[1].report, made[1].open, made[1].report.has_begun
  stated.confirm(score)
  setup.keep(model)
  if not (model.report.kinds or {}).propose then return model end
  -- The candidates are tried on a copy, so that the end of the budget leaves none of them in the files.
  local trial = setmetatable({ rules = false, refuted_rules = false }, { __index = model })
  test_seconds(setup, trial)
  for _, name in ipairs { "second", "refused_second", "second_refusal", "second_evidence" } do
    model[name] = trial[name]
  end
  setup.keep(model)
  test_signing(setup, trial)
  return model
end

return trials
