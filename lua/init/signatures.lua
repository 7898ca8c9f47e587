-- Finds the key files, the scheme and the signed bytes, by verifying the signatures that replicas sent.
local code, fields, formulas, lists = host.use "code", host.use "fields", host.use "formulas", require "lists"
local names, project, values = host.use "names", host.use "project", host.use "values"
local conflicts = require "init.conflicts"
local signatures = {}

-- verifications in the search for one row; keys in it; messages that must verify
local TRIES_MAX, KEYS_TRIED, SAMPLES = 40000, 8, 40
local COSTS = { secp256k1 = 4, ["P-384"] = 16 } -- of one verification, where it is slower than the others
local WRAPS = { "%s", "sha256(%s)", "hex(sha256(%s))" } -- programs may sign a digest in place of the bytes
local CHAIN_IDS_TRIED, CHAIN_SEPARATORS = 3, { "", "|", ":", "\n", "\0", " ", "/" }

---@class Signing
---@field scheme { made: string, [integer]: string } as the words of a protocol file make it
---@field wrap string of WRAPS, perhaps with a chain id before the bytes
---@field formula Formula
---@field into string the field
---@field form string of its text
---@field fill string?

-- The schemes whose signatures have this form, the usual ones first.
local function list_schemes(signature)
  local size, schemes = #signature, {}
  if size == 64 then schemes[1] = { made = "ed25519" } end
  if size == 32 then
    return { { made = "hmac" }, { made = "hmac", "text" }, { made = "hmac", "hex" }, { made = "hmac", "base64" } }
  end
  local is_der = signature:byte(1) == 0x30 and signature:byte(2) == size - 2
  local layout = size == 65 and (signature:byte(65) >= 27 and "recoverable-27" or "recoverable")
    or (size == 64 or size == 96) and "raw"
  for _, digest in ipairs { "sha256", "none", "keccak-256", "sha1", "sha512", "sha384", "md5" } do
    for _, curve in ipairs((is_der or layout) and (size > 80 and { "P-384" } or { "P-256", "secp256k1" }) or {}) do
      schemes[#schemes + 1] = { made = "ecdsa", curve, digest, not is_der and layout or nil }
    end
    if size % 64 == 0 and digest ~= "keccak-256" then
      schemes[#schemes + 1] = { made = "rsa", digest }
      schemes[#schemes + 1] = digest ~= "none" and { made = "rsa", digest, "pss" } or nil
      schemes[#schemes + 1] = digest == "sha256" and { made = "rsa", digest, "digest" } or nil
    end
  end
  return schemes
end

-- A number of ECDSA in 32 bytes, and the form that it had.
local function read_number(text)
  local bytes, form = fields.decode_text(text)
  if not text:find("^%d+$") or #text > 78 then return (("\0"):rep(32) .. bytes):sub(-32), form end
  local octets = { ("\0"):rep(32):byte(1, 32) }
  for digit in text:gmatch(".") do
    local carry = tonumber(digit)
    for i = 32, 1, -1 do
      octets[i], carry = (octets[i] * 10 + carry) & 255, (octets[i] * 10 + carry) >> 8
    end
  end
  return string.char(table.unpack(octets)), "decimal"
end

---The field s that goes with a field r; else nil.
---@param field string
---@return string?
function signatures.find_partner(field)
  return field:find("[._][rR]$") and (field:gsub(".$", { r = "s", R = "S" })) or nil
end

local function read_signature(message, field)
  local text = message.values[field]
  if type(text) ~= "string" then return "" end
  local bytes, form = fields.decode_text(text)
  local r, s = bytes:match('^{%s*"[Rr]":%s*(%d+),%s*"[Ss]":%s*(%d+)%s*}$')
  if r then return read_number(r) .. read_number(s), "json" end
  s = message.values[signatures.find_partner(field) or ""]
  if type(s) == "string" then return read_number(text) .. read_number(s), select(2, read_number(text)) end
  return bytes, form
end

local function list_signed(row)
  return lists.filter(
    row.all,
    function(message) return message.from and not message.is_relayed and (row.kind ~= "request") end
  )
end

-- The field that looks most like the message's own signature: no two senders have the same value in it. `usual` is that
-- of votes.
local function find_field(row, usual)
  local sent = lists.sample(list_signed(row), 200)
  return lists.best(fields.list_common(sent, 0.9), function(field)
    local example = lists.find(sent, fields.reader(field)) or sent[1]
    local bytes, form = read_signature(example, field)
    local is_named = field == usual
      or names.suggests(code.leaf(field), "signature")
      or names.suggests(code.leaf(example.parents[field] or ""), "signature")
    -- as of BLS
    local has_size = #list_schemes(bytes) > 0 or (row.kind == "vote" and #bytes >= 48 and not example.parts[field])
    local is_shaped = #bytes >= 32 and has_size and (form ~= "bytes" or not utf8.len(bytes))
    local is_carried = field:find("%[1%]%.")
      or lists.find(row.carries or {}, function(item) return code.is_within(field, "m." .. item.path) end)
    if field == row.value or is_carried or (example.parts[field] and not is_shaped) or #bytes < 16 then return nil end
    if
      not is_named
      and (not is_shaped or names.suggests(code.leaf(field), "value") or (#bytes == 32 and row.kind ~= "vote"))
    then
      return nil
    end
    local groups = lists.group(sent, fields.reader(field))
    local is_fresh = row.kind ~= "vote" or #groups > #sent // 4
    return is_fresh
      and lists.share(groups, function(same) return #lists.distinct(same, "from") == 1 end) > 0.8
      and (is_named and 2 or 0) + (is_shaped and 3 or 0) - code.depth(field:gsub("^c%.", ""))
  end)
end

---Another field of a signed vote that looks like a signature of its sender, such as the seal of a commit.
---@param row Row
---@return string?
function signatures.find_inner(row)
  local sent = row.signing and lists.sample(list_signed(row), SAMPLES) or {}
  return lists.find(fields.list_common(sent, 0.9), function(field)
    local function is_shaped(message)
      local bytes = read_signature(message, field)
      return not message.parts[field] and #bytes >= 64 and not utf8.len(bytes) and #list_schemes(bytes) > 0
    end
    if field == row.signing.into or field:find("%[1%]") or not lists.all(sent, is_shaped) then return false end
    local groups = lists.group(sent, fields.reader(field))
    return #groups > #lists.distinct(sent, "from")
      and lists.all(groups, function(same) return #lists.distinct(same, "from") == 1 end)
  end)
end

-- The keys in the order in which they are likely to be those of a replica.
local function rank_keys(model, keys, id)
  local cluster = model.project.cluster
  local function mentions(replica, key)
    local file = key.name:match("^[^#]*")
    return lists.find(
      lists.join { replica.command, replica.environment },
      function(word) return word:find(file:match("[^/]*$"), 1, true) end
    ) or lists.find(replica.mounts, function(source) return (file .. "/"):find(source .. "/", 1, true) end)
  end
  local _, families = lists.group(keys, function(key) return (key.name:gsub("%d+", "#")) end)
  return lists.rank(keys, function(key)
    local tail, family = key.name:match("[^/]*/[^/]*$") or key.name, families[key.name:gsub("%d+", "#")]
    local number = tonumber(tail:match("(%d+)%D*$") or "")
    local is_own = mentions(cluster[id + 1], key) and not mentions(cluster[(id + 1) % model.n + 1], key)
    local is_called = model.called and tail:find(tostring(model.called[id]), 1, true)
    return (key.name == cluster[id + 1].key and 100 or 0)
      + (is_own and 8 or 0)
      + (#family >= model.n and family[id + 1] == key and 3 or 0)
      + (is_called and 2 or 0)
      + ((number == id or number == id + 1) and 2 or 0)
      + (key.is_secret and 4 or 0)
      + (tail:lower():find("key") and 2 or 0)
      + names.weigh(tail, { secret = 3, client = -5 })
  end)
end

---The expression of the signed bytes.
---@param signing Signing
---@return string
function signatures.write_over(signing) return signing.wrap:format(signing.formula.expression) end

-- Whether the message verifies with its sender's key. That key is looked for if it is not known yet.
local function verifies(search, signing, message)
  local bytes, signature = code.evaluate(signatures.write_over(signing), message), read_signature(message, signing.into)
  local function fits(key)
    local has_bytes = type(bytes) == "string"
    return has_bytes and host.verify(key.handle, signing.scheme, bytes, signature)
  end
  local owners = search.model.keys
  if not owners[message.from] then
    local fitting = lists.filter(rank_keys(search.model, search.keys, message.from), fits)
    owners[message.from] = lists.find(fitting, "is_secret") or fitting[1]
  end
  return owners[message.from] and fits(owners[message.from])
end

local function sample_signed(row)
  local shapes = lists.group(
    list_signed(row),
    function(message) return message.from .. table.concat(message.fields) end
  )
  return lists.join(
    lists.map(
      lists.first(shapes, SAMPLES),
      function(same) return lists.sample(same, math.max(1, SAMPLES // #shapes)) end
    )
  )
end

-- Tries what other rows have. A formula with blank places is completed, for all rows that share it.
local function reuse_signing(search, row)
  local samples = sample_signed(row)
  local function find_failure(signing)
    return lists.find(samples, function(message) return not verifies(search, signing, message) end)
  end
  for _, known in ipairs(search.known) do
    local failure = find_failure(known)
    if not failure then return known end
    for _, expression in ipairs(formulas.fill_blanks(known.formula, failure)) do
      local variant =
        { scheme = known.scheme, wrap = known.wrap, into = known.into, formula = { expression = expression } }
      if verifies(search, variant, failure) and not find_failure(variant) then
        known.formula = variant.formula
        return known
      end
    end
  end
end

local function make_attempt(key, scheme, wrap)
  local apply = host.compile("return function(bytes) return " .. wrap:format("bytes") .. " end")
  return { key = key, scheme = scheme, wrap = wrap, apply = apply }
end

-- The same attempts with a chain id before the bytes.
local function list_prefixed(chain_ids, attempts)
  local prefixed = {}
  for _, attempt in ipairs(attempts) do
    for _, id in ipairs(chain_ids) do
      for _, separator in ipairs(CHAIN_SEPARATORS) do
        local wrap = attempt.wrap:format(code.quote(id .. separator) .. " .. %s")
        prefixed[#prefixed + 1] = make_attempt(attempt.key, attempt.scheme, wrap)
      end
    end
  end
  return prefixed
end

-- The combinations of key, scheme and wrap that could have made the signature, the likely ones first.
local function list_attempts(search, example, signature)
  local owner, known, attempts = search.model.keys[example.from], search.known[1], {}
  local keys = lists.filter(owner and { owner } or rank_keys(search.model, search.keys, example.from), function(key)
    key.schemes = lists.filter(
      known and { known.scheme } or list_schemes(signature),
      function(scheme) return host.verify(key.handle, scheme, ("x"):rep(32), signature) ~= nil end
    )
    return #key.schemes > 0
  end)
  for k, key in ipairs(lists.first(keys, #signature == 32 and #keys or KEYS_TRIED)) do
    for s, scheme in ipairs(key.schemes) do
      for w, wrap in ipairs(WRAPS) do
        attempts[#attempts + 1] = make_attempt(key, scheme, wrap)
        attempts[#attempts].score = -(k + 2) * (s + 1) * (w + 1)
      end
    end
  end
  return lists.rank(attempts, "score")
end

local function search_signing(search, row)
  local samples = sample_signed(row)
  local example, found = samples[#samples], nil
  local signature, form = read_signature(example, row.signature)
  local attempts, left = list_attempts(search, example, signature), 0
  local function try(attempt, bytes, describe)
    left = left - (COSTS[attempt.scheme[1] or ""] or 1)
    if host.verify(attempt.key.handle, attempt.scheme, attempt.apply(bytes), signature) then
      found = lists.find(
        lists.map(
          describe(),
          function(formula)
            return {
              scheme = attempt.scheme,
              wrap = attempt.wrap,
              formula = formula,
              into = row.signature,
              form = form,
            }
          end
        ),
        function(signing)
          local failure = lists.find(samples, function(message) return not verifies(search, signing, message) end)
          search.failures[row.name] = failure and { from = failure.from, over = signatures.write_over(signing) }
          return not failure
        end
      )
    end
    return found ~= nil or left < 0
  end
  local texts = lists.group(formulas.list_simple(search.model, example, row.signature), "bytes")
  local function try_simple(chosen, count)
    host.progress("  verifying signatures")
    left = TRIES_MAX
    return lists.find(chosen, function(attempt)
      return lists.find(lists.first(texts, count), function(same)
        return try(attempt, same.key, function() return same end)
      end)
    end) and found
  end
  local function try_joins(attempt, tries)
    left = tries
    formulas.visit_joins(example, row.signature, row.step and row.value, function(bytes, describe)
      return try(attempt, bytes, function() return { describe() } end)
    end)
    return found
  end
  local function try_plain_joins(attempt) return try_joins(attempt, row.step and TRIES_MAX / 2 or TRIES_MAX / 8) end
  local function try_prefixed()
    search.chain_ids = search.chain_ids or project.list_chain_ids(search.model.project)
    local ids = lists.first(search.chain_ids, CHAIN_IDS_TRIED)
    local likeliest = list_prefixed(ids, lists.first(attempts, 1))
    return try_simple(list_prefixed(ids, lists.first(attempts, 12)), 100)
      or lists.find(likeliest, function(attempt) return try_joins(attempt, TRIES_MAX / 16) end) and found
  end
  return try_simple(lists.first(attempts, 12), #texts)
    or (attempts[1] and try_plain_joins(attempts[1]))
    or try_simple(attempts, 24)
    or lists.find({ table.unpack(attempts, 2, 5) }, try_plain_joins) and found
    or attempts[1] and try_prefixed()
end

-- Where the signed bytes are a field that is made of the others, it must be made again before a changed message is
-- signed.
local function find_fill(model, row)
  local expression = row.signing.formula.expression
  local field, example = expression:match("^from_%w+%((.*)%)$") or expression, row.own[#row.own]
  if not example or not example.values[field] or field == row.value or not code.is_within(field, "m") then
    return nil
  end
  local value = row.value and example.values[row.value]
  local first, last = example.values[field]:find(tostring(value), 1, true)
  if value and first then
    return ("%s = %s%s .. %s:sub(%d)"):format(
      field,
      first > 1 and ("%s:sub(1, %d) .. "):format(field, first - 1) or "",
      row.value,
      field,
      last + 1
    )
  end
  local digest = row.step and values.find_field_digest(model, row.own, field)
  return digest and field .. " = " .. digest.written
end

-- A run ends at a signature that does not verify, so the row cannot keep a formula that fits only some messages.
local function ask_about_failure(model, row, failure)
  if model.project.facts.entries.sign or (row.stated or {}).sign ~= nil then return end
  conflicts.add(model, {
    summary = ("only some signatures of the type %s are valid"):format(row.name),
    evidence = ("Some verify over %s, but one of replica %d does not"):format(failure.over, failure.from),
    question = "Is this a bug of your program, or does that message have another key or other signed bytes?",
    answer = "If the signature is right, state `sign`, and `key` in the cluster file",
  })
end

---Sets `signature`, the field, and `signing` of the rows, and `keys` by replica, `key_count` and `verified` of the
---model.
---@param model Model
function signatures.find(model)
  local rows = lists.filter(lists.distinct(lists.join { model.votes, { model.proposal }, model.rows }), function(row)
    row.signature = find_field(row, model.votes[1].signature)
    return row.signature
  end)
  local earlier = model.project.signings -- the search is long, so a revised model does not repeat it
  local search = { model = model, keys = #rows > 0 and project.list_keys(model.project) or {}, known = earlier or {} }
  search.failures = model.project.signing_failures or {} -- by the name of a row
  model.project.signings, model.project.signing_failures = search.known, search.failures
  model.keys, model.key_count, model.verified = {}, #search.keys, 0
  for i, row in ipairs(rows) do
    row.signing = reuse_signing(search, row)
    if not row.signing and not earlier and (i == 1 or (#search.known > 0 and row.kind ~= "other")) then
      row.signing = search_signing(search, row)
      search.known[#search.known + 1] = row.signing
      if row.signing then row.signing.fill = find_fill(model, row) end
    end
    local failure = row.step and not row.signing and search.failures[row.name]
    if failure then ask_about_failure(model, row, failure) end
    if row.signing then model.verified = model.verified + #sample_signed(row) end
    model.signing = model.signing or row.signing
  end
end

return signatures
