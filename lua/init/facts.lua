-- Reads what a person has stated in the cluster and protocol files.
local code, lists, project, sheets = host.use "code", require "lists", host.use "project", host.use "sheets"
local facts = { RECORD = ".learned", functions = {} }

local LAYERS_MAX, FILE_MAX = 8, 1 << 20
local EMPTY = 'return protocol "learned" {\n}\n'

---@class Facts
---@field out string the folder of init's files; absolute
---@field record table<string, true> the fingerprints of what init wrote there
---@field cluster Sheet? of the cluster file there
---@field settings table<string, Entry> a person's entries in it and in the files that it extends, each with its `file`
---@field target string the protocol file that init writes; absolute
---@field source string the protocol file that it builds on: the target, or that of the user's own cluster file
---@field protocol Sheet? of the source
---@field entries table<string, Entry> a person's entries in it
---@field values table what they evaluate to
---@field assumed string? an entry that is tried like a fact, since the cluster has an adapter
---@field is_standard boolean? the adapter speaks the standard form
---@field preset string? that it names
---@field note string? for the terminal
---@field whole string? a protocol to which init cannot add: a built-in name, or the path of a file that is computed

---No facts.
---@return Facts
function facts.make_empty() return { record = {}, settings = {}, entries = {}, values = {} } end

---@param path string
---@param maker string
---@param record table<string, true>
---@return Sheet? sheet nil if the file is missing or has no such table
function facts.read_sheet(path, maker, record)
  local text = host.read(path, FILE_MAX + 1)
  if text and #text > FILE_MAX then host.refuse(project.show(path) .. ": expected at most 1 MiB") end
  return text and sheets.parse(text, maker, record)
end

---The value of an entry, or nil if it needs the rest of its file.
---@param entry Entry?
---@return any
function facts.evaluate(entry)
  local is_known, value = pcall(host.compile, "local host return " .. (entry and entry.value or "nil"))
  return is_known and value or nil
end

local function resolve(entry, path) return project.make_absolute(path, project.folder_of(entry.file)) end

local function add_settings(found, file, sheet)
  local index = sheets.index(sheet, false)
  for key, entry in pairs(index) do
    entry.file, found.settings[key] = file, found.settings[key] or entry
  end
  local base = facts.evaluate(index.extends)
  return type(base) == "string" and resolve(index.extends, base) or nil
end

---Reads the record and the cluster file of an earlier init.
---@param out string absolute
---@return Facts
function facts.read_folder(out)
  local found, file = facts.make_empty(), out .. "/cluster.lua"
  local record = host.read(out .. "/" .. facts.RECORD, FILE_MAX) or ""
  host.format(tonumber(record:match("\nformat (%d+)")), project.show(out .. "/" .. facts.RECORD))
  for word in record:gsub("\nformat %d+", ""):gmatch("\n([%w-]+)") do
    found.record[word] = true
  end
  found.out, found.cluster = out, facts.read_sheet(file, "cluster", found.record)
  if host.stat(file) and not found.cluster then
    local why = select(2, host.cluster(file))
    host.refuse(why or project.show(file) .. ": expected return cluster { … }, so that init can add its entries")
  end
  return found
end

---Whether the file exists, and differs from what init wrote.
---@param found Facts
---@param path string
---@return boolean
function facts.is_edited(found, path)
  local text = host.read(path)
  return text ~= nil and not found.record[sheets.fingerprint(text)]
end

---Reads the sheet of the source. Entries of init count as stated if a person's entries or edits depend on them.
---@param found Facts
---@return Sheet?
function facts.read_protocol(found)
  local sheet = facts.read_sheet(found.source, "protocol", found.record)
  local stated, own = sheets.index(sheet, false), sheets.index(sheet, true)
  local made = own.schema and own.schema.value:match('"(messages%.%a+)"')
  local depends = stated.message or stated.layers or stated.prefix or stated.method or stated.decode
  -- A schema that is inferred anew lacks the fields that only runs with faults show, such as a view other than 0.
  depends = depends or (stated.says and made == "messages.proto")
  if depends or (made and facts.is_edited(found, project.folder_of(found.source) .. "/" .. made)) then
    for _, entry in pairs { own.schema, own.frame, own.link, own.compressed } do
      entry.block.is_own = false
    end
  end
  return sheet
