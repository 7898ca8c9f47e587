-- Observes the cluster without faults, until its port, its link and its validators are known.
local code, facts, identities, learn = host.use "code", host.use "facts", host.use "identities", host.use "learn"
local lists, project, runs, stock = require "lists", host.use "project", host.use "runs", host.use "stock"
local slots, wires = host.use "slots", host.use "wires"
local ethereum, standard = require "init.ethereum", require "init.standard"
local survey = {}

local PIECES_ENOUGH = 3000 -- of traffic, from which a longer run would show nothing new
local CALM_SECONDS, CALM_SECONDS_MAX, SLOTS_ENOUGH, PORTS_MAX = 4, 120, 12, 3
local COSTLY_SHARE = 1 / 16 -- of the budget: if the first run takes more, only the most useful experiments follow
local HANDSHAKE_MAX = 8192 -- bytes that a link may carry before its first message
local STEP_SHARE = 1 / 6 -- of the budget, for one search
local ADAPTER_USES = { "schema = adapter {}", "link = adapter {}" }

---Reads the cluster and the files of its project.
---@param setup Setup
---@return Project
function survey.load(setup)
  local whole = setup.facts.whole and stock.name_stated(setup.facts).write("/")
  local found = project.read(runs.load(setup, setup.is_check and {} or whole), setup.folder, setup.facts)
  found.step_seconds, found.stack = STEP_SHARE * setup.budget, setup.stack
  return found
end

local function get_port(replica) return tonumber(replica.address:match("%d+$")) end

-- The other ports to which replicas connected. Each candidate has a port for each replica. A replica that no peer
-- dialled is taken to have its port at the same distance from its address as the others.
local function list_other_ports(model)
  local cluster, by_distance = model.project.cluster, {}
  local _, dialled = lists.group(model.runs[1].dials, "to")
  for id, dials in pairs(dialled) do
    local own = get_port(cluster[id + 1])
    local ports = lists.filter(lists.keys(lists.set(lists.map(dials, "port"))), function(port) return port ~= own end)
    for place, port in ipairs(lists.first(ports, PORTS_MAX)) do
      by_distance[place] = by_distance[place] or { distance = port - own, seen = {} }
      by_distance[place].seen[id] = port
    end
  end
  return lists.map(by_distance, function(candidate)
    local ports, distinct = {}, lists.distinct(lists.keys(candidate.seen), function(id) return candidate.seen[id] end)
    local is_common = #distinct == 1 and #lists.keys(candidate.seen) > 1
    for id = 0, model.n - 1 do
      ports[id] = candidate.seen[id] or is_common and distinct[1] or get_port(cluster[id + 1]) + candidate.distance
    end
    return 2 * #lists.keys(candidate.seen) >= model.n and ports or nil
  end)
end

-- The seconds of a longer run that would show more; nil if this one has shown enough.
local function find_longer(setup, model, calm)
  local line = model.lines and model.lines[1]
  local count = model.slots and #model.slots or line and line.count or 0
  local is_first, wanted = calm.seconds == CALM_SECONDS, setup.is_costly and SLOTS_ENOUGH / 2 or SLOTS_ENOUGH
  local is_busy = #lists.join(lists.map(calm.sides, "pieces")) > PIECES_ENOUGH and (model.decided or not is_first)
  if calm.error or calm.seconds == CALM_SECONDS_MAX or (model.is_silent and list_other_ports(model)[1]) then
    return nil
  end
  if model.sealed and not setup.is_sealed then
    if #lists.distinct(calm.sides, "to") == model.n then return nil end
  elseif is_busy or (count >= wanted and (model.slots or model.decided or not is_first)) then
    return nil
  end
  local factor = model.slots and math.min(6, 1.5 * wanted / count) or 6
  return math.min(CALM_SECONDS_MAX, math.ceil(factor * calm.seconds))
end

-- An adapter that fails stops no run, so its complaint is looked for.
local function check_adapter(setup, calm)
  if wires.name_link(setup.facts) ~= "adapter" then return end
  local failure = lists.find(
    lists.join { { calm.error }, lists.map(calm.result.claims or {}, "text") },
    function(text) return text:find("adapter") end
  )
  if failure then facts.contradict(setup.facts, { "adapter" }, failure) end
