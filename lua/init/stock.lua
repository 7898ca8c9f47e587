-- Finds the built-in protocol that fits a cluster. The first bytes name the candidates, and a run tests each.
local code, facts, frames, identities = host.use "code", host.use "facts", host.use "frames", host.use "identities"
local learn, lists, project, recording = host.use "learn", require "lists", host.use "project", host.use "recording"
local misfits, runs, wires, writer = host.use "misfits", host.use "runs", host.use "wires", host.use "writer"
local ethereum = require "init.ethereum"
local stock = {}

-- The protocols whose links only the keys in a home open, each with a file that such a home has.
local WITH_HOMES = {
  ["secret-connection"] = { protocol = "cometbft", file = "/config/node_key%.json$", is_whole_node = true },
  tls = { protocol = "fabric", file = "/tls/server%.key$" },
}
local IS_QBFT = { goquorum = true, besu = true }
local FRAMES_MAX, SETTINGS_MAX = 150, 256 << 10 -- of a side, that a candidate reads; bytes of a file of settings

---@class Stock
---@field name string or the path of a person's file to which init cannot add
---@field file string its protocol file, or its name if it is written in C
---@field schemas string? the folder of its schemas
---@field write fun(folder: string): string[] the entries of a cluster file in this folder
---@field has_timers boolean? the protocol knows the timers of its system
---@field is_whole_node boolean? its replicas have several databases, and turncoat can make them join from a snapshot
---@field is_in_c boolean? it is written in C, or extends such a protocol
---@field key_files { key: string?, bls_key: string? } its patterns below a home
---@field evidence string?
---@field run Run? without faults, in which it fitted

local function find_library_file(name) return host.stat(("%s/protocols/%s.lua"):format(host.library, name)) end

local function is_whole_node(name)
  for _, known in pairs(WITH_HOMES) do
    if known.protocol == name then return known.is_whole_node end
  end
end

-- `more` is a list of functions that each give an entry.
local function make_stock(name, more, schemas)
  local file = find_library_file(name) or name
  local text = host.read(file)
  local is_fork = text and text:find("%f[%w]extends%s*=%s*[\"']cometbft") ~= nil
  return {
    name = name,
    file = file,
    schemas = schemas,
    key_files = {
      key = (text or ""):match '%f[%w_]key = "([^"]+)"',
      bls_key = (text or ""):match 'bls_key = "([^"]+)"',
    },
    is_in_c = not text or is_fork,
    has_timers = not text or is_fork or text:find("\n%s*defaults%s*=") ~= nil,
    is_whole_node = is_fork or is_whole_node(name),
    write = function(folder)
      local named = name:find("/") and project.relate(folder, name) or name
      return lists.join {
        { "protocol = " .. code.quote(named) },
        { schemas and "schemas = " .. code.quote(project.relate(folder, schemas)) },
        lists.map(more, function(write) return write(folder) end),
      }
    end,
  }
end

-- ---- candidates that read the recorded bytes ----

local function is_recognised(sides)
  local count = 0
  for _, frame in
    ipairs(lists.join(lists.map(sides, function(side) return frames.cut_side(wires.BY_READER, side, FRAMES_MAX) end)))
  do
    local kind = host.kind(frame.whole)
    count = count + ((kind == "vote" or kind == "propose") and 1 or 0)
  end
  return count >= 4
end

local function list_rpc_entries(name, found)
  return { IS_QBFT[name] and function() return ethereum.write_rpc(found) end or nil }
end

