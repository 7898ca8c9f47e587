-- Writes two suites: a short one for each commit, and a long one for nights. A case that lacks something is named in
-- `untested` if the gate sees that by itself, and is a comment otherwise. A failure of the program removes no case.
local code, facts, lists, sheets = host.use "code", host.use "facts", require "lists", host.use "sheets"
local conformance, project = require "init.conformance", require "init.project"
local suite = {}

local REASONS = {
  disk = "no replica was seen to store data",
  votes = "with `stores_votes = false`, its restarts would exceed f",
  catch_up = 'replicas need not catch up with `loss = "final"`',
  peer_to_test = "it needs a `sync` in `says`, and messages that can be changed",
  sync_fields = "it needs `sequence` and `value` in a `sync` of `says`, so that a peer can lie",
  upgrade = "it needs `upgrade` in the cluster file",
  sides = "it needs `beside` in the cluster file",
  names = "it needs a host name in each replica's `address`",
  time = "it needs a `time` from `decided` in the protocol file",
  decisions = "it needs `decided` in the protocol file",
  fields = "it needs the fields of messages",
  changes = "it needs `sign`, `encode` or `close`, so that messages can be changed",
  keys = "it needs `key` in the cluster file",
  signs = "it needs `sign` in the protocol file",
  proofs = "it needs `carries` in the entry of the new view",
  virtual = "it needs virtual time",
  roles = "it needs proposals and votes in `says`",
  second = "it needs `second` in the protocol file",
  rules = "it needs `rules` in the protocol file",
  double_votes = "CometBFT's example application kvstore halts over repeated double votes, so use noop",
  spare = "it needs at least four replicas",
  requests = "it needs `load` in the cluster file, and a `request` in `says`",
  view_change = "it needs a view change in the protocol file",
  replaced = "the experiments take its place here, and nightly.lua has it",
  time_to_crash = "it takes minutes with these replicas, and nightly.lua has it",
  size = 'it needs `n = parameter("n", 4)` in the cluster file, and keys for two more replicas',
}
-- The gate sees by itself that a case lacks one of these, unless that case runs anyway.
local SEEN_BY_GATE =
  lists.set { "roles", "second", "rules", "keys", "virtual", "upgrade", "sides", "names", "time", "sync_fields" }
local DEEP_HUNT = { "hunt strategy=brink", "roles", "decisions", "spare", "double_votes", is_nightly = true }
DEEP_HUNT.entry = '{ "hunt", strategy = "brink", budget = 900, corpus = BRINK_CORPUS }'
local RUNS_ANYWAY = lists.set { "experiments", "silent-leader", "one-field", "lone-request", DEEP_HUNT[1] }
-- What the parts of the probe need, by the names that the gate gives them.
local PROBE_PARTS =
  { map = "virtual", decided = "decisions", sign = "signs", second = "second", ["new-view-proofs"] = "proofs" }
local PROBE_WITH_MAP =
  { "probe", "fields", "changes", "keys", "rules", parts = PROBE_PARTS, entry = '{ "probe", map = "reactions.tsv" }' }
local SIDE_SERVICE = '{ "side-service", args = { how = { "kill", "pause", "cut" } } }'
local DAMAGED_DISK = '{ "damaged-disk", args = { how = { "truncate", "flip", "wipe", "restore" } } }'
local LONE_RESTART = { "lone-request", "requests", "roles", "decisions", "view_change", "spare", "disk", "catch_up" }
LONE_RESTART.entry = '{ "lone-request", args = { restart = { -1, 3 } } }'
local EXPERIMENTS =
  { "experiments", "roles", "decisions", "fields", "changes", "keys", "spare", tests = "changed fields" }
local ODD_REPLICA = { "odd-replica", "decisions", "spare" }

local function find_lack(case, has)
  return lists.find({ table.unpack(case, 2) }, function(need) return not has[need] end)
end

local function find_unseen_lack(case, has)
  local function is_unseen(need) return not has[need] and (RUNS_ANYWAY[case[1]] or not SEEN_BY_GATE[need]) end
  return lists.find({ table.unpack(case, 2) }, is_unseen)
