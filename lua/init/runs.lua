-- Makes the runs of 'turncoat init' in its temporary directory, each with a draft of the two files.
local lists, recording, sections, writer = require "lists", host.use "recording", host.use "sections", host.use "writer"
local code, facts, sheets, stacks = host.use "code", host.use "facts", host.use "sheets", host.use "stacks"
local project, wires = host.use "project", host.use "wires"
local ethereum = require "init.ethereum"
local runs = {}

local EXIT_NO_ENGINE = 69
local REAL_SECONDS_MAX = 600 -- of one run
local BUDGET_SHARE = 1 / 6 -- of one run
-- An outline lacks views and certificates, so its findings mean nothing and must not end a run.
local WAIVED = {
  "agreement",
  "total-order",
  "equivocation",
  "certificate-validity",
  "certificate-uniqueness",
  "view-monotonicity",
  "durability",
  "crashes",
  "state-digest",
  "accountability",
  "block-time",
  "inclusion",
  "bounded-recovery",
  "replica-progress",
  "lasso",
  "performance",
}

local WITHOUT_MESSAGES = lists.set { "decided", "decides", "sparse", "loss", "settings", "home", "defaults" }

local count = 0

---@class Setup how the cluster is run
---@field base fun(folder: string, roles?: string[]): string[] the entries that start it, for a file in this folder
---@field facts Facts
---@field folder string of the project
---@field origin string what the cluster comes from, for people
---@field is_costly boolean? the budget does not allow all experiments
---@field is_overdue table<string, boolean> by experiment: its last run had to be stopped
---@field is_check boolean?
---@field has_compose boolean? init may add settings to `compose`
---@field has_links boolean? a person has stated the conditions of the links
---@field list_stated fun(setting: "port"|"replicas"): string[] the keys with which a person may have fixed this
---@field change { ports: table<integer, integer>, port: string, cluster: Cluster }? in place of the guessed ports
---@field replicas string[]? the services that were seen to vote, in place of the guessed ones
---@field budget number processor seconds
---@field latency number? of the links in runs that are recorded
---@field model Model the best one so far
---@field keep fun(model: Model) makes it the best one, and writes its files
---@field idle integer[]? the replicas that do not vote
---@field is_load_narrow boolean? the client sends to one replica only
---@field is_leader_replaced boolean?
---@field world string
---@field lacks_engine boolean? the cluster needs Docker or Podman, and neither works
---@field stack Stack? with its identities
---@field is_sealed boolean? its stack could not be opened
---@field pace number? seconds from one proposal to the next
---@field timer number? seconds until the replicas react to a silent leader; nil: they do not
---@field has_keys boolean? its own file names them
---@field has_rpc boolean? the same for the addresses of its RPC
---@field has_times boolean? the protocol reads the times of decisions
---@field stores_data boolean? a replica wrote to its disk
---@field catches_up boolean? a replica that had missed decisions reached the others
---@field is_isolated boolean? two runs at a time do not disturb each other

-- The entries that start the cluster. A person's lines keep their meaning, although the draft is in another folder.
local function draft_base(setup, folder)
  local found = setup.facts
  if not found.cluster then return setup.base(folder) end
  local text = sheets.merge(found.cluster, writer.write_cluster(setup.base(found.out)), "cluster")
  host.create(folder, "stated.lua", text)
  return { ('extends = { "stated.lua", folder = %s }'):format(code.quote(found.out)) }
end

-- A protocol that decodes nothing, but opens the links as far as that is known. The trace then has their plain bytes.
local function draft_recorder(setup, folder)
  local found, link = setup.facts, wires.name_link(setup.facts)
  if setup.stack or (link and link ~= "rlpx" and link ~= "libp2p") then
    facts.draft(
      found,
      folder,
      link and wires.list_fillers(found) or { stacks.write(setup.stack) },
      link and wires.KEYS or {}
    )
  else
    facts.draft(found, folder, {}, { settings = true, home = true })
  end
end

-- The facts that a draft of the model has, or nil for all. Stated rules may name view changes, which an outline lacks.
local function choose_facts(found, model)
  if not model.wire then return WITHOUT_MESSAGES end
  if model.proposal and model.is_complete then return nil end
  if not model.proposal and facts.has_roles(found) then return nil end
  return lists.set(lists.filter(lists.keys(found.entries), function(key) return key ~= "rules" end))
end

-- Whether the draft of this model asks the replicas for their decisions. Others must not have an `rpc`.
local function can_query(found, model)
  local stated = found.values.decided
  return model and (model.stock or model.project.blocks or type(stated) == "table" and stated.made ~= "log")