end

-- A stated link records only what it can read, so a wrong one looks like a silent cluster.
local function check_link(setup, calm, n)
  if not wires.name_link(setup.facts) or calm.sides.size > 0 then return end
  local order =
    { name = "calm", cluster = runs.draft(setup, nil, { 'protocol = "tcp"', "key = false" }), seconds = calm.seconds }
  local side = lists.best(
    runs.read(runs.make(setup, { order })[1], n).sides,
    function(item) return item.from and item.to and item.size end
  )
  if side and (side.size > HANDSHAKE_MAX or calm.seconds > CALM_SECONDS) then
    facts.contradict(
      setup.facts,
      { "link", "adapter" },
      "it reads no message in what the replicas send",
      { side.bytes }
    )
  end
end

-- Runs the cluster, longer each time, until enough was seen.
local function observe(setup, found)
  local cluster, seconds, model = runs.draft(setup), CALM_SECONDS, nil
  while seconds do
    local calm =
      runs.read(runs.make(setup, { { name = "calm", cluster = cluster, seconds = seconds } })[1], #found.cluster)
    check_adapter(setup, calm)
    check_link(setup, calm, #found.cluster)
    setup.is_costly = setup.is_costly or calm.is_overdue or calm.cost > COSTLY_SHARE * setup.budget
    if not setup.model.decided then setup.keep(learn.read_log(found, { calm })) end
    model = learn.outline(found, { calm })
    seconds = find_longer(setup, model, calm)
  end
  return model
end

local function rate_model(model)
  local size = model.runs[1].sides.size
  return (model.proposal and 4 or model.sealed and 2 or 0) + size / (size + 1e6)
end

local function write_ports(ports, n)
  if #lists.distinct(lists.keys(ports), function(id) return ports[id] end) == 1 then return tostring(ports[0]) end
  return code.by_replica(ports, n) or ("(%s)[id + 1]"):format(code.list { ports[0], table.unpack(ports) })
end

-- Tries the other ports to which the replicas connect, unless consensus was seen on this one.
local function find_port(setup, first)
  local best, best_change, cluster = first, nil, first.project.cluster
  for _, ports in ipairs(first.proposal and {} or list_other_ports(first)) do
    local stated = setup.list_stated("port")
    if facts.locate(setup.facts, stated) then
      local text = ("the replicas send nothing to that port, and connect to port %s instead"):format(
        write_ports(ports, first.n)
      )
      if first.is_silent then facts.contradict(setup.facts, stated, text) end
      return first
    end
    setup.change = { ports = ports, port = write_ports(ports, first.n), cluster = cluster }
    local model = observe(setup, survey.load(setup))
    if rate_model(model) > rate_model(best) then
      best, best_change = model, setup.change
    end
    if best.proposal then break end
  end
  setup.change = best_change
  return best
end

-- Observes encrypted links again, opened if their keys are found.
local function open_stack(setup, sealed)
  if sealed.sealed.maker == "rlpx" or sealed.sealed.maker == "libp2p" then
    identities.find(setup, sealed, sealed.runs[1])
  end
  sealed.project.stack, setup.is_sealed = setup.stack, not setup.stack
  local model = observe(setup, sealed.project)
  model.sealed = setup.is_sealed and sealed.sealed or nil
  return model
end

-- The cluster has an adapter, but no entry says what it does. It may decode messages, decode links, or only sign.
local function try_adapter(setup, plain)
  local reasons, failure = {}, nil
  for i, entry in ipairs(ADAPTER_USES) do
    setup.facts.assumed = entry
    local is_read, result
    if i == 1 then
      is_read, result = pcall(learn.outline, plain.project, plain.runs)
    elseif not setup.facts.values.frame then
      is_read, result = pcall(observe, setup, plain.project)
    end
    if is_read and result.wire then return result end
    if type(result) == "string" then error(result, 0) end -- not a Contradiction
    if is_read == false then
      failure, reasons[#reasons + 1] = failure or result, ("With %s, %s"):format(entry, result.reason)
    end
  end
  setup.facts.assumed = nil
  local text = table.concat(lists.join { { "it read no message" }, reasons }, ". ")
  if not plain.typing then facts.contradict(setup.facts, { "adapter" }, text, failure and failure.samples) end
  return plain
end

local function needs_adapter(setup, model)
  local stated = setup.facts.values
  local has_use = stated.schema or stated.decode or setup.facts.is_standard or wires.name_link(setup.facts) == "adapter"
  return model.project.cluster.has_adapter and not has_use and not model.proposal and not model.is_silent
end

local function find_stock(setup, model)
  if setup.facts.is_standard then return nil end
  local is_described = lists.find(lists.keys(setup.facts.entries), function(key) return key ~= "link" end)
  return not setup.is_check and not is_described and stock.find(setup, model) or nil
end

-- Returns the model with the decisions of Ethereum's JSON-RPC, if the replicas serve that and their blocks are final.
-- With one voting phase, only later blocks make a block final.
local function try_blocks(setup, model)
  if setup.is_check or not ethereum.may_serve(model) or #(model.votes or {}) == 1 then return model end
  local rpc = ethereum.write_rpc(model.project)
  local run = runs.make(setup, { { name = "watch", cluster = runs.draft_block_reader(setup, rpc) } })[1]
  local differs = lists.find(runs.list_findings { run }, function(finding) return finding.oracle == "agreement" end)
  if (run.report.decisions or 0) == 0 or differs then return model end
  model.project.blocks = { rpc = rpc }
  return learn.outline(model.project, model.runs)
end

local function read_links(setup, model)
  local built_in = model.sealed and find_stock(setup, model)
  if built_in then return built_in end
  if model.sealed then model = open_stack(setup, model) end
  if needs_adapter(setup, model) then model = try_adapter(setup, model) end
  return not model.sealed and find_stock(setup, model) or try_blocks(setup, model)
end

-- The ids of the nodes that do not vote: as seen, or else as the cluster file says.
local function list_idle(model)
  local voters, idle = model.voters or model.stock and model.report.voters, {}
  local is_voter = voters and #voters >= slots.VOTERS_MIN and lists.set(voters)
  for place, replica in ipairs(model.project.cluster) do
    local is_idle = replica.is_follower and not model.proposal
    if is_voter then is_idle = not is_voter[place - 1] end
    idle[#idle + 1] = is_idle and place - 1 or nil
  end
  return idle
end

-- The services of a Compose file that vote become the replicas. The others then run as followers.
local function find_validators(setup, model)
  local cluster, is_idle, names, differs = model.project.cluster, lists.set(list_idle(model)), {}, false
  for place, replica in ipairs(cluster) do
    names[#names + 1] = not is_idle[place - 1] and replica.name or nil
    differs = differs or replica.is_follower ~= (is_idle[place - 1] == true)
  end
  local is_stated =
    facts.locate(setup.facts, lists.join { setup.list_stated("replicas"), setup.list_stated("followers") })
  if not differs or is_stated or not setup.has_compose or not lists.all(cluster, "name") then return model end
  setup.replicas = names
  if not project.read_cluster(runs.draft(setup)) then -- the containers of one service cannot be named apart
    setup.replicas = nil
    return model
  end
  setup.stack, setup.is_sealed, setup.change = nil, nil, nil
  return read_links(setup, find_port(setup, observe(setup, survey.load(setup))))
end

---Raises a Contradiction.
---@param setup Setup with a `model` that has the project
---@return Model
function survey.make(setup)
  local model = setup.facts.whole and stock.test_stated(setup)
  if not model then
    standard.detect(setup.facts, setup.model.project.cluster)
    if setup.is_check and setup.facts.is_standard then -- nothing is learned anew, so each line counts as stated
      setup.facts.out = facts.name_draft()
      facts.complete(setup.facts, project.make_absolute(setup.origin))
    end
    model = observe(setup, setup.model.project)
    model = read_links(setup, setup.is_check and model or find_port(setup, model))
    if not setup.is_check then model = find_validators(setup, model) end
    standard.check(model)
  end
  setup.idle = list_idle(model)
  return model
end

return survey
