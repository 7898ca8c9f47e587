-- turncoat discover: learns what it can from a few seconds of a running cluster's traffic and logs. Nothing is sent, so
-- nothing is tested.
local learn, lists, project, recording = host.use "learn", require "lists", host.use "project", host.use "recording"
local sections, writer = host.use "sections", host.use "writer"

local SECONDS, EXIT_NOT_LEARNED = 3, 3

local function record(logs)
  local sizes = lists.map(logs, function(log) return select(3, host.stat(log)) or 0 end)
  local segments, why, outputs = host.watch(SECONDS)
  if not segments or not outputs then return nil, why end
  local lines = {}
  for i, log in ipairs(logs) do
    local is_file = select(2, host.stat(log)) == "file" -- reading a pipe would take its lines from their reader
    lines[i] = recording.read_lines(is_file and host.read(log, nil, sizes[i]) or outputs[i], i - 1, {})
  end
  return { name = "calm", sides = recording.read_sides(segments, 0), lines = lists.join(lines), report = {} }
end

local function read_words(pid, name)
  local words = {}
  for word in (host.read(("/proc/%d/%s"):format(pid, name)) or ""):gmatch("[^\0]+") do
    words[#words + 1] = word
  end
  return words
end

local function read_replica(pid)
  return { command = read_words(pid, "cmdline"), environment = read_words(pid, "environ"), mounts = {} }
end

-- A capture has no latency that tells a relayed copy from a vote that only has the same bytes. If the messages name
-- their signers, no two replicas make the same bytes, so each copy is relayed.
local function outline(found, run)
  run.relay_delay = 0
  local model = learn.outline(found, { run })
  if model.called then return model end
  run.relay_delay = nil
  return learn.outline(found, { run })
end

-- Hands the keys that verify the replicas' signatures to the cluster file.
local function set_keys(model, folder)
  for id, key in pairs(model.signing and model.keys or {}) do
    host.set_key(id, project.relate(folder, key.name), key.is_secret)
  end
  local section = select(2, writer.write_cluster({}, model, folder))[1]
  if section.label == "keys" then writer.print_summary { section } end
end

---@param options { folder: string, name: string, logs: string[], pids: integer[] } the file to write; the replicas,
---  with "" for no log
---@return integer exit_code 0 if the file was written
return function(options)
  local run, why = record(options.logs)
  local cluster = lists.map(options.pids, read_replica)
  cluster.environment, cluster.has_load = {}, true
  local model = run and outline(project.read(cluster, options.folder, host.use("facts").make_empty()), run)
  if not model or not model.proposal then
    writer.print_line(
      "not known",
      "the protocol: " .. (why or ("no proposals with votes were recognised in %d s of its traffic"):format(SECONDS))
    )
    return EXIT_NOT_LEARNED
  end
  learn.complete(model)
  -- Rules that fit one view would blame correct replicas in the next.
  model.rules, model.fits = nil, nil
  model.second = model.seconds[1]
  local schema = options.name:gsub("%.lua$", model.wire.encoding == "rlp" and ".rs" or ".proto")
  if model.schema and model.schema.text then
    model.schema.files, model.schema.text = { host.create(options.folder, schema, model.schema.text) }, nil
  end
  model.shows_marks = true -- No role is tested, so none may accuse a replica.
  local described = sections.list(model, options.folder)
  local text = writer.write_protocol(described)
  host.create(options.folder, options.name, text)
  writer.locate(described, options.name, text)
  writer.print_summary(described)
  set_keys(model, options.folder)
  writer.print_line("hint", "this protocol file is untested, so runs may be inconclusive. 'turncoat init' tests one")
  return 0
end
