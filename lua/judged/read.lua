-- Checks the entry `judged` of a protocol file against its families, and keeps the counts and measures of their runs.
--
-- How to write a family. A family is a table, either under `judged` in a protocol file or returned by a file in
-- lua/families. Such a file receives shared.lua as `...`. The table has these keys:
--
-- - summary: one sentence.
-- - words: the settings that a protocol file may give, as in { keep = { "help text", default = 64 } }. `is_needed`
-- makes a setting
--   required. With `is_field`, the user gives a path or a function, and the family always gets a function of m.fields.
--   Any other setting
--   must have the stated `type`, such as "number or function", or the type of its default.
-- - oracles: as in { name = { "safety", "what it checks", unit = "units" } }. The kind is "safety", "liveness" or
-- "detector".
-- - measures: as in { name = "what it measures, with its unit" }.
-- - replaces: built-in oracles that do not fit and are not judged, as in { participation = "why" }. The name `answers`
-- turns off only
--   durability's check that each answered request is in a log.
-- - facts: the names of the facts that it reads. A fact that no family reads is then an error, unless a setting with
-- `reads_any_fact` is
--   given. If the family gets no fact and judges nothing, safety stays open.
-- - kinds: the kinds of message that it receives, as in { "propose" }. By default it receives no messages.
-- - judge: function(o, words) is called for each run and returns the handlers. Keep all state of a run inside this
-- function.
--
-- The handlers:
--
-- - sent(m) and delivered(m) get a message as attacks see it, with m.statements, m.fields and m:verify(), once for each
-- link. A message
--   that an attack made is only delivered.
-- - decided(d) gets node, sequence, value, state and origin, and view if that is known.
-- - view(v) gets node, view and active.
-- - fact(f) gets the fact's fields, with `fact` and `node`. The node is nil for the load.
-- - called(r) and done(r) get node, number and value from the clients of a model.
-- - started(node), phase(name) and faults() report a started process, a new phase of the run, and a change of the
-- faulty replicas.
-- - waits(phase) returns true while more time in this phase of the run could settle an open question.
-- - finish() runs at the end.
--
-- The context o:
--
-- - o.n, o.f, o.quorum, o.timeout and o.groups describe the cluster. o.has_powers is true if the cluster file gives
-- `powers`.
-- - o:now() is the time in seconds. o:healed() is when the last fault of the network or a process ended, or nil while a
-- fault lasts.
-- - o:is_correct(node) is false for a traitor. o:is_reachable(node) is false for any faulty or unreachable replica.
-- - o:power(replica [, sequence]) is the weight of a vote, or nil if it is unknown. o:draw(bound, …) is like r:draw of
-- a model.
-- - o:keep(m, text) returns a message as evidence that stays valid after the handler.
-- - o:report(oracle, { text, because, cause, rule, suspects, view, sequence, evidence }) reports a finding. `cause` and
--   `rule` are optional names, of which 63 bytes count. The default cause is the oracle's name. `evidence` lists kept
--   messages and texts. The finding is weighed by the faulty replicas at `sequence`, unless
--   `is_beyond` says whether they exceed the protocol's bound.
-- - o:count(oracle [, number]) counts checked items. An oracle without any is not judged.
-- - o:open(oracle, why) makes an oracle inconclusive. o:skip(oracle, why) marks it as not judged.
-- - o:lack(oracle, what) makes it inconclusive because the protocol file lacks something. That also ends a simulated
-- hunt.
-- - o:measure(name, number) sets a measure. The last value counts.
--
-- If a handler fails or takes more than 10 million steps, the family's oracles are inconclusive and name the file and
-- line. A simulated hunt ends with that error. An attack requires a family with needs = { "family NAME" }. It finds the
-- family's settings, except functions, in c.judged.NAME, and the protocol's `settings` in c.settings.

local FAMILIES_MAX, ORACLES_MAX, MEASURES_MAX, REPLACED_MAX = 8, 16, 32, 32 -- as in internal.h and oracle.h
local ENTRIES = {
  summary = "string",
  source = "string",
  words = "table",
  oracles = "table",
  measures = "table",
  replaces = "table",
  kinds = "table",
  facts = "table",
  judge = "function",
}
local PROPERTIES = { safety = true, liveness = true, detector = true }
local HANDLERS = {
  sent = true,
  delivered = true,
  decided = true,
  view = true,
  fact = true,
  called = true,
  done = true,
  started = true,
  phase = true,
  faults = true,
  waits = true,
  finish = true,
}

