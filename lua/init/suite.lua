-- Writes two suites: a short one for each commit, and a long one for nights. They have each case that can run with
-- what is known, and the others as comments with their reasons.
local code, facts, lists, sheets = host.use "code", host.use "facts", host.use "lists", host.use "sheets"
local conflicts, conformance = require "init.conflicts", require "init.conformance"
local project = require "init.project"
local suite = {}

local REASONS = {
  disk = "no replica was seen to store data",
  catch_up = "a replica that had missed decisions was not seen to catch up",
  lying_peer = "it needs a `sync` in `says`, and messages that can be changed",
  upgrade = "it needs `upgrade` in the cluster file",
  sides = "it needs `beside` in the cluster file",
  names = "it needs a host name in each replica's `address`",
  time = "it needs a `time` from `decided` in the protocol file",
  decisions = "it needs `decided` in the protocol file",
  fields = "it needs the fields of messages",
  changes = "it needs `sign` and the keys, `encode` or `close`, so that messages can be changed",
  roles = "it needs proposals and votes in `says`",
  second = "it needs `second` in the protocol file",
  rules = "it needs `rules` in the protocol file",
  punishes = "CometBFT's example application kvstore punishes each double vote, so use noop",
  spare = "it needs at least four replicas",
  requests = "it needs `load` in the cluster file, and a `request` in `says`",
  view_change = "the replicas were not seen to replace a silent leader",
  replaced = "the experiments take its place here, and nightly.lua has it",
  time_to_crash = "it takes minutes with these replicas, and nightly.lua has it",
  size = 'it needs `n = parameter("n", 4)` in the cluster file, and keys for two more replicas',
  wide_load = "the client reaches only one replica, so the others have no reason to replace it",
}
local PROBE_WITH_MAP = { "probe", "fields", "changes", entry = '{ "probe", map = "reactions.tsv" }' }
local SIDE_SERVICE = '{ "side-service", args = { how = { "kill", "pause", "cut" } } }'
local DAMAGED_DISK = '{ "damaged-disk", args = { how = { "truncate", "flip", "wipe", "restore" } } }'
local LONE_RESTART = { "lone-request", "requests", "roles", "decisions", "view_change", "spare", "disk", "catch_up" }
LONE_RESTART.entry = '{ "lone-request", args = { restart = { -1, 3 } } }'
local EXPERIMENTS =
  { "experiments", "roles", "decisions", "fields", "changes", "spare", "wide_load", tests = "changed fields" }
local ODD_REPLICA = { "odd-replica", "decisions", "spare" }

local function find_lack(case, has)
  return lists.find({ table.unpack(case, 2) }, function(need) return not has[need] end)
end

---@param args string[] "NAME = VALUE"
local function write_entry(name, args)
  return args[1] and ("{ %s, args = { %s } }"):format(code.quote(name), table.concat(args, ", ")) or code.quote(name)
end

