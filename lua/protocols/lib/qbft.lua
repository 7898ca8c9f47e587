-- QBFT over RLPx, which goquorum.lua and besu.lua share. The messages are those of consensus/istanbul/qbft in
-- GoQuorum's source, and of consensus/qbft-core in Besu's.
---@diagnostic disable: undefined-global -- only protocol files have these words, so luacheck checks them

---@class QbftVariant
---@field summary string
---@field rules turncoat.Rules only a protocol file has the words for them
---@field has_access_lists? boolean a round change has the access list of its block
---@field votes_in_round? boolean votes name the block's hash with their round. Seals always do

local SCHEMA = [[
  struct Proposal        { signed: SignedProposal, justification: Justification }
  struct SignedProposal  { payload: ProposalPayload, signature: Bytes }
  struct ProposalPayload { sequence: u64, round: u32, block: Block, rest: Rest }
  struct Justification   { changes: Vec<SignedChange>, prepares: Vec<Prepare> }
  struct Prepare         { payload: PreparePayload, signature: Bytes }
  struct PreparePayload  { sequence: u64, round: u32, digest: [u8; 32] }
  struct Commit          { payload: CommitPayload, signature: Bytes }
  struct CommitPayload   { sequence: u64, round: u32, digest: [u8; 32], seal: Bytes }
  struct RoundChange     { signed: SignedChange, block: OrEmptyList<Block>, %s prepares: Vec<Prepare> }
  struct SignedChange    { payload: ChangePayload, signature: Bytes }
  struct ChangePayload   { sequence: u64, round: u32, prepared: OrEmptyList<Prepared> }
  struct Prepared        { round: u32, digest: [u8; 32] }

  struct Block { header: Header, transactions: Vec<Raw>, rest: Rest }
  struct Extra { vanity: Bytes, validators: Vec<Bytes>, vote: Raw, round: u32, seals: Vec<Bytes> }
  struct Header {
    parent: [u8; 32], ommers: [u8; 32], coinbase: [u8; 20], state_root: [u8; 32], transactions_root: [u8; 32],
    receipts_root: [u8; 32], bloom: Bytes, difficulty: Uint, number: u64, gas_limit: u64, gas_used: u64, time: u64,
    extra: Encoded<Extra>, rest: Rest,
  }
]]

local PROPOSAL, PREPARE, COMMIT, ROUND_CHANGE = 18, 19, 20, 21
local EXTRA = 13 -- the place of that field in a header

---Hashes a proposal's header with this round and without seals. The hash of a block is that with round 0.
---@param m turncoat.Fields
---@param round integer
---@return string
local function hash_header(m, round)
  local header = from_rlp(encode(m.signed.payload.block.header))
  local extra = from_rlp(header[EXTRA])
  header[EXTRA] = rlp { extra[1], extra[2], extra[3], round, {} }
  return hash("keccak-256", rlp(header))
end

---Describes [payload, signature], which is the message itself or its field `part`.
---@param code integer
---@param part? string
---@return turncoat.Saying
local function signed(code, part)
  local path = part and part .. "." or ""
  local function over(m) return rlp { code, (part and m[part] or m).payload } end
  return {
    view = path .. "payload.round",
    sequence = path .. "payload.sequence",
    signer = "of signature",
    sign = ecdsa("secp256k1", "keccak-256", "recoverable", { over = over, into = path .. "signature" }),
  }
end

---@param m turncoat.Fields
local function change_vanity(m)
  local extra = m.signed.payload.block.header.extra
  extra.vanity = string.char(((extra.vanity:byte() or 0) + 1) % 256) .. extra.vanity:sub(2)
end

---@param voted_name? string
---@return table<string, turncoat.Saying>
local function describe_messages(voted_name)
  local digest = { value = "payload.digest", named = voted_name }
  local prepared =
    propose { view = "round", sequence = "of carrier", value = "digest", named = voted_name, sign = false }
  local seal = ecdsa("secp256k1", "none", "recoverable", {
    name = "seal",
    named = "in_round",
    over = function(_, c) return c.value end,
    into = "payload.seal",
  })
  return {
    ["istanbul/18"] = propose(signed(PROPOSAL, "signed"), {
      value = function(m) return hash_header(m, 0) end,
      names = { in_round = function(m) return hash_header(m, m.signed.payload.round) end },
      carries = {
        ["justification.changes[]"] = view_change(
          signed(ROUND_CHANGE),
          { carries = { ["payload.prepared"] = prepared } }
        ),
        ["justification.prepares[]"] = "istanbul/19",
      },
    }),
    ["istanbul/19"] = vote("prepare", signed(PREPARE), digest),
    ["istanbul/20"] = vote("commit", signed(COMMIT), digest, { inner = { seal } }),
    ["istanbul/21"] = view_change(signed(ROUND_CHANGE, "signed"), {
      carries = { ["signed.payload.prepared"] = prepared, ["prepares[]"] = "istanbul/19" },
    }),

    ["eth/0"] = other {}, -- the status, without which the connection is closed
    ["eth/4"] = sync {}, -- headers
    ["eth/7"] = sync {}, -- a new block
    ["eth/*"] = sync {},
    ["snap/*"] = sync {},
  }
end

---The entries of the protocol file.
---@param variant QbftVariant
---@return turncoat.Protocol
return function(variant)
  return {
    summary = variant.summary,
    link = rlpx {
      types = {
        ["istanbul/18"] = "Proposal",
        ["istanbul/19"] = "Prepare",
        ["istanbul/20"] = "Commit",
        ["istanbul/21"] = "RoundChange",
      },
    },
    schema = layout("rlp", SCHEMA:format(variant.has_access_lists and "access_list: Raw," or "")),
    node = "address",
    says = describe_messages(variant.votes_in_round and "in_round" or nil),
    second = change_vanity,

    leader = "who proposes",
    gossips = true,
    decides = "always",
    backs_off = true, -- each round lasts twice as long as the one before
    -- GoQuorum's default. A genesis file may set another timeout, which init measures.
    defaults = { view_timeout = 10, view_timeout_max = 80, decision_timeout = 60, ready_timeout = 120 },
    decided = ethereum_blocks {},
    rules = variant.rules,
  }
end