end

local function evaluate_protocol(sheet)
  local text = sheets.merge(sheet, EMPTY, "protocol"):gsub("^\239\187\191", "")
  local maker = "local host; local function protocol() return function(entries) return entries end end "
  local is_known, values = pcall(host.compile, maker .. text)
  if is_known and type(values) == "table" then return values end
  return nil, is_known and "it returns no table" or tostring(values):match("[^:]*$"):gsub("^ ", "")
end

---Adds the facts of the files that the cluster builds on, and those of its protocol file.
---@param found Facts from read_folder
---@param base string? the user's own cluster file; absolute
function facts.complete(found, base)
  base = add_settings(found, found.out .. "/cluster.lua", found.cluster) or base
  local is_named_here = found.settings.protocol ~= nil
  for _ = 1, LAYERS_MAX do
    base = base and add_settings(found, base, facts.read_sheet(base, "cluster", {}))
  end
  found.target = found.out .. "/protocol.lua"
  found.source = found.target
  local name = facts.evaluate(found.settings.protocol)
  if type(name) == "string" and (name:find("/") or name:find("%.lua$")) then
    local path = resolve(found.settings.protocol, name)
    if is_named_here then found.target = path end
    if is_named_here or (host.stat(path) and not facts.is_edited(found, found.target)) then found.source = path end
    if found.source ~= path and host.stat(path) then
      found.note = ("%s is no longer read, since you have edited its copy"):format(project.show(path))
    end
  elseif type(name) == "string" and (name ~= "tcp" or is_named_here) then
    found.whole = name
  elseif not name and found.settings.protocol then
    found.note = ("%s computes its `protocol`, so init starts without that description. "):format(
      project.show(found.settings.protocol.file)
    ) .. "To keep your entries, write its name or path as a plain string"
  end
  if found.whole or not (host.read(found.source) or ""):find("%S") then return end
  local sheet = facts.read_protocol(found)
  local values, why = nil, "its table is not written out"
  if sheet then
    values, why = evaluate_protocol(sheet)
  end
  if values and values.extends then
    found.whole = found.source
  elseif values then
    found.protocol, found.values, found.entries = sheet, values, sheets.index(sheet, false)
  else
    found.whole = found.source
    found.note = ("%s is tested, but init cannot add to it: %s"):format(project.show(found.source), why)
  end
end

---A person's rows of `says` that give a message a meaning, by their keys.
---@param found Facts
---@return table<string|integer, table>
function facts.list_rows(found)
  local rows = {}
  for key, row in pairs(type(found.values.says) == "table" and found.values.says or {}) do
    rows[key] = type(row) == "table" and row or nil
  end
  return rows
end

---Whether a person has said which messages are proposals and which are votes.
---@param found Facts
---@return boolean
function facts.has_roles(found)
  local kinds = {}
  for _, row in pairs(facts.list_rows(found)) do
    kinds[row.made or ""] = true
  end
  return kinds.propose == true and (kinds.vote or found.values.judged) ~= nil
end

---Whether a person has said how any message is signed.
---@param found Facts
---@return boolean
function facts.has_signing(found)
  local rows = facts.list_rows(found)
  return (found.values.sign or lists.find(lists.keys(rows), function(key) return rows[key].sign end)) ~= nil
end

