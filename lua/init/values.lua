-- Finds how the value that votes name follows from a proposal, and from that the candidates for a second proposal.
local code, fields, formulas = host.use "code", host.use "fields", host.use "formulas"
local facts, lists, names = host.use "facts", require "lists", host.use "names"
local values = {}

local SAMPLES, JOINS_MAX, CHANGES_MAX = 20, 150000, 4
local HASHES = { -- by the bytes of a digest; others are taken for the beginning of SHA-256
  [16] = { "md5", "sha256" },
  [20] = { "sha1", "ripemd160", "sha256" },
  [28] = { "sha224" },
  [48] = { "sha384" },
  [32] = { "sha256", "keccak-256", "sha3-256", "blake2b-256", "blake2s256", "sha512-256", "sha512", "twice" },
  [64] = { "sha512", "blake2b512", "sha3-512" },
}

---@class Digest
---@field source string the expression of the bytes that are hashed
---@field hashing string a format that hashes an expression
---@field expression string the digest's bytes
---@field written string the digest as messages have it

local function compute_hash(name, bytes)
  return name == "twice" and hash("sha256", hash("sha256", bytes)) or hash(name, bytes)
end

local function describe_digest(source, name, example)
  local bytes, form = fields.decode_text(example)
  local hashing = ({ sha256 = "sha256(%s)", twice = "sha256(sha256(%s))" })[name]
    or ("hash(%s, %%s)"):format(code.quote(name))
  if #compute_hash(name, "") > #bytes then hashing = hashing .. (":sub(1, %d)"):format(#bytes) end
  local expression = hashing:format(source)
  local written = form == "bytes" and expression or ("%s(%s)"):format(form, expression)
  if form == "hex" then
    written = (example:find("^0x") and '"0x" .. ' or "") .. written .. (example:find("[A-F]") and ":upper()" or "")
  end
  return { source = source, hashing = hashing, expression = expression, written = written }
end

