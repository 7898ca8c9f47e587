-- What the fields of messages say about their sender, beyond what the description names. A program may write a
-- replica's name into several fields, or sign what the description leaves unsigned. Both show when the votes of
-- different replicas are compared.
local lists = require "lists"

local names = {}

local SAMPLES = 2 -- of each type and replica, for different values
local KEY_BYTES, KEY_DIGITS = 32, 43 -- the least size of a key or signature: as bytes, and as text

local NAME_WORDS = {
  "sender",
  "signer",
  "from",
  "author",
  "propos",
  "leader",
  "primary",
  "creator",
  "origin",
  "source",
  "node",
  "replica",
  "peer",
  "validator",
  "voter",
  "^id$",
  "^src$",
}
local SIGNATURE_WORDS = { "sig$", "sign$", "signature", "mac$", "^seal$" }
-- others' words
local QUOTE_WORDS = { "%[", "qc%.", "cert.*%.", "justif.*%.", "proof.*%.", "parent.*%.", "prev.*%.", "request.*%." }

local samples = {} -- by type and replica: lists of { value = …, fields = … }
local has_field = {} -- by type and key

local function has_word(text, words)
  return lists.any(words, function(word) return text:lower():find(word) end)
end

local function get_leaf(path) return path:match("[^.]*$") end

---Whether the field is called as if it named a replica.
---@param path string
---@return boolean
function names.is_name(path)
  return has_word(get_leaf(path), NAME_WORDS) and not has_word(get_leaf(path), { "proposal" })
end

---Whether the field is called as if it held a signature.
---@param path string
---@return boolean
function names.is_signature(path) return has_word(get_leaf(path), SIGNATURE_WORDS) or has_word(path, { "seal$" }) end

-- The numbers, texts and bytes of the message, by their paths.
local function read_fields(m)
  local fields = {}
  for _, part in ipairs(m:paths()) do
    -- protobuf leaves 0 out
    fields[part.path] = part.value or part.bytes or part.absent and part.type == "number" and 0 or nil
  end
  return fields
end

names.read_fields = read_fields

---What becomes of the contents that tell one proposal from another, such as its digest and parts of its block. Small
---numbers are left out, because other fields have them by chance.
---@param genuine Message
---@param other Message
---@return table<string|number, string|number> contents of `other`, by those of `genuine`
function names.map_contents(genuine, other)
  local renamed, after = {}, read_fields(other)
  for path, value in pairs(read_fields(genuine)) do
    local is_telling = type(value) ~= "number" or value > 0xffff
    if is_telling and after[path] ~= value and not names.is_signature(path) then renamed[value] = after[path] end
  end
  return renamed
end

---A text that differs for messages with different fields or sizes.
---@param m Message
---@return string
function names.fingerprint(m) return names.hash_fields(m) .. m.size end

