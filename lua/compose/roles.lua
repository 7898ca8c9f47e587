-- Infers which containers are the replicas, which is the load, and on which port a replica has its links.
--
--  - Replicas are services whose names differ only in a number, or that have the same image and command. Services
--    that mention each other are preferred. Ids follow the names, with node9 before node10.
--  - Followers run the replicas' program, but do not vote. Only names show that, so a doubt remains unless the replicas
--    are called validators. members.lua has the evidence that overrules a name.
--  - The load has a name like client, load or bench. Otherwise it is the service that mentions or depends on the
--    most replicas.
--  - The port is the port with which other services mention the replica. Otherwise it comes from a setting like
--    --port or LISTEN, from `expose`, from `ports`, or from EXPOSE in the Dockerfile.
--
-- A service mentions another service in its command, its environment, or a small configuration file in its mounts or
-- build context. sides.lua and steps.lua handle the remaining services.
local host = ...
local nodes, mentions = host.import("nodes"), host.import("mentions")
local members = require "compose.members"
local lists = require "lists"
local has_any = mentions.has_any

local roles = {}
local CLIENT_WORDS = { "client", "load", "bench", "stress", "driver", "tester" }
local REPLICA_WORDS = { "node", "replica", "validator", "orderer", "server" }
local FOLLOWER_WORDS = { "rpc", "seed", "sentry", "full", "boot", "archive", "observer", "follower" }
local WEB_WORDS =
  { "http", "web", "api", "gateway", "dashboard", "explorer", "flask", "gunicorn", "uvicorn", "nginx", "sleep", "tail" }
local SETUP_WORDS = { "init", "setup", "genesis", "keygen", "genkeys", "generat", "migrat" }
local LEADER_WORDS = { "primary", "leader", "master" }
local AUXILIARY_WORDS = { "registry", "discovery", "tracker", "directory", "database", "broker" }
local TOOL_WORDS = {
  "prometheus",
  "grafana",
  "jaeger",
  "loki",
  "promtail",
  "exporter",
  "explorer",
  "dashboard",
  "monitor",
  "nginx",
  "haproxy",
  "traefik",
  "balancer",
  "postgres",
  "mysql",
  "mongo",
  "couchdb",
  "redis",
}

local USUAL_PORTS = { [26656] = true, [30303] = true } -- of CometBFT and of RLPx
local VOTERS_MIN = 4 -- fewer tolerate no fault, so a testnet hardly has them

local function get_stem(container) return (container.service.name:gsub("%d+", ""):gsub("[-_.]%a$", "")) end

local function get_program(container)
  local process = container.service.process
  local build = process.build
  return build and table.concat({ build.context, build.dockerfile or "", build.target }, " ") or process.image or ""
end

-- Its image and the words of its command before the first long option, without what differs between replicas.
local function get_launch(container)
  local process = container.service.process
  local line = table.concat(process.entrypoint or {}, " ") .. " " .. table.concat(process.start or {}, " ")
  line = line:gsub(" %-[%a-][%a-].*", ""):gsub("[%w_-]+", { [container.service.name] = "" }):gsub("[%d%s]", "")
  return get_program(container) .. " " .. line
end

local function is_tool(container)
  return has_any((container.service.name .. " " .. (container.service.process.image or "")):lower(), TOOL_WORDS)
end

local function is_called_client(container)
  local name = container.service.name:lower()
  return has_any(name, CLIENT_WORDS) or name:find("%f[%a]cli%f[%A]")
end

local function add_once(list, value)
  if not lists.has(list, value) then table.insert(list, value) end
end

local function subtract(list, others)
  return lists.filter(list, function(entry) return not lists.has(others, entry) end)
end

local function list_called(group, words)
  return lists.filter(group, function(container) return has_any(container.service.name:lower(), words) end)
end

local function list_validators(group)
  return subtract(list_called(group, { "validator" }), list_called(group, { "non", table.unpack(FOLLOWER_WORDS) }))
end

local function is_called_replicas(group) return 2 * #list_called(group, REPLICA_WORDS) > #group end

local function has_alike(group, container, get_key)
  local key = get_key(container)
  return lists.any(group, function(other) return get_key(other) == key end)
end

local function count_diallers(container, group)
  return #lists.filter(group, function(other) return other ~= container and other.mentions[container.name] end)
end

local function group_by(candidates, get_key, groups)
  local by_key = {}
  for _, container in ipairs(candidates) do
    local key = get_key(container)
    by_key[key] = by_key[key] or {}
    table.insert(by_key[key], container)
    if #by_key[key] == 2 then groups[#groups + 1] = by_key[key] end
  end
end

