-- Makes the runs of 'turncoat init' in its temporary directory, each with a draft of the two files.
local lists, recording, sections, writer =
  host.use "lists", host.use "recording", host.use "sections", host.use "writer"
local stacks = host.use "stacks"
local runs = {}

local LATENCY = 0.005 -- seconds, of all links: it separates the phases of a slot, and limits the rate
local LIMITS = { virtual = 150, live = 600 } -- real seconds of one run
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
  "bounded-recovery",
  "replica-progress",
  "lasso",
  "performance",
}

local count = 0

---@class Setup how the cluster is run
---@field base fun(folder: string): string[] the entries that start it, for a cluster file in this folder
---@field world string
---@field stack Stack? with its identities
---@field is_sealed boolean? its stack could not be opened
---@field pace number? seconds from one proposal to the next
---@field timer number? seconds until the replicas react to a silent leader; nil: they do not
---@field has_keys boolean? its own file names them
---@field stores_data boolean? a replica wrote to its disk
---@field catches_up boolean? a replica that had missed decisions reached the others
---@field is_isolated boolean? two runs at a time do not disturb each other

---Writes the files of a model into a new folder, and returns the cluster file.
---@param setup Setup
---@param model Model?
---@param entries? string[] for the cluster file, in place of its `protocol`
---@return string
function runs.draft(setup, model, entries)
  count = count + 1
  local folder = host.directory .. "/draft-" .. count
  if model then
    host.create(folder, "protocol.lua", writer.write_protocol("protocol.lua", sections.list(model, folder)))
  end
  if model and model.schema and model.schema.text then host.create(folder, model.schema.name, model.schema.text) end
  if setup.stack and not model then
    host.create(folder, "protocol.lua", ('return protocol "opened" { %s }'):format(stacks.write(setup.stack)))
  end
  local identities = setup.stack and not model and (not entries or #entries > 0) and setup.stack.identities
  entries = entries
    or {
      (model or setup.stack) and 'protocol = "protocol.lua"' or 'protocol = "tcp"',
      -- only `sign` says how a secret of HMAC is read
      setup.has_keys and not (model and model.signing) and "key = false" or nil,
    }
  local base = lists.join {
    setup.base(folder),
    entries,
    { "links = { latency = " .. LATENCY .. " }" },
    { identities and writer.write_paths("identity", identities, #identities + 1, folder) or nil },
  }
  return host.create(folder, "cluster.lua", (writer.write_cluster(base, model, folder)))
end

---@class Order
---@field name string of an experiment, or "calm"
---@field cluster string
---@field seconds number? of a calm run
---@field is_judged boolean? the description is complete, so findings count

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
    order.seconds and { "--attack", "none", "--during", order.seconds .. "s" } or experiment,
    order.name == "restart" and { "--threshold", "disk_peak=value>=0" } or {}, -- so that the result has the value
    not order.is_judged and { "--waive", table.concat(WAIVED, ",") } or {},
  }
end

---@class Run: Recording
---@field directory string
---@field exit integer
---@field error string? why it could not be made
---@field result table its result.json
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
end

---Makes the runs, side by side where that is possible.
---@param setup Setup
---@param orders Order[]
---@return Run[] runs without `sides` and `lines`
function runs.make(setup, orders)
  local made = lists.map(orders, function(order)
    count = count + 1
    local directory = ("%s/%d-%s"):format(host.directory, count, order.name)
    return {
      name = order.name,
      directory = directory,
      latency = LATENCY,
      seconds = order.seconds,
      command = write_command(setup, order, directory),
    }
  end)
  for _, batch in ipairs(setup.is_isolated and { made } or lists.map(made, function(run) return { run } end)) do
    host.progress("  running the cluster: " .. table.concat(lists.map(batch, "name"), ", "))
    local limit = LIMITS[setup.world]
    for i, ending in ipairs(host.run(lists.map(batch, "command"), limit)) do
      batch[i].exit, batch[i].is_overdue = ending.exit, ending.is_overdue
      batch[i].error = ending.is_overdue and ("the run was stopped after %d s"):format(limit)
        or ending.error and ending.error:match("^(.-)\nstack traceback")
        or ending.error
      batch[i].error = batch[i].error and batch[i].error:gsub(host.directory:gsub("%p", "%%%0") .. "/draft%-%d+/", "")
      read_outcome(batch[i])
    end
  end
  return made
end

---Reads `sides` and `lines` of a run.
---@param run Run
---@param n integer
---@return Run
function runs.read(run, n)
  run.sides = recording.read_sides(host.trace(run.directory .. "/trace.pcap") or "", run.start_ns or 0)
  run.lines = recording.read_logs(run.directory, n)
  return run
end

---The findings of runs, one for each oracle and rule.
---@param made Run[]
---@return table[] findings as in result.json, each with its `run`
function runs.list_findings(made)
  local findings = {}
  for _, run in ipairs(made) do
    for _, oracle in ipairs(run.result.oracles or {}) do
      local finding_list = oracle.property ~= "liveness" and oracle.property ~= "performance" and oracle.findings or {}
      for _, finding in ipairs(finding_list) do
        findings[#findings + 1], finding.run = finding, run
      end
    end
  end
  return lists.map(
    lists.group(findings, function(finding) return finding.oracle .. " " .. tostring(finding.rule) end),
    1
  )
end

return runs
