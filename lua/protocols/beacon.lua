-- Ethereum's beacon chain, seen on the standard HTTP API between validator clients and beacon nodes.
-- reference/manual/systems.md is the manual. The chain itself is read from the lines of reference/beacon/follow.py.
--
-- A vote names its signer only by a place in a committee, and its signature covers the chain's identity. `decode`
-- learns both from earlier answers, and adds to each vote `validator`, `pubkey` and the `root` of its data. The first
-- vote of a list becomes the message, the rest `others`. Votes in SSZ get the members that they have in JSON, and the
-- message gets `is_ssz`.
--
-- In an attack script, a vote has the members that the API gives it, with its `signature` without 0x. The further
-- votes of a call are in m.statements. m:sign(node) signs with the vote's own key. A key belongs to the node to
-- which its first vote was posted. A node is a traitor once turncoat has signed with one of its keys. The sequence
-- number of a decision is its epoch. All validators count with equal stake.
--
-- Votes are read in JSON and SSZ, on the paths of both API versions, in the forms before and since Electra. Duties
-- and slashings must be JSON. SSZ and version 2 are tested only against tests/targets/beacon-mock/mock.py. The
-- signer and domain come from the answers to duties/attester, genesis and spec, and the adapter verifies every vote.
-- A vote that has another form or does not verify is not judged, and leaves the claim `safety` open.
--
-- The attack slashable-votes signs a second vote with another head for one key. For another key, it signs a vote
-- from epoch 0 that surrounds the previous vote. It posts both votes to the next node, and then each pair to that
-- node's pool/attester_slashings. Each of these calls replaces an aggregate, so that node needs a validator that
-- aggregates.

local VOTES, SLASHINGS = "^/eth/v[12]/beacon/pool/attestations$", "^/eth/v[12]/beacon/pool/attester_slashings$"
local ATTESTER_DOMAIN = "\1\0\0\0"
local DATA_SIZE, SIGNATURE_SIZE = 128, 96 -- bytes in SSZ
local SINGLE_SIZE = 16 + DATA_SIZE + SIGNATURE_SIZE -- of a vote that names its validator
local BITS_AT = 4 + DATA_SIZE + SIGNATURE_SIZE -- where the bit lists of another vote begin
local GUESSES_MAX = 4 -- validators that forks have given one place
local RECENT_MAX = 16384

-- ---- what the nodes have told their clients ----

-- A table that keeps at least its latest RECENT_MAX entries.
local function new_recent()
  local recent, young, old, count = {}, {}, {}, 0
  function recent.get(key) return young[key] or old[key] end
  function recent.set(key, value)
    if count == RECENT_MAX then
      young, old, count = {}, young, 0
    end
    young[key], count = value, count + (young[key] and 0 or 1)
  end
  return recent
end

local chain, places, public_keys = { forks = {} }, new_recent(), new_recent()

-- The readers below raise an error on a body that lacks what they need.
local function try(read, ...)
  local is_read, result = pcall(read, ...)
  return is_read and result or nil
end

-- The unsigned numbers of the API stand in quotes. nil above 2^63.
local function to_number(text) return math.tointeger(tonumber(text)) end
local function to_bytes(text) return from_hex(text:sub(3)) end

-- Makes the validator the first guess for this place in a committee.
local function prefer(place, validator)
  local guesses = { validator }
  for _, earlier in ipairs(places.get(place) or {}) do
    if earlier ~= validator and #guesses < GUESSES_MAX then guesses[#guesses + 1] = earlier end
  end
  places.set(place, guesses)
end

local function learn_duties(body)
  local duties = from_json(body).data
  for i = 1, #duties do
    local duty, validator = duties[i], assert(to_number(duties[i].validator_index))
    prefer(("%s %s %s"):format(duty.slot, duty.committee_index, duty.validator_committee_index), validator)
    public_keys.set(validator, duty.pubkey:match("^0x%x+$"))
  end
end

