-- QBFT over RLPx, written from the sources of Besu (commit 3fd224e2e4, consensus/qbft-core) and GoQuorum (commit 0d4a719f6,
-- consensus/istanbul/qbft). Neither program was run with it. reference/manual/systems.md says how to use a copy.
local program = "besu" -- or "goquorum"
local has_access_lists = program == "besu" -- Set this to false if the round changes of an older Besu do not decode.

local schema = layout("rlp", ([[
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
    parent: [u8; 32], ommers: [u8; 32], coinbase: [u8; 20], state_root: [u8; 32], transactions_root: [u8; 32], receipts_root: [u8; 32],
    bloom: Bytes, difficulty: Uint, number: u64, gas_limit: u64, gas_used: u64, time: u64, extra: Encoded<Extra>, rest: Rest,
  }
]]):format(has_access_lists and "access_list: Raw," or ""))

local PROPOSAL, PREPARE, COMMIT, ROUND_CHANGE = 18, 19, 20, 21
local EXTRA = 13 -- the place of that field in a header

-- Hashes a proposal's header with this round and without seals. The hash of a block is that with round 0.
local function hash_header(m, round)
  local header = from_rlp(encode(m.signed.payload.block.header))
  local extra = from_rlp(header[EXTRA])
  header[EXTRA] = rlp { extra[1], extra[2], extra[3], round, {} }
  return hash("keccak-256", rlp(header))
end

-- Describes [payload, signature], which is the message itself or its field `part`.
local function signed(code, part)
  local path = part and part .. "." or ""
  local function over(m) return rlp { code, (part and m[part] or m).payload } end
  return { view = path .. "payload.round", sequence = path .. "payload.sequence", signer = "of signature",
           sign = ecdsa("secp256k1", "keccak-256", "recoverable", { over = over, into = path .. "signature" }) }
end

-- Both programs seal the hash with the round. Besu also votes for that hash, and GoQuorum for the hash of the block.
local voted_name = program == "besu" and "in_round" or nil
local digest = { value = "payload.digest", named = voted_name }
local prepared = propose { view = "round", sequence = "of carrier", value = "digest", named = voted_name, sign = false }
local seal = ecdsa("secp256k1", "none", "recoverable",
                   { name = "seal", named = "in_round", over = function(_, c) return c.value end, into = "payload.seal" })

return protocol "qbft" {
  summary = "QBFT of Besu and GoQuorum",
  link    = rlpx { types = { ["istanbul/18"] = "Proposal", ["istanbul/19"] = "Prepare", ["istanbul/20"] = "Commit",
                             ["istanbul/21"] = "RoundChange" } },
  schema  = schema,
  node    = "address",

  says = {
    ["istanbul/18"] = propose(signed(PROPOSAL, "signed"), {
      value   = function(m) return hash_header(m, 0) end,
      names   = { in_round = function(m) return hash_header(m, m.signed.payload.round) end },
      carries = { ["justification.changes[]"] = view_change(signed(ROUND_CHANGE), { carries = { ["payload.prepared"] = prepared } }),
                  ["justification.prepares[]"] = "istanbul/19" } }),
    ["istanbul/19"] = vote("prepare", signed(PREPARE), digest),
    ["istanbul/20"] = vote("commit", signed(COMMIT), digest, { inner = { seal } }),
    ["istanbul/21"] = view_change(signed(ROUND_CHANGE, "signed"), {
      carries = { ["signed.payload.prepared"] = prepared, ["prepares[]"] = "istanbul/19" } }),

    ["eth/0"]  = other {}, -- the status, without which the connection is closed
    ["eth/4"]  = sync {},  -- headers
    ["eth/7"]  = sync {},  -- a new block
    ["eth/*"]  = sync {},
    ["snap/*"] = sync {},
  },

  second = function(m)
    local extra = m.signed.payload.block.header.extra
    extra.vanity = string.char(((extra.vanity:byte() or 0) + 1) % 256) .. extra.vanity:sub(2)
  end,

  leader  = "who proposes",
  gossips = true,
  decides = "always",
  decided = ethereum_blocks {},
  rules   = ibft { catch_up = { "eth/4", "eth/7" } },
}
