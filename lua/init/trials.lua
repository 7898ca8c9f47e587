-- Learns a model from experiments, and tests its guesses on the program.
local choices, facts, learn, lists = host.use "choices", host.use "facts", host.use "learn", require "lists"
local misfits, runs = host.use "misfits", host.use "runs"
local stated = host.use "stated"
local breaches, families = require "init.breaches", require "init.families"
local confirmation, conflicts = require "init.confirmation", require "init.conflicts"
local trials = {}

local EXIT_USAGE, UNAVAILABLE = 64, 503
local REVISIONS_MAX = 10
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

local function add_doubt(model, summary, evidence)
  table.insert(model.doubts, { basis = "not known", summary = summary, evidence = evidence, is_of_runs = true })
end

local function note_errors(model, made)
  local failed = lists.find(made, "error")
  if failed then add_doubt(model, ("the outcome of the run `%s`"):format(failed.name), failed.error) end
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
  note_errors(model, made)
  read_storage(setup, model, made[1])
  setup.catches_up = made[1].report.has_caught_up
  if needs_timer then
    read_reaction(setup, made[2])
    model.timeout = setup.timer
  end
  if model.stock then breaches.note_halts(setup, model) end
end

---Asks whether a restart counts as a fault, unless a validator is seen to remember its vote. Only replicas that store
---their blocks, and whose rounds begin anew at each height, can do without their votes.
---@param setup Setup
---@param model Model
function trials.test_memory(setup, model)
  local is_open = setup.stores_data and model.is_judged and not setup.facts.settings.stores_votes
  local can_tempt = not model.lacks_keys and (model.stock or model.second or setup.facts.values.second)
  if not (is_open and can_tempt and model.report.has_rounds) or model.stock and model.stock.is_in_c then return end
  local options = { "--attack", "amnesia", "--arg", "times=1", "--max-wait", "120s" }
  local run = runs.make(
    setup,
    { { name = "amnesia", cluster = runs.draft(setup, model), options = options, is_judged = true } }
  )[1]
  breaches.ask_about_votes(model, run)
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
    add_doubt(model, "restarts and catching up", "Not all runs fit into the budget. Give a larger --budget")
  else
    local deaf = made[3].report
    model.has_left_prepared = lists.find(made, function(run) return run.report.has_left_prepared end) ~= nil
    model.has_caught_up, setup.catches_up =
      deaf.has_caught_up and (model.is_sparse or not deaf.has_skipped), deaf.has_caught_up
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
  if made[1].error then return end -- A vote that could not be changed has passed as it was.
  if report.accepts_wrong then
    conflicts.add(model, {
      summary = "a vote with a wrong signature was accepted",
      evidence = "In the run `resign`, the leader went on, though it needed that vote for a quorum",
      answer = "If it is a bug, fix your program. If your protocol does not rely on these signatures, write sign = nil",
      is_violation = true,
    })
  elseif report.is_accepted then
    model.tested.sign = "a re-signed vote was accepted, a corrupt vote was not"
  elseif report.is_sent and not report.is_undecided then
    add_doubt(model, "whether `sign` is right", "The replicas did not accept a vote that was signed again with it")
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

-- How much a description checks, in each respect.
local function measure_checks(model)
  local votes, decided = model.votes or {}, model.decided or {}
  local read = table.concat(decided.entries or {}, " ")
  return {
    #votes,
    #lists.filter(votes, "value"),
    #lists.filter(votes, "view"),
    #lists.filter(votes, "sequence"),
    #lists.filter(votes, "signing"),
    model.rules and 1 or 0,
    model.decided and 1 or 0,
    decided.is_counted and 0 or 1,
    read:find("value =") and 1 or 0,
    read:find("state =") and 1 or 0,
  }
end

local function checks_less(model, other)
  local theirs = measure_checks(other)
  for i, amount in ipairs(measure_checks(model)) do
    if amount < theirs[i] then return true end
  end
  return false
end

---@class Score how a description fared in runs without forged messages
---@field model Model
---@field made Run[]
---@field misfits Misfit[] those that come from an oracle have its `finding`
---@field findings table[]
---@field cost number

-- Judges experiments by the whole description.
local function judge(setup, model, names)
  local made = trials.make(setup, runs.draft(setup, model), names, true)
  local findings = runs.list_findings(made)
  if model.rules and made[1].exit == EXIT_USAGE and not made[1].start_ns then -- init then asks for the family
    model.rules.lack, model.rules = "what this error names: " .. made[1].error, nil
    return judge(setup, model, names)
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
  local cost = lists.sum(found, function(misfit) return COSTS[misfit.key] end)
  return { model = model, made = made, misfits = found, findings = findings, cost = cost }
