-- Writes init's files. Each time, it reads them again first, since a person may edit them while init runs.
local code, facts, lists, project = host.use "code", host.use "facts", require "lists", host.use "project"
local sections, sheets, suite, writer = host.use "sections", host.use "sheets", host.use "suite", host.use "writer"
local learn, wires = host.use "learn", host.use "wires"
local conformance = require "init.conformance"
local output = {}

local RECORD_HEAD =
  "# Fingerprints of the lines that 'turncoat init' wrote. It changes no other line. Commit this file.\nformat %d\n"
local OPTIONAL_FILES = { "protocol.lua", "messages.proto", "messages.rs" } -- removed once nothing needs them
local LEVEL_MAX = 7

---@class Written
---@field names string[] of the files
---@field sections Section[] with their places
---@field subjects string[] what the suite tests
---@field gaps table<string, string> by the file of a suite: what it does not test

local function rate_level(model)
  if model.stock then return model.is_judged and LEVEL_MAX - 1 or 0 end
  return (model.decided and 1 or 0)
    + (model.wire and 1 or 0)
    + (model.proposal and 1 or 0)
    + (model.is_judged and 1 or 0)
    + (model.second and 1 or 0)
end

---How much the files of an earlier init know. Files that a person wrote alone count as knowing nothing.
---@param found Facts
---@return integer level -1 if there are no such files
function output.read_level(found)
  for level = LEVEL_MAX, 0, -1 do
    if found.record["level-" .. level] then return level end
  end
  return -1
end

local function write_record(found, record)
  host.replace(
    found.out,
    facts.RECORD,
    RECORD_HEAD:format(host.format()) .. table.concat(lists.keys(record), "\n") .. "\n"
  )
  found.record = record
end

local function check_sheet(sheet, path)
  if sheet or not (host.read(path) or ""):find("%S") then return sheet end
  host.refuse(project.show(path) .. " was changed, and its table is not complete. Run init again")
end

local function add_protocol(found, model, add)
  local folder = project.folder_of(found.target)
  local described = sections.list(setmetatable({ shows_marks = true }, { __index = model }), folder)
  if facts.is_edited(found, found.target) then found.source = found.target end
  local sheet = check_sheet(facts.read_protocol(found), found.source)
  local text, record = sheets.merge(sheet, writer.write_protocol(described), "protocol")
  if not facts.is_edited(found, found.target) then record[sheets.fingerprint(text)] = true end
  if model.schema and model.schema.text then
    local path = folder .. "/" .. model.schema.name
    if facts.is_edited(found, path) then
      host.refuse(project.show(path) .. " exists, and is not overwritten. Name it in `schema`, or remove it")
    end
    add(path, model.schema.text, { [sheets.fingerprint(model.schema.text)] = true })
  end
  add(found.target, text, record)
  writer.locate(described, project.show(found.target), text)
  return described
end

-- A person's entry may need others that init has not learned yet, as a row of `says` needs `schema`.
local function can_load(found, model)
  if model.stock or (model.proposal and model.is_complete) or not next(found.entries) then return true end
  local folder = facts.name_draft()
  if model.schema and model.schema.text then host.create(folder, model.schema.name, model.schema.text) end
  local file = facts.draft(found, folder, writer.write_protocol(sections.list(model, folder)))
  return wires.open(file, function() return file, facts.find_schemas(found) end) ~= nil
end

local function add_cluster(setup, model, add, protocol)
  local found = setup.facts
  local path, schemas = found.out .. "/cluster.lua", not model.stock and facts.find_schemas(found)
  local base = lists.join {
    setup.base(found.out, model.project.cluster.roles),
    { not model.stock and "protocol = " .. code.quote(protocol) or nil },
    { schemas and schemas ~= found.out and "schemas = " .. code.quote(project.relate(found.out, schemas)) or nil },
  }
  local fresh, measured = writer.write_cluster(base, model, found.out)
  local text, record =
    sheets.merge(check_sheet(facts.read_sheet(path, "cluster", found.record), path), fresh, "cluster")
  add(path, text, record)
  writer.locate(measured, project.show(path), text)
  return measured
end

---@param setup Setup
---@param model Model
---@param template string of the suite
---@param least integer nothing is written if the model knows less than this level
---@return Written?
function output.write(setup, model, template, least)
  if rate_level(model) < least then return nil end
  local found, files, record = setup.facts, {}, { ["level-" .. rate_level(model)] = true }
  local function add(path, text, written)
    files[#files + 1] = { path = path, name = path:match("[^/]*$"), text = text }
    record = lists.set(lists.join { lists.keys(record), lists.keys(written) })
  end
  local described = model.stock and {} or add_protocol(found, model, add)
  local is_usable = can_load(found, model)
  local measured = add_cluster(setup, model, add, is_usable and "protocol.lua" or "tcp")
  local tested = is_usable and model or learn.begin(model.project)
  setup.has_times = conformance.has_times(setup, tested)
  local tests, gaps = conformance.list_cases(setup, tested), {}
  local function add_suite(kind)
    local path = found.out .. "/" .. kind.file
    local fresh, subjects = suite.write(kind, template, setup, tested, tests)
    add(path, suite.merge(kind, host.read(path), fresh, found.record))
    gaps[kind.file] = suite.summarise_gaps(files[#files].text)
    return subjects
  end
  local subjects = add_suite(suite.SHORT)
  add_suite(suite.NIGHTLY)
  -- Whenever init is killed, the record has all of its lines.
  write_record(found, lists.set(lists.join { lists.keys(record), lists.keys(found.record) }))
  for _, file in ipairs(files) do
    if host.read(file.path) ~= file.text then host.replace(project.folder_of(file.path), file.name, file.text) end
  end
  local is_written = lists.set(lists.map(files, "name"))
  local is_kept = model.stock and facts.is_edited(found, found.target) -- the record of its lines stays too
  for _, name in ipairs((is_kept or found.entries.schema) and {} or OPTIONAL_FILES) do
    local path = found.out .. "/" .. name
    local is_named = (host.read(found.target) or ""):find('"' .. name .. '"', 1, true) -- as a schema of the project
    if not (is_written[name] or is_named or facts.is_edited(found, path)) then host.remove(path) end
  end
  if not is_kept then write_record(found, record) end
  return {
    names = lists.keys(is_written),
    sections = lists.join { described, measured },
    subjects = subjects,
    gaps = gaps,
  }
end

return output
