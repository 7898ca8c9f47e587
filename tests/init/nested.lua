-- Cases of tests/unit/test_init.c. They make up runs of a QBFT whose messages have a numeric type inside a signed body.
-- Further bodies follow in a list, as the proof.
local confirmation, facts, learn = require "init.confirmation", require "init.facts", require "init.learn"
local lists, project, rows = require "lists", require "init.project", require "init.rows"
local runs, sections = require "init.runs", require "init.sections"

local SLOTS, SILENT_SLOT, LATENCY = 12, 6, 0.005
local PROPOSE, PREPARE, COMMIT, CHANGE, DECIDED = 1, 2, 3, 4, 5
local BODY = '{"type":%d,"task":{"height":%d},"node":%d,"round":%d,"digest":"%s"}'

local function hash(round, height) return hex(sha256(round .. " " .. height)) end

-- With `has_blocks`, each message repeats the type of its body, and proposals and decisions have a block.
local function make_run(name, first_round, has_blocks)
  local run, sides = { name = name, sides = {}, lines = {}, latency = LATENCY, report = {} }, {}
  local now, parent = 0, hash(0, 0)
  for height = 1, SLOTS do
    local round = first_round
    local function write(kind, from)
      return BODY:format(kind, height, from, round, kind == CHANGE and "" or hash(round, height))
    end
    local function write_head(kind)
      local has_block = kind == PROPOSE or kind == DECIDED
      local block = has_block and ('"block":{"height":%d,"parent":"%s"},'):format(height, parent) or ""
      return has_blocks and ('"type":%d,%s'):format(kind, block) or ""
    end
    local function send(kind, senders, proof)
      now = now + LATENCY
      for _, from in ipairs(senders) do
        for to = 0, 3 do
          local side = sides[4 * from + to] or { from = from, to = to, is_dialler = true, is_http = false, pieces = {} }
          if not side.bytes and to ~= from then table.insert(run.sides, side) end
          local line = ('{%s"body":%s,"proof":[%s]}\n'):format(write_head(kind), write(kind, from), proof or "")
          side.bytes = (side.bytes or "") .. line
          side.size, sides[4 * from + to] = #side.bytes, side
          table.insert(side.pieces, { last = side.size, time = now })
        end
      end
    end
    now = now + 0.1
    send(PROPOSE, { (round + height) % 4 })
    if name == "silent" and height == SILENT_SLOT then
      run.report = { silent_at = now, replaced_at = now + 1 + 2 * LATENCY, leader = (round + height) % 4 }
      round, now = round + 1, now + 1
      send(CHANGE, { 0, 1, 2, 3 })
      send(PROPOSE, { (round + height) % 4 })
    end
    send(PREPARE, { 0, 1, 2, 3 })
    send(COMMIT, { 0, 1, 2, 3 })
    if round > first_round then
      send(DECIDED, { 0 }, table.concat({ write(COMMIT, 1), write(COMMIT, 2), write(COMMIT, 3) }, ","))
    end
    parent = hash(round, height)
  end
  return run
end

local function study(first_round, stated, has_blocks)
  local folder, replica = facts.name_draft(), { command = {}, environment = {}, mounts = {} }
  host.create(folder, "protocol.lua", ('return protocol "mine" {\n%s\n}\n'):format(stated or ""))
  local found = facts.read_folder(folder)
  facts.complete(found)
  local files = project.read({ replica, replica, replica, replica, environment = {} }, folder, found)
  local made = { make_run("calm", first_round, has_blocks), make_run("silent", first_round, has_blocks) }
  local model = learn.outline(files, made)
  learn.complete(model)
  return model
end

local function find_section(model, words)
  return lists.find(sections.list(model, "/"), function(section) return section.summary:find(words, 1, true) end)
end

local cases = {}

function cases.first_round()
  assert(find_section(study(1), "counted from").entries[1] == "first_round = 1")
  assert(not find_section(study(0), "counted from"))
  local broken = study(1) -- a replica asks for round 1, so there is a round 0 without proposals
  lists.find(broken.rows, function(row) return row.kind == "view_change" end).own[1].values["m.body.round"] = 1
  assert(find_section(broken, "the first round").question and not find_section(broken, "counted from"))
end

function cases.roles()
  local text = rows.write(study(1))
  assert(text:find('view_change { view = "body.round", sequence = "body.task.height"', 1, true), text)
  assert(text:find('["proof[]"] = vote("commit"', 1, true), text)
  assert(not text:find("body = vote", 1, true), text)
end

function cases.bare_votes()
  local text = rows.write(study(1, nil, true))
  assert(text:find('["proof[]"] = vote("commit", { view = "round", sequence = "task.height"', 1, true), text)
  assert(not text:find('value = "block.parent"', 1, true), text)
end

function cases.traitors_own_lie()
  local function make(suspect)
    local finding = { oracle = "equivocation", suspects = { suspect } }
    return { { result = { traitors = { 0 }, oracles = { { property = "detector", findings = { finding } } } } } }
  end
  assert(#runs.list_findings(make(0)) == 0 and #runs.list_findings(make(2)) == 1)
end

function cases.carried_signatures()
  local outer = 'sign = ed25519 { over = "body.digest", into = "body.sig" },'
  local inner = 'says = { [5] = sync { carries = { ["proof[]"] = vote("commit", { signer = "node", %s }) } } }'
  local own = 'sign = ed25519 { over = "digest", into = "sig" }'
  assert(find_section(study(1, outer), "messages inside type 5"))
  assert(find_section(study(1, outer .. inner:format("")), "messages inside type 5"))
  assert(not find_section(study(1, outer .. inner:format(own)), "messages inside"))
end

function cases.numeric_types()
  local roles = host.json '{"votes":{},"certificates":{},"views":{"2":{"is_confirmed":true}},"tried":[],"is_done":true}'
  rawset(runs, "make", function() return { { report = { roles = roles } } } end)
  assert(confirmation.stage({}, "", {}).views["2"].is_confirmed)
end

return function(options)
  cases[options.name]()
  return 0
end
