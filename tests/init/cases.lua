-- The cases of tests/unit/test_init.c. Each makes up a run of four replicas, and checks the protocol file that is
-- learned from it.
local code, learn, lists, project = host.use "code", host.use "learn", require "lists", host.use "project"
local facts, identities, runs = host.use "facts", host.use "identities", host.use "runs"

local SLOTS, LATENCY = 8, 0.005
local USUAL = {
  frame = function(payload) return payload .. "\n" end,
  wrap = function(kind, members) return ('{"type":"%s",%s}'):format(kind, members) end,
  digest = function(_, request) return hex(sha256(request)) end,
  log = function(sequence, digest) return ("12:00:%02d INFO done %d %s"):format(sequence + 20, sequence, digest) end,
  extra = function() return "" end,
  phases = { "echo", "ready" },
}

-- `how` replaces entries of USUAL.
local function make_run(how)
  setmetatable(how, { __index = USUAL })
  local run, links, previous =
    { name = "calm", sides = {}, lines = {}, latency = LATENCY, report = {} }, {}, ("0"):rep(64)
  local function broadcast(from, time, kind, members)
    for to = 0, 3 do
      local side = not how.closes and links[4 * from + to]
        or { from = from, to = to, is_dialler = true, is_http = false, is_left_open = how.lingers, pieces = {} }
      if not side.bytes and to ~= from then run.sides[#run.sides + 1] = side end
      side.bytes = (side.bytes or how.preamble or "") .. how.frame(how.wrap(kind, members), kind)
      side.size, side.pieces[#side.pieces + 1], links[4 * from + to] =
        #side.bytes, { last = #side.bytes, time = time }, side
    end
  end
  for sequence = 1, SLOTS do
    local request = ('{"op":"pay-%d","id":%d}'):format(sequence, sequence)
    local digest, time = how.digest(sequence, request), sequence / 10
    local slot = ('"view":0,"seq":%d,"d":"%s"'):format(sequence, digest)
    for node = 0, how.relays and 3 or 0 do
      broadcast(
        node,
        time + math.min(node, 1) * LATENCY,
        "offer",
        slot .. ',"request":' .. request .. how.extra(previous)
      )
    end
    for node = 0, 3 do
      for i, phase in ipairs(how.phases) do
        broadcast(node, time + i * LATENCY, phase, ('%s,"by":"n%d"'):format(slot, node + 1))
      end
      table.insert(
        run.lines,
        { node = node, time = time + LATENCY, text = ("accepted %d %s"):format(sequence, digest) }
      )
      table.insert(run.lines, { node = node, time = time + 3 * LATENCY, text = how.log(sequence, digest, request) })
    end
    previous = digest
  end
  return run
end

-- The protocol file for a run.
local function describe(run, stack)
  local replica = { command = {}, environment = { "URL=db://me:opensesame@here" }, mounts = {} }
  local found = project.read(
    { replica, replica, replica, replica, environment = {} },
    host.directory .. "/none",
    facts.make_empty()
  )
  found.stack = stack
  local model = learn.outline(found, { run })
  if model.proposal then
    learn.complete(model)
    model.second = model.seconds[1]
  end
  assert(#model.doubts == 0, (model.doubts[1] or {}).evidence)
  local cluster = runs.draft({
    facts = found.facts,
    base = function() return { "n = 4", 'address = function(id) return "a:" .. id + 1 end' } end,
  }, model)
  return host.read((cluster:gsub("cluster.lua$", "protocol.lua"))), cluster
end

local function expect(how, ...)
  local text, cluster = describe(make_run(how), how.stack)
  host.compile("return function() " .. text .. " end")
  for _, part in ipairs { ... } do
    assert(text:find(part, 1, true), ("expected %s in %s"):format(part, text:gsub("%s*%-%- [^\n]*", "")))
  end
  return text, cluster
end

local VOTE = 'vote("commit", { view = "view", sequence = "seq", value = "d", signer = "by" })'
local cases = {}

function cases.frames()
  local function packed(format)
    return function(payload) return format:pack(payload) end
  end
  expect({}, 'frame = delimited "\\n"', VOTE, 'return "n" .. id + 1')
  expect({ frame = packed ">s4" }, "length { bytes = 4 }", VOTE)
  expect({ frame = packed ">s8" }, "length { bytes = 8 }", VOTE)
  expect({ frame = packed "<s4" }, 'length { bytes = 4, order = "little" }', VOTE)
  expect({ frame = packed "<s2", preamble = "abcd" }, 'length { bytes = 2, order = "little", preamble = 4 }', VOTE)
  expect(
    { frame = function(payload) return (">I4"):pack(#payload + 4) .. payload end },
    "length { bytes = 4, adds = -4 }",
    VOTE
  )
  expect({ frame = function(payload) return payload .. "<END>" end }, 'delimited("END>"', "frame:sub(1, -6)", VOTE)
  expect({ frame = function(payload) return payload .. "\0" end }, 'delimited "\\000"', VOTE)
  expect({ frame = function(payload) return payload end }, "values {}", VOTE)
  expect({ frame = function(payload, kind) return kind:sub(1, 1) .. payload end }, "values {\n    before = 1", VOTE)
  expect({ frame = function(payload) return payload end, closes = true }, "connection {}", VOTE)
  expect({ frame = function(payload) return payload end, closes = true, lingers = true }, "values {}", VOTE)
  expect({ frame = function(payload) return "\22\3\1" .. sha256(payload) end }, "Not known: the messages inside TLS")
end

-- Entry reads the same bytes as Frame, and all steps look alike.
local FRAME_PROTO = [[syntax = "proto3"; import "google/protobuf/any.proto";
  message Pair { bytes key = 1; bytes value = 2; }
  message Entry { Pair pair = 1; }
  message Frame { google.protobuf.Any payload = 1; uint32 sender = 2; }]]
local STEP_PROTO = 'syntax = "proto3"; message %s { uint64 seq = 1; string d = 2; }'

local function wrap_in_any(kind, members)
  local body = ("BBBs1"):pack(8, tonumber(members:match('"seq":(%d+)')), 18, members:match('"d":"(%x+)"'))
  return ("Bs1"):pack(10, ("Bs1Bs1"):pack(10, "type.googleapis.com/" .. kind, 18, body))
end

local function study_any(frame_proto, stated)
  local folder, replica = facts.name_draft(), { command = {}, environment = {}, mounts = {} }
  local schemas = { host.create(folder, "frame.proto", frame_proto) }
  for _, kind in ipairs { "offer", "echo", "ready" } do
    schemas[#schemas + 1] = host.create(folder, kind .. ".proto", STEP_PROTO:format(kind))
  end
  host.create(folder, "protocol.lua", ('return protocol "mine" {\n%s\n}\n'):format(stated))
  local found = facts.read_folder(folder)
  facts.complete(found)
  local files = project.read({ replica, replica, replica, replica, environment = {} }, folder, found)
  files.schemas = schemas
  local run = make_run { wrap = wrap_in_any, frame = function(payload) return (">s4"):pack(payload) end }
  return learn.outline(files, { run })
end

local function expect_opened_any(stated)
  local model = study_any(FRAME_PROTO, stated)
  assert(model.layer.name == "Frame" and model.layer.field == "payload.value")
  assert(model.proposal.message == "offer" and model.votes[2].message == "ready")
end

function cases.types()
  assert(not study_any(FRAME_PROTO:gsub("{ google", "{ repeated google"), "").layer)
  expect_opened_any("")
  expect_opened_any([[schema = proto { "frame.proto", "offer.proto", "echo.proto", "ready.proto" },
    layers = { "Frame.payload.value" }, type = "Frame.payload.type_url",]])
  expect({
    wrap = function(kind, members) return ("Bs1"):pack(10, kind) .. proto_field("\18\0", 2, "{" .. members .. "}") end,
    frame = function(payload) return (">s4"):pack(payload) end,
  }, "proto_field(bytes, 2)", "proto_field(c.bytes, 1)", "ready = " .. VOTE)
  local function write_number(node) return node == "1" and "" or ',"by":' .. node - 1 end -- 0 is left out
  expect({
    wrap = function(kind, members)
      return USUAL.wrap(kind, members:gsub(',"by":"n(%d)"', write_number) .. ',"from":[1]')
    end,
  }, 'offer = propose { view = "view", sequence = "seq", value = "d" }', VOTE)
  expect(
    { wrap = function(kind, members) return ('{"%s":{%s}}'):format(kind, members) end },
    "for name in pairs(m)",
    'value = "ready.d"'
  )
  expect({
    wrap = function(kind, members)
      return (kind == "offer" and '{"type":"%s",%s}' or '{"type":"vote","x":"%s",%s}'):format(kind, members)
    end,
  }, '["vote ready"] = ' .. VOTE)
  expect({
    wrap = function(_, members) return "{" .. members .. "}" end,
    closes = true,
    frame = function(payload, kind) return ("c12"):pack(kind) .. payload end,
  }, 'head = "kind: [u8; 12]"', "ready = " .. VOTE)
end

function cases.digests()
  expect({
    digest = function(sequence) return 1000 + 7 * sequence end,
    wrap = function(kind, members) return USUAL.wrap(kind, (members:gsub('"d":"(%d+)"', '"data":%1'))) end,
  }, 'sequence = "seq", value = "data", signer', "value = tonumber(value)")
  expect({}, "m.d = hex(sha256(encode(m.request)))", "Guess: it was not sent")
  expect({
    digest = function(sequence)
      return base64(hash("md5", ('{"id": %d, ' .. '"op": "pay-%d"}'):format(sequence, sequence)))
    end,
  }, 'm.d = base64(hash("md5", encode(m.request, { sorted = true, spaces = true })))')
  expect(
    { digest = function(sequence) return "0x" .. hex(hash("keccak-256", sequence .. "|pay-" .. sequence)) end },
    'm.d = "0x" .. hex(hash("keccak-256", joined(m, "|", {'
  )
  expect(
    { digest = function(sequence) return hex(sha256("salt" .. sequence)) end },
    "m.request = other.request",
    "m.d = other.d"
  )
end

function cases.log_lines()
  expect({}, 'log("INFO done (%d+) (%x+)"', "sequence = tonumber(sequence), value = from_hex(value)")
  expect(
    { log = function(sequence, digest) return ("block %s at %d"):format(digest:sub(1, 8), sequence - 1) end },
    "sequence = tonumber(sequence) + 1, value = prefix(from_hex(value))"
  )
  expect(
    { log = function(sequence, _, request) return ("ran %d: %s"):format(sequence, request) end },
    "value = sha256(value)"
  )
  expect(
    { log = function(sequence) return "executed slot " .. sequence end },
    "return { sequence = tonumber(sequence) }"
  )
  expect(
    { log = function(sequence) return "executed pay-" .. sequence end },
    'joined(m, "", { "request.op" }) == state',
    "tonumber(m.seq)"
  )
  expect(
    { log = function(_, digest) return "executed " .. digest:sub(1, 8) end },
    "m.d:lower():find(value:lower(), 1, true)"
  )
  expect(
    { log = function(sequence) return ("12:00:%02d executed"):format(sequence) end },
    "sequence = c.state.count",
    "Guess: the line"
  )
  -- "accepted" comes before the votes
  expect({ log = function() return "" end }, "Not known: the log line of a decision")
  expect({
    log = function(sequence, digest)
      return ("decided took=%dms mode=normal seq=%d %s"):format(50 - sequence, sequence, digest)
    end,
  }, 'log("decided.- seq=(%d+) (%x+)"')
  expect({
    log = function(sequence, digest)
      local proof = hex(sha256(digest))
      return ("decided %d %s proof %s"):format(sequence, digest, proof)
    end,
  }, "value = from_hex(value) }")
  expect(
    { log = function(sequence, digest) return ("decided height %d highqc %s"):format(sequence, digest) end },
    "tonumber(sequence) }"
  )
  expect({
    log = function(sequence, digest)
      return ("new block: number=%d txs=0 hash=0x%s"):format(sequence, hex(sha256(digest)))
    end,
  }, "hash=0x(%x+)", "state = state")
  local text = expect(
    { log = function(sequence, digest) return ("done %d by opensesame %s"):format(sequence, digest) end },
    "decided = log"
  )
  assert(not text:find("opensesame"), "a secret of the environment is in the file")
end

function cases.no_votes()
  expect({ phases = { "heartbeat" } }, "Not known: which messages are proposals and votes")
  expect(
    { frame = sha256, log = function(...) return ("decided %d %s"):format(...) end },
    'log("decided (%d+) (%x+)"',
    "Guess: the line's text"
  )
end

function cases.chain()
  local function write_proof(previous)
    return (',"up":"%s","qc":{"of":"%s","ids":["n1","n2","n4"]}'):format(previous, previous)
  end
  local _, cluster = expect(
    { phases = { "echo" }, extra = write_proof },
    'parent = "up"',
    'qc = certificate("prepare"',
    'signers = "ids[]"'
  )
  host.cluster(cluster)
end

function cases.gossip()
  local function name_leader() return ',"by":"n1"' end
  expect({ relays = true, extra = name_leader }, "gossips = true", VOTE)
  assert(not expect({ extra = name_leader }):find("gossips"))
  local function omit_signer(kind, members) return USUAL.wrap(kind, (members:gsub(',"by":"n%d"', ""))) end
  assert(not expect({ relays = true, wrap = omit_signer }):find("gossips"))
end

local GENERATOR = from_hex(
  "0479be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798" -- of secp256k1
    .. "483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8"
)

function cases.sealed_stacks()
  local function make_auth(point)
    return function(payload) return (">s2"):pack(point .. sha256(payload):rep(10)) end
  end
  expect(
    { frame = sha256, preamble = "\19/multistream/1.0.0\n" },
    "Not known: the messages inside libp2p",
    "-- link = libp2p {}"
  )
  expect({ frame = make_auth(GENERATOR) }, "-- link = rlpx {}", "`identity`")
  expect({ frame = make_auth(GENERATOR), preamble = "\0" }, "-- link = rlpx { preamble = 1 }")
  expect({ frame = make_auth(GENERATOR:sub(1, 64) .. "x") }, "Not known: how messages are framed")
end

function cases.opened_stacks()
  local codes = { offer = 18, echo = 19, ready = 20 }
  local function make_stack(maker)
    return { maker = maker, title = maker, preamble = 0, identities = { [0] = "/a", "/b", "/c", "/d" } }
  end
  local function make_piece(name, payload) return (">s4"):pack((">BI4I2I4"):pack(8, 1, #name, 0) .. name .. payload) end
  local function write_rlp(_, members)
    local m = host.json("{" .. members .. "}")
    return rlp { { m.seq, m.view }, from_hex(m.d), m.by and m.by:rep(10) or { m.request.op, {} } }
  end
  local function expect_loaded(...) -- A process can load only one protocol of each name.
    local text, cluster = expect(...)
    local folder = project.folder_of(cluster)
    host.create(folder, "named.lua", (text:gsub("learned", folder:match("[^/]*$"))))
    host.cluster(host.create(folder, "named-cluster.lua", (host.read(cluster):gsub("protocol.lua", "named.lua"))))
  end
  expect_loaded({
    stack = make_stack "rlpx",
    wrap = write_rlp,
    frame = function(payload, kind) return make_piece("qbft/" .. codes[kind], payload) end,
  }, 'type = "path"', '["qbft/20"] = vote("commit", { sequence = "f1.f1", value = "f2", signer = "f3"')
  expect_loaded(
    {
      stack = make_stack "rlpx",
      wrap = write_rlp,
      frame = function(payload, kind)
        return make_piece("bft/17", rlp { codes[kind], payload }) .. make_piece("bft/1", "?")
      end,
    },
    'types = { ["bft/17"] = "Message" }',
    '[20] = vote("commit", { sequence = "f2.f1.f1"',
    '"f2.f3.text"',
    '["bft/1"] = sync {}'
  )
  expect_loaded({
    stack = make_stack "libp2p",
    frame = function(payload) return make_piece("votes", compress("snappy", payload)) end,
  }, "link = libp2p { types = { votes = true } }", 'compressed = "snappy"', VOTE)
  expect_loaded(
    { stack = make_stack "libp2p", frame = function(payload) return make_piece("votes", sha256(payload)) end },
    "the replicas sent votes",
    "Not known: how messages are encoded"
  )
  expect(
    { wrap = write_rlp, frame = function(payload, kind) return (">s4"):pack(rlp { codes[kind], payload }) end },
    "length { bytes = 4 }",
    'layout("rlp", "messages.rs")',
    '[20] = vote("commit"'
  )
end

function cases.identities()
  local function find_first(names, ...)
    local cluster = lists.map(
      { ... },
      function(mount) return { command = {}, environment = {}, mounts = { mount } } end
    )
    local set = identities.list_sets(
      lists.map(names, function(name) return { name = name } end),
      cluster,
      "identity",
      { "p2p" }
    )[1]
    return set and table.concat(set, " ", 0, 1)
  end
  assert(find_first({ "/n/10/vote", "/n/9/vote", "/n/10/p2p", "/n/9/p2p" }, "/n", "/n") == "/n/9/p2p /n/10/p2p")
  assert(find_first({ "/n/ann/key", "/n/bob/key" }, "/n/bob", "/n/ann") == "/n/bob/key /n/ann/key")
  assert(not find_first({ "/n/key" }, "/n", "/n"))
end

function cases.hostile_names()
  local name = [[\"]] .. "]]" .. [[ error(1) --\n%1\\]]
  local text = expect({
    phases = { "end", name },
    wrap = function(kind, members)
      return USUAL.wrap(kind, (members:gsub('"seq"', function() return '"' .. name .. '"' end)))
    end,
    log = function(sequence) return '") error(1) --\r%b[ done ' .. sequence end,
  }, '["end"] = vote("prepare"', "decided = log")
  assert(host.compile((text:gsub("\n  rules = [^\n]*", ""))).says['"]] error(1) --\n%1\\'].made == "vote")
end

-- Whatever replicas send and print, the inference ends, and writes a file that compiles.
function cases.damaged_input()
  local pieces =
    { "null", "[]", "{}", "-1", "1.5", '""', "[[1],{}]", "true", '"%"', "99999999999999999999", '{"1":[null]}', '"{}"' }
  for seed = 1, 16 do
    local count = 0
    local function draw(bound, key) return (">I4"):unpack(sha256(seed .. " " .. key)) % bound + 1 end
    local function damage(text)
      count = count + 1
      return (
        text:gsub('("%w+":)([^,{}]+)', function(member, _)
          -- single messages, or all of a type
          local key = seed % 2 == 0 and member .. count or member .. text:sub(1, 12)
          return draw(seed % 2 == 0 and 12 or 5, key) == 1 and member .. pieces[draw(#pieces, key .. "!")] or nil
        end)
      )
    end
    expect {
      wrap = function(...) return damage(USUAL.wrap(...)) end,
      digest = function(_, request) return hex(sha256(request)):sub(1, 6) end,
      log = function(...) return USUAL.log(...):gsub(" ", ("%% ([\0\255"):sub(1, 1 + draw(6, "log"))) .. "" end,
    }
  end
end

function cases.source_text()
  local function by_replica(...) return code.by_replica({ [0] = ..., select(2, ...) }, 3) end
  assert(by_replica("k/n1/n1.pem", "k/n2/n2.pem", "k/n3/n3.pem") == '"k/n" .. id + 1 .. "/n" .. id + 1 .. ".pem"')
  assert(by_replica("v0/9", "v0/10", "v0/11") == '"v0/" .. id + 9')
  assert(by_replica("a", "b", "c") == nil and by_replica(1, 2, 4) == nil and by_replica(5, 6, 7) == "id + 5")
  assert(project.relate("/p/turncoat", "/p/keys/0") == "../keys/0" and project.relate("/p/t", "/q") == "/q")
  assert(
    lists.all(
      { "\0001", '\255"\\', "é\n" },
      function(text) return host.compile("return " .. code.quote(text)) == text end
    )
  )
  host.codec("json")
  assert(joined(decode('{"a":1,"b":{"c":["x"]}}'), "|", { "a", "z.y", "b.c[1]", "b", "" }) == '1||x|{"c":["x"]}|')
  assert(joined(decode('{"a":1}'), "", { "a" }, ">I2") == "\0\1")
end

local FRESH = 'return protocol "learned" {\n\n  -- Seen.\n  frame = 1,\n  type = 2,\n\n'
  .. "  -- Seen too.\n  says = {\n    a = 3,\n    b = 4,\n  },\n}\n"

-- Merges FRESH into a file twice. Returns the text and its table.
local function merge_twice(text, record)
  local sheets = host.use "sheets"
  local first, written = sheets.merge(text and assert(sheets.parse(text, "protocol", record or {})), FRESH, "protocol")
  local second = sheets.merge(sheets.parse(first, "protocol", written), FRESH, "protocol")
  assert(#first:gsub("%s", "") == #second:gsub("%s", ""), first .. second) -- its own lines may move, but not multiply
  return first, host.compile("local function protocol() return function(t) return t end end " .. first), written
end

function cases.sheets()
  local text, entries, record = merge_twice()
  assert(text == FRESH and entries.says.b == 4)
  text, entries = merge_twice(FRESH:gsub("a = 3,", "a = 5, -- mine"):gsub("type = 2", "type = nil"), record)
  assert(text:find("a = 5, -- mine", 1, true) and entries.says.b == 4 and not entries.type and entries.frame == 1)
  for _, own in ipairs {
    "{ frame = 9 }",
    "{ frame = 9, says = {} }",
    "{\n says = { a = 7 }, frame = 9 }",
    "({ frame = 9;\n})",
  } do
    _, entries = merge_twice('return protocol "x" ' .. own)
    assert(entries.frame == 9 and entries.type == 2 and entries.says.b == 4, own)
  end
  assert(not merge_twice('return protocol "x" {\r\n  frame = 9,\r\n}\r\n'):find("[^\r]\n"))
end

-- A person's lines survive in their order, wherever they stand between those of init.
function cases.kept_lines()
  local pieces = {
    "  -- a comment, with } and {",
    "  --[[ a long\n  comment = { ]]",
    '  leader = function(v) if v then return "}\\"" end end, loss = 1,',
    "  second = function()\n    -- Seen.\n    for _ = 1, 2 do end\n\n  end;",
    "  summary = [==[\n  frame = 1,\n]] } ]==],",
    '  ["frame"] = 9, -- mine',
  }
  local record = select(3, merge_twice())
  for round = 1, 200 do
    local lines, draws = code.list_lines(FRESH), sha256(tostring(round))
    for i, piece in ipairs(pieces) do
      local place = ({ 1, 2, 3, 4, 5, 6, 7, 11 })[draws:byte(i) % 8 + 1]
      lines[place] = lines[place] .. "\n" .. piece
    end
    local edited = table.concat(lines, "\n")
    local text, entries = merge_twice(edited, record)
    local function list_order(whole)
      return table.concat(
        lists.rank(pieces, function(piece) return assert(whole:find("\n" .. piece .. "\n", 1, true), whole) end)
      )
    end
    assert(list_order(text) == list_order(edited) and entries.frame == 9 and entries.says.a == 3, text)
  end
end

-- The conformance tests replace the line that kept their place. One that a person has removed does not come back.
function cases.conformance_lines()
  local suite = host.use "suite"
  local early = '    "correct",\n    -- "conformance", -- no preset\n    "twins",\n'
  local later = '    "correct",\n    "pbft-carry-over",\n    "pbft-catch-up",\n    "twins",\n'
  local text, record = suite.merge(suite.SHORT, nil, early, {})
  text, record = suite.merge(suite.SHORT, text, later, record)
  assert(text == later, text)
  assert(suite.merge(suite.SHORT, later, early, record) == early)
  local edited = later:gsub('    "pbft%-catch%-up",\n', "")
  assert(suite.merge(suite.SHORT, edited, later, record) == edited)
end

function cases.budget()
  assert(select(2, host.within(60, math.abs, -1)) == 1)
  assert(not host.within(0.01, function()
    while true do
      pcall(host.evaluate, string.rep, "x", 10)
    end
  end))
  assert(host.within(60, host.within, 0.01, string.find, ("a"):rep(4000), ".-.-.-.-b"))
end

return function(options)
  cases[options.name]()
  return 0
end
