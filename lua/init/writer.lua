-- Writes sections as a protocol or cluster file, and as the summary on the terminal.
local code, lists, project = host.use "code", require "lists", host.use "project"
local writer = {}

local WIDTH, SUMMARY_WIDTH = 118, 42
local SAMPLE_WIDTH, DUMP_LINES = 200, 4
---Seconds, on links for which the user states nothing. This separates the phases of a slot, and limits their rate.
writer.LATENCY = 0.005

local LEGEND = [[
-- You may edit this file. 'turncoat init' keeps and tests each line of yours, and learns the other lines again.
-- Its comments say how certain an entry is: tested by an experiment, seen in the traffic or the logs, or a guess.
-- Fill in what is not known if you can, so that turncoat can test more. 'turncoat help api' explains all entries.
]]

local function write_comment(text)
  local lines = { "--" }
  for word in code.plain(text):gmatch("%S+") do
    if #lines[#lines] + #word >= WIDTH then lines[#lines + 1] = "--" end
    lines[#lines] = lines[#lines] .. " " .. word
  end
  return table.concat(lines, "\n")
end

local function write_section(section)
  local entries, basis = section.entries or {}, section.basis:gsub("^%l", string.upper)
  local comment = (#entries == 0 or not section.label or section.observed)
      and ("%s: %s%s. %s."):format(
        basis,
        section.label and not section.observed and section.label .. ": " or "",
        section.summary,
        section.evidence:gsub("^%l", string.upper)
      )
    or ("%s: %s."):format(basis, section.evidence)
  local body = #entries > 0 and "\n" .. table.concat(entries, ",\n") .. "," or ""
  return ("\n" .. write_comment(comment) .. (section.basis == "not known" and body:gsub("\n", "\n-- ") or body)):gsub(
    "\n",
    "\n  "
  ) .. "\n"
end

local function write_file(opening, sections)
  return LEGEND .. opening .. table.concat(lists.map(sections, write_section)) .. "}\n"
end

---@param sections Section[]
---@return string text of a protocol file
function writer.write_protocol(sections) return write_file('return protocol "learned" {\n', sections) end

---Sets `place` of each section that stands in this text.
---@param sections Section[]
---@param file string
---@param text string
function writer.locate(sections, file, text)
  for _, section in ipairs(sections) do
    local at = text:find(write_section(section):match("%-%-[^\n]*"), 1, true)
    section.place = at and ("%s:%d"):format(file, #code.list_lines(text:sub(1, at))) or file
  end
end

local function round(seconds) return ("%g"):format(tonumber(("%.2g"):format(seconds))) end

---An entry of a cluster file that names a file for each replica.
---@param entry string
---@param paths table<integer, string> by replica; absolute
---@param n integer
---@param folder string of the cluster file
---@return string entry
---@return string summary
function writer.write_paths(entry, paths, n, folder)
  local files, ids = {}, lists.keys(paths)
  for id, path in pairs(paths) do
    files[id] = project.relate(folder, path)
  end
  local listed = code.table(lists.map(ids, function(id) return ("[%d] = %s"):format(id, code.quote(files[id])) end))
  local is_shared = #lists.distinct(ids, function(id) return files[id] end) == 1
  local formula = #ids == n and (is_shared and code.quote(files[0]) or code.by_replica(files, n))
    or "(" .. listed .. ")[id]"
  return ("%s = function(id) return %s end"):format(entry, formula), files[ids[1]] .. (is_shared and "" or ", …")
end

-- The entry for the second keys, where a built-in protocol knows them to lie beside the first ones.
local function write_bls_keys(model, paths, folder)
  local below, found = model.stock and model.stock.key_files or {}, {}
  if not (below.key and below.bls_key) then return nil end
  for id, path in pairs(paths) do
    found[id] = path:sub(-#below.key) == below.key and host.stat(path:sub(1, -#below.key - 1) .. below.bls_key) or nil
  end
  return next(found) and (writer.write_paths("bls_key", found, model.n, folder))
end

local function describe_keys(model, folder)
  local paths, is_secret = model.key_files or {}, true
  for id, key in pairs(model.signing and model.keys or {}) do
    paths[id], is_secret = key.name, is_secret and key.is_secret
  end
  local count = #lists.keys(paths)
  if model.lacks_keys then
    return {
      basis = "not known",
      summary = "the signing keys",
      entries = { 'key = function(id) return "../keys/" .. id end' },
      evidence = "No files of the project verify the signatures. With the keys, traitors can forge messages",
    }
  end
  if count == 0 or model.project.cluster[1].key then return nil end
  local entry, summary = writer.write_paths(is_secret and "key" or "public_key", paths, model.n, folder)
  return {
    basis = "seen",
    label = "keys",
    summary = summary,
    entries = { entry, write_bls_keys(model, paths, folder) },
    evidence = ("these keys verify the signatures of %d replicas%s"):format(
      count,
      is_secret and "" or ". To forge messages, set `key` to the private keys"
    ),
  }
end

local function describe_identities(model, folder)
  local stack = model.project.stack
  if not stack then return nil end
  local entry, summary = writer.write_paths("identity", stack.identities, model.n, folder)
  return {
    basis = "tested",
    label = "identities",
    summary = summary,
    entries = { entry },
    evidence = ("these keys open the %s connections of all replicas"):format(stack.title),
  }
end

local function describe_rpc(model)
  local blocks = not model.stock and model.project.blocks
  return blocks
      and blocks.rpc
      and {
        basis = "tested",
        label = "rpc",
        summary = "Ethereum's JSON-RPC",
        entries = { blocks.rpc },
        evidence = "the replicas answered there",
      }
    or nil
end

local function describe_stock(model, folder)
  return model.stock
    and {
      basis = model.stock.evidence and "seen" or "guess",
      label = "protocol",
      summary = model.stock.name:find("/") and project.show(model.stock.name)
        or model.stock.name .. ", which is built in",
      evidence = model.stock.evidence or "no run has confirmed it",
      entries = model.stock.write(folder),
    }
end

local function describe_timers(model)
  if model.project.cluster.has_timer or (model.stock and not model.timeout) then return nil end
  if not model.timeout then
    return {
      basis = "not known",
      summary = "the view timer",
      entries = { "view_timeout = 0.5, view_timeout_max = 8" },
      evidence = "No replica was seen to give up on a leader. turncoat uses these defaults, in seconds, "
        .. "to judge progress",
    }
  end
  local longest = round(model.timeout_max or 8 * model.timeout)
  return {
    basis = model.timeout_max and "seen" or "guess",
    label = "timers",
    summary = ("%s s, at most %s s"):format(round(model.timeout), longest),
    evidence = "replicas waited this long for a silent leader"
      .. (model.timeout_max and ", at first and after backing off" or ", but the maximum was not seen"),
    entries = { "view_timeout = " .. round(model.timeout), "view_timeout_max = " .. longest },
  }
end

local function describe_start(model)
  local seconds = model.start_time
    and not model.project.cluster.has_start_time
    and round(math.max(model.start_time, 0.1))
  return seconds
      and {
        basis = "seen",
        label = "start",
        summary = seconds .. " s",
        entries = { "start_time = " .. seconds },
        evidence = "a replica took this long to restart",
      }
    or nil
end

local function describe_links(model)
  if model.project.cluster.has_links then return nil end
  return {
    basis = model.runs and "seen" or "guess",
    label = "links",
    summary = ("%g ms of latency"):format(1000 * writer.LATENCY),
    entries = { ("links = { latency = %s }"):format(writer.LATENCY) },
    evidence = "init ran your cluster with this latency, and the tests do the same",
  }
end

-- A table has one `load`. If both the base and the section have one, that of the base gets the other's settings.
local function join_loads(base, section)
  local function read_settings(entry) return entry:match("^load = { (.*) }$") end
  local added = lists.map(section.entries, read_settings)[1]
  if not added or not lists.find(base, read_settings) then return base end
  section.entries = lists.filter(section.entries, function(entry) return not read_settings(entry) end)
  return lists.map(
    base,
    function(entry) return read_settings(entry) and "load = " .. code.table { read_settings(entry), added } or entry end
  )
end

---The text of a cluster file, and its sections.
---@param base string[] the entries that say how the cluster is started
---@param model Model?
---@param folder string in which the file will be; absolute
---@return string
---@return Section[]
function writer.write_cluster(base, model, folder)
  local parts = model
      and {
        describe_stock,
        describe_keys,
        describe_identities,
        describe_rpc,
        describe_links,
        describe_timers,
        describe_start,
      }
    or {}
  local sections = lists.map(parts, function(describe) return describe(model, folder) end)
  if model and model.stock then
    base, sections = join_loads(base, sections[1]), lists.join { sections, model.doubts }
  end
  local lines = lists.map(base, function(entry) return "  " .. entry .. ",\n" end)
  return write_file("return cluster {\n" .. table.concat(lines), sections), sections
end

---Prints one line of the summary.
---@param label string
---@param summary string a program's own output begins with "| "
---@param evidence? string
function writer.print_line(label, summary, evidence)
  summary = code.plain(summary)
  if not summary:find("^| ") then summary = host.named(summary) end
  local gap = SUMMARY_WIDTH - utf8.len(summary)
  local space = gap >= 2 and (" "):rep(gap) or "\n" .. (" "):rep(16 + SUMMARY_WIDTH)
  host.print(
    ("  %-13s %s%s"):format(host.named(label), summary, evidence and space .. host.named(code.plain(evidence)) or "")
  )
end

---Prints what a program sent or printed: text as it is, and other bytes in hexadecimal too.
---@param label string
---@param samples string[]
---@param cluster Cluster? the values of its secrets are hidden
function writer.print_samples(label, samples, cluster)
  local secrets = lists.map(
    cluster and cluster.secrets or {},
    function(variable) return variable:match("=(......+)") end
  )
  for _, sample in ipairs(samples) do
    local bytes = sample:sub(1, 16 * SAMPLE_WIDTH)
    for _, secret in ipairs(secrets) do
      bytes = bytes:gsub(secret:gsub("%p", "%%%0"), "…")
    end
    local text = bytes:sub(1, SAMPLE_WIDTH):gsub("[\194-\244][\128-\191]*$", "")
    local lines = { (text:gsub("[\r\n]", { ["\r"] = "\\r", ["\n"] = "\\n" })) }
    local is_binary = not utf8.len(text) or text:find("[\0-\8\14-\31]")
    for i = 1, is_binary and math.min(DUMP_LINES, (#bytes + 15) // 16) or 0 do
      local part = bytes:sub(16 * i - 15, 16 * i)
      lines[i] = ("%-48s %s"):format(hex(part):gsub("..", "%0 "), part:gsub("[^ -~]", "."))
    end
    for _, line in ipairs(lines) do
      writer.print_line(label, "| " .. line)
      label = ""
    end
  end
end

---Prints what was learned, and then what needs the reader's attention.
---@param sections Section[] with their places
function writer.print_summary(sections)
  for _, section in ipairs(lists.filter(sections, "label")) do
    if section.basis == "not known" then
      writer.print_line(section.label, "not known: " .. section.observed)
    else
      writer.print_line(section.label, section.summary, section.basis .. ": " .. section.evidence)
    end
  end
  for _, section in ipairs(sections) do
    if not section.label then
      writer.print_line(section.basis, ("%s (see %s)"):format(section.summary, section.place))
    end
  end
end

return writer