end

---@param args string[] "NAME = VALUE"
local function write_entry(name, args)
  return args[1] and ("{ %s, args = { %s } }"):format(code.quote(name), table.concat(args, ", ")) or code.quote(name)
end

---@param args string[] its first arguments
local function write_experiments(has, args)
  local without = {}
  if not has.disk then table.insert(without, "restart") end
  if not has.catch_up then table.move({ "behind", "catch-up", "border", "restart" }, 1, 4, #without + 1, without) end
  if not (has.disk and has.catch_up) then table.insert(without, "away") end
  without = lists.keys(lists.set(without))
  if without[1] then table.insert(args, "without = " .. code.quote(table.concat(without, ","))) end
  if not has.double_votes then table.insert(args, "double_votes = false") end
  return write_entry("experiments", args)
end

function EXPERIMENTS.entry(has) return write_experiments(has, {}) end

-- It takes longest, so it comes last.
local ALL_EXPERIMENTS = { is_nightly = true, table.unpack(EXPERIMENTS) }
function ALL_EXPERIMENTS.entry(has) return write_experiments(has, { 'cover = "all"' }) end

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

local LYING_PEER = { "late-join", "catch_up", "decisions", "spare", "peer_to_test", "sync_fields", is_nightly = false }
LYING_PEER.entry = write_late_join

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
-- for nights if those can run. A case with `is_nightly` is only for that kind of suite.
local ATTACKS = {
  { "correct" },
  ODD_REPLICA,
  { "equivocate-half", "roles", "changes", "keys", "second", tests = "traitors" },
  resize { "correct" },
  resize { "equivocate-half", "roles", "changes", "keys", "second" },
  { "power-loss", "disk", "votes", "virtual", "roles", "changes", "keys", "second" },
  LYING_PEER,
  "",
  "-- Conformance tests: the scenarios by which the protocol's paper argues safety and liveness.",
}
local LATER_CASES = {
  "",
  "-- Lies, cuts and restarts at each protocol step. 'turncoat help experiments' explains them.",
  EXPERIMENTS,
  "",
  { "silent-leader", "roles" },
  { "partition-and-heal", tests = "partitions", entry = write_partition },
  { "reorder-and-duplicate", "roles", is_nightly = true },
  { "perturb-node", "spare", tests = "crashes" },
  { "crash-restart", "spare", "disk", is_nightly = true },
  { "twins", "decisions", "double_votes", tests = "twins" },
  { "one-field", "fields", "changes", "keys", "double_votes", tests = "changed fields", stands_in = true },
  "",
  "-- Incidents of operation. 'turncoat help operations' explains them.",
  { "lost-fsync", "disk", "votes", "virtual", "roles", "changes", "keys", "second", is_nightly = true },
  { "blackout", "disk", "votes", "decisions", "virtual", tests = "lost power" },
  { "crash-points", "disk", "decisions", "virtual", "time_to_crash" },
  { "damaged-disk", "disk", "catch_up", "decisions", is_nightly = true, entry = DAMAGED_DISK },
  { "late-join", "catch_up", "decisions", "sync_fields", is_nightly = true, entry = write_late_join },
  { "rolling-upgrade", "upgrade", "decisions", is_nightly = true },
  { "mixed-versions", "upgrade", "roles", is_nightly = true },
  { "planned-upgrade", "upgrade", "decisions", is_nightly = true },
  { "long-outage", "decisions", "virtual", is_nightly = true },
  { "request-burst", "requests", is_nightly = true },
  { "lone-request", "requests", "roles", "decisions", "view_change", is_nightly = true, better = LONE_RESTART },
  { "flood", "roles", "double_votes", is_nightly = true },
  { "wrong-time", "time", "virtual", is_nightly = true },
  { "side-service", "sides", "decisions", is_nightly = true, entry = SIDE_SERVICE },
  { "new-address", "names", "decisions", "spare", is_nightly = true },
  "",
  "-- The probe sends invalid messages. The hunt tries random faults, and `runs` is the number of its tries.",
  "-- The first gate without a new finding records the replicas' reactions in the file `map`. Commit that file.",
  { "probe", "roles", "rules", "changes", better = PROBE_WITH_MAP },
  DEEP_HUNT,
  { "hunt", "decisions", "fields", "double_votes", entry = '{ "hunt", SETTINGS }', stands_in = true },
  ALL_EXPERIMENTS,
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
    { "\n  world =", "\n  fresh_seeds = true, -- each gate draws and prints a new seed, unless you give --seed%0" },
    { 'suite "ci"', 'suite "nightly"' },
    { "budget = %d+", "budget = 4800" },
  },
}

