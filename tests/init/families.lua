-- Cases of tests/unit/test_init.c. Each makes up two runs of a protocol, one of them with a silent leader, and checks
-- which preset and which roles init finds in them.
local facts, families, learn = require "init.facts", require "init.families", require "init.learn"
local lists, project, rows = require "lists", require "init.project", require "init.rows"
local sections = require "init.sections"

local SLOTS, SILENT_SLOT, LATENCY = 12, 6, 0.005
local ENVELOPE = '{"type":"%s","epoch":0,"by":%d,%s}\n'
local SIGNERS = ',"signers":[0,1,2]'

-- A step is a type, the number of latencies after the proposal, and further members. `views` says what happens to the
-- view after a decision.
local PBFT = { views = "last", steps = { { "a", 1 }, { "b", 2 } }, change = "c" }
local IBFT = { views = "restart", steps = PBFT.steps, change = "c" }
local TENDERMINT = { views = "restart", steps = PBFT.steps, votes_nil = true }
local SIMPLEX = { views = "rise", steps = PBFT.steps, change = "c", link = ',"up":"%s"' }
local HOTSTUFF = { views = "rise", steps = { { "a", 1 } }, link = ',"qc":{"of":"%s"' .. SIGNERS .. "}" }

local function vary(shape, changes) return setmetatable(changes, { __index = shape }) end

local function make_run(shape, name)
  local run, sides = { name = name, sides = {}, lines = {}, latency = LATENCY, report = {} }, {}
  local view, now, parent = 0, 0, ("0"):rep(64)
  local function send(from, delay, kind, members)
    for to = 0, 3 do
      local side = sides[4 * from + to] or { from = from, to = to, is_dialler = true, is_http = false, pieces = {} }
      if not side.bytes and to ~= from then table.insert(run.sides, side) end
      side.bytes = (side.bytes or "") .. (shape.envelope or ENVELOPE):format(kind, from, members)
      side.size, sides[4 * from + to] = #side.bytes, side
      table.insert(side.pieces, { last = side.size, time = now + delay * LATENCY })
    end
  end
  local function send_all(...)
    for node = 0, 3 do
      send(node, ...)
    end
  end
  local function write_slot(number, height, digest)
    return ('"%s":%d,"seq":%d,"d":"%s"'):format(shape.view_field or "round", number, height, digest)
  end
  local function write_own_vote(node, ...)
    return shape.embeds_votes and (',"own":{"epoch":0,"type":"a","by":%d,%s}'):format(node, write_slot(...)) or ""
  end
  local function propose(height)
    local digest = hex(sha256(view .. " " .. height))
    local leader = shape.views == "restart" and (view + height) % 4 or view % 4
    send(
      leader,
      0,
      "p",
      write_slot(view, height, digest)
        .. (shape.link or ""):format(parent)
        .. write_own_vote(leader, view, height, digest)
    )
    return digest, leader
  end
  for height = 1, SLOTS do
    now = now + 0.1
    if name == "silent" and height == SILENT_SLOT then
      run.report = { silent_at = now, replaced_at = now + 1.1, leader = select(2, propose(height)) }
      now = now + 1
      local asked = write_slot(shape.views == "rise" and view - (shape.lag or 0) or view + 1, height, "")
      if shape.change then send_all(0, shape.change, asked) end
      if shape.proof then send_all(1, shape.proof, asked .. SIGNERS) end
      for _, step in ipairs(shape.votes_nil and shape.steps or {}) do
        send_all(step[2], step[1], write_slot(view, height, shape.null or ""))
      end
      view, now = view + 1, now + 0.1
    end
    parent = propose(height)
    for _, step in ipairs(shape.steps) do
      send_all(step[2], step[1], write_slot(view, height, parent) .. (step[3] or ""))
    end
    view = ({ last = view, restart = 0, rise = view + 1 })[shape.views]
  end
  return run
end

