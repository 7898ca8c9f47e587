-- The entries that start the cluster. They come from the files on the command line, from an earlier init, or from
-- --start, --load and --address, in which {id} stands for a replica's number from 0, and {7000+id} for a sum.
local code, lists, project, recording, runs =
  host.use "code", require "lists", host.use "project", host.use "recording", host.use "runs"
local facts, sheets = host.use "facts", host.use "sheets"
local start = {}

local COMPOSE_FILES = { "compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml" }
local COMMAND_KEYS = { "n", "directory", "address", "start", "load" }
local WITHOUT_IMAGES = "-- init found neither Docker nor Podman working. Delete the next line to test your images.\n"
  .. "  images = false"
-- Runs beside a replica. It prints the kernel's table of listeners as soon as there is one, and again a second later.
local SURVEY = [[list() { grep -hsE ':0000 0[A7] ' /proc/net/tcp* /proc/net/udp* | grep -v ':0035 ' ; }; ]]
  .. [[until list; do sleep 0.05; done; sleep 1; list; ]]
  .. [[echo "turncoat has the ports"]]

local function write_template(text)
  local expression, count =
    code.quote(text):gsub("{ *(%d+) *%+ *id *}", "{id+%1}"):gsub("{ *id *%+ *(%d+) *}", '" .. id + %1 .. "')
  local plain
  expression, plain = expression:gsub("{id}", '" .. id .. "')
  return count + plain == 0 and expression or ("function(id) return %s end"):format((expression:gsub(' %.%. ""$', "")))
end

local function make_base(options, address, has_load)
  return function(folder)
    local directory = "directory = " .. code.quote(project.relate(folder, host.stat(".")))
    local load = has_load
      and options.load
      and "load = " .. code.table { "start = " .. code.quote(options.load), directory }
    return {
      "n = " .. options.n,
      directory,
      "address = " .. address,
      "start = " .. write_template(options.start),
      load or nil,
    }
  end
end

-- The ports on which each replica listens, in rising order. Each has a host of its own here, so that it sees only its
-- own.
local function survey_ports(options, world)
  local setup = {
    facts = facts.make_empty(),
    budget = options.budget,
    world = world,
    base = make_base(options, write_template("10.77.0.{id+1}:1"), false),
  }
  local cluster = runs.draft(
    setup,
    nil,
    { 'protocol = "tcp"', 'ready = "turncoat has the ports"', "beside = " .. code.list { SURVEY } }
  )
  local run, ports = runs.make(setup, { { name = "ports", cluster = cluster, seconds = 0.1 } })[1], {}
  local _, lines = lists.group(recording.read_logs(run.directory, options.n), "node")
  for id = 0, options.n - 1 do
    ports[id] = lists.distinct(
      lines[id] or {},
      function(line) return tonumber(line.text:match("%d+: %x+:(%x+) %x+:0000 0[A7] ") or "", 16) end
    )
    table.sort(ports[id])
    if #ports[id] == 0 then
      local advice = (
        "replica %d listened on no port. If it needs a host of its own, " .. "give --address '10.0.0.{id+1}:7000'"
      ):format(id)
      host.refuse(run.error and run.error:sub(1, 880) .. "\n" .. advice or advice, run.exit)
    end
  end
  return ports
end

-- The lowest port that differs between the replicas. survey.lua corrects it if they connect to another one.
local function find_address(options, world)
  local ports = survey_ports(options, world)
  for place = 1, #ports[0] do
    local chosen = {}
    for id = 0, options.n - 1 do
      chosen[id] = "localhost:" .. (ports[id][place] or ports[id][1])
    end
    if chosen[0] ~= chosen[1] then return start.write_addresses(chosen, options.n) end
  end
  host.refuse(
    (
      "all replicas listen on port %d. Give the host names that they use for each other, "
      .. "as in --address 'node{id+1}:%d'"
    ):format(ports[0][1], ports[0][1])
  )
end

---@param addresses table<integer, string> by replica
---@param n integer
---@return string function
function start.write_addresses(addresses, n)
  local listed = ("(%s)[id + 1]"):format(code.list { addresses[0], table.unpack(addresses) })
  return ("function(id) return %s end"):format(code.by_replica(addresses, n) or listed)
end

local function is_compose(file) return file:find("%.ya?ml$") ~= nil end

