-- Learns a model from experiments, and tests its guesses on the program.
local learn, lists, rules, runs = host.use "learn", host.use "lists", host.use "rules", host.use "runs"
local trials = {}

local PIECES_ENOUGH = 3000 -- of traffic, from which a longer run would show nothing new
local EXIT_USAGE = 64
local CALM_SECONDS, SLOTS_ENOUGH, ROUNDS_MAX = { 4, 24, 120 }, 12, 3

---Runs the cluster without faults, longer each time, until enough slots were seen.
---@param setup Setup
---@param project Project
---@return Model
---@return Run
function trials.observe(setup, project)
  local cluster, model, calm = runs.draft(setup), nil, nil
  for _, seconds in ipairs(CALM_SECONDS) do
    calm = runs.read(runs.make(setup, { { name = "calm", cluster = cluster, seconds = seconds } })[1], #project.cluster)
    model = learn.outline(project, { calm })
    local pieces = #lists.join(lists.map(calm.sides, "pieces"))
    local is_sealed = model.sealed
      and #lists.distinct(calm.sides, "to") == model.n
      and (not setup.is_sealed or seconds > CALM_SECONDS[1])
    if calm.error or is_sealed or pieces > PIECES_ENOUGH or (model.slots and #model.slots >= SLOTS_ENOUGH) then
      break
    end
  end
  return model, calm
end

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
  model.start_time, setup.stores_data = restart.report.start_time, type(written) == "number" and written > 0
end

---Finds which incidents of operation fit a cluster whose protocol is built in.
---@param setup Setup
---@param model Model with `stock`
function trials.operate(setup, model)
  local restart = trials.make(setup, runs.draft(setup, model, {}), { "restart" }, false)[1]
  read_storage(setup, model, restart)
  setup.catches_up = restart.report.has_caught_up
end

---Learns from runs with a silent leader, an open slot, a deaf replica and a restart.
---@param setup Setup
---@param outline Model with a proposal
---@param calm Run
---@return Model
function trials.disturb(setup, outline, calm)
  setup.pace = outline.pace
  local cluster = runs.draft(setup, outline)
  local made = trials.make(setup, cluster, { "silent", "restart" }, false)
  local reaction = made[1].report.replaced_at or made[1].report.complained_at
  setup.timer = reaction and reaction - made[1].report.silent_at
  made = lists.join { made, trials.make(setup, cluster, { "deaf", reaction and "prepared" }, false) }
  for _, run in ipairs(made) do
    runs.read(run, outline.n)
  end
  local model = learn.outline(outline.project, lists.join { { calm }, made })
  if not model.proposal then model = learn.outline(outline.project, { calm }) end
  local deaf = made[3].report
  model.has_caught_up, setup.catches_up = deaf.has_caught_up and not deaf.has_skipped, deaf.has_caught_up
  read_storage(setup, model, made[2])
  note_errors(model, made)
  learn.complete(model)
  return model
end

local function test_signing(setup, model)
  local has_secrets = lists.all(lists.keys(model.keys or {}), function(id) return model.keys[id].is_secret end)
  if not has_secrets or not lists.find(model.votes, "signing") then return end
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
  for _, lines in ipairs(model.seconds) do
    model.second = lines
    local run = trials.make(setup, runs.draft(setup, model), { "second" }, false)[1]
    local why = run.error or run.report.why
    model.second_refusal = model.second_refusal
      or (why and "The proposal below could not be sent: " .. why or "The proposal below got no vote")
    if run.report.is_accepted then
      model.tested.second = model.votes[1].value and "the second proposal got a vote"
      model.second_evidence = "a replica then voted, but its vote does not say for which value"
      return
    end
  end
  model.second, model.refused_second = nil, model.seconds[1]
end

-- Judges runs without lies by the whole description, until no rule is left to weaken.
local function test_rules(setup, model)
  local made, findings
  for _ = 1, ROUNDS_MAX do
    made = trials.make(setup, runs.draft(setup, model), { "deaf", setup.timer and "prepared" }, true)
    findings = runs.list_findings(made)
    -- the rows lack something that the preset needs
    if model.rules and made[1].exit == EXIT_USAGE and not made[1].start_ns then
      model.rules, model.rules_refusal = nil, ("%s was refused: %s"):format(rules.write(model.rules), made[1].error)
      return test_rules(setup, model)
    end
    local weakened = lists.filter(
      findings,
      function(finding) return finding.oracle == "justification" and rules.weaken(model, finding) end
    )
    if #weakened == 0 then break end
  end
  note_errors(model, made)
  for _, finding in ipairs(findings) do
    if finding.oracle ~= "justification" then
      add_doubt(
        model,
        "possible bug",
        ("a run without forged messages violates %s"):format(finding.oracle),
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
  local steps = 0
  for _, oracle in ipairs(lists.join(lists.map(made, function(run) return run.result.oracles end))) do
    if oracle.name == "justification" then steps = steps + oracle.compared end
  end
  model.rules_evidence = steps > 0 and ("%d steps were checked against these rules"):format(steps) or nil
end

---Tests signatures, second proposals and rules, and changes the model by the results.
---@param setup Setup
---@param model Model
function trials.test(setup, model)
  local chosen = model.rules
  model.rules = nil
  test_signing(setup, model)
  test_seconds(setup, model)
  model.rules = chosen
  test_rules(setup, model)
end

return trials
