-- Infers which containers are the replicas, which is the load, and on which port a replica has its links.
--
--  - Replicas are services whose names differ only in a number, or that have the same image and command. Services
--    that mention each other are preferred. Ids follow the names, with node9 before node10.
--  - The load has a name like client, load or bench. Otherwise it is the service that mentions or depends on the
--    most replicas.
--  - The port is the port with which other services mention the replica. Otherwise it comes from a setting like
--    --port or LISTEN, from `expose`, from `ports`, or from EXPOSE in the Dockerfile.
--
-- A service mentions another service in its command, its environment, or a small configuration file in its mounts or
-- build context. steps.lua handles the remaining services.
local host = ...
local nodes, mentions = host.import("nodes"), host.import("mentions")
local has_any = mentions.has_any

local roles = {}
local CLIENT_WORDS = { "client", "load", "bench", "stress", "driver", "tester" }
local REPLICA_WORDS = { "node", "replica", "validator", "orderer", "server" }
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

local function filter(list, keeps)
  local kept = {}
  for _, entry in ipairs(list) do
    kept[#kept + 1] = keeps(entry) and entry or nil
  end
  return kept
end

local function count_diallers(container, group)
  return #filter(group, function(other) return other ~= container and other.mentions[container.name] end)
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

local function score_equally(ports)
  local scores = {}
  for _, port in ipairs(ports) do
    scores[port] = 2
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

local function choose_port(replica, common)
  local service = replica.service
  local own = mentions.listening(service.process)
  local is_common = not next(own) or own[next(common) or 0]
  local sources = {
    { "from the peer addresses", replica.dialled },
    { "from the peer addresses", is_common and common or {} },
    { "from the command or environment", own },
    { "from `expose`", score_equally(service.expose) },
    { "from `ports`", score_equally(service.ports) },
    { "from EXPOSE in the Dockerfile", score_equally(mentions.exposed(service.process)) },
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
        return best, #ports == 1 and reason or ("a guess among %s, %s"):format(table.concat(ports, ", "), reason)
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
  return filter(candidates, function(container)
    local fits = is_member[container.name]
      or get_program(container) == get_program(group[1]) and 2 * count_diallers(container, group) > #group
    return fits and not is_auxiliary(container, group, #numbered == 1 and numbered[1] or {})
  end)
end

-- The best group is one in which most name each member; then one in which any does; then names and size count.
local function rate_group(group)
  local named = #filter(group, function(container) return count_diallers(container, group) > 0 end)
  local known = #filter(group, function(container) return 2 * count_diallers(container, group) > #group end)
  local called = #filter(group, function(container) return has_any(container.service.name:lower(), REPLICA_WORDS) end)
  return (known == #group and known > 2 and 4000 or named > 0 and 2000 or 0)
    + (2 * called > #group and 1000 or 0)
    + #group
end

---@param candidates Container[] in their natural order
---@return Container[]? replicas
---@return Container[]? rivals others that fit as well
function roles.find_replicas(candidates)
  local groups, best, rival, best_rate = {}, nil, nil, 0
  candidates = filter(
    candidates,
    function(container) return not is_called_client(container) and not is_tool(container) end
  )
  group_by(candidates, get_stem, groups)
  group_by(candidates, get_launch, groups)
  if #groups == 0 then group_by(candidates, get_program, groups) end
  for i = 1, #groups do -- a client may differ from the replicas only in that none names it
    local named = filter(groups[i], function(container) return count_diallers(container, groups[i]) > 0 end)
    local stems = {}
    for _, container in ipairs(named) do
      stems[get_stem(container)] = true
    end
    if #named > 2 then
      table.insert(groups, filter(groups[i], function(container) return stems[get_stem(container)] end))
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
  return best, rival
end

--- The first that is called a client, or else names or waits for the most replicas.
---@type fun(candidates: Container[], replicas: Container[]): Container?
function roles.find_load(candidates, replicas)
  local best, best_rate = nil, 0
  for _, container in ipairs(candidates) do
    local rate = (is_called_client(container) and 1000 or 0)
      + #filter(replicas, function(replica)
        local is_mentioned = container.mentions[replica.name]
        return is_mentioned or container.service.depends_on[replica.service.name]
      end)
    if rate > best_rate and not is_tool(container) then
      best, best_rate = container, rate
    end
  end
  return best
end

--- Sets `port` and `port_reason` of each replica for which something tells them.
---@param replicas Container[]
function roles.find_ports(replicas)
  for _, replica in ipairs(replicas) do
    replica.dialled = mentions.dialled(replica, replicas)
  end
  local common, found = find_common(replicas), {}
  for _, replica in ipairs(replicas) do
    replica.port, replica.port_reason = choose_port(replica, common)
    if replica.port then found[replica.port] = true end
  end
  local only = next(found)
  for _, replica in ipairs(only and not next(found, only) and replicas or {}) do
    replica.port, replica.port_reason = only, replica.port_reason or "as that of the others"
  end
end

--- The candidates without those that are called like a replica, but were not chosen as one.
---@type fun(candidates: Container[], replicas: Container[]): Container[]
function roles.drop_spare_replicas(candidates, replicas)
  local stem = get_stem(replicas[#replicas])
  return filter(candidates, function(container) return get_stem(container) ~= stem end)
end

roles.filter, roles.is_tool, roles.is_called_client, roles.choose_port = filter, is_tool, is_called_client, choose_port
return roles
