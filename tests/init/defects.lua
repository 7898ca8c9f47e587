-- The cases of tests/unit/test_init_defects.c. A defect of the program must lead to a question, and not to a weaker
-- description or suite. Each defect has a correct twin, about which init must not ask.
local facts, learn, lists = require "init.facts", require "init.learn", require "lists"
local project, rows, suite = require "init.project", require "init.rows", require "init.suite"
local conformance, nouns, sheets = require "init.conformance", require "probes.lib.nouns", require "init.sheets"
local breaches, divergence = require "init.breaches", require "init.divergence"

local SLOTS, LATENCY = 12, 0.005
local cases = {}

-- The first word is the view.
local function digest(...) return hex(sha256(table.concat({ 0, ... }, " "))) end

-- HMAC-SHA256 (RFC 2104) with the replica's key.
local function sign(node, text)
  local function pad(mask)
    return (("c64"):pack("secret-phrase-" .. node):gsub(".", function(byte) return string.char(byte:byte() ~ mask) end))
  end
  return hex(sha256(pad(0x5c) .. sha256(pad(0x36) .. text)))
end

-- Four replicas log "committed" with the right value, and then what `log` returns. `liar` prepares two values.
local function make_run(log, signer, liar)
  local run, links = { name = "calm", sides = {}, lines = {}, latency = LATENCY, report = {} }, {}
  local function broadcast(from, time, kind, at, lie)
    local value = lie or digest(at)
    local text = ('{"type":"%s","view":0,"seq":%d,"digest":"%s","node":%d}'):format(kind, at, value, from)
    local signature = signer and signer(from, text)
    if signature then text = ('%s,"sig":"%s"}'):format(text:sub(1, -2), signature) end
    for to = 0, 3 do
      local side = links[4 * from + to] or { from = from, to = to, is_dialler = true, is_http = false, pieces = {} }
      if not side.bytes and to ~= from then table.insert(run.sides, side) end
      side.bytes = (side.bytes or "") .. text .. "\n"
      side.size, links[4 * from + to] = #side.bytes, side
      table.insert(side.pieces, { last = side.size, time = time })
    end
  end
  for at = 1, SLOTS do
    broadcast(0, at, "propose", at)
    for node = 0, 3 do
      broadcast(node, at + LATENCY, "prepare", at)
      if node == liar then broadcast(node, at + LATENCY, "prepare", at, digest(at, "other")) end
      broadcast(node, at + 2 * LATENCY, "commit", at)
      for _, text in ipairs { ("committed seq=%d digest=%s"):format(at, digest(at)), log(node, at) } do
        table.insert(run.lines, { node = node, time = at + 3 * LATENCY, text = text })
      end
    end
  end
  return run
end

local function make_project()
  local replica, folder = { command = {}, environment = {}, mounts = {} }, facts.name_draft()
  for node = 0, 3 do
    host.create(folder, node .. ".key", "secret-phrase-" .. node)
  end
  return project.read({ replica, replica, replica, replica, environment = {} }, folder, facts.make_empty())
end

local function execute(at, value) return ("executed seq=%d digest=%s"):format(at, value or digest(at)) end