---The formula that gives each sample's digest from its message.
---@param model Model
---@param samples { message: Message, digest: any }[]
---@param target string? the field that holds the digest
---@param joins_max? integer how many joins of fields are tried
---@return Digest?
function values.find_digest(model, samples, target, joins_max)
  samples = lists.sample(lists.filter(samples, function(sample) return type(sample.digest) == "string" end), SAMPLES)
  local example, found = samples[#samples], nil
  local wanted = example and fields.decode_text(example.digest)
  if not wanted or #wanted < 4 or #wanted > 64 then return nil end
  local hashes = lists.filter(
    HASHES[#wanted] or { "sha256" },
    function(name) return host.evaluate(compute_hash, name, "") end
  )
  local function try(bytes, describe, count)
    for i = 1, math.min(count, #hashes) do
      local digest = compute_hash(hashes[i], bytes):sub(1, #wanted) == wanted
        and describe_digest(describe().expression, hashes[i], example.digest)
      found = digest
          and lists.all(
            samples,
            function(sample)
              return code.evaluate(digest.expression, sample.message) == fields.decode_text(sample.digest)
            end
          )
          and digest
        or nil
      if found then return true end
    end
  end
  for _, formula in ipairs(formulas.list_simple(model, example.message, target)) do
    if try(formula.bytes, function() return formula end, #hashes) then return found end
  end
  local left = joins_max or JOINS_MAX
  formulas.visit_joins(example.message, target, nil, function(bytes, describe)
    left = left - 1 - #bytes // 1024
    return left < 0 or try(bytes, describe, 2)
  end)
  return found
end

---The same for a field of the messages.
---@param model Model
---@param list Message[]
---@param field string
---@param joins_max? integer
---@return Digest?
function values.find_field_digest(model, list, field, joins_max)
  local samples = lists.map(list, function(message) return { message = message, digest = message.values[field] } end)
  return values.find_digest(model, samples, field, joins_max)
end

local function is_slot_field(model, field)
  local row = model.proposal
  return field == row.view or field == row.sequence or field == row.signer or field == model.typing.field
end

---Whether a part of the proposal is its own block, as opposed to a certificate for an earlier one.
---@param model Model
---@param part string
---@return boolean
function values.is_block(model, part)
  local row, hashed = model.proposal, model.digest and model.digest.source:match("^encode%(([^,)]+)")
  local own = lists.join { { row.value }, { row.sequence }, { hashed } }
  return part == "m" or lists.find(own, function(field) return code.is_within(field, part) end) ~= nil
end

-- Whether the field is the proposal's parent, or a part of the certificate for it.
local function is_history(model, field)
  return lists.find(model.ancestors, function(ancestor)
    local root = model.slots[#model.slots].proposal.parents[ancestor]:gsub("%.value$", "")
    return code.is_within(field, values.is_block(model, root) and ancestor or root)
  end)
end

-- The outermost parts of a proposal that differ from slot to slot, apart from its place and its signature.
local function list_contents(model)
  local row, example, contents = model.proposal, model.slots[#model.slots].proposal, {}
  for _, field in ipairs(fields.list_common(row.calm, 1)) do
    local holds_slot = lists.find(
      example.fields,
      function(inner)
        return code.is_within(inner, field)
          and (is_slot_field(model, inner) or inner == row.signature or is_history(model, inner))
      end
    )
    local is_inner = lists.find(contents, function(outer) return code.is_within(field, outer) end)
    local varies = example.kinds[field] == "list" and #example.parts[field] > 0
      or #lists.distinct(row.calm, fields.reader(field)) > 1
    if
      code.is_within(field, "m")
      and varies
      and not holds_slot
      and not is_inner
      and not names.suggests(code.leaf(field), "parent")
    then
      contents[#contents + 1] = field
    end
  end
  return contents
end

-- A request has the value of the proposal that is made for it alone.
local function find_request_value(model, row)
  local is_value = lists.set(lists.map(model.slots, function(slot) return (fields.decode_text(slot.value)) end))
  local asked = lists.filter(row.all, function(message) return message.run.name == "calm" and not message.from end)
  local is_voted = lists.set(lists.map(model.slots, "value"))
  for _, field in ipairs(fields.list_common(asked, 1)) do
    if lists.share(asked, function(message) return is_voted[message.values[field] or false] end) > 0.7 then
      return field
    end
  end
  for _, formula in ipairs(#asked > 0 and model.digest and formulas.list_simple(model, asked[#asked // 2 + 1]) or {}) do
    local expression = model.digest.hashing:format(formula.expression)
    local function is_proposed(message) return is_value[code.evaluate(expression, message) or false] end
    if is_proposed(asked[#asked // 2 + 1]) and lists.share(asked, is_proposed) > 0.7 then return expression end
  end
end

---Sets `digest` of the model, and the values of proposals and requests that follow from it.
---@param model Model
function values.find(model)
  local row, example = model.proposal, model.slots[#model.slots]
  row.stated_value = row.stated and type(row.stated.value) == "function" and facts.express(row.stated.value) or nil
  if example.value == nil then -- votes name only the slot
    row.value = lists.best(list_contents(model), function(field)
      local text = example.proposal.values[field]
      return type(text) == "string"
        and not names.suggests(code.leaf(field), "signature")
        and names.weigh(code.leaf(field), { value = 1000, time = -1000 }) + #text
    end)
    row.computed_value = not row.value and "sha256(encode(m))" or nil
    model.digest = row.value and values.find_field_digest(model, row.calm, row.value)
    return
  end
  model.digest = values.find_digest(
    model,
    lists.map(model.slots, function(slot) return { message = slot.proposal, digest = slot.value } end),
    row.value
  )
  if type(example.value) ~= "string" then return end
  row.computed_value = not row.value and model.digest and model.digest.expression or nil
  for _, other in ipairs(model.rows) do
    if other.kind == "request" then other.value = find_request_value(model, other) end
  end
end

-- The paths of the contents, if the second proposal repeats the first in another view and yet has another value; else
-- nil.
local function list_repeated(row, first, second)
  local function differs(field) return first.values[field] ~= second.values[field] end
  if not differs(row.view) or not differs(row.value) then return nil end
  local contents = lists.filter(fields.list_common(row.calm, 1), function(field)
    local is_view = first.values[field] == first.values[row.view] and second.values[field] == second.values[row.view]
    return code.path(field, "m")
      and not first.parts[field]
      and not is_view
      and field ~= row.value
      and field ~= row.signer
      and field ~= row.signature
      and field ~= row.sequence
  end)
  local has_block = lists.find(contents, function(field) return #tostring(first.values[field]) >= 16 end)
  if not has_block or lists.find(contents, function(field) return differs(field) or field:find("%[") end) then
    return nil
  end
  return lists.map(contents, function(field) return code.path(field, "m") end)
end

---Sets `content` of the model, an expression, if votes name a proposal by a digest that also covers its view.
---@param model Model
function values.find_content(model)
  local row = model.proposal
  if not (row.view and row.value and row.sequence) or (model.decided or {}).has_value then return end
  if model.has_block_views then return end -- a chain never proposes a block again
  for _, same in
    ipairs(
      lists.group(row.own, function(message) return message.run.name .. tostring(message.values[row.sequence]) end)
    )
  do
    local paths = list_repeated(row, same[1], same[#same])
    if paths then model.content = ('sha256(joined(m, "|", %s))'):format(code.list(paths)) end
  end
end

-- ---- second proposals ----

local function write_change(message, field)
  if message.kinds[field] == "number" then return ("%s = %s + 1"):format(field, field) end
  local text = message.values[field]
  local _, form = fields.decode_text(text)
  if form == "base64" then return ('%s = base64(from_base64(%s) .. " ")'):format(field, field) end
  if form == "hex" or tonumber(text) then
    return ('%s = %s:sub(1, -2) .. (%s:sub(-1) == "1" and "2" or "1")'):format(field, field, field)
  end
  if (#text == 20 or #text == 32) and not utf8.len(text) then -- an address or a hash keeps its length
    return ("%s = %s:sub(1, -2) .. string.char(%s:byte(-1) ~ 1)"):format(field, field, field)
  end
  return ("%s = %s .. %s"):format(field, field, text:find("^[{[]") and '" "' or '"x"')
end

-- The statements that compute the digests in a changed proposal again, the inner ones first, and the fields that they
-- set.
local function write_renewal(model)
  local row, example, lines, is_derived = model.proposal, model.slots[#model.slots].proposal, {}, {}
  for _, field in ipairs(lists.rank(lists.map(row.keys, "field"), code.depth)) do
    local size = example.kinds[field] == "string"
      and code.is_within(field, "m")
      and #fields.decode_text(example.values[field])
    local is_other = HASHES[size]
      and field ~= row.value
      and names.weigh(code.leaf(field), { parent = 1, signature = 1 }) == 0
    local digest = is_other
      and example.values[field] ~= example.values[row.value or ""]
      and values.find_field_digest(model, row.calm, field, 5000)
    if digest then
      lines[#lines + 1], is_derived[field] = field .. " = " .. digest.written, true
    end
  end
  for _, field in ipairs(row.value and model.digest and example.fields or {}) do
    if field == row.value or example.values[field] == example.values[row.value] then
      local written = example.kinds[field] == "octets" and "{ " .. model.digest.expression .. ":byte(1, -1) }"
        or model.digest.written
      lines[#lines + 1], is_derived[field] = field .. " = " .. written, true
    end
  end
  return lines, is_derived
end

-- Whether the statements give a copy of the proposal another value.
local function changes_value(model, lines)
  local row, example = model.proposal, model.slots[#model.slots].proposal
  local value = row.stated_value
    or row.computed_value
    or (example.parts[row.value] and "encode(%s)" or "%s"):format(row.value)
  if model.digest then value = model.digest.expression end
  local copy = ("m = decode(%sencode(m)) "):format(model.schema and code.quote(host.type_of(example.m)) .. ", " or "")
  local changed = code.run(copy .. table.concat(lines, " ") .. " return " .. value, example)
  return changed ~= nil and changed ~= code.evaluate(value, example)
end

---The bodies of the function `second` that are worth a test, the most likely first.
---@param model Model
---@return string[][] lines of each
function values.list_seconds(model)
  local row, example = model.proposal, model.slots[#model.slots].proposal
  if not (row.value or row.computed_value or row.stated_value) then return {} end
  local renewal, is_derived = write_renewal(model)
  local leaves = lists.rank(fields.list_common(row.calm, 1), function(field)
    local kind, count = example.kinds[field], #lists.distinct(row.calm, fields.reader(field))
    if
      (kind ~= "string" and kind ~= "number")
      or is_derived[field]
      or is_slot_field(model, field)
      or not code.path(field, "m")
    then
      return nil
    end
    if is_history(model, field) then return nil end
    local weights =
      { payload = 2, time = 0.5, client = -4, signature = -6, parent = -4, type = -3, sequence = -2, view = -3 }
    return names.weigh(code.leaf(field), weights) + (kind == "string" and 1 or 0) + (count > 2 and 1 or 0)
  end)
  local changes = lists.first(
    lists.map(leaves, function(field)
      local lines = lists.join { { write_change(example, field) }, renewal }
      return changes_value(model, lines) and lines or nil
    end),
    CHANGES_MAX
  )
  local borrowed = lists.map(
    list_contents(model),
    function(field) return not is_derived[field] and ("%s = other%s"):format(field, field:sub(2)) or nil end
  )
  local find_other =
    { "local other = c:earlier()", 'if not other then return nil, "there was no earlier proposal" end' }
  -- A digest whose formula is not known fits only the content that it came with.
  local is_opaque = not model.digest and row.value and example.kinds[row.value] ~= "object" and #borrowed > 1
  if #borrowed > 0 then
    table.insert(changes, is_opaque and 1 or math.min(#changes + 1, 3), lists.join { find_other, borrowed, renewal })
  elseif is_derived[row.value] and example.kinds[row.value] == "string" then -- the digest is all that can differ
    table.insert(changes, { write_change(example, row.value) })
  end
  return changes
end

---The body of `vote_for` for a row whose votes repeat more of the proposal than a digest; else nil.
---@param model Model
---@param row Row
---@return string?
function values.write_vote_for(model, row)
  local copied = {}
  for _, link in
    ipairs(lists.rank(row.step.links, function(link) return link.source.leaf == link.key.leaf and 1 or 0 end))
  do
    local field = link.key.field
    local is_inner = lists.find(copied, function(other) return code.is_within(field, other.key.field) end)
    local is_place = field == row.sequence or field == row.view or is_slot_field(model, link.source.field)
    if not is_inner and not is_place and code.path(field, "m") and code.path(link.source.field, "m") then
      copied[#copied + 1] = link
    end
  end
  if not row.value or not row.step.value.source or (#copied <= 1 and row.step.value.key.kind ~= "object") then
    return nil
  end
  return table.concat(
    lists.map(copied, function(link) return ("%s = proposal%s"):format(link.key.field, link.source.field:sub(2)) end),
    "; "
  )
end

return values