---Whether CometBFT's nodes run its example application: by their command, or else by their configuration.
---@param found Project
---@return boolean
local function runs_kvstore(found)
  local command = table.concat(found.cluster[1].command, " ")
  if command:find "proxy.app" then return command:find "kvstore" ~= nil end
  local config = lists.find(found.files, function(file) return file.path:find "config/config%.toml$" end)
  local text = config and host.read(config.path) or ""
  return command:find "kvstore" ~= nil or text:find '\nproxy_app%s*=%s*"[%w_]*kvstore"' ~= nil
end

local function list_abilities(setup, model)
  local report, stated, cluster = model.report or {}, setup.facts.values, model.project.cluster
  local kinds = model.is_judged and report.kinds or {}
  local lacks_signing = not report.signs and lists.find(model.votes or {}, "signature")
  local lacks_encoder = (stated.decode and not stated.encode)
    or (type(stated.frame) == "table" and stated.frame.open and not stated.frame.close)
  local can_change = not lacks_signing and not lacks_encoder
  local can_lie = can_change and not model.lacks_keys and kinds.sync
  return {
    virtual = setup.world == "virtual",
    disk = setup.stores_data,
    votes = not cluster.forgets_votes,
    catch_up = report.must_catch_up ~= false and stated.loss ~= "final",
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
    keys = not model.lacks_keys,
    signs = report.signs,
    proofs = not kinds.new_view or report.carried["new_view view_change"],
    lying_peer = can_lie,
    -- A program whose catch-up is broken may send no `sync` from which init could learn. Its peers stay honest then.
    peer_to_test = can_lie or setup.catches_up == false or model.has_caught_up == false,
    -- A protocol in C has no file, and late-join knows its fields.
    sync_fields = not kinds.sync or report.has_sync_fields or model.stock and model.stock.is_in_c,
    whole_node = model.stock and model.stock.is_whole_node,
    roles = kinds.propose,
    spare = model.n >= 4,
    double_votes = not (model.stock and runs_kvstore(model.project)),
    second = model.stock or model.second or stated.second,
    rules = report.has_rules,
    view_change = setup.is_leader_replaced ~= false or report.changes_views or model.has_rounds,
  }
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
  local settings = { SETTINGS = "runs = " .. ((model.stock or setup.is_costly) and kind.slow_runs or kind.runs) }
  if kind.corpus then
    local path = project.relate(project.make_absolute(setup.facts.out), project.make_absolute(kind.corpus))
    settings.SETTINGS = settings.SETTINGS .. ", corpus = " .. code.quote(path)
    settings.BRINK_CORPUS = code.quote(path .. "/brink")
  end
  local untested = {}
  local lines = lists.map(lists.join { ATTACKS, tests, LATER_CASES }, function(case)
    if type(case) == "string" then return case == "" and "\n" or "    " .. case .. "\n" end
    if case.is_nightly == not kind.is_nightly then return "" end
    if case.better and not find_unseen_lack(case.better, has) then case = case.better end
    local is_replaced = case.stands_in and not kind.is_nightly and not find_lack(EXPERIMENTS, has)
    local reason = case.reason or REASONS[is_replaced and "replaced" or find_unseen_lack(case, has)]
    local entry = type(case.entry) == "function" and case.entry(has, kind) or case.entry or code.quote(case[1])
    entry = entry:gsub("[%u_]+", settings) .. ","
    if reason then return ("    -- %-18s -- %s\n"):format(entry, reason) end
    untested[case[1]] = case.lack or REASONS[find_lack(case, has)]
    for part, need in pairs(not untested[case[1]] and case.parts or {}) do
      untested[case[1] .. ": " .. part] = not has[need] and REASONS[need] or nil
    end
    if not untested[case[1]] then subjects[#subjects + 1] = case.tests end
    return "    " .. entry .. "\n"
  end)
  for _, edit in ipairs(kind.edits) do
    template = template:gsub(edit[1], edit[2])
  end
  local head, middle, tail = template:match("^(.-untested = {\n)(.-scenarios = {\n).-\n(  },\n.*)")
  if not has.virtual then head = head:gsub('(world%s*= )"virtual",[^\n]*', "%1" .. code.quote(setup.world) .. ",") end
  local function write_untested(name) return ("    [%q] = %s,\n"):format(name, code.quote(untested[name])) end
  return head .. table.concat(lists.map(lists.keys(untested), write_untested)) .. middle .. table.concat(lines) .. tail,
    subjects
end

local function name_untested(line) return line:match '^%s*%["(.-)"%]%s*=' end

-- A suite may have a case once without any of these keys, and once with each.
local SECOND_KEYS = { "set", "strategy", "cover" }

local function name_line(line)
  local name, rest = line:match '^    [-{ ]*"([%w-]+)"(.*)'
  if not name then return line:match "^  (world) =" end
  local key = lists.find(SECOND_KEYS, function(word) return rest:find("^, [args= {]*" .. word .. " = ") end)
  return key and name .. " " .. key or name
end

-- Removes init's lines of `untested` and its waivers. The table takes the place of the key `partial`.
local function clear_own(kind, old, fresh, record)
  local opening = not old:find "\n%s*untested%s*=" and fresh:match "\n  %-%-[^\n]*\n  untested = {\n"
  local function clear(line, ending)
    if line:find "^  partial = true," then return opening and (opening .. "  },\n"):gsub("\n", ending) or "" end
    local is_own = record[sheets.fingerprint(kind.salt .. line)]
    return is_own and (name_untested(line) or line:find "^  waive =") and "" or nil
  end
  return (old:gsub("([^\r\n]+)(\r?\n?)", clear))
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
  local fresh_lines = code.list_lines(fresh)
  local kept = old and clear_own(kind, old, fresh, record) or fresh:gsub('\n    %["[^\n]*', "")
  local _, by_name = lists.group(fresh_lines, name_line)
  local _, old_by_name = lists.group(code.list_lines(kept), name_line)
  local is_stated = lists.set(lists.map(code.list_lines(kept), name_untested))
  local untested = lists.filter(
    fresh_lines,
    function(line) return name_untested(line) and not is_stated[name_untested(line)] end
  )
  local added_tests = lists.filter(fresh_lines, function(line)
    local name = name_line(line)
    return name and conformance.is_case(name) and not old_by_name[name]
  end)
  local written = {}
  local merged = kept:gsub("([^\r\n]+)(\r?\n?)", function(line, ending)
    local name = (not old or record[sheets.fingerprint(kind.salt .. line)]) and name_line(line)
    local new = line:find "^%s*untested%s*=%s*{%s*$" and lists.join { { line }, untested } or by_name[name or ""]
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

---Says what a suite does not test; nil if there is nothing.
---@param text string of the suite
---@return string?
function suite.summarise_gaps(text)
  local named, _, left_out = lists.map(code.list_lines(text), name_untested), text:gsub('\n    %-%- [{ ]*"', "")
  local clauses = lists.join {
    { named[1] and "names in `untested`: " .. table.concat(named, ", ") },
    { left_out > 0 and ("leaves out %d of its cases, as comments with reasons"):format(left_out) or nil },
  }
  return clauses[1] and table.concat(clauses, "; it ")
end

return suite