-- `question` is a part of the only question's summary, or nil if there must be none.
local function expect_question(model, question)
  local asked = table.concat(lists.map(model.doubts, "summary"), "; ")
  assert(#model.doubts == (question and 1 or 0) and asked:find(question or ""), "init asked: " .. asked)
end

local function expect(log, pattern, question)
  local model = learn.outline(make_project(), { make_run(log) })
  assert(model.decided.pattern:find(pattern), model.decided.pattern)
  expect_question(model, question)
  return model
end

function cases.states()
  local function with(word)
    return function(node, at) return execute(at) .. " " .. word(node, at) end
  end
  local model = expect(with(function(node, at) return "root=" .. digest(at, node) end), "root=", "different states")
  assert(#model.doubts[1].samples == 4)
  expect(with(function(node, at) return "state=" .. digest(at, node * at // 30) end), "state=", "different states")
  expect(with(function(_, at) return "state=" .. digest(at, "all") end), "state=")
  for _, word in ipairs {
    function(node) return node == 0 and "state=leader" or "state=backup" end,
    function(node) return "app=node" .. node end,
    function(node) return "app=" .. digest("name", node) end,
    function(node, at) return "state_at=" .. 1700000000000 + 10 * at + node end,
    function(node, at) return "app_trace=" .. digest(at, node) end,
  } do
    expect(with(word), "digest=%b()$")
  end
end

function cases.forks()
  for forker = 0, 3, 3 do
    local function log(node, at) return execute(at, node == forker and digest(at, "other")) end
    assert(expect(log, "^executed", "different values").decided.has_value)
  end
end

-- A log line shows a field of the proposal, and replicas differ in it. That is harmless only if it names the leader.
function cases.few_contents()
  local function is_of_leader(...)
    local own = {}
    for from, text in ipairs { ... } do
      own[from] = { from = from, values = { ["m.text"] = text } }
    end
    return divergence.is_of_leader({ n = 4, proposal = { own = own } }, { field = "m.text", groups = { own } })
  end
  assert(is_of_leader("node1", "node2"))
  assert(not is_of_leader("increment"))
  assert(not is_of_leader("increment", "decrement", "increment"))
end

function cases.skips_and_halts()
  local function skip(node, at) return (node ~= 2 or at ~= 5) and execute(at) or nil end
  assert(#expect(skip, "^executed").candidates.decided == 1) -- the oracle total-order then finds the gap
  expect(function(node, at) return node ~= 2 and execute(at) or nil end, "^executed", "never logged")
  local function is_sparse(log)
    local run = make_run(log)
    run.lines = lists.filter(run.lines, function(line) return line.text:find "^executed" end)
    return learn.read_log(make_project(), { run }).decided.is_sparse
  end
  assert(not is_sparse(skip))
  assert(is_sparse(function(_, at) return at ~= 5 and execute(at) or nil end))
end

function cases.signatures()
  local function complete(signer)
    local model = learn.outline(make_project(), { make_run(function() return nil end, signer) })
    learn.complete(model)
    return model
  end
  local correct = complete(sign)
  assert(correct.signing)
  expect_question(correct, nil)
  local function spoil(node, text) return sign(node, node == 1 and text:find "commit" and text .. "x" or text) end
  expect_question(complete(spoil), "signatures of the type commit")
  local function sign_votes(node, text) return not text:find "propose" and sign(node, text) end
  assert(rows.write(complete(sign_votes)):find "propose {[^\n]*sign = false")
  assert(not rows.write(correct):find "sign = false")
end

function cases.double_votes()
  local model = learn.outline(make_project(), { make_run(function() return nil end, nil, 2) })
  assert(#model.votes == 2 and model.votes[1].value == "m.digest")
end

-- The digest of these proposals covers only their view and sequence number.
function cases.second_without_content()
  local model = learn.outline(make_project(), { make_run(function() return nil end) })
  learn.complete(model)
  assert(model.digest and model.seconds[1][1]:find "^m.digest = m.digest")
end

-- A cluster and a protocol that have all that any case needs.
local function make_able()
  local setup =
    { world = "virtual", facts = facts.make_empty(), stores_data = true, catches_up = true, has_times = true }
  local cluster = { has_upgrade = true, has_sides = true, has_names = true, has_load = true, has_size = true }
  local model =
    { n = 4, project = { cluster = cluster, facts = setup.facts }, rows = {}, doubts = {}, decided = {}, second = {} }
  model.is_judged, model.decoded_count = true, 1
  model.report = {
    has_rules = true,
    has_sync_fields = true,
    signs = true,
    changes_views = true,
    kinds = lists.set { "request", "propose", "view_change", "sync" },
  }
  return setup, model
end

local function write_nightly(setup, model)
  setup.facts.out = project.make_absolute "turncoat"
  local template = assert(host.read(host.library .. "/templates/turncoat-suite.lua"))
  return (suite.write(suite.NIGHTLY, template, setup, model, {}))
end

local function list_left_out(setup, model)
  local names = {}
  for name in write_nightly(setup, model):gmatch '\n    %-%- [{ ]*"([%w-]+)"' do
    table.insert(names, name)
  end
  return table.concat(names, " ")
end

local function list_untested(setup, model)
  local names = {}
  for name in write_nightly(setup, model):gmatch '\n    %["(.-)"%] = "it needs' do
    table.insert(names, name)
  end
  return table.concat(names, ",")
end

function cases.each_need_can_be_met()
  local setup, model = make_able()
  assert(list_left_out(setup, model) == "", list_left_out(setup, model))
  assert(conformance.has_times(setup, { stock = { file = "cometbft" } }))
  setup.has_times = conformance.has_times(setup, { stock = { file = "teaching-pbft" } })
  assert(list_left_out(setup, model) == "" and list_untested(setup, model) == "wrong-time")
end

-- A case is a comment only if the gate would run it although it lacks something.
function cases.lacks_are_named()
  local setup, model = make_able()
  assert(list_untested(setup, model) == "" and not suite.summarise_gaps(write_nightly(setup, model)))
  model.report.has_sync_fields = false
  assert(list_untested(setup, model) == "late-join" and list_left_out(setup, model) == "")
  setup.world, model.report.has_sync_fields = "live", true
  local virtual = "blackout,crash-points,long-outage,lost-fsync,power-loss,probe: map,wrong-time"
  assert(list_untested(setup, model) == virtual and list_left_out(setup, model) == "")
  assert(write_nightly(setup, model):find '\n  world = "live",')
  setup.world, model.second = "virtual", nil
  local without_second = "equivocate-half,lost-fsync,power-loss,probe: second"
  assert(list_untested(setup, model) == without_second and list_left_out(setup, model) == "")
  setup.stores_data = false
  assert(list_untested(setup, model) == "equivocate-half,probe: second")
  assert(list_left_out(setup, model):find "^power%-loss ")
  assert(suite.summarise_gaps(write_nightly(setup, model)):find "equivocate%-half, probe: second; it leaves out 6 ")
  model.decided, model.report.kinds = nil, {}
  assert(not write_nightly(setup, model):find "waive", "init must waive nothing")
end

-- init replaces its own lines of `untested`, and those of its earlier release. It keeps the owner's.
function cases.untested_lines()
  local setup, model = make_able()
  local able = write_nightly(setup, model)
  model.second = nil
  local lacking = write_nightly(setup, model)
  local text, record = suite.merge(suite.NIGHTLY, nil, lacking, {})
  assert(text == lacking and suite.merge(suite.NIGHTLY, text, lacking, record) == lacking)
  assert(suite.merge(suite.NIGHTLY, text, able, record) == able)
  local edited = text:gsub('(%["power%-loss"%] = )[^\n]*', '%1"ours",')
  for _, fresh in ipairs { able, lacking } do
    local merged = suite.merge(suite.NIGHTLY, edited, fresh, record)
    assert(merged:find '"ours"' and select(2, merged:gsub('%["power%-loss"%]', "")) == 1, merged)
  end
  local waiver = '  waive = { "safety" }, -- forks are not found'
  local old = able:gsub("\n  %-%-[^\n]*\n  untested = {\n  },\n", "  partial = true, -- why\n" .. waiver .. "\n")
  assert(suite.merge(suite.NIGHTLY, old, lacking, record):find(waiver, 1, true))
  record[sheets.fingerprint("nightly" .. waiver)] = true
  assert(suite.merge(suite.NIGHTLY, old, lacking, record) == lacking)
end

-- CometBFT's kvstore halts if one block has two pieces of evidence against a validator.
function cases.kvstore_gets_no_repeated_double_votes()
  local setup, model = make_able()
  model.stock, model.project.files = { file = "cometbft" }, {}
  model.project.cluster[1] = { command = { "cometbft", "node", "--proxy_app", "kvstore" } }
  local text = write_nightly(setup, model)
  assert(text:find "double_votes = false" and text:find '\n    %-%- { "hunt"' and text:find '\n    %-%- "twins"', text)
  model.project.cluster[1].command[4] = "noop"
  text = write_nightly(setup, model)
  assert(not text:find "double_votes" and text:find '\n    "twins"', text)
end

-- A later step of init can only replace a line, so the cases that experiments replace must remain as comments.
function cases.experiments_replace_the_hunt()
  local setup, model = make_able()
  setup.facts.out = project.make_absolute "turncoat"
  local template = assert(host.read(host.library .. "/templates/turncoat-suite.lua"))
  local text = suite.write(suite.SHORT, template, setup, model, {})
  assert(text:find '\n    "experiments",\n', "a cluster that has everything gets the experiments without `without`")
  assert(text:find '\n    %-%- { "hunt"', "the hunt must remain as a comment")
  assert(text:find '\n    %-%- "one%-field"', "one-field must remain as a comment")
end

function cases.nights_keep_their_corpus()
  local text = write_nightly(make_able())
  assert(text:find 'corpus = "%.%./%.turncoat/corpus"' and text:find "\n  fresh_seeds = true,", text)
end

function cases.restart_needs_a_disk()
  local setup, model = make_able()
  assert(write_nightly(setup, model):find '\n    { "lone%-request", args = { restart')
  setup.stores_data = false
  assert(write_nightly(setup, model):find '\n    "lone%-request",')
end

function cases.halts_keep_their_cases()
  local setup, model = make_able()
  local function expect_halt(question)
    model.doubts = {}
    breaches.note_halts(setup, model)
    expect_question(model, question)
  end
  local whole = write_nightly(setup, model)
  expect_halt(nil)
  setup.is_leader_replaced, setup.is_load_narrow = false, true
  expect_halt "silent leader"
  setup.facts.settings.view_timeout = { value = "2" }
  expect_halt "silent leader"
  setup.facts.settings.view_timeout = { value = "60" }
  expect_halt(nil)
  setup.catches_up = false
  expect_halt "did not catch up"
  assert(write_nightly(setup, model) == whole)
  model.report.must_catch_up = false -- the owner has written loss = "final"
  expect_halt(nil)
  assert(list_left_out(setup, model) == "damaged-disk late-join")
end

-- A program that never catches up may send no `sync`, from which the case with a lying peer would follow.
function cases.broken_catch_up_keeps_late_join()
  local setup, model = make_able()
  setup.facts.out = project.make_absolute "turncoat"
  local template = assert(host.read(host.library .. "/templates/turncoat-suite.lua"))
  local function write_short() return (suite.write(suite.SHORT, template, setup, model, {})) end
  assert(write_short():find '\n    { "late%-join", args = { traitor')
  model.report.kinds.sync = nil
  assert(write_short():find '\n    %-%- "late%-join"')
  setup.catches_up = false
  assert(write_short():find '\n    "late%-join",\n')
  model.report.must_catch_up = false
  assert(write_short():find '\n    %-%- "late%-join"')
end

-- Heavy replicas may be a quorum of view changes, too, so the answer names the missing fact before the weaker rule.
function cases.weights()
  for _, rule in ipairs { "commit", "decide", "enter" } do
    local model = learn.outline(make_project(), { make_run(function() return nil end) })
    local finding = { rule = rule, text = "it had too few", run = { name = "deaf" } }
    breaches.note { model = model, findings = { finding }, misfits = { { key = "rules", finding = finding } } }
    assert(model.doubts[1].conflict.answer:find("`powers`.* " .. rule .. " = false"), rule)
  end
end

function cases.nouns()
  assert(nouns.of_type "1" == "a type-1 message")
  assert(nouns.of_type "echo" == "an echo")
end

return function(options)
  cases[options.name]()
  return 0
end