function EXPERIMENTS.entry(has, kind)
  local without = {}
  if not has.disk then table.insert(without, "restart") end
  if not has.catch_up then table.move({ "behind", "catch-up", "border", "restart" }, 1, 4, #without + 1, without) end
  if not (has.disk and has.catch_up) then table.insert(without, "away") end
  without = lists.keys(lists.set(without))
  local args = { kind.is_nightly and 'cover = "all"' or nil }
  if without[1] then table.insert(args, "without = " .. code.quote(table.concat(without, ","))) end
  return write_entry("experiments", args)
end

function ODD_REPLICA.entry(has)
  local args = { not has.catch_up and "late = false" or has.snapshot and "snapshot = true" or nil }
  if not (has.disk and has.catch_up) then table.insert(args, "restart = false") end
  return write_entry("odd-replica", args)
end

-- The first peer of a joining replica offers more than it has, or serves false blocks or a false snapshot.
local function write_late_join(has, kind)
  local traitors = kind.is_nightly and { "none", "boast", "falsify", "withhold" } or { "boast", "falsify" }
  local args = { has.lying_peer and "traitor = " .. code.list(traitors) or nil }
  if has.snapshot or has.whole_node and kind.is_nightly then table.insert(args, "snapshot = { false, true }") end
  return write_entry("late-join", args)
end

-- The experiments make the cuts at each step already.
local function write_partition(has, kind)
  local has_experiments = not kind.is_nightly and not find_lack(EXPERIMENTS, has)
  return write_entry("partition-and-heal", { has_experiments and "at_steps = false" or nil })
end

-- With 3f + 3 replicas, two sets of 2f + 1 need not share a correct one.
local function resize(case)
  table.insert(case, "size")
  function case.entry(has) return ('{ %s, set = "n=%d" }'):format(code.quote(case[1]), 3 * ((has.n - 1) // 3) + 3) end
  return case
end

-- Comments, and cases with what they need. Those that find most for their CPU come first. `tests` is for the sentence
-- on the terminal. A case is replaced by its `better` form if that can run. One that `stands_in` for the experiments is
-- for nights if those can run. A live suite keeps the cases that need virtual time, so that its gate lists them as not
-- tested. A case with `is_nightly` is only for that kind of suite.
local ATTACKS = {
  { "correct" },
  ODD_REPLICA,
  { "equivocate-half", "roles", "changes", "second", tests = "traitors" },
  resize { "correct" },
  resize { "equivocate-half", "roles", "changes", "second" },
  { "power-loss", "disk", "roles", "changes", "second" },
  { "late-join", "catch_up", "spare", "lying_peer", is_nightly = false, entry = write_late_join },
  "",
  "-- Conformance tests: the scenarios by which the protocol's paper argues safety and liveness.",
}
local LATER_CASES = {
  "",
  "-- Lies, cuts and restarts at each step of the protocol. 'turncoat help experiments' explains them.",
  EXPERIMENTS,
  "",
  { "silent-leader", "roles", "wide_load" },
  { "partition-and-heal", tests = "partitions", entry = write_partition },
  { "reorder-and-duplicate", "roles", is_nightly = true },
  { "perturb-node", "spare", tests = "crashes" },
  { "crash-restart", "spare", "disk", is_nightly = true },
  { "twins", "decisions", "punishes", tests = "twins" },
  { "one-field", "fields", "changes", tests = "changed fields", stands_in = true },
  "",
  "-- Incidents of operation. 'turncoat help operations' explains them.",
  { "lost-fsync", "disk", "roles", "changes", "second", is_nightly = true },
  { "blackout", "disk", "decisions", tests = "lost power", is_virtual = true },
  { "crash-points", "disk", "decisions", "time_to_crash" },
  { "damaged-disk", "disk", "catch_up", is_nightly = true, entry = DAMAGED_DISK },
  { "late-join", "catch_up", is_nightly = true, entry = write_late_join },
  { "rolling-upgrade", "upgrade", "decisions", is_nightly = true },
  { "mixed-versions", "upgrade", "roles", is_nightly = true },
  { "planned-upgrade", "upgrade", "decisions", is_nightly = true },
  { "long-outage", "decisions", is_nightly = true },
  { "request-burst", "requests", is_nightly = true },
  { "lone-request", "requests", "roles", "decisions", "view_change", is_nightly = true, better = LONE_RESTART },
  { "flood", "roles", is_nightly = true },
  { "wrong-time", "time", is_nightly = true },
  { "side-service", "sides", "decisions", is_nightly = true, entry = SIDE_SERVICE },
  { "new-address", "names", "decisions", "spare", is_nightly = true },
  "",
  "-- The probe sends invalid messages. The hunt tries random faults, and `runs` is the number of its tries.",
  "-- When the probe first passes, it records the replicas' reactions in the file `map`. Commit that file.",
  { "probe", "roles", "rules", "changes", better = PROBE_WITH_MAP },
  { "hunt", "decisions", "fields", entry = '{ "hunt", SETTINGS }', stands_in = true },
}

---@class SuiteKind
---@field file string
---@field is_nightly boolean?
---@field runs integer of the hunt
---@field slow_runs integer the same if a run takes many seconds, as that of a whole blockchain node does
---@field corpus string? the hunt's directory, from the top of the project; the workflows keep it
---@field salt string for fingerprints, so that a line counts as a person's if it was copied from the other suite
---@field edits string[][] patterns in the template, and their replacements

---@type SuiteKind
suite.SHORT = {
  file = "suite.lua",
  runs = 32,
  slow_runs = 24,
  salt = "",
  edits = {
    { "probes and a short hunt%.\n", "experiments and probes. nightly.lua has more cases.\n" },
    { "probes and a short hunt on", "experiments and probes on" },
  },
}
---@type SuiteKind
suite.NIGHTLY = {
  file = "nightly.lua",
  is_nightly = true,
  runs = 1000,
  slow_runs = 200,
  corpus = ".turncoat/corpus",
  salt = "nightly",
  edits = {
    { "What CI runs", "What a scheduled CI job runs" },
    { "a short hunt", "a long hunt" },
    { "suite%.lua('?  +runs)", "nightly.lua%1" },
    { "suite%.lua('? %-%-accept)", "nightly.lua%1" },
    { "\n  partial =", "\n  fresh_seeds = true, -- each gate draws and prints a new seed, unless you give --seed%0" },
    { 'suite "ci"', 'suite "nightly"' },
    { "budget = %d+", "budget = 4800" },
  },
}

-- A replica that did not catch up keeps these cases if the description says that it should.
local function should_catch_up(setup, model, kinds)
  local loss = setup.facts.values.loss
  if setup.catches_up ~= false then return setup.catches_up end
  if loss then return loss ~= "final" end
  return kinds.sync or lists.find(model.rows, "is_transfer")
end

local function list_abilities(setup, model)
  local report, stated, cluster = model.report or {}, setup.facts.values, model.project.cluster
  local kinds = model.is_judged and report.kinds or {}
  local lacks_signing = not report.signs and lists.find(model.votes or {}, "signature")
  local lacks_encoder = (stated.decode and not stated.encode)
    or (type(stated.frame) == "table" and stated.frame.open and not stated.frame.close)
  local can_change = not lacks_signing and not model.lacks_keys and not lacks_encoder
  return {
    virtual = setup.world == "virtual",
    disk = setup.stores_data,
    catch_up = should_catch_up(setup, model, kinds),
    time = setup.has_times,
    upgrade = cluster.has_upgrade,
    snapshot = cluster.has_join,
    size = cluster.has_size,
    n = model.n,
    sides = cluster.has_sides,
    names = cluster.has_names,
    requests = cluster.has_load and kinds.request,
    decisions = model.stock or model.decided,
    fields = model.stock or (model.decoded_count or 0) > 0 or facts.has_roles(setup.facts),
    changes = can_change,
    lying_peer = can_change and kinds.sync,
    whole_node = model.stock and model.stock.is_whole_node,
    roles = kinds.propose,
    spare = model.n >= 4,
    punishes = not (model.stock and table.concat(cluster[1].command):find("kvstore")),
    second = model.stock or model.second or stated.second,
    rules = report.has_rules,
    -- nil: the timers were known, so it was not tried
    view_change = setup.is_leader_replaced ~= false or kinds.view_change or model.has_rounds,
    wide_load = setup.is_leader_replaced or not setup.is_load_narrow,
  }
end

---Asks if the replicas have a view change, and yet did not replace a silent leader. Its tests stay in the suites.
---@param setup Setup
---@param model Model
function suite.ask_about_halt(setup, model)
  local has = list_abilities(setup, model)
  if setup.is_leader_replaced ~= false or model.project.cluster.has_timer then return end
  if not (has.view_change and has.wide_load and has.spare) then return end
  conflicts.add(model, {
    summary = "the replicas did not replace a silent leader",
    evidence = "In the experiment `silent`, no other replica proposed",
    question = "Is this a bug of your program, or does its view change take longer?",
    answer = "If it is a bug, the gate will report it. Otherwise state `view_timeout` in the cluster file",
  })
end

-- What no run can show with this description is waived, so that the gate judges the rest.
local function write_waivers(model, has)
  local names, reasons = {}, {}
  local function waive(reason, list)
    names, reasons[#reasons + 1] = lists.join { names, list }, reason
  end
  if not has.decisions and not has.roles then
    waive("without decisions, only crashes are found", { "safety", "progress", "replicas" })
  elseif not has.decisions then
    waive("without decisions, halts are not found", { "safety", "progress", "replicas" })
  elseif not has.roles and not model.stock and (model.open or { safety = not model.decided.has_value }).safety then
    waive("forks are found only if `decided` returns a value", { "safety" })
  end
  return ("  waive = %s,%s\n"):format(code.list(names), reasons[1] and " -- " .. table.concat(reasons, "; ") or "")
end

---@param kind SuiteKind
---@param template string from lua/templates/turncoat-suite.lua
---@param setup Setup
---@param model Model
---@param tests ConformanceCase[]
---@return string text
---@return string[] subjects what it tests, for people
function suite.write(kind, template, setup, model, tests)
  local has, subjects = list_abilities(setup, model), {}
  -- Several databases make some 200 crashes to try.
  has.time_to_crash = kind.is_nightly or not (has.whole_node or setup.is_costly)
  local hunt = "runs = " .. ((model.stock or setup.is_costly) and kind.slow_runs or kind.runs)
  if kind.corpus then
    local path = project.relate(project.make_absolute(setup.facts.out), project.make_absolute(kind.corpus))
    hunt = hunt .. ", corpus = " .. code.quote(path)
  end
  local lines = lists.map(lists.join { ATTACKS, tests, LATER_CASES }, function(case)
    if type(case) == "string" then return case == "" and "\n" or "    " .. case .. "\n" end
    if case.is_nightly == not kind.is_nightly then return "" end
    if case.better and not find_lack(case.better, has) then case = case.better end
    local is_replaced = case.stands_in and not kind.is_nightly and not find_lack(EXPERIMENTS, has)
    local reason = case.reason or REASONS[is_replaced and "replaced" or find_lack(case, has)]
    local entry = type(case.entry) == "function" and case.entry(has, kind) or case.entry or code.quote(case[1])
    entry = entry:gsub("SETTINGS", { SETTINGS = hunt }) .. ","
    if reason then return ("    -- %-18s -- %s\n"):format(entry, reason) end
    if has.virtual or not case.is_virtual then subjects[#subjects + 1] = case.tests end
    return "    " .. entry .. "\n"
  end)
  for _, edit in ipairs(kind.edits) do
    template = template:gsub(edit[1], edit[2])
  end
  local before, opening, after = template:match("^(.-partial[^\n]*\n)(.-scenarios = {\n).-\n(  },\n.*)")
  if not has.virtual then
    before = before:gsub('(world%s*= )"virtual",[^\n]*', "%1" .. code.quote(setup.world) .. ",")
  end
  return before .. write_waivers(model, has) .. opening .. table.concat(lines) .. after, subjects
end

local function name_line(line)
  local resized = line:match '^    [-{ ]*"([%w-]+)", set = '
  if resized then return resized .. " resized" end
  return line:match('^    [-{ ]*"([%w-]+)"') or line:match("^  (waive) =") or line:match("^  (world) =")
end

---Replaces each line that init wrote for a case by its new line. Cases that a person has changed or removed stay so.
---The conformance tests take the place of those of another preset.
---@param kind SuiteKind
---@param old string? the present file
---@param fresh string from `write`
---@param record table<string, true>
---@return string
---@return table<string, true> record of the result
function suite.merge(kind, old, fresh, record)
  local _, by_name = lists.group(code.list_lines(fresh), name_line)
  local _, old_by_name = lists.group(code.list_lines(old or fresh), name_line)
  local added_tests = lists.filter(code.list_lines(fresh), function(line)
    local name = name_line(line)
    return name and conformance.is_case(name) and not old_by_name[name]
  end)
  local written = {}
  local merged = (old or fresh):gsub("([^\r\n]+)(\r?\n?)", function(line, ending)
    local name = (not old or record[sheets.fingerprint(kind.salt .. line)]) and name_line(line)
    local new = by_name[name or ""]
    if name and not new and conformance.is_case(name) then
      new, added_tests = added_tests, {}
    end
    if not new then return nil end
    return table.concat(lists.map(new, function(text)
      written[sheets.fingerprint(kind.salt .. text)] = true
      return text .. ending
    end))
  end)
  return merged, written
end

return suite