local function score_listed(ports)
  local scores = {}
  for _, port in ipairs(ports) do
    scores[port] = USUAL_PORTS[port] and 3 or 2
  end
  return scores
end

-- A replica that no other names has the port of the others, if they all have the same.
local function find_common(replicas)
  local common = {}
  for _, replica in ipairs(replicas) do
    common = nodes.copy(common, replica.dialled)
  end
  return next(common) and not next(common, (next(common))) and common or {}
end

local function is_checked(service, port)
  local command = service.process.healthy and service.process.healthy.command or ""
  local line = type(command) == "table" and table.concat(command, " ") or command
  return port and line:find("%f[%d]" .. port .. "%f[%D]")
end

-- Returns the port and the reason, and the candidates if a doubt remains. A port that is published, or that a health
-- check asks, is often one for clients.
local function choose_port(replica, common)
  local service = replica.service
  local own = mentions.listening(service.process)
  local is_common = not next(own) or own[next(common) or 0]
  local sources = {
    { "from the peer addresses", replica.dialled },
    { "from the peer addresses", is_common and common or {} },
    { "from the command or environment", own },
    { "from `expose`", score_listed(service.expose), is_weak = is_checked(service, service.expose[1]) },
    { "from `ports`", score_listed(service.ports), is_weak = true },
    { "from EXPOSE in the Dockerfile", score_listed(mentions.exposed(service.process)), is_weak = true },
  }
  for _, least in ipairs({ 2, 1 }) do
    for _, source in ipairs(sources) do
      local reason, scores = table.unpack(source)
      local best, ports = nil, {}
      for port, score in pairs(scores) do
        if score >= least and (own[port] or least) >= least then
          ports[#ports + 1] = port
          if not best or score > scores[best] then best = port end
        end
      end
      if best then
        local equals = lists.filter(ports, function(port) return scores[port] == scores[best] end)
        if #equals > 1 then return best, ("a guess among %s, %s"):format(table.concat(ports, ", "), reason), ports end
        local is_sure = scores[best] > (source.is_weak and 2 or 1)
        return best, reason, not is_sure and ports or nil
      end
    end
  end
end

-- A registry often has the replicas' image, and all name it. Its name shows it, or a port other than the one that they
-- all have.
local function is_auxiliary(container, group, namesakes)
  local first, second = table.unpack(namesakes)
  if not first or get_stem(first) == get_stem(container) then return false end
  local name, dialled = container.service.name:lower(), mentions.dialled(container, group)
  if has_any(name, AUXILIARY_WORDS) or name:find("%f[%a]db%f[%A]") then return true end
  local function find_port(member)
    return choose_port({ service = member.service, dialled = mentions.dialled(member, group) }, {})
  end
  local port = find_port(first)
  return port and port == find_port(second) and next(dialled) and not dialled[port] and not has_any(name, LEADER_WORDS)
end

-- Adds to a group what runs the same program and is named by most of it, like a primary with a command of its own.
local function complete_group(group, candidates)
  local is_member, numbered = {}, {}
  group_by(group, get_stem, numbered)
  for _, container in ipairs(group) do
    is_member[container.name] = true
  end
  return lists.filter(candidates, function(container)
    local fits = is_member[container.name]
      or get_program(container) == get_program(group[1]) and 2 * count_diallers(container, group) > #group
    return fits and not is_auxiliary(container, group, #numbered == 1 and numbered[1] or {})
  end)
end

-- The best group is one in which most name each member; then one in which any does; then names and size count.
local function rate_group(group)
  local named = #lists.filter(group, function(container) return count_diallers(container, group) > 0 end)
  local known = #lists.filter(group, function(container) return 2 * count_diallers(container, group) > #group end)
  return (known == #group and known > 2 and 4000 or named > 0 and 2000 or 0)
    + (is_called_replicas(group) and 1000 or 0)
    + #group
end

-- True if each of `group` is needed by exactly one of `users`, as transaction managers are. They name each other too.
local function serves(group, users)
  for _, container in ipairs(group) do
    local name = container.service.name
    local function needs(user) return user.service.depends_on[name] or user.mentions[container.name] end
    if #lists.filter(users, needs) ~= 1 then return false end
  end
  return true
end

-- One program may run in pairs, as a primary with its worker.
local function drop_partners(group)
  local numbered = {}
  group_by(group, get_stem, numbered)
  if #numbered ~= 2 or #numbered[1] < VOTERS_MIN or #numbered[1] ~= #numbered[2] then return group end
  for i = 1, 2 do
    if serves(numbered[i], numbered[3 - i]) then
      local partners = is_called_replicas(numbered[3 - i]) and numbered[i] or numbered[3 - i]
      return subtract(group, partners)
    end
  end
  return group
end

-- Returns the replicas, and another group that could be them.
local function weigh_others(best, groups)
  for _, group in ipairs(groups) do
    if #group >= VOTERS_MIN and #subtract(group, best) == #group then
      local is_called_better = is_called_replicas(group) and not is_called_replicas(best)
      if is_called_better and serves(best, group) then return group end
      if is_called_better and #best < VOTERS_MIN then return group, best end
      if is_called_replicas(group) or not is_called_replicas(best) then return best, group end
    end
  end
  return best
end

---@param candidates Container[] in their natural order
---@return Container[]? replicas
---@return Container[]? rivals others that fit as well
---@return Container[]? runners_up others that fit less well
---@return Container[]? group the best one before names were weighed
function roles.find_replicas(candidates)
  local groups, best, rival, best_rate = {}, nil, nil, 0
  candidates = lists.filter(
    candidates,
    function(container)
      return not is_called_client(container) and not is_tool(container) and not container.is_like_setup
    end
  )
  group_by(candidates, get_stem, groups)
  group_by(candidates, get_launch, groups)
  if #groups == 0 then group_by(candidates, get_program, groups) end
  for i = 1, #groups do -- a client may differ from the replicas only in that none names it
    local named = lists.filter(groups[i], function(container) return count_diallers(container, groups[i]) > 0 end)
    local stems = lists.set(lists.map(named, get_stem))
    if #named > 2 then
      table.insert(groups, lists.filter(groups[i], function(container) return stems[get_stem(container)] end))
    end
  end
  for _, seed in ipairs(groups) do
    local group = complete_group(seed, candidates)
    local rate = rate_group(group)
    if rate > best_rate then
      best, best_rate, rival = group, rate, nil
    elseif rate == best_rate and group[1] ~= best[1] then
      rival = group
    end
  end
  if rival or not best then return best, rival end
  local replicas, runners_up = weigh_others(drop_partners(best), groups)
  return replicas, nil, runners_up, best
end

local function guess_voters(group)
  for _, voters in ipairs({ list_validators(group), subtract(group, list_called(group, FOLLOWER_WORDS)) }) do
    if #voters >= VOTERS_MIN then return voters end
  end
  return group
end

--- Those that seem to vote, from the first and the last result of find_replicas.
---@type fun(replicas: Container[], group: Container[], stated: compose.Stated): Container[]
function roles.find_voters(replicas, group, stated)
  local voters = guess_voters(replicas)
  if #subtract(group, voters) == 0 then return voters end
  return members.do_all_vote(group, voters, stated, #list_validators(voters) == #voters) and group or voters
end

-- A service may have the replicas' image and a name like theirs, and yet be a web server.
local function runs_as_node(container, replicas)
  if has_alike(replicas, container, get_launch) or next(mentions.dialled(container, replicas)) then return true end
  local own, port = mentions.listening(container.service.process), replicas[1].port
  if next(own) and port and port == replicas[2].port and not own[port] then return false end
  if has_alike(replicas, container, members.find_program) then return true end
  local has_peers = next(container.mentions) or choose_port({ service = container.service, dialled = {} }, {}) == port
  return has_peers and not has_any(members.find_program(container) or "", WEB_WORDS)
end

--- The candidates that are nodes like the replicas, whose ports must be set. `group` has services of one kind.
---@type fun(candidates: Container[], replicas: Container[], group: Container[]): Container[]
function roles.find_followers(candidates, replicas, group)
  local are_validators = #list_validators(replicas) == #replicas
  return lists.filter(candidates, function(container)
    if container.service.lacks or container.service.network_of or container.is_like_setup then return false end
    if is_called_client(container) or not has_alike(replicas, container, get_program) then return false end
    if has_alike(replicas, container, get_stem) then return runs_as_node(container, replicas) end
    local port = choose_port({ service = container.service, dialled = mentions.dialled(container, replicas) }, {})
    local is_in_group = lists.has(group, container) and lists.has(group, replicas[1])
    local is_alike = has_alike(replicas, container, get_launch) or port and port == replicas[1].port
    if #list_called({ container }, FOLLOWER_WORDS) > 0 then return is_alike or is_in_group end
    return is_in_group and is_alike or are_validators and is_alike and is_called_replicas({ container })
  end)
end

--- The nodes of which it is not clear whether they vote: followers, replicas that are called unlike the others, and
--- those of `free` that have a replica's program and a follower's name.
---@type fun(replicas: Container[], followers: Container[], free: Container[]): Container[]
function roles.find_unclear(replicas, followers, free)
  if #list_validators(replicas) == #replicas and #replicas >= VOTERS_MIN then return {} end
  local numbered = {}
  group_by(replicas, get_stem, numbered)
  local unclear = subtract(replicas, numbered[1] or replicas)
  for _, container in ipairs(list_called(free, FOLLOWER_WORDS)) do
    if has_alike(replicas, container, get_program) then table.insert(unclear, container) end
  end
  return table.move(followers, 1, #followers, #unclear + 1, unclear)
end

--- True if both mount a volume or directory that at most `users_max` containers mount.
---@type fun(container: Container, other: Container, users_max: number): boolean
function roles.shares_mount(container, other, users_max)
  return lists.any(container.mount_users, function(users) return #users <= users_max and lists.has(users, other) end)
end

-- Nothing says that it listens or stays.
local function seems_to_end(container, containers)
  local service, process = container.service, container.service.process
  local line = table.concat(process.entrypoint or {}, " ") .. " " .. table.concat(process.start or {}, " ")
  if process.healthy or #service.ports + #service.expose > 0 then return false end
  return not has_any(line, { "sleep inf", "tail -f" }) and not next(mentions.dialled(container, containers))
end

--- Sets `mount_users` and `is_like_setup` of each container.
---@param containers Container[]
function roles.mark(containers)
  local users, called = {}, list_called(containers, SETUP_WORDS)
  for _, container in ipairs(containers) do
    container.mount_users = {}
    for _, mount in ipairs(container.service.process.mounts) do
      local place = mount.source or mount.volume
      if place then
        users[place] = users[place] or {}
        add_once(users[place], container)
        table.insert(container.mount_users, users[place])
      end
    end
  end
  local others = subtract(containers, called)
  for _, container in ipairs(called) do
    local has_results = #container.mount_users > 0 and #others > 1
    container.is_like_setup = has_results
      and seems_to_end(container, containers)
      and not has_alike(others, container, get_launch)
  end
end

--- The containers that have no role yet, and whose end no service awaits.
---@type fun(containers: Container[]): Container[]
function roles.list_free(containers)
  return lists.filter(containers, function(container) return not container.role and not container.is_finite end)
end

--- True for a step like the making of a genesis file, even if no replica waits for it.
---@type fun(container: Container, replicas: Container[]): boolean?
function roles.prepares(container, replicas)
  if not container.is_like_setup or next(container.service.depends_on) or is_called_client(container) then
    return false
  end
  for _, mount in ipairs(container.service.process.mounts) do
    for _, theirs in ipairs(mount.source and replicas[1].service.process.mounts or {}) do
      if (theirs.source or ""):sub(1, #mount.source + 1) == mount.source .. "/" then return true end
    end
  end
  return #lists.filter(replicas, function(replica) return roles.shares_mount(container, replica, math.huge) end) > 0
end

--- The first that is called a client, or else names or waits for the most replicas.
---@type fun(candidates: Container[], replicas: Container[]): Container?
function roles.find_load(candidates, replicas)
  local best, best_rate = nil, 0
  for _, container in ipairs(candidates) do
    local rate = (is_called_client(container) and 1000 or 0)
      + #lists.filter(replicas, function(replica)
        local is_mentioned = container.mentions[replica.name]
        return is_mentioned or container.service.depends_on[replica.service.name]
      end)
    if rate > best_rate and not is_tool(container) and not roles.prepares(container, replicas) then
      best, best_rate = container, rate
    end
  end
  return best
end

--- Sets `port`, `port_reason` and `port_candidates` of each of `group` for which something tells them. One with a
--- doubt gets the port of which the others are sure.
---@param group Container[]
---@param all Container[] the nodes, with the group
function roles.find_ports(group, all)
  for _, node in ipairs(group) do
    node.dialled = mentions.dialled(node, all)
  end
  local common, found, sure = find_common(all), {}, {}
  for _, node in ipairs(group) do
    node.port, node.port_reason, node.port_candidates = choose_port(node, common)
  end
  local settled = lists.filter(all, function(node) return node.port and not node.port_candidates end)
  for _, node in ipairs(all) do
    if node.port then add_once(found, node.port) end
    if lists.has(settled, node) then add_once(sure, node.port) end
  end
  for _, node in ipairs(subtract(group, settled)) do
    if #sure == 1 and #settled > 1 or #found == 1 and not node.port then
      node.port, node.port_reason, node.port_candidates = sure[1] or found[1], "as that of the others", nil
    end
  end
end

--- The candidates without those that are called like a replica, but were not chosen as one.
---@type fun(candidates: Container[], replicas: Container[]): Container[]
function roles.drop_spare_replicas(candidates, replicas)
  local stem = get_stem(replicas[#replicas])
  return lists.filter(candidates, function(container) return get_stem(container) ~= stem end)
end

roles.is_tool, roles.is_called_client, roles.choose_port = is_tool, is_called_client, choose_port
roles.add_once = add_once
return roles