-- The absolute paths of the files on which the cluster builds; none if the cluster file of an earlier init has
-- commands.
local function list_files(options, found)
  local files = options.files
  if found.cluster and (#files == 0 or host.stat(files[1]) == host.stat(found.out .. "/cluster.lua")) then
    local own = sheets.index(found.cluster, true)
    local named = facts.evaluate(own.extends or own.compose)
    return lists.map(
      type(named) == "table" and named or { named },
      function(file) return project.make_absolute(file, found.out) end
    )
  end
  if #files == 0 then
    files = { lists.find(options.check and { options.out .. "/cluster.lua" } or COMPOSE_FILES, host.stat) }
  end
  if #files == 0 then
    host.refuse("expected a Compose file, a cluster file, or --start COMMAND; see 'turncoat help init'")
  end
  for _, file in ipairs(files) do
    if not host.stat(file) then host.refuse(file .. ": there is no such file") end
    if #files > 1 and not is_compose(file) then
      host.refuse(file .. ": expected one cluster file, or several Compose files")
    end
  end
  return lists.map(files, project.make_absolute)
end

local function list_file_entries(setup, files, folder, roles)
  local paths = lists.map(files, function(file) return code.quote(project.relate(folder, file)) end)
  local port = setup.has_compose and setup.change and setup.change.port
  local settings = lists.join {
    { setup.replicas and "replicas = " .. code.list(setup.replicas) },
    lists.filter(
      setup.has_compose and roles or {},
      function(role) return not (setup.replicas and role:find("^replicas")) end
    ),
    { port and (tonumber(port) and "port = %s" or "port = function(id) return %s end"):format(port) or nil },
  }
  if not is_compose(files[1]) then
    return { "extends = " .. paths[1], settings[1] and "compose = " .. code.table(settings) }
  end
  return { "compose = " .. (#paths + #settings == 1 and paths[1] or code.table(lists.join { paths, settings })) }
end

-- Without `compose`, another port needs other addresses.
local function move_addresses(entries, change)
  local addresses = {}
  for id, port in pairs(change.ports) do
    addresses[id] = change.cluster[id + 1].address:gsub("%d+$", port)
  end
  entries = lists.filter(entries, function(entry) return not entry:find("^address") end)
  return lists.join { entries, { "address = " .. start.write_addresses(addresses, #change.cluster) } }
end

local function choose_base(setup, options, files)
  if #files > 0 then
    return function(folder, roles) return list_file_entries(setup, files, folder, roles) end
  end
  if options.start then
    local address = options.address and write_template(options.address) or find_address(options, setup.world)
    return make_base(options, address, true)
  end
  local own = sheets.index(setup.facts.cluster, true)
  return function()
    return lists.map(
      COMMAND_KEYS,
      function(key) return own[key] and key .. " = " .. own[key].value:gsub(', home = %b"" }$', " }") end
    )
  end
end

---Reads the facts, and sets what starts the cluster: `facts`, `base`, `folder`, `origin`, `has_compose`, `list_stated`.
---@param setup Setup
---@param options table of the command line
function start.prepare(setup, options)
  local out = host.stat(options.out) or project.make_absolute(options.out)
  local found = options.check and facts.make_empty() or facts.read_folder(out)
  local files, stated = options.start and {} or list_files(options, found), sheets.index(found.cluster, false)
  if not options.check then facts.complete(found, files[1] and not is_compose(files[1]) and files[1] or nil) end
  local named = facts.evaluate(stated.extends or stated.compose)
  named = type(named) == "table" and named[1] or named
  named = type(named) == "string" and project.make_absolute(named, out) or nil
  local is_other = options.start or (files[1] and files[1] ~= named)
  if is_other and (named or stated.n or (options.start and (stated.start or stated.address or stated.load))) then
    local place = facts.locate(found, lists.join { { "extends", "compose" }, COMMAND_KEYS })
    host.refuse(
      place
        .. " says how the cluster starts, and is not overwritten. To go on with it, "
        .. "run 'turncoat init' without arguments. Or name another directory with --out"
    )
  end
  local first = files[1] or named
  setup.facts, setup.folder = found, first and project.folder_of(first) or host.stat(".")
  setup.origin = options.start and "--start"
    or table.concat(lists.map(files[1] and files or { out .. "/cluster.lua" }, project.show), ", ")
  setup.has_compose = files[1] and not stated.compose and (is_compose(files[1]) or found.settings.compose ~= nil)
  local list_entries = choose_base(setup, options, files)
  function setup.base(folder, roles)
    local entries = lists.join { list_entries(folder, roles), { setup.lacks_engine and WITHOUT_IMAGES or nil } }
    return setup.change and not setup.has_compose and move_addresses(entries, setup.change) or entries
  end
  function setup.list_stated(setting)
    local compose = found.settings.compose
    return { "address", "replicas", compose and compose.value:find("%f[%w]" .. setting .. "%s*=") and "compose" or nil }
  end
end

return start