end

---Writes the files of a model into a new folder, and returns the cluster file.
---@param setup Setup
---@param model Model? nil: the run only records
---@param entries? string[] for the cluster file, in place of its `protocol`
---@return string
function runs.draft(setup, model, entries)
  local folder, found = facts.name_draft(), setup.facts
  if model and not model.stock then
    facts.draft(found, folder, writer.write_protocol(sections.list(model, folder)), choose_facts(found, model))
    if model.schema and model.schema.text then host.create(folder, model.schema.name, model.schema.text) end
  elseif not model and not entries then
    draft_recorder(setup, folder)
  end
  local is_recorded = not entries and not (model and (model.is_complete or model.stock))
  local identities = setup.stack and not model and not entries and setup.stack.identities
  local schemas = not entries and facts.find_schemas(found)
  local is_signed = model and (model.signing or model.stock or (model.wire and facts.has_signing(found)))
  local base = lists.join {
    draft_base(setup, folder),
    entries or { not (model and model.stock) and 'protocol = "protocol.lua"' or nil },
    { not entries and setup.has_keys and not is_signed and "key = false" or nil }, -- only `sign` says how it is read
    { setup.has_rpc and not can_query(found, model) and 'rpc = ""' or nil },
    { schemas and "schemas = " .. code.quote(schemas) or nil },
    {
      setup.latency and (is_recorded or not setup.has_links) and ("links = { latency = %s }"):format(setup.latency)
        or nil,
    },
    { identities and writer.write_paths("identity", identities, #identities + 1, folder) or nil },
  }
  return host.create(folder, "cluster.lua", (writer.write_cluster(base, model, folder)))
end

---A cluster file whose protocol reads nothing but the blocks of Ethereum's JSON-RPC.
---@param setup Setup
---@param rpc string? that entry, if the cluster has none
---@return string
function runs.draft_block_reader(setup, rpc)
  local folder = facts.name_draft()
  facts.draft(setup.facts, folder, { ethereum.DECIDED, 'decides = "always"' }, { settings = true, home = true })
  local base = lists.join { draft_base(setup, folder), { 'protocol = "protocol.lua"', "key = false" }, { rpc } }
  return host.create(folder, "cluster.lua", (writer.write_cluster(base, nil, folder)))
end

---Reads the cluster as it is set up now, without images if no engine works. A mistake in its files ends the command.
---@param setup Setup
---@param entries? string[] as for `draft`
---@return Cluster
function runs.load(setup, entries)
  setup.has_keys, setup.has_rpc, setup.latency = nil, nil, nil
  local cluster, mistake, exit = project.read_cluster(runs.draft(setup, nil, entries))
  if exit == EXIT_NO_ENGINE and not (setup.lacks_engine or setup.is_check or setup.facts.settings.images) then
    setup.lacks_engine = true
    writer.print_line("images", mistake:match("neither[^\n]*") or mistake)
    writer.print_line("", "so init writes `images = false`, and the services run with this machine's programs")
    return runs.load(setup, entries)
  end
  if not cluster then host.refuse(facts.relocate(setup.facts, mistake), exit) end
  setup.is_isolated, setup.has_keys, setup.has_links = cluster.is_isolated, cluster[1].key ~= nil, cluster.has_links
  setup.has_rpc = cluster[1].has_rpc
  setup.latency = math.max(writer.LATENCY, cluster.latency)
  return cluster
end

---@class Order
---@field name string of an experiment, or "calm"
---@field cluster string
---@field seconds number? of a calm run
---@field options string[]? of another attack than the experiments
---@field tests_protection boolean? the run writes protection.json
---@field is_judged boolean? the description is complete, so findings count
---@field further_options string[]? of `turncoat run`

local function write_command(setup, order, directory)
  local experiment = {
    "--attack",
    host.library .. "/init/experiment.lua",
    "--during",
    "600s",
    "--arg",
    "name=" .. order.name,
    "--arg",
    ("pace=%.3f"):format(setup.pace or 1),
    "--arg",
    ("timer=%.3f"):format(setup.timer or 0.5),
    "--arg",
    "idle=" .. code.list(setup.idle or {}),
  }
  return lists.join {
    {
      "run",
      "correct",
      "--cluster",
      order.cluster,
      "--world",
      setup.world,
      "--seed",
      tostring(count),
      "--run-dir",
      directory,
    },
    { "--lua-dir", host.library, "--no-report", "--quiet", "--before", "0.1s", "--after", "0.1s", "--max-wait", "0s" },
    order.seconds and { "--attack", "none", "--during", order.seconds .. "s" } or order.options or experiment,
    { order.tests_protection and "--protection" or nil },
    order.name == "restart" and { "--threshold", "disk_peak=value>=0" } or {}, -- so that the result has the value
    { "--waive", order.is_judged and "crashes" or table.concat(WAIVED, ",") }, -- a waived finding is still listed
    order.further_options or {},
  }
end

---@class Run: Recording
---@field directory string
---@field exit integer
---@field error string? why it could not be made
---@field result table its result.json
---@field open table<string, table[]> its open claims, by name
---@field cost number processor seconds
---@field exits table[] the observations of processes that ended

local function read_outcome(run)
  run.result, run.report, run.exits = host.json(host.read(run.directory .. "/result.json") or "") or {}, {}, {}
  for line in (host.read(run.directory .. "/observations.jsonl") or ""):gmatch("[^\n]+") do
    local event = line:match('^{"t":%d+,"e":"([%w_]+)"')
    local observation = (event == "wall" or event == "node_exit" or event == "note") and host.json(line) or {}
    if event == "wall" then run.start_ns = run.start_ns or observation.ns - observation.t end
    if event == "node_exit" then run.exits[#run.exits + 1] = observation end
    if observation.name == "experiment" then run.report = observation.table end
  end
  run.cost = (tonumber(run.result.processor_ns) or 0) / 1e9
  run.open = select(
    2,
    lists.group(run.result.claims or {}, function(claim) return claim.outcome == "open" and claim.name or nil end)
  )
  -- An experiment stops without an error if the protocol file or the adapter cannot make its message.
  local stop = run.open.description and run.open.description[1]
  run.error = run.error or stop and (stop.text:gsub("^init/%S+:%d+: ", ""))
end

---Makes the runs, side by side where that is possible.
---@param setup Setup
---@param orders Order[]
---@return Run[] runs without `sides` and `lines`
function runs.make(setup, orders)
  setup.is_overdue = setup.is_overdue or {}
  local made = lists.map(orders, function(order)
    count = count + 1
    local directory = ("%s/%d-%s"):format(host.directory, count, order.name)
    return {
      name = order.name,
      directory = directory,
      latency = setup.latency,
      seconds = order.seconds,
      command = write_command(setup, order, directory),
    }
  end)
  for _, batch in ipairs(setup.is_isolated and { made } or lists.map(made, function(run) return { run } end)) do
    host.progress("  running the cluster: " .. table.concat(lists.map(batch, "name"), ", "))
    local seconds = #batch * BUDGET_SHARE * setup.budget
    for i, ending in ipairs(host.run(lists.map(batch, "command"), REAL_SECONDS_MAX, seconds)) do
      batch[i].exit, batch[i].is_overdue = ending.exit, ending.is_overdue
      batch[i].error = ending.is_overdue
          and "the run took too long, and was stopped. A larger --budget gives it more time"
        or ending.error and ending.error:match("^(.-)\nstack traceback")
        or ending.error
      read_outcome(batch[i])
      batch[i].error = batch[i].error and facts.relocate(setup.facts, batch[i].error)
      setup.is_overdue[batch[i].name] = ending.is_overdue
    end
  end
  return made
end

---Reads `sides` and `lines` of a run.
---@param run Run
---@param n integer
---@return Run
function runs.read(run, n)
  run.sides, run.dials = recording.read_sides(host.trace(run.directory .. "/trace.pcap") or "", run.start_ns or 0)
  run.lines = recording.read_logs(run.directory, n)
  return run
end

---The findings of runs, one for each oracle and rule.
---@param made Run[]
---@return table[] findings as in result.json, each with its `run`
function runs.list_findings(made)
  local findings = {}
  for _, run in ipairs(made) do
    local is_traitor = lists.set(run.result.traitors or {})
    local function is_of_traitors(finding)
      return finding.suspects[1] and lists.all(finding.suspects, function(id) return is_traitor[id] end)
    end
    for _, oracle in ipairs(run.result.oracles or {}) do
      local finding_list = oracle.property ~= "liveness" and oracle.property ~= "performance" and oracle.findings or {}
      for _, finding in ipairs(finding_list) do
        finding.run = run
        if not is_of_traitors(finding) then table.insert(findings, finding) end
      end
    end
  end
  return lists.map(
    lists.group(findings, function(finding) return finding.oracle .. " " .. tostring(finding.rule) end),
    1
  )
end

return runs