---@class Family as the head of this file describes it
---@field summary string?
---@field words table<string, table>?
---@field oracles table<string, table>?
---@field measures table<string, string>?
---@field replaces table<string, string>?
---@field kinds string[]?
---@field facts string[]?
---@field judge fun(o: table, words: table): table<string, function>

local function fail(path, format, ...) error({ path = path, text = format:format(...) }) end

local function list_names(t)
  local names = {}
  for name in pairs(t) do
    names[#names + 1] = tostring(name)
  end
  return names[1] and table.concat(names, ", ") or "none"
end

local function is_name(name) return type(name) == "string" and #name < 48 and name:match("^%l[%l%d_-]*$") ~= nil end

---A function that reads a field like "unit.parents" or "votes[1].key"; it returns nil where a part is missing.
---@param path string
---@return fun(fields: any): any
local function compile_field(path)
  local steps = {}
  for step in path:gmatch("[^.%[%]]+") do
    steps[#steps + 1] = math.tointeger(tonumber(step)) or step
  end
  return function(at)
    for i = 1, #steps do
      if at == nil then return nil end
      at = at[steps[i]]
    end
    return at
  end
end

local function read_words(path, family, given)
  local words, declared = {}, family.words or {}
  for name in pairs(given) do
    if not declared[name] then
      fail(path .. "." .. tostring(name), "the family has no such word; it has %s", list_names(declared))
    end
  end
  local plain = {}
  for name, word in pairs(declared) do
    local value = given[name]
    if value == nil then value = word.default end
    if value == nil and word.is_needed then fail(path, "expected `%s`: %s", name, word[1]) end
    local types = word.type or word.default ~= nil and type(word.default)
    if value ~= nil and types and not types:find(type(value), 1, true) then
      fail(path .. "." .. name, "expected %s, found %s: %s", types, type(value), word[1])
    end
    plain[name], words[name] = value, value
    if word.is_field and type(value) == "string" then
      words[name] = compile_field(value)
    elseif word.is_field and value ~= nil and type(value) ~= "function" then
      fail(path .. "." .. name, "expected the name of a field, or a function")
    end
  end
  return words, plain
end

---Begins a run of a family.
---@param family Family
---@param words table
---@param o table the context, with the functions of context.c
---@param facts table<string, true>? the names that the file's families read; nil: any
---@return table state its handlers, `result` and `measured`
local function start(family, words, o, facts)
  local counts, open, lacking, skipped, measured = {}, {}, {}, {}, {}
  for name in pairs(family.oracles or {}) do
    counts[name] = 0
  end
  local function known(name)
    if not counts[name] then error("the family has no oracle '" .. tostring(name) .. "'", 3) end
    return name
  end
  function o.count(_, name, number) counts[name] = (counts[name] or counts[known(name)]) + (number or 1) end
  function o.open(_, name, why) open[known(name)] = open[name] or tostring(why) end
  function o.lack(_, name, what) lacking[known(name)] = lacking[name] or tostring(what) end
  function o.skip(_, name, why) skipped[known(name)] = tostring(why) end
  function o.measure(_, name, value)
    if not (family.measures or {})[name] then error("the family has no measure '" .. tostring(name) .. "'", 2) end
    measured[name] = type(value) == "number" and math.abs(value) < math.huge and value or nil
  end

  local on, state = family.judge(o, words), { measured = measured }
  if type(on) ~= "table" then error("`judge` must return its handlers", 0) end
  for name, handler in pairs(on) do
    if not HANDLERS[name] then
      error("`judge` returns the handler '" .. tostring(name) .. "': expected " .. list_names(HANDLERS), 0)
    end
    state[name] = handler
  end
  local has_facts = not (on.fact and family.facts)
  state.fact = on.fact
    and function(f)
      if facts and not facts[f.fact] then
        error(("no family reads the fact '%s'; they read %s"):format(f.fact, list_names(facts)), 0)
      end
      has_facts = true
      return on.fact(f)
    end
  local function find_lack()
    for _, count in pairs(counts) do
      if has_facts or count > 0 then return nil end
    end
    return ("its family has judged nothing, and got none of its facts: %s"):format(table.concat(family.facts, ", "))
  end
  function state.result(name)
    local count = counts[name]
    if count and family.oracles[name][1] == "safety" and not skipped[name] then
      open[name] = open[name] or find_lack()
    end
    if not count then -- the oracle that stands for a family of measures alone
      count = 0
      for _ in pairs(measured) do
        count = count + 1
      end
    end
    return count, lacking[name] or open[name], skipped[name], lacking[name] ~= nil
  end
  return state
end

local function list_oracles(path, name, family, made)
  local oracles = {}
  for oracle, row in pairs(family.oracles or {}) do
    if not is_name(oracle) or type(row) ~= "table" or not PROPERTIES[row[1]] or type(row[2]) ~= "string" then
      fail(
        path,
        'oracles.%s: expected a lower-case name with { "safety", "liveness" or "detector", "what it checks" }',
        tostring(oracle)
      )
    end
    oracles[#oracles + 1] = { oracle, row[1], row[2], tostring(row.unit or "items") }
  end
  if not oracles[1] then oracles[1] = { (name:gsub("_", "-")), "measure", family.summary or name, "measures" } end
  for _, oracle in ipairs(oracles) do
    if made.is_taken[oracle[1]] then fail(path, "two families have the oracle '%s'", oracle[1]) end
    made.is_taken[oracle[1]], made.oracle_count = true, made.oracle_count + 1
  end
  return oracles
end

local function add_family(made, load, name, given)
  local path = "judged." .. tostring(name)
  if not is_name(name) or type(given) ~= "table" then
    fail(path, "expected the name of a family with its words, like dag = { … }")
  end
  local family = given.judge and given or load(name)
  if type(family) ~= "table" then fail(path, "there is no such family; 'turncoat list families' names them") end
  for key, value in pairs(family) do
    if ENTRIES[key] ~= type(value) then fail(path, "%s: a family has %s", tostring(key), list_names(ENTRIES)) end
  end
  if not family.judge then fail(path, "the family has no function `judge`") end
  local words, plain = read_words(path, family, family == given and {} or given)
  made.words[name] = plain
  made[#made + 1] = {
    name,
    oracles = list_oracles(path, name, family, made),
    kinds = family.kinds or {},
    start = function(o) return start(family, words, o, not made.reads_any_fact and made.facts or nil) end,
  }
  for _, fact in ipairs(family.facts or {}) do
    made.facts[fact] = true
  end
  made.reads_any_fact = made.reads_any_fact or family == given and not family.facts
  for word, row in pairs(family.words or {}) do
    made.reads_any_fact = made.reads_any_fact or row.reads_any_fact and given[word]
  end
  for measure in pairs(family.measures or {}) do
    if not is_name(measure) then fail(path, "measures: expected lower-case names, found %s", tostring(measure)) end
    made.measures[#made.measures + 1] = measure
  end
  for oracle, why in pairs(family.replaces or {}) do
    table.move({ tostring(oracle), tostring(why) }, 1, 2, #made.replaced + 1, made.replaced)
  end
end

local function read(load, judged)
  local made = { words = {}, measures = {}, replaced = {}, facts = {}, is_taken = {}, oracle_count = 0 }
  if type(judged) ~= "table" then fail("judged", "expected families with their words, like { dag = { … } }") end
  for name, given in pairs(judged) do
    add_family(made, load, name, given)
  end
  if
    #made > FAMILIES_MAX
    or made.oracle_count > ORACLES_MAX
    or #made.measures > MEASURES_MAX
    or #made.replaced > 2 * REPLACED_MAX
  then
    fail(
      "judged",
      "expected at most %d families, with %d oracles and %d measures",
      FAMILIES_MAX,
      ORACLES_MAX,
      MEASURES_MAX
    )
  end
  return made
end

local M = {}

---@param load fun(name: string): Family?
---@param judged any
---@return table|string made a row for each family, or the path of the entry that is wrong
---@return string? why
function M.read(load, judged)
  local is_made, made = pcall(read, load, judged)
  if is_made then return made end
  if type(made) ~= "table" then error(made, 0) end
  return made.path, made.text
end

---@param load fun(name: string): Family?
---@param name string
---@return string? text nil if the library has no such family
function M.help(load, name)
  local family = is_name(name) and load(name)
  if not family then return nil end
  local lines = { ("family %s: %s"):format(name, family.summary) }
  local function add(title, rows, describe)
    if not rows then return end
    lines[#lines + 1] = "\n" .. title
    for key, row in pairs(rows) do
      lines[#lines + 1] = ("  %-22s %s"):format(key, describe(row))
    end
  end
  add(("words, in judged = { %s = { … } }"):format(name), family.words, function(word)
    local default = word.default ~= nil and type(word.default) ~= "function" and type(word.default) ~= "table"
    return word[1]
      .. (word.is_needed and " (needed)" or default and " (" .. tostring(word.default) .. " if not given)" or "")
  end)
  add("oracles", family.oracles, function(row) return row[1] .. ": " .. row[2] end)
  add("measures", family.measures, tostring)
  if family.facts then lines[#lines + 1] = "\nfacts: " .. table.concat(family.facts, ", ") end
  add("not judged beside it", family.replaces, tostring)
  return table.concat(lines, "\n") .. "\n"
end

return M