---The expression that reads a stated path or calls a stated function. The second kind must not be written to a file.
---@param term any
---@param envelope? string the name of the outer layer in paths
---@return string?
function facts.express(term, envelope)
  if type(term) == "function" then
    table.insert(facts.functions, term)
    return ('host.use("facts").functions[%d](m, c)'):format(#facts.functions)
  end
  if type(term) ~= "string" or term:find("^of ") then return nil end
  if term == "path" then return "c.path" end
  local expression = "m"
  for root, name in pairs { ["c.frame"] = "frame", ["c.envelope"] = envelope } do
    if term:sub(1, #name + 1) == name .. "." then
      expression, term = root, term:sub(#name + 2)
    end
  end
  for bracket, name in term:gmatch("(%[?)([^.%[%]]+)") do
    expression = code.member(expression, bracket ~= "" and tonumber(name) or name)
  end
  return expression
end

---The file and line of the first of these keys that a person has stated. "says.NAME" is the key of a row.
---@param found Facts
---@param keys string[]
---@return string? place
---@return string? key
function facts.locate(found, keys)
  for _, key in ipairs(keys) do
    local outer, row = key:match("^([^.]*)%.?(.*)")
    local entry = found.entries[outer] or found.settings[outer]
    if entry then
      local inner = sheets.index(sheets.parse(entry.value, nil, {}), false)[row]
      local line = entry.line + (row ~= "" and inner and inner.line - 1 or 0)
      return ("%s:%d"):format(project.show(entry.file or found.source), line), key
    end
  end
  return nil
end

---@class Contradiction the error that ends init when the runs contradict a fact
---@field place string
---@field key string
---@field reason string
---@field model Model? the fact may be right and the program wrong, so this model is written for the gate to show that
---@field samples string[] bytes or lines of the program

---@class Obstacle the error that ends init when it cannot go on without the maintainer
---@field question string
---@field evidence string
---@field answer string what to write or change
---@field model Model what was learned; it is written

---Raises a Contradiction if a person has stated one of the keys. Otherwise it returns.
---@param found Facts
---@param keys string[]
---@param text string what the runs show
---@param samples? string[]
function facts.contradict(found, keys, text, samples)
  local place, key = facts.locate(found, keys)
  if not place then return end
  error { place = place, key = key, reason = text, samples = samples or {} }
end

---Replaces the places in drafts that a message names by those of the same lines in a person's files.
---@param found Facts
---@param text string
---@return string
function facts.relocate(found, text)
  local drafts = host.directory:gsub("%p", "%%%0") .. "/draft%-%d+/"
  local originals = { ["protocol.lua"] = found.source, ["stated.lua"] = found.out and found.out .. "/cluster.lua" }
  text = text:gsub("(" .. drafts .. ")(%a+%.lua):(%d+)", function(folder, name, line)
    local wanted = code.list_lines(host.read(folder .. name) or "")[tonumber(line)]
    for i, other in ipairs(code.list_lines(originals[name] and host.read(originals[name]) or "")) do
      if other == wanted then return ("%s:%d"):format(project.show(originals[name]), i) end
    end
    return originals[name] and project.show(originals[name])
  end)
  return (text:gsub(drafts, ""))
end

local draft_count = 0

---The path of a new folder for drafts.
---@return string
function facts.name_draft()
  draft_count = draft_count + 1
  return host.directory .. "/draft-" .. draft_count
end

---Writes a protocol file with the facts and with what init has learned.
---@param found Facts
---@param folder string from name_draft
---@param text string|string[] the file as init would write it alone, or its entries
---@param kept? table<string, true> the only facts that apply
---@return string path
function facts.draft(found, folder, text, kept)
  if type(text) == "table" then
    text = EMPTY:sub(1, -3) .. table.concat(lists.map(text, function(entry) return "  " .. entry .. ",\n" end)) .. "}\n"
  end
  local omitted = lists.filter(lists.keys(found.entries), function(key) return kept and key ~= "" and not kept[key] end)
  local merged = sheets.merge(found.protocol, text, "protocol", omitted)
  -- One process cannot load two files with the same name.
  merged = merged:gsub("(return%s+protocol[%s(]*[\"'])[^\"']*", "%1" .. folder:match("[^/]*$"))
  return host.create(folder, "protocol.lua", merged)
end

---The folder from which the stated files of a schema are found.
---@param found Facts
---@return string?
function facts.find_schemas(found)
  local stated = facts.evaluate(found.settings.schemas)
  if type(stated) == "string" then return resolve(found.settings.schemas, stated) end
  local entry = found.settings.protocol
  local name = entry and facts.evaluate(entry)
  if type(name) == "string" and (found.whole or found.entries.schema) then
    return project.folder_of(resolve(entry, name))
  end
  return found.entries.schema and project.folder_of(found.source)
end

return facts