local function learn_forks(body)
  local forks = {}
  for name, version in body:gmatch('"(%u+)_FORK_VERSION"%s*:%s*"0x(%x+)"') do
    local epoch = name == "GENESIS" and 0 or to_number(body:match('"' .. name .. '_FORK_EPOCH"%s*:%s*"(%d+)"') or "")
    if epoch then forks[#forks + 1] = { epoch = epoch, version = from_hex(version) } end
  end
  table.sort(forks, function(a, b) return a.epoch < b.epoch or a.epoch == b.epoch and a.version < b.version end)
  chain.forks = #forks > 0 and forks or chain.forks
end

local function learn(path, body)
  if path:find("^/eth/v1/validator/duties/attester/") then
    learn_duties(body)
  elseif path == "/eth/v1/config/spec" then
    learn_forks(body)
  elseif path == "/eth/v1/beacon/genesis" then
    chain.root = to_bytes(from_json(body).data.genesis_validators_root)
  end
end

-- ---- what a vote signs: roots of SSZ, which are trees of SHA-256 over leaves of 32 bytes ----

local function to_leaf(number) return ("<i8"):pack(to_number(number)) .. ("\0"):rep(24) end
local function hash_checkpoint(checkpoint) return sha256(to_leaf(checkpoint.epoch) .. to_bytes(checkpoint.root)) end

local function hash_data(vote)
  local data, zero = vote.data, to_leaf(0)
  local left = sha256(
    sha256(to_leaf(data.slot) .. to_leaf(data.index))
      .. sha256(to_bytes(data.beacon_block_root) .. hash_checkpoint(data.source))
  )
  return sha256(left .. sha256(sha256(hash_checkpoint(data.target) .. zero) .. sha256(zero .. zero)))
end

-- For the adapter: the public key, and then the signing root.
local function find_signed_bytes(vote)
  local version
  for _, fork in ipairs(chain.forks) do
    version = fork.epoch <= to_number(vote.data.target.epoch) and fork.version or version
  end
  if not version or not chain.root or vote.pubkey == "" then return nil end
  local domain = ATTESTER_DOMAIN .. sha256(version .. ("\0"):rep(28) .. chain.root):sub(1, 28)
  return to_bytes(vote.pubkey) .. sha256(hash_data(vote) .. domain)
end

-- ---- lists of votes in SSZ ----

local DATA_FORMAT = "<i8i8c32i8c32i8c32c96" -- with the signature

local function to_text(bytes) return "0x" .. hex(bytes) end

local function unpack_signed(bytes, at)
  local slot, index, head, source, source_root, target, target_root, signature = DATA_FORMAT:unpack(bytes, at)
  return {
    signature = to_text(signature),
    data = {
      slot = slot,
      index = index,
      beacon_block_root = to_text(head),
      source = { epoch = source, root = to_text(source_root) },
      target = { epoch = target, root = to_text(target_root) },
    },
  }
end

local function unpack_singles(body)
  local votes = {}
  assert(#body % SINGLE_SIZE == 0, "expected whole votes")
  for at = 1, #body, SINGLE_SIZE do
    local vote = unpack_signed(body, at + 16)
    vote.committee_index, vote.attester_index = ("<i8i8"):unpack(body, at)
    votes[#votes + 1] = vote
  end
  return votes
end

-- Votes with lists of bits differ in length, so the body begins with their offsets, and each vote with that of its
-- `aggregation_bits`.
local function unpack_with_bits(body)
  local votes, first = {}, ("<I4"):unpack(body)
  assert(first > 0 and first % 4 == 0 and first < #body, "expected an offset")
  for at = 1, first, 4 do
    local bytes = body:sub(("<I4"):unpack(body, at) + 1, at + 4 < first and ("<I4"):unpack(body, at + 4) or #body)
    local vote, bits_at = unpack_signed(bytes, 5), ("<I4"):unpack(bytes)
    assert(bits_at >= BITS_AT and bits_at <= BITS_AT + 8 and bits_at < #bytes, "expected the offset of the bits")
    vote.committee_bits = bits_at > BITS_AT and to_text(bytes:sub(BITS_AT + 1, bits_at)) or nil
    vote.aggregation_bits = to_text(bytes:sub(bits_at + 1))
    votes[#votes + 1] = vote
  end
  return votes
end

local function pack_signed(vote)
  local data = vote.data
  return DATA_FORMAT:pack(
    to_number(data.slot),
    to_number(data.index),
    to_bytes(data.beacon_block_root),
    to_number(data.source.epoch),
    to_bytes(data.source.root),
    to_number(data.target.epoch),
    to_bytes(data.target.root),
    from_hex((vote.signature:gsub("^0x", "")))
  )
end

local function pack_vote(vote)
  if vote.attester_index then
    return ("<i8i8"):pack(to_number(vote.committee_index), to_number(vote.attester_index)) .. pack_signed(vote)
  end
  local committees = to_bytes(vote.committee_bits or "0x")
  return ("<I4"):pack(BITS_AT + #committees) .. pack_signed(vote) .. committees .. to_bytes(vote.aggregation_bits)
end

local function pack_offsets(packed)
  local offsets, at = {}, 4 * #packed
  for i, bytes in ipairs(packed) do
    offsets[i], at = ("<I4"):pack(at), at + #bytes
  end
  return table.concat(offsets)
end

-- ---- bodies ----

local function write_number(text) return ('"%d"'):format(assert(to_number(text))) end

local function write_bytes(text, size)
  assert(text:find("^0x%x+$") and #text % 2 == 0 and (not size or #text == 2 + 2 * size), "expected bytes behind 0x")
  return '"' .. text .. '"'
end

local function write_checkpoint(checkpoint)
  return ('{"epoch":%s,"root":%s}'):format(write_number(checkpoint.epoch), write_bytes(checkpoint.root, 32))
end

-- For turncoat (`is_decoded`) the signature has no 0x.
local function write_signed(vote, is_decoded)
  local data, signature = vote.data, write_bytes("0x" .. vote.signature:gsub("^0x", ""))
  return ('"data":{"slot":%s,"index":%s,"beacon_block_root":%s,"source":%s,"target":%s},"signature":%s'):format(
    write_number(data.slot),
    write_number(data.index),
    write_bytes(data.beacon_block_root, 32),
    write_checkpoint(data.source),
    write_checkpoint(data.target),
    is_decoded and '"' .. signature:sub(4) or signature
  )
end

-- The members of a vote. Since Electra it names its validator; the form depends on the fork, and not on the version of
-- the path.
local function write_vote(vote, is_decoded)
  local signed, committees = write_signed(vote, is_decoded), vote.committee_bits
  if vote.attester_index then
    return ('"committee_index":%s,"attester_index":%s,%s'):format(
      write_number(vote.committee_index),
      write_number(vote.attester_index),
      signed
    )
  end
  return ('"aggregation_bits":%s,%s%s'):format(
    write_bytes(vote.aggregation_bits),
    signed,
    committees and ',"committee_bits":' .. write_bytes(committees) or ""
  )
end

local function write_added(vote, validator)
  return (',"validator":%d,"pubkey":"%s","root":"%s"'):format(
    validator,
    public_keys.get(validator) or "",
    hex(hash_data(vote))
  )
end

local function list_set_bits(text)
  local bits, set = to_bytes(text), {}
  for place = 0, 8 * #bits - 1 do
    if bits:byte(place // 8 + 1) >> place % 8 & 1 == 1 then set[#set + 1] = place end
  end
  return set
end

-- nil unless the vote names one member of one committee by its bits. The last bit ends the list of `aggregation_bits`.
local function find_place(vote)
  local members, committees = vote.aggregation_bits, vote.committee_bits
  members, committees =
    members and list_set_bits(members) or {}, committees and list_set_bits(committees) or { vote.data.index }
  return #members == 2 and #committees == 1 and ("%s %s %d"):format(vote.data.slot, committees[1], members[1]) or nil
end

-- The validators that may have signed a vote, the likeliest first; -1 if none is known.
local function guess_signers(vote)
  local named = vote.attester_index
  return named and { to_number(named) } or places.get(find_place(vote)) or { -1 }
end

-- Where forks leave several guesses, the vote stands once for each, and its signature tells which is right.
local function read_votes(body)
  local json = body:find("^%s*%[") and try(from_json, body)
  local list, votes = json and json.value or try(unpack_with_bits, body) or unpack_singles(body), {}
  for i = 1, #list do
    for _, validator in ipairs(guess_signers(list[i])) do
      votes[#votes + 1] = "{" .. write_vote(list[i], true) .. write_added(list[i], validator) .. "}"
    end
  end
  return ('%s%s,"others":[%s]}'):format(
    votes[1]:sub(1, -2),
    json and "" or ',"is_ssz":true',
    table.concat(votes, ",", 2)
  )
end

-- The message is decoded again before it is signed, and must then have the `validator` that the attack has chosen.
local function write_votes(m)
  local votes, place, is_ssz = {}, find_place(m), m.is_ssz
  if place and public_keys.get(m.validator) then prefer(place, m.validator) end
  for i = 0, #m.others do
    local vote = i == 0 and m or m.others[i]
    local written = is_ssz and pack_vote(vote) or "{" .. write_vote(vote) .. "}"
    if written ~= votes[#votes] then votes[#votes + 1] = written end
  end
  if not is_ssz then return "[" .. table.concat(votes, ",") .. "]" end
  return (m.attester_index and "" or pack_offsets(votes)) .. table.concat(votes)
end

-- Half of a slashing. Only one that a single validator has signed gets a `validator`.
local function write_indexed(vote, is_decoded)
  local indices = {}
  for i = 1, #vote.attesting_indices do
    indices[i] = write_number(vote.attesting_indices[i])
  end
  local added = is_decoded and write_added(vote, #indices == 1 and to_number(vote.attesting_indices[1]) or -1) or ""
  return ('{"attesting_indices":[%s],%s%s}'):format(table.concat(indices, ","), write_signed(vote, is_decoded), added)
end

local function write_slashing(m, is_decoded)
  return ('{"attestation_1":%s,"attestation_2":%s}'):format(
    write_indexed(m.attestation_1, is_decoded),
    write_indexed(m.attestation_2, is_decoded)
  )
end

-- A vote that m:relabel has made a slashing stands in both halves, which the attack then changes.
local function read_slashing(body)
  local slashing = body:find("^%s*{") and try(from_json, body)
  if slashing then return write_slashing(slashing, true) end
  local vote = from_json(read_votes(body))
  local half = { attesting_indices = { vote.validator }, data = vote.data, signature = vote.signature }
  return write_slashing({ attestation_1 = half, attestation_2 = half }, true)
end

-- Answers on the path of the votes are objects. Votes that are not read leave safety open.
local function decode_body(body, c)
  local path, first = c.path:match("^[^?]*"), body:match("^%s*(.?)")
  if path:find(VOTES) then return try(read_votes, body) or first == "{" and body or nil end
  if path:find(SLASHINGS) then return try(read_slashing, body) or "{}" end
  if first == "{" then try(learn, path, body) end
  return (first == "{" or first == "[") and body or "{}"
end

local function encode_body(text, c)
  local path = c.path:match("^[^?]*")
  if not text:find('"pubkey":', 1, true) then return text end
  if path:find(VOTES) then return write_votes(from_json(text)) end
  return path:find(SLASHINGS) and write_slashing(from_json(text)) or text
end

-- ---- rows ----

-- Keys are no nodes. To the built-in oracles all votes are the first client's, and the families tell the keys apart.
local function find_signer() return 128 end

local sign = adapter { over = find_signed_bytes, into = "signature", as = "hex" }
-- signed, but not verified
local unknown_sign = adapter { over = function() return nil end, into = "value[1].signature", as = "hex" }
local carried = vote("commit", { value = "root", signer = find_signer, sign = sign })
local says = {}
for _, api in ipairs { "/eth/v1/", "/eth/v2/" } do
  says[api .. "beacon/pool/attestations"] =
    vote("commit", { value = "root", signer = find_signer, sign = sign, carries = { ["others[]"] = carried } })
  says[api .. "beacon/pool/attester_slashings"] =
    other { carries = { attestation_1 = carried, attestation_2 = carried } }
  says[api .. "validator/aggregate_and_proofs"] = other { sign = unknown_sign }
  says[api .. "beacon/blocks"] = other {}
end

-- ---- for the families ----

-- The votes of a message. A key belongs to the node to which its first vote was posted: attacks forge only votes that
-- follow one.
local function list_votes(m, state)
  if m.kind ~= "vote" then return nil end
  local entries, is_proved, signatures = {}, {}, {}
  state.holders, state.keys = state.holders or {}, state.keys or {}
  for _, statement in ipairs(m.statements) do
    local vote = statement.fields
    if is_proved[vote.signature] == nil then
      is_proved[vote.signature], signatures[#signatures + 1] = false, vote.signature
    end
    if not is_proved[vote.signature] and statement:verify() then
      local key, source, target = vote.validator, vote.data.source, vote.data.target
      if not state.holders[key] then
        state.holders[key], state.keys[#state.keys + 1] = m.to, key
      end
      is_proved[vote.signature] = true
      entries[#entries + 1] = {
        key = key,
        source = source.epoch,
        source_block = source.root,
        target = target.epoch,
        target_block = target.root,
        data = vote.root,
        is_valid = true,
      }
    end
  end
  for _, signature in ipairs(signatures) do
    if not is_proved[signature] then entries[#entries + 1] = {} end -- its signer is not known
  end
  return entries
end

local FACTS = {
  { "^block 0x(%x+) parent 0x(%x+) slot (%d+)", "block", "parent", "height" },
  { "^head 0x(%x+) slot (%d+)", "block", "height" },
  { "^justified 0x(%x+) epoch (%d+)", "block", "epoch" },
  { "^finalized 0x(%x+) epoch (%d+)", "block", "epoch" },
  { "^slashed (%d+)", "key" },
}

local function read_fact(line)
  for _, form in ipairs(FACTS) do
    local fact, values = { fact = line:match("%l+") }, { line:match(form[1]) }
    for i, value in ipairs(values) do
      fact[form[i + 1]] = (form[i + 1] == "block" or form[i + 1] == "parent") and value or to_number(value)
    end
    if #values > 0 then return fact end
  end
end

return protocol "beacon" {
  summary = "Ethereum's beacon chain, on the HTTP API between validator clients and nodes",
  schema = json {},
  link = http { dropped = 200 },
  type = "path",
  decode = decode_body,
  encode = encode_body,
  says = says,
  decides = "always",
  punishes = true,
  loss = "retransmitted",
  decided = log(
    "^beacon finalized 0x(%x+) epoch (%d+)",
    function(root, epoch) return { sequence = tonumber(epoch), value = from_hex(root) } end
  ),
  facts = log("^beacon (.+)", read_fact),
  judged = {
    ffg = {
      votes = list_votes,
      holder = function(key, state) return state.holders and state.holders[key] end,
      keys = function(state) return state.keys or {} end,
    },
    beacon = {},
  },
}