---A text that differs for messages with different fields, and is the same for their copies on other links.
---@param m Message
---@return string
function names.hash_fields(m)
  local parts = { m.type, m:text() }
  for _, part in ipairs(m:paths()) do
    parts[#parts + 1] = part.value or part.bytes or part.size
  end
  return sha256(table.concat(parts, "\0"))
end

---Whether a field of such messages holds their view or sequence number.
---@param m Message
---@param key "view"|"sequence"
---@return boolean
function names.has_field(m, key)
  local index = m.type .. " " .. key
  if has_field[index] == nil and m:has(key) then
    has_field[index] = select(
      2,
      pcall(function()
        local changed = m:copy():with { [key] = m[key] + 1 }
        return changed[key] ~= m[key]
      end)
    ) == true
  end
  return has_field[index] or false
end

---Keeps the fields of a replica's own vote, if there are too few samples of it.
---@param m Message
function names.note(m)
  local by_node = samples[m.type] or {}
  local list = by_node[m.from] or {}
  samples[m.type], by_node[m.from] = by_node, list
  if #list < SAMPLES and m:has("value") and (#list == 0 or list[1].value ~= m.value) then
    list[#list + 1] = { value = m.value, fields = read_fields(m) }
  end
end

-- Compares a field across the samples of one type. Returns each replica's value if that is constant and its own, and
-- whether all samples differ.
local function compare_field(by_node, path)
  local of, seen, is_name, is_unique, count = {}, {}, true, true, 0
  for node, list in pairs(by_node) do
    local first, second = list[1] and list[1].fields[path], list[2] and list[2].fields[path]
    if first and second then
      is_name, is_unique = is_name and first == second and not seen[first], is_unique and first ~= second
      is_unique = is_unique and not seen[first] and not seen[second]
      of[node], seen[first], seen[second], count = first, true, true, count + 1
    end
  end
  return count > 1 and is_name and of or nil, count > 1 and is_unique
end

local function is_key_sized(value)
  return type(value) == "string" and #value >= (utf8.len(value) and KEY_DIGITS or KEY_BYTES)
end

-- The fields that name the voter, as a list of { path = …, of = its value by replica }; and those that look like
-- signatures, as a set.
local function classify_fields()
  local columns, signatures = {}, {}
  for _, by_node in pairs(samples) do
    local _, list = next(by_node)
    for path, value in pairs(list[1] and list[1].fields or {}) do
      local of, is_unique = compare_field(by_node, path)
      if not has_word(path, QUOTE_WORDS) then
        columns[#columns + 1] = of and { path = path, of = of } or nil
        signatures[path] = signatures[path]
          or is_unique and (is_key_sized(value) or has_word(get_leaf(path), SIGNATURE_WORDS))
      end
    end
  end
  return columns, signatures
end

---A field that looks like a signature and is as it was, though the message was changed and its description has no
---signature.
---@param changed Message
---@param genuine Message
---@return string? path
function names.find_stale_signature(changed, genuine)
  if genuine:spoil() or names.fingerprint(changed) == names.fingerprint(genuine) then return nil end
  local new, old = read_fields(changed), read_fields(genuine)
  for path, is_signature in pairs(select(2, classify_fields())) do
    if is_signature and old[path] and old[path] == new[path] then return path end
  end
end

-- A name for a replica without samples, such as a non-member, where names are numbers.
local function extend_column(column, node)
  local other, value = next(column.of)
  return column.of[node] or math.type(value) == "integer" and value - other + node or nil
end

-- The new value of a field that names `old`; nil if it does not. A small number counts only in a field that is called
-- like a name.
local function translate(path, value, columns, old, new)
  local may_name = type(value) == "string" and #value > 1 or has_word(get_leaf(path), NAME_WORDS)
  for _, column in ipairs(columns) do
    local is_same_field = column.path and get_leaf(column.path) == get_leaf(path)
    local known = extend_column(column, old)
    if known == value and (may_name or is_same_field) or not known and is_same_field then
      local name = extend_column(column, new)
      if name then return name end
    end
  end
end

-- A copy with one field set, not signed again; the message itself if the field cannot be set.
local function set_field(m, path, value, traitor)
  local copy = m:copy()
  local is_set = pcall(function()
    local in_envelope = path:match("^envelope%.(.*)")
    local holder, key = in_envelope and copy.envelope or copy.fields, nil
    for step in (in_envelope or path):gmatch("[^.%[%]]+") do
      holder, key = key and holder[key] or holder, tonumber(step) or step
    end
    holder[key] = value
  end)
  return is_set and copy or m:alter(path, { value = value, by = traitor }) or m -- it also reaches fields inside bytes
end

---The message under another name, in all fields that hold its author's.
---@param m Message
---@param old integer its author
---@param new integer
---@param traitor integer the sender. Under another name than its own, its key stays where the message has that, and so
---  does
---its name in an envelope: turncoat never poses as the other end of a link
---@return Message? m signed, if the new name is the traitor's
---@return string? why
function names.rename(m, old, new, traitor)
  local renamed, why
  if new == traitor then
    renamed = m:sign(traitor)
  else
    renamed, why = m:with { signer = new }
  end
  if not renamed or old == new then return renamed, why end
  local before, after, columns = read_fields(m), read_fields(renamed), classify_fields()
  for path, value in pairs(before) do
    if after[path] and after[path] ~= value then
      table.insert(columns, 1, { of = { [old] = value, [new] = after[path] } })
    end
  end
  local is_in_block = false
  for path, value in pairs(before) do
    local is_of_sender = is_key_sized(value) or path:find("^envelope%.")
    local is_open = after[path] == value and not has_word(path, QUOTE_WORDS) and (new == traitor or not is_of_sender)
    local name = is_open and translate(path, value, columns, old, new)
    if name then
      renamed, is_in_block = set_field(renamed, path, name, traitor), is_in_block or has_word(path, { "block" })
    end
  end
  if new ~= traitor then return renamed end
  -- A digest in a field does not follow the block by itself. Only `second` knows how to compute it.
  if is_in_block and m.kind == "propose" and renamed.value == m.value then renamed = renamed:perturb() or renamed end
  return renamed:sign(traitor)
end

local function is_members_name(column, value)
  for _, name in pairs(column.of) do
    if name == value then return true end
  end
  return math.type(value) == "integer"
end

-- Adds the fields in which each entry of the genuine message has its signer's number, as when too few votes were seen
-- to compare. Only a list that was changed in `m` holds the entries: another one may count 1, 2, 3 by chance.
local function add_entry_columns(columns, m, genuine, signers)
  local by_path, is_changed, fields = {}, {}, read_fields(genuine)
  for path, value in pairs(read_fields(m)) do
    if fields[path] ~= value then is_changed[path:match("^[^%[]*")] = true end
  end
  for path, value in pairs(fields) do
    local list, place, inner = path:match("^([^%[]*)%[(%d+)%]%.([^%[]*)$")
    local signer = is_changed[list] and math.type(value) == "integer" and signers[tonumber(place)]
    if signer and (value == signer or value == signer + 1) then -- replicas are numbered from 0 or from 1
      local column = by_path[list .. inner] or { path = inner, of = {}, offset = value - signer, count = 0 }
      by_path[list .. inner], column.of[signer] = column, value
      column.count = column.count + (value - signer == column.offset and 1 or 0)
    end
  end
  for _, column in pairs(by_path) do
    if column.count == #signers and #signers > 1 then columns[#columns + 1] = column end
  end
end

---Completes m:with_signers, which gives a copied entry its new name in only one field.
---@param m Message
---@param genuine Message the one that it is made from
---@param signers integer[] of the genuine entries, in their order
---@param node integer the name of that entry
---@param traitor integer the sender
---@return Message? m not signed again; nil if no field had to be changed
function names.rename_entry(m, genuine, signers, node, traitor)
  local entries, renamed = {}, nil -- by the path of an element of a list: its fields that name a replica
  local columns = classify_fields()
  add_entry_columns(columns, m, genuine, signers)
  for path, value in pairs(read_fields(m)) do
    local place, inner = path:match("^(.*%])%.(.*)$")
    for _, column in ipairs(place and columns or {}) do
      if get_leaf(column.path) == get_leaf(inner) and not is_key_sized(value) then
        local entry, name = entries[place] or { fields = {} }, extend_column(column, node)
        entries[place], entry.fields[path] = entry, { value = value, name = name }
        if value == name or not name and not is_members_name(column, value) then entry.name = value end
      end
    end
  end
  for _, entry in pairs(entries) do
    for path, field in pairs(entry.name and entry.fields or {}) do
      local name = field.name or type(field.value) == type(entry.name) and entry.name
      if name and name ~= field.value then renamed = set_field(renamed or m, path, name, traitor) end
    end
  end
  return renamed
end

return names