local function list_readers(model)
  local names = {}
  for name in host.list(host.library .. "/protocols"):gmatch("([^\0]+)%.lua\0") do
    local is_other_qbft = IS_QBFT[name] and (name == "besu") ~= ethereum.is_besu(model)
    names[#names + 1] = name ~= "tcp" and not is_other_qbft and name or nil
  end
  table.sort(names)
  local sides = frames.choose_sides(lists.filter(model.runs[1].sides, recording.is_between_replicas))
  return lists.map(lists.join { names, host.protocols() }, function(name)
    local file = find_library_file(name)
    local wanted = file and host.read(file):match('"([%w_]+%.proto)"')
    local schema = lists.find(model.project.schemas, function(path) return path:match("[^/]*$") == wanted end)
    local schemas = schema and project.folder_of(schema)
    local is_open = wires.open(name, function() return file or name, schemas end)
    return is_open and is_recognised(sides) and make_stock(name, list_rpc_entries(name, model.project), schemas) or nil
  end)
end

-- ---- candidates with homes ----

-- The MSP ID of a Fabric orderer is in its environment, or in the settings that name its home.
local function find_organisation(found, replica, home)
  local words = table.concat(lists.join { replica.environment, replica.command }, " ")
  return words:match("LOCALMSPID=([%w._-]+)")
    or lists.map(found.files, function(file)
      local text = file.path:find("/orderer%.ya?ml$") and host.read(file.path, SETTINGS_MAX) or ""
      return text:find(home:match("/[^/]*$") .. "/", 1, true) and text:match("\n%s*LocalMSPID:[%s\"']*([%w._-]+)")
        or nil
    end)[1]
end

-- Nil if the homes are not those of orderers.
local function list_fabric_entries(found, homes)
  local names = {}
  for id, home in pairs(homes) do
    names[id + 1] = found.cluster[id + 1].organisation or find_organisation(found, found.cluster[id + 1], home)
    if not names[id + 1] then return nil end
  end
  local users = project.folder_of(project.folder_of(homes[0])) .. "/users/"
  local client = lists.map(
    found.files,
    function(file) return file.path:sub(1, #users) == users and file.path:match("^(.*)/tls/client%.key$") or nil end
  )[1]
  return {
    function() return ("organisation = function(id) return (%s)[id + 1] end"):format(code.list(names)) end,
    found.cluster.has_load and client and function(folder)
      return ("load = { home = %s }"):format(code.quote(project.relate(folder, client)))
    end or nil,
  }
end

local function list_with_homes(setup, model, known)
  local found = model.project
  local as_it_is = project.read_cluster(runs.draft(setup, nil, { "protocol = " .. code.quote(known.protocol) }))
  if as_it_is and as_it_is[1].home then return { make_stock(known.protocol, {}) } end
  local files = lists.map(found.files, function(file) return file.path:find(known.file) and { name = file.path } end)
  return lists.map(identities.list_sets(files, found.cluster, "home", { "orderer" }), function(homes)
    for id, file in pairs(homes) do
      homes[id] = file:gsub(known.file, "")
    end
    local more = known.protocol ~= "fabric" and {} or list_fabric_entries(found, homes)
    local function name_homes(folder) return (writer.write_paths("home", homes, model.n, folder)) end
    return more and make_stock(known.protocol, lists.join { { name_homes }, more })
  end)
end

-- ---- tests ----

-- Raises an Obstacle if the protocol is surely right, but something that only the maintainer can add is missing.
local function check_obstacles(model, run)
  local name, unread =
    model.stock.name, lists.find(run.result.claims or {}, function(claim) return claim.cause == "unread" end)
  if IS_QBFT[name] and (run.report.decisions or 0) == 0 and not model.lacks_keys then
    error {
      question = "Where do your validators serve JSON-RPC over HTTP?",
      evidence = "They speak QBFT, but "
        .. (run.error or (run.result.claims or {})[1] and run.result.claims[1].text or "no decision was read"),
      answer = "Start them with --http (Besu: --rpc-http-enabled), and check `rpc` in the cluster file",
      model = model,
    }
  end
  if model.stock.is_whole_node and unread then
    error {
      question = "Which messages has your fork of CometBFT added?",
      evidence = unread.text,
      answer = 'Describe them in a file with extends = "cometbft", as systems.md in the manual shows, and name that '
        .. "file as `protocol` in the cluster file",
      model = model,
    }
  end
end

-- Returns the model with this protocol, and why it does not fit.
local function try_stock(setup, base, candidate)
  local model = learn.begin(base.project)
  model.stock, model.runs = candidate, base.runs
  local run = misfits.watch_with_keys(setup, model)
  check_obstacles(model, run)
  local misfit = lists.find(misfits.list { run }, function(item) return item.key ~= "sign" or not model.lacks_keys end)
  misfit = misfit or lists.find(runs.list_findings { run }, function(finding) return finding.oracle ~= "crashes" end)
  if misfit then return model, misfit.text, run end
  if candidate.name:find("/") and not candidate.is_in_c and run.report.misled > run.report.proposals / 2 then
    return model, "most proposals came from another replica than `leader` names", run
  end
  model.report, model.is_judged, setup.pace = run.report, true, run.report.pace
  candidate.run = run
  candidate.evidence = ("it read %d decisions, and verified %d signatures"):format(
    run.report.decisions,
    run.report.verified
  )
  return model
end

---Tries the candidates in runs without faults, and prints why one does not fit.
---@param setup Setup
---@param base Model of the run without faults
---@return Model? model with `stock`
function stock.find(setup, base)
  local known = base.sealed and WITH_HOMES[base.sealed.maker]
  if base.is_silent or (base.sealed and not known) then return nil end
  setup.pace = base.pace
  for _, candidate in ipairs(known and list_with_homes(setup, base, known) or list_readers(base)) do
    local model, why = try_stock(setup, base, candidate)
    if not why then return model end
    writer.print_line("note", ("the built-in protocol %s does not fit: %s"):format(candidate.name, why))
  end
  return nil
end

---The protocol that a person has stated as a whole.
---@param found Facts with `whole`
---@return Stock
function stock.name_stated(found) return make_stock(found.whole, {}, facts.find_schemas(found)) end

---Tests that protocol. Raises a Contradiction if it does not fit.
---@param setup Setup
---@return Model
function stock.test_stated(setup)
  local name = setup.facts.whole
  local stated = make_stock(name, list_rpc_entries(name, setup.model.project), facts.find_schemas(setup.facts))
  if stated.is_in_c and stated.is_whole_node then
    local known = { protocol = name, file = WITH_HOMES["secret-connection"].file }
    stated = list_with_homes(setup, setup.model, known)[1] or stated
  end
  local model, why, run = try_stock(setup, setup.model, stated)
  if not why then return model end
  if run.error then host.refuse(run.error, run.exit) end
  local side = lists.find(runs.read(run, model.n).sides, recording.is_between_replicas)
  facts.contradict(setup.facts, { "protocol" }, why, { side and side.bytes })
  error { place = project.show(setup.facts.whole) .. ":1", key = "protocol", reason = why, samples = {} }
end

return stock