end

local function inherit(model, old)
  model.start_time, model.has_caught_up, model.key_files = old.start_time, old.has_caught_up, old.key_files
  model.has_left_prepared = old.has_left_prepared
  model.doubts = lists.join { lists.filter(old.doubts, "is_of_runs"), model.doubts }
  learn.complete(model)
  return model
end

-- The choices that may have caused the misfits. A fork or a double vote stands, since another log line or another field
-- could only hide it.
local function list_topics(score)
  local topics = {}
  for _, misfit in ipairs(score.misfits) do
    if not misfit.finding then return TOPICS end
    local oracle = misfit.finding.oracle
    if oracle == "agreement" or oracle == "state-digest" or oracle == "equivocation" then return {} end
    topics.votes, topics.proposal = topics.votes or misfit.key == "rules", topics.proposal or misfit.key == "rules"
    topics.decided = topics.decided or misfit.key == "decided" or misfit.rule == "decide"
  end
  return lists.filter(TOPICS, function(topic) return topics[topic] end)
end

-- Tries the candidates that check as much in the same experiments, one choice at a time, while the best has misfits.
local function revise(setup, best, names, topics)
  local others = choices.list_others(best.model, topics)
  for _ = 1, REVISIONS_MAX do
    if #best.misfits == 0 or #others == 0 then break end
    local other = table.remove(others, 1)
    local model = inherit(learn.revise(best.model, other.picks), best.model)
    local score = not checks_less(model, best.model) and judge(setup, model, names)
    if score and score.cost < best.cost and not checks_less(model, best.model) then -- its rules may have been refused
      topics = lists.filter(topics, function(topic) return topic ~= other.topic end)
      local same = lists.filter(others, function(rest) return rest.topic == other.topic end)
      best, others = score, lists.join { same, choices.list_others(model, topics) }
    end
  end
  return best
end

-- The experiments with faults begin without any, so a description that passes them needs no other run.
local function choose_description(setup, model)
  local names = model.proposal and list_faults(setup)[1] and list_faults(setup) or { "watch" }
  local score = judge(setup, model, names)
  if #score.misfits == 0 then return score end
  local watched = names[1] == "watch" and score or judge(setup, model, { "watch" })
  if #watched.misfits > 0 and not watched.made[1].is_overdue then
    stated.check_reading(watched)
    watched = revise(setup, watched, { "watch" }, list_topics(watched))
    stated.check_findings(watched)
    if #watched.misfits > 0 then return watched end
    score = judge(setup, watched.model, names)
  end
  return lists.set(list_topics(score)).decided and revise(setup, score, names, { "decided" }) or score
end

---Chooses between the candidates, and tests signatures, second proposals and rules. Raises a Contradiction.
---@param setup Setup
---@param model Model
---@return Model
function trials.test(setup, model)
  families.check_stated(model)
  if facts.has_signing(setup.facts) and not model.signing and not setup.has_keys then
    misfits.watch_with_keys(setup, model)
  end
  local score = choose_description(setup, model)
  local made, steps = score.made, 0
  model = score.model
  if #score.findings == 0 then note_errors(model, made) end
  breaches.note(score)
  for _, oracle in ipairs(lists.join(lists.map(made, function(run) return run.result.oracles end))) do
    if oracle.name == "justification" then steps = steps + oracle.compared end
  end
  model.rules_evidence = steps > 0 and ("%d protocol steps were checked against it"):format(steps) or nil
  if score.findings[1] and not made[1].report.has_begun then -- the finding ended the run, and the suite needs a report
    made = trials.make(setup, runs.draft(setup, model), { "watch" }, false)
  end
  model.report, model.open, model.is_judged = made[1].report, made[1].open, made[1].report.has_begun
  stated.confirm(score)
  breaches.note_halts(setup, model)
  setup.keep(model)
  if not (model.report.kinds or {}).propose then return model end
  confirmation.test(setup, model)
  setup.keep(model)
  -- The candidates are tried on a copy, so that the end of the budget leaves none of them in the files.
  local trial = setmetatable({ rules = false }, { __index = model })
  test_seconds(setup, trial)
  for _, name in ipairs { "second", "refused_second", "second_refusal", "second_evidence" } do
    model[name] = trial[name]
  end
  setup.keep(model)
  test_signing(setup, trial)
  return model
end

return trials