-- The model of a protocol whose owner has stated these entries.
local function study(shape, stated)
  local folder, replica = facts.name_draft(), { command = {}, environment = {}, mounts = {} }
  host.create(folder, "protocol.lua", ('return protocol "mine" {\n%s\n}\n'):format(stated or ""))
  local found = facts.read_folder(folder)
  facts.complete(found)
  local files = project.read({ replica, replica, replica, replica, environment = {} }, folder, found)
  local model = learn.outline(files, { make_run(shape, "calm"), make_run(shape, "silent") })
  learn.complete(model)
  assert(#model.doubts == 0, (model.doubts[1] or {}).evidence)
  return model
end

local function expect_parts(text, ...)
  for _, part in ipairs { ... } do
    assert(text:find(part, 1, true), ("expected %s in %s"):format(part, text))
  end
end

local function expect_fits(shape, expected, ...)
  local model = study(shape)
  local fitting = lists.map(families.list_fitting(model), families.write)
  assert(table.concat(fitting, " or ") == expected, ("expected %s, found %s"):format(expected, table.concat(fitting)))
  assert((model.rules ~= nil) == (#fitting == 1))
  expect_parts(rows.write(model), ...)
end

local function expect_rows(shape, stated, ...)
  local model = study(shape, stated)
  families.check_stated(model)
  expect_parts(rows.write(model), ...)
end

local function expect_lack(shape, rules, ...)
  local fits, contradiction = pcall(families.check_stated, study(shape, "rules = " .. rules))
  assert(not fits and contradiction.place:find("protocol.lua:2$"), rules)
  expect_parts(contradiction.reason .. table.concat(contradiction.samples), "type p: ", ...)
end

local cases = {}

function cases.one_preset()
  expect_fits(PBFT, "pbft { proposal_votes = false }", 'b = vote("commit", { view = "round", sequence = "seq"')
  expect_fits(IBFT, "ibft {}", 'c = view_change { view = "round", sequence = "seq"')
  expect_fits(TENDERMINT, "tendermint {}", 'a = vote("prevote"', 'b = vote("precommit"')
  for _, null in ipairs { ("0"):rep(64), ("A"):rep(43), ("A"):rep(43) .. "=" } do
    assert(study(vary(TENDERMINT, { null = null })).null == null, null)
  end
  expect_fits(SIMPLEX, "simplex {}", 'view = "round", sequence = "seq", value = "d", parent = "up"', "m.round + 1")
  expect_fits(HOTSTUFF, "hotstuff {}", 'qc = certificate("prepare"')
  local unread = study(PBFT) -- a report was due, and one view change has grown by bytes that init cannot read
  local change = lists.find(unread.rows, function(row) return row.kind == "view_change" end).own[1]
  unread.has_left_prepared, change.c.bytes = true, change.c.bytes .. ("?"):rep(64)
  families.match(unread)
  expect_parts(families.write(unread.rules), "adopts = true", "reports = true")
end

function cases.no_single_preset()
  expect_fits(vary(HOTSTUFF, { change = "timeout" }), "hotstuff {} or diem {}")
  -- The leader votes inside its proposal, and the others time out in the view before that of the silent leader.
  local jolteon = vary(HOTSTUFF, { change = "timeout", embeds_votes = true, lag = 1 })
  expect_fits(jolteon, "hotstuff {} or diem {}", 'own = "a"', 'qc = certificate("prepare"', "m.round + 1")
  expect_fits(vary(TENDERMINT, { change = "timeout" }), "ibft {} or tendermint {}")
  expect_fits(vary(IBFT, { steps = { { "a", 1 } } }), "")
  expect_fits(vary(PBFT, { change = false }), "")
  expect_fits(vary(PBFT, { steps = { { "a", 1 }, { "b", 2 }, { "e", 3 } } }), "", 'e = vote("commit"')
end

-- Only the silent leader tells this view from the epoch and from the height.
function cases.nameless_view()
  expect_fits(vary(SIMPLEX, { view_field = "x" }), "simplex {}", 'a = vote("prepare", { view = "x", sequence = "seq"')
  expect_fits(vary(IBFT, { view_field = "x" }), "ibft {}", 'a = vote("prepare", { view = "x", sequence = "seq"')
end

-- Go writes the unused alternatives of a union as null. They are no members of the view change.
function cases.null_members()
  local function has_unseen(envelope)
    local described = sections.list(study(vary(SIMPLEX, { envelope = envelope })), ".")
    return lists.find(described, function(section) return (section.summary or ""):find("c.spare", 1, true) end)
  end
  assert(has_unseen '{"type":"%s","spare":null,"by":%d,%s}\n')
  assert(not has_unseen '{"spare":null,"%s":{"by":%d,%s}}\n')
end

function cases.relayed_certificates()
  local steps = { { "a", 1 }, { "as", 2, SIGNERS }, { "b", 2 }, { "bs", 3, SIGNERS } }
  expect_fits(
    vary(SIMPLEX, { steps = steps, proof = "cs" }),
    "simplex {}",
    'as = certificate("prepare"',
    'b = vote("commit"',
    'bs = certificate("commit"',
    'cs = new_view { view = function(m) return m.round + 1 end, signers = "signers[]"'
  )
end

function cases.stated_roles()
  local three = vary(PBFT, { steps = { { "a", 1 }, { "b", 2 }, { "e", 3 } } })
  expect_rows(three, "rules = pbft {}", 'a = vote("prepare"', 'b = vote("commit"')
  expect_rows(three, 'rules = pbft {}, says = { b = vote("prepare", {}) }', 'e = vote("commit"')
  expect_rows(three, 'rules = pbft { phases = { "x", "y" } }', 'a = vote("x"', 'b = vote("y"')
  expect_rows(IBFT, "rules = tendermint {}", 'a = vote("prevote"')
  expect_rows(PBFT, 'says = { b = vote("commit", { view = "epoch" }) }', 'a = vote("prepare", { view = "epoch"')
  local opaque = { { "a", 1 }, { "as", 2, ',"qc":"?"' }, { "b", 2 }, { "bs", 3, ',"qc":"?"' } }
  expect_rows(
    vary(SIMPLEX, { steps = opaque }),
    "rules = simplex {}",
    'b = vote("commit"',
    'as = certificate("prepare"'
  )
  local named = study(PBFT, 'says = { a = vote("echo", {}) }')
  expect_parts(families.write(named.rules), 'phases = { "echo", "commit" }')
  assert(families.write_additions(study(PBFT, "rules = pbft {}")) == "proposal_votes = false")
  assert(not families.write_additions(study(PBFT, "rules = pbft { proposal_votes = true }")))
end

function cases.missing_roles()
  expect_lack(HOTSTUFF, "simplex {}", "a vote of the phase `commit`", "would fit rules = hotstuff {}")
  expect_lack(TENDERMINT, "ibft {}", "a view change", "would fit rules = tendermint {}")
  expect_lack(PBFT, "simplex {}", "a view that rises with each block")
  expect_lack(vary(SIMPLEX, { link = "" }), "simplex {}", "the parent")
  expect_lack(SIMPLEX, "diem {}", "a certificate for an earlier block")
  expect_lack(vary(PBFT, { steps = { { "heartbeat", 1 } } }), "pbft {}", "a proposal")
end

return function(options)
  cases[options.name]()
  return 0
end
