-- turncoat init: runs the cluster, learns its description, tests it, and writes the three files.
local check, code, idle, lists, project =
  host.use "check", host.use "code", host.use "idle", host.use "lists", host.use "project"
local runs, sections, start, trials, writer =
  host.use "runs", host.use "sections", host.use "start", host.use "trials", host.use "writer"
local identities, stock = host.use "identities", host.use "stock"

local FILES = { "cluster.lua", "protocol.lua", "suite.lua", "messages.proto", "messages.rs" }
local COMPOSE_FILES = { "compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml" }
local EXIT_INCOMPLETE, EXIT_UNREACHABLE = 3, 69

local function list_sources(options)
  local files = options.files
  if #files == 0 then
    files = { lists.find(options.check and { options.out .. "/cluster.lua" } or COMPOSE_FILES, host.stat) }
  end
  if #files == 0 then
    host.refuse("expected a Compose file, a cluster file, or --start COMMAND; see 'turncoat help init'")
  end
  for _, file in ipairs(files) do
    if not host.stat(file) then host.refuse(file .. ": there is no such file") end
    if #files > 1 and not file:find("%.ya?ml$") then
      host.refuse(file .. ": expected one cluster file, or several Compose files")
    end
  end
  return files
end

-- The absolute path of a file or folder that need not exist. A link at its end is not followed.
local function make_absolute(path)
  local parent, name = project.folder_of(path), path:match("[^/]*$")
  if name == "" or name == "." then return host.stat(path) or make_absolute(parent) end
  if name == ".." then return host.stat(path) or project.folder_of(make_absolute(parent)) end
  return (host.stat(parent) or make_absolute(parent)):gsub("/$", "") .. "/" .. name
end

local function make_base(files)
  return function(folder)
    local paths = lists.map(files, function(file) return project.relate(folder, make_absolute(file)) end)
    return {
      (files[1]:find("%.ya?ml$") and "compose = " or "extends = ")
        .. (#paths == 1 and code.quote(paths[1]) or code.list(paths)),
    }
  end
end

-- Observes a cluster with RLPx or libp2p again, with its connections opened if the keys are found.
local function open_stack(options, setup, sealed, sealed_run)
  identities.find(setup, sealed, sealed_run)
  sealed.project.stack, setup.is_sealed = setup.stack, not setup.stack
  local model, calm = trials.observe(setup, sealed.project)
  model.sealed = setup.is_sealed and sealed.sealed or nil
  if model.sealed then
    writer.print_line("link", ("%s, which was not opened: %s"):format(model.sealed.title, model.sealed.obstacle))
  elseif model.names and not options.check then
    model.stock = stock.find(setup, model)
  end
  return model, calm
end

-- Runs the cluster without faults. Of several ways to start it, the first counts in which proposals are seen.
local function observe(options)
  local files = not options.start and list_sources(options)
  local folder, first = files and project.folder_of(make_absolute(files[1])) or host.stat("."), nil
  for _, base in ipairs(files and { make_base(files) } or start.list_bases(options)) do
    local setup = { base = base, world = options.world }
    local cluster = project.read_cluster(runs.draft(setup, nil, options.check and {} or nil))
    if not cluster.has_commands then
      host.refuse(
        ("%s: expected `start` for each replica, since each experiment needs a fresh cluster"):format(files[1])
      )
    end
    if not first then
      writer.print_line(
        "cluster",
        ("%d replicas%s, from %s"):format(
          #cluster,
          cluster.has_load and " and a client" or "",
          files and table.concat(files, ", ") or "--start"
        )
      )
      for _, note in ipairs(lists.join { cluster.notes, { cluster.fallback }, { options.note } }) do
        writer.print_line("note", note)
      end
    end
    setup.is_isolated, setup.has_keys = cluster.is_isolated, cluster[1].key ~= nil
    local model, calm = trials.observe(setup, project.read(cluster, folder))
    if model.sealed then
      model, calm = open_stack(options, setup, model, calm)
    end
    if model.proposal or model.stock then return setup, model, calm end
    first = first or { setup, model, calm }
  end
  return table.unpack(first)
end

local function write_files(options, setup, model)
  local folder = host.stat(options.out) or make_absolute(options.out)
  local described = model.stock and {} or sections.list(model, folder)
  local base = lists.join { setup.base(folder), { not model.stock and 'protocol = "protocol.lua"' or nil } }
  local cluster, measured = writer.write_cluster(base, model, folder)
  local suite = options.suite:gsub(
    '(world%s*= )"virtual",[^\n]*',
    setup.world ~= "virtual" and "%1" .. code.quote(setup.world) .. "," or "%0"
  )
  suite = host.use "operations"(suite, {
    virtual = setup.world == "virtual",
    disk = setup.stores_data,
    catch_up = setup.catches_up,
    upgrade = model.project.cluster.has_upgrade,
    load = model.project.cluster.has_load,
  })
  local texts = { ["cluster.lua"] = cluster, ["suite.lua"] = suite }
  if not model.stock then texts["protocol.lua"] = writer.write_protocol("protocol.lua", described) end
  if not model.stock and model.schema and model.schema.text then texts[model.schema.name] = model.schema.text end
  local written = lists.filter(FILES, function(name) return texts[name] end)
  for _, name in ipairs(written) do
    host.create(options.out, name, texts[name])
  end
  writer.print_summary(lists.join { described, measured })
  host.cluster(options.out .. "/cluster.lua") -- ends with the file and line of a mistake
  local is_usable = model.stock or model.proposal and model.decided
  host.print(
    ("Wrote %s/%s.\nNext: %s"):format(
      options.out,
      table.concat(written, ", "),
      is_usable and "turncoat gate " .. options.quoted_out .. "/suite.lua"
        or "fill in the entries that are not known, then run turncoat init --check "
          .. options.quoted_out
          .. "/cluster.lua"
    )
  )
  return is_usable and 0 or EXIT_INCOMPLETE
end

---@param options table the command line, as proxy/commands/cli/init.c passes it
---@return integer exit_code
return function(options)
  local present = not options.check
    and lists.find(FILES, function(name) return host.stat(options.out .. "/" .. name) end)
  if present then
    host.refuse(
      ("%s/%s exists, and is not overwritten. Test it with --check, or name another directory with --out"):format(
        options.out,
        present
      )
    )
  end
  if not options.check and (select(2, host.stat(options.out)) or "directory") ~= "directory" then
    host.refuse(options.out .. " is not a directory. Name a directory with --out")
  end
  if options.verbose then writer.print_line("runs", "are kept in " .. host.directory) end
  local setup, model, calm = observe(options)
  if model.stock then
    trials.operate(setup, model)
    return write_files(options, setup, model)
  end
  if calm.error and not model.proposal then
    host.refuse(calm.error, calm.is_overdue and EXIT_UNREACHABLE or calm.exit)
  end
  if
    not model.proposal
    and not model.decided
    and not options.check
    and (idle.is_idle(model) or not (model.typing or model.sealed))
  then
    idle.explain(model, calm)
    if idle.is_idle(model) then return EXIT_UNREACHABLE end
  end
  if model.proposal then model = trials.disturb(setup, model, calm) end
  if options.check then return check(setup, model) end
  if model.proposal then trials.test(setup, model) end
  return write_files(options, setup, model)
end
