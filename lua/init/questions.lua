-- The gaps that only the owner of a program can close. Each is a section with a question, samples of the program's
-- bytes or lines, and the candidates that were weighed. Its entries are examples to fill in.
local code, frames, lists, patterns = host.use "code", host.use "frames", require "lists", host.use "patterns"
local recording, stacks = host.use "recording", host.use "stacks"
local families = require "init.families"
local questions = {}

local SHOWN_MAX, TAIL_BYTES = 4, 4096 -- samples; of a side, that are tested for encryption
local ANY_DECISION = 'decided = log("committed (%d+) (%x+)", function(sequence, digest)\n'
  .. "  return { sequence = tonumber(sequence), value = from_hex(digest) }\nend)"

-- Two bytes of ciphertext are equal in one of 256 cases.
local function is_encrypted(side)
  local bytes, counts, equal = side.bytes:sub(-TAIL_BYTES), {}, 0
  for i = 1, #bytes do
    counts[bytes:byte(i)] = (counts[bytes:byte(i)] or 0) + 1
  end
  for _, count in pairs(counts) do
    equal = equal + count * (count - 1)
  end
  return #bytes >= 256 and equal < #bytes * #bytes / 200
end

local function describe_traffic(model)
  local sides = model.runs and lists.filter(model.runs[1].sides, recording.is_between_replicas) or {}
  if #sides == 0 then return "no traffic between the replicas was seen", {} end
  local largest, size, last = lists.best(lists.filter(sides, "is_dialler"), "size") or sides[1], 0, 0
  for _, side in ipairs(sides) do
    size, last = size + side.size, math.max(last, side.pieces[#side.pieces].time)
  end
  local example = model.example or largest.bytes
  return table.concat(
    lists.join {
      { ("%.3g kB a second"):format(size / 1000 / math.max(1, last - sides[1].pieces[1].time)) },
      {
        largest.is_datagram and "in UDP" or largest.is_http and "in HTTP" or model.sealed and model.sealed.title or nil,
      },
      { is_encrypted(largest) and "probably encrypted" or nil },
      { "beginning " .. hex(example:sub(1, 4)):gsub("..", "%0 ") .. "…" },
    },
    ", "
  ),
    { example }
end

local DECODERS = "Remove the dashes before one `schema`, or before `link`. An adapter is a few lines of your own code, "
  .. 'named by adapter = "COMMAND" in cluster.lua. See adapters.md and encodings.md in the manual'
local SCHEMAS = {
  'schema = layout("bincode", "../src/messages.rs")',
  'schema = proto { "../messages.proto" }',
  "schema = adapter {}",
}

---@param model Model whose messages were not decoded
---@return Section
function questions.ask_messages(model)
  local section = {
    basis = "not known",
    label = "messages",
    summary = "how messages are framed and encoded",
    evidence = DECODERS .. ". init finds a usual frame by itself",
    question = "How does a replica turn these bytes into messages?",
    weighed = { "JSON, msgpack, protobuf and RLP, behind a length or a varint, with a delimiter, or without a frame" },
    entries = lists.join { SCHEMAS, { "link = adapter {}" } },
    needs_code = true,
    purpose = "To test traitors too, tell turncoat how to read the messages",
  }
  section.observed, section.samples = describe_traffic(model)
  if model.sealed then
    local is_tls = model.sealed.maker == "tls"
    section.summary, section.question =
      "the messages inside " .. model.sealed.title, "Which files hold the keys of these links?"
    section.weighed = { model.sealed.obstacle or "the links are encrypted" }
    section.evidence = is_tls and "Give each replica's `tls` in cluster.lua"
      or "Give each replica's `identity` in cluster.lua, with `key_password` if it is encrypted"
    section.entries = { not is_tls and stacks.write(model.sealed) or nil }
  elseif model.project.stack or model.project.facts.values.frame then
    section.summary, section.entries = "how messages are encoded", SCHEMAS
    section.evidence, section.weighed = DECODERS:gsub(", or before `link`", ""), { "JSON, msgpack, protobuf and RLP" }
  elseif model.cutting then
    table.insert(section.weighed, frames.write(model.cutting) .. " cuts the bytes, but what is inside is none of these")
  elseif not model.is_silent then
    table.insert(section.entries, 1, "frame = length { bytes = 4 }")
  end
  return section
end

---The entry `decided` for a line.
---@param decided Decided
---@return string
function questions.write_decided(decided)
  local parameters = lists.join { #decided.captures > 0 and decided.captures or { "_" }, { decided.prelude and "c" } }
  local body = (decided.prelude and decided.prelude .. "\n" or "") .. "return " .. code.table(decided.entries)
  return ("decided = log(%s, function(%s)\n  %s\nend)"):format(
    code.quote(decided.pattern),
    table.concat(parameters, ", "),
    body:gsub("\n", "\n  ")
  )
end

---Lines of the replicas that may report a decision.
---@param model Model
---@return string[]
function questions.list_lines(model)
  local lines = lists.distinct(model.lines or {}, "example")
  if #lines == 0 and model.runs then lines = lists.map(lists.sample(model.runs[1].lines, SHOWN_MAX), "text") end
  return lists.first(lines, SHOWN_MAX)
end

---@param model Model without `decided`
---@return Section
function questions.ask_decisions(model)
  local candidates = lists.first(lists.map(lists.group(model.lines or {}, "pattern"), 1), SHOWN_MAX)
  local samples = questions.list_lines(model)
  local entries = #candidates > 0 and lists.map(candidates, questions.write_decided) or { ANY_DECISION }
  local has_rpc = (model.sealed or model.project.stack or {}).maker == "rlpx"
  return {
    basis = "not known",
    label = "decisions",
    summary = "the log line of a decision",
    observed = #samples > 0 and "no line clearly reports one" or "no output was seen",
    evidence = "Remove the dashes before the right entry, or write your own. If the replicas log to files, give `log` "
      .. "in cluster.lua"
      .. (has_rpc and ". If they serve Ethereum's JSON-RPC, give `rpc` there, and take the last entry" or ""),
    entries = lists.join { entries, { has_rpc and "decided = ethereum_blocks {}" or nil } },
    question = "Which line does a replica print when it has decided?",
    samples = samples,
    weighed = lists.map(
      candidates,
      function(line) return patterns.show(line.pattern) .. " has a number that rises on all replicas" end
    ),
    purpose = "To find forks and halts too, tell turncoat the line of a decision",
  }
end

---A message as its first fields with their values.
---@param message Message
---@return string
function questions.show_message(message)
  return table.concat(
    lists.map(message.fields, function(field)
      local value = not message.parts[field] and tostring(message.values[field])
      if not value then return nil end
      if value:find("[^ -~]") then value = hex(value) end
      return field:gsub("^[mc]%.", "") .. "=" .. (#value > 12 and value:sub(1, 10) .. "…" or value)
    end),
    " "
  )
end

---@param model Model with decoded messages, but without a proposal
---@return Section
function questions.ask_roles(model)
  local sent = lists.first(lists.rank(model.rows, function(row) return #row.calm > 0 and #row.calm end), 2 * SHOWN_MAX)
  local examples = lists.map(sent, function(row) return row.calm[#row.calm] end)
  return {
    basis = "not known",
    label = "proposal",
    summary = "which messages are proposals and votes",
    observed = "no type of message behaves like a proposal that gets votes",
    evidence = not model.typing and "Name the field that holds the type of a message, or give a function"
      or 'In `says`, replace `other {}` by propose { sequence = "FIELD", value = "FIELD" } or vote("prepare", { … })',
    entries = { not model.typing and 'type = "kind"' or nil },
    question = model.typing and "Which of these messages is the proposal, and which are votes?"
      or "What tells the types of these messages apart?",
    samples = lists.map(model.typing and examples or lists.sample(model.messages, SHOWN_MAX), questions.show_message),
    weighed = families.list_weighed(model),
    needs_code = true,
    purpose = "To test equivocation and the rules too, tell turncoat what the messages mean",
  }
end

---@param model Model with `fits`, of which none or several fit
---@return Section
function questions.ask_family(model)
  local fitting = families.list_fitting(model)
  local verdicts = lists.map(
    lists.group(model.fits, "lack"),
    function(same) return ("%s would need %s"):format(table.concat(lists.map(same, "title"), ", "), same.key) end
  )
  local lacks_views = #fitting == 1 and fitting[1].entries.enter
  return {
    basis = "not known",
    label = "rules",
    summary = "the family of your protocol",
    observed = lacks_views and "only PBFT without view changes fits"
      or fitting[1] and "several presets fit: " .. table.concat(lists.map(fitting, "title"), ", ")
      or "no preset fits",
    evidence = "Remove the dashes before your preset, and init matches the messages to its roles. "
      .. "If a row of `says` is wrong, correct it. For another family, see rules.md in the manual",
    entries = lists.map(
      fitting[1] and fitting or model.fits,
      function(fit) return "rules = " .. families.write(fit) end
    ),
    question = lacks_views
        and "No replica replaced a silent leader. Is this a bug, or has your protocol no view change?"
      or "To which family does your protocol belong?",
    samples = {},
    weighed = lists.join { verdicts, families.list_weighed(model) },
    needs_code = true,
    purpose = "To find small quorums and missing checks too, name a preset",
  }
end

return questions
