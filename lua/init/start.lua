-- Makes a cluster of --start, --load and --address, in which {id} stands for a replica's number from 0, and {7000+id}
-- for a sum.
local code, lists, project, recording, runs =
  host.use "code", host.use "lists", host.use "project", host.use "recording", host.use "runs"
local start = {}

local PORTS_MAX = 4 -- of one replica, that are tried as its link
-- Runs beside a replica. It prints the kernel's table of listeners as soon as there is one, and again a second later.
local SURVEY = [[list() { grep -hs ' 0A ' /proc/net/tcp /proc/net/tcp6 | grep .; }; ]]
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
local function survey_ports(options)
  local setup = { world = options.world, base = make_base(options, write_template("10.77.0.{id+1}:1"), false) }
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
      function(line) return tonumber(line.text:match("%d+: %x+:(%x+) %x+:0000 0A ") or "", 16) end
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

---The ways to start the cluster: one for each port that may be the replicas' link.
---@param options table of the command line
---@return (fun(folder: string): string[])[]
function start.list_bases(options)
  if options.address then return { make_base(options, write_template(options.address), true) } end
  local ports, bases = survey_ports(options), {}
  for place = 1, math.min(#ports[0], PORTS_MAX) do
    local chosen = {}
    for id = 0, options.n - 1 do
      chosen[id] = ports[id][place] or ports[id][1]
    end
    local port = code.by_replica(chosen, options.n)
      or ("(%s)[id + 1]"):format(code.list { chosen[0], table.unpack(chosen) })
    if chosen[0] ~= chosen[1] then
      bases[#bases + 1] = make_base(options, ('function(id) return "localhost:" .. %s end'):format(port), true)
    end
  end
  if #bases == 0 then
    host.refuse(
      (
        "all replicas listen on port %d. Give the host names that they use for each other, "
        .. "as in --address 'node{id+1}:%d'"
      ):format(ports[0][1], ports[0][1])
    )
  end
  return bases
end

return start
