-- Finds the keys with which the replicas encrypt RLPx or libp2p.
local lists, project, recording = require "lists", host.use "project", host.use "recording"
local runs, stacks = host.use "runs", host.use "stacks"
local identities = {}

local TRIES_MAX = 4 -- sets of keys, each of which costs a run

local function is_within(path, folder) return (path:match("^[^#]*") .. "/"):sub(1, #folder + 1) == folder .. "/" end

-- The files and folders that a replica is started with.
local function list_places(replica)
  local places = lists.join { { replica.directory }, replica.mounts }
  for word in table.concat(lists.join { replica.command, replica.environment }, " "):gmatch("[^%s='\"]+") do
    places[#places + 1] = host.stat(word:find("^/") and word or (replica.directory or ".") .. "/" .. word)
  end
  return places
end

local function find_by_host(files, replica)
  local folder = "/" .. (replica.address or ""):gsub(":%d+$", "") .. "/"
  return lists.find(files, function(file) return file:find(folder, 1, true) end)
end

-- Gives each replica the only key of a family that it is started with. Otherwise they get them in the order of their
-- numbers.
local function assign_family(family, cluster)
  local ordered, set, owned = lists.map(family, "name"), {}, {}
  local function pad(name)
    return (name:gsub("%d+", function(digits) return ("0"):rep(8 - #digits) .. digits end))
  end
  table.sort(ordered, function(a, b) return pad(a) < pad(b) end)
  for _, replica in ipairs(cluster) do
    owned[#owned + 1] = lists.map(list_places(replica), function(place)
      local inside = lists.filter(ordered, function(name) return is_within(name, place) end)
      return #inside == 1 and inside[1] or nil
    end)[1] or find_by_host(ordered, replica)
  end
  return table.move(#lists.distinct(owned) == #cluster and owned or ordered, 1, #cluster, 0, set)
end

---The ways to give each replica one of the keys, the likely ones first. The keys of one set have similar names.
---@param keys Key[]
---@param cluster Cluster
---@param entry "key"|"identity"|"home" the cluster file's own set comes first
---@param hints string[] patterns for likely names
---@return table<integer, string>[]
function identities.list_sets(keys, cluster, entry, hints)
  keys = lists.map(lists.group(keys, "name"), 1)
  local families = lists.join {
    lists.group(keys, function(key) return (key.name:gsub("%d+", "#")) end),
    lists.group(keys, function(key) return key.name:match("[^/]*$") end),
    (lists.group(keys, function(key) return project.folder_of(key.name) end)),
  }
  local sets = lists.map(
    lists.rank(families, function(family)
      local tail = (family[1].name:match("[^/]*/[^/]*$") or ""):lower()
      return #family >= #cluster
        and 2 * #lists.filter(hints, function(hint) return tail:find(hint) end) + (#family == #cluster and 1 or 0)
    end),
    function(family) return assign_family(family, cluster) end
  )
  if lists.all(cluster, entry) then table.insert(sets, 1, table.move(lists.map(cluster, entry), 1, #cluster, 0, {})) end
  return lists.first(
    lists.map(lists.group(sets, function(set) return table.concat(set, "\0", 0, #cluster - 1) end), 1),
    TRIES_MAX
  )
end

-- The first packet in each direction of RLPx is encrypted to its receiver's key. Returns a list of one set, or why
-- there is none.
local function match_packets(stack, keys, sides, n)
  local set = {}
  for id = 0, n - 1 do
    local received = lists.best(sides, function(side) return side.to == id and side.size end)
    local packet = received and received.bytes:sub(stack.preamble + 1, stack.preamble + 0x10001)
    local key = packet
      and lists.find(keys, function(key) return host.opens_rlpx(key.handle, packet, received.is_dialler) end)
    if not packet then return {}, ("replica %d received no handshake"):format(id) end
    if not key then
      return {}, ("none of the %d keys in the project's files decrypts what replica %d received"):format(#keys, id)
    end
    set[id] = key.name
  end
  return { set }
end

-- Why a run did not read the links of all replicas; nil if it did.
local function find_obstacle(run, n)
  local opened = lists.filter(
    run.sides,
    function(side) return recording.is_between_replicas(side) and stacks.cut_piece(side.bytes, 1) end
  )
  if #lists.distinct(opened, "from") == n then return nil end
  local claim = lists.find(
    run.result.claims or {},
    function(claim)
      return claim.outcome == "open" and (claim.name == "links" or claim.cause == "unread" or claim.cause == "identity")
    end
  )
  return run.error or claim and claim.text:match("^[^;]*") or "not every replica sent a message that could be read"
end

---Sets `identities` of the stack and `stack` of the setup, or else `obstacle` of the stack.
---@param setup Setup
---@param model Model with `sealed`
---@param calm Run in which the stack was recognised
function identities.find(setup, model, calm)
  local stack, keys = model.sealed, project.list_keys(model.project, host.identity)
  local sets, why
  if stack.maker == "rlpx" then
    sets, why = match_packets(stack, keys, lists.filter(calm.sides, recording.is_between_replicas), model.n)
  else
    sets = identities.list_sets(
      keys,
      model.project.cluster,
      "identity",
      { "p2p", "identity", "network", "peer", "node_?key" }
    )
  end
  for _, set in ipairs(sets) do
    setup.stack, stack.identities = stack, set
    local run = runs.make(setup, { { name = "calm", cluster = runs.draft(setup), seconds = calm.seconds } })[1]
    local obstacle = find_obstacle(runs.read(run, model.n), model.n)
    if not obstacle then return end
    why = why or ("%s and similar files were tried: %s"):format(project.relate(host.stat("."), set[0]), obstacle)
  end
  setup.stack, stack.identities, stack.obstacle = nil, nil, why or "the project's files have no key for each replica"
end

---The ways to give each replica a signing key. Those of RLPx nodes are usually their identities.
---@param setup Setup
---@param found Project
---@return table<integer, string>[]
function identities.list_key_sets(setup, found)
  local keys = lists.filter(project.list_keys(found), "is_secret")
  local hints = { "validator", "consensus", "priv", "secret", "validator%.key$" }
  local sets = identities.list_sets(keys, found.cluster, "key", hints)
  if setup.stack and setup.stack.maker == "rlpx" then table.insert(sets, 1, setup.stack.identities) end
  return sets
end

return identities
