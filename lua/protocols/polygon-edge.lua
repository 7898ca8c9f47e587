-- Polygon Edge v1.3 with IBFT, which is go-ibft (IBFT 2.0) on gossipsub. reference/manual/systems.md shows a
-- cluster file.
local schema = [[
  syntax = "proto3";
  enum Type { preprepare = 0; prepare = 1; commit = 2; round_change = 3; }
  message Message {
    View view = 1;
    bytes from = 2;
    bytes signature = 3;
    Type type = 4;
    oneof body { Preprepare preprepare = 5; Prepare prepare = 6; Commit commit = 7; RoundChange round_change = 8; }
  }
  message View { uint64 height = 1; uint64 round = 2; }
  message Proposal { bytes block = 1; uint64 round = 2; }
  message Preprepare { Proposal proposal = 1; bytes hash = 2; RoundChanges proof = 3; }
  message Prepare { bytes hash = 1; }
  message Commit { bytes hash = 1; bytes seal = 2; }
  message RoundChange { Proposal proposal = 1; Prepared proof = 2; }
  message RoundChanges { repeated Message round_changes = 1; }
  message Prepared { Message preprepare = 1; repeated Message prepares = 2; }
]]

-- A block is RLP, and begins with its header. The header's extra data are a vanity, followed by a list with these
-- positions.
local EXTRA, VANITY_BYTES = 13, 32
local VALIDATORS, PROPOSER_SEAL, PARENT_SEALS = 1, 2, 4
local BLS_SEAL_BYTES = 96

local function keccak(bytes) return hash("keccak-256", bytes) end
local function signature(options) return ecdsa("secp256k1", "keccak-256", "recoverable", options) end

local function read_block(m)
  local block = from_rlp(m.preprepare.proposal.block, 2)
  local extra = block[1][EXTRA]
  return block, extra:sub(1, VANITY_BYTES), from_rlp(extra:sub(VANITY_BYTES + 1))
end

local function write_block(m, block, vanity, extra)
  block[1][EXTRA] = vanity .. rlp(extra)
  m.preprepare.proposal.block = rlp(block)
end

-- The hash covers the header up to its extra data, without this block's own seals and round.
local function hash_block(m)
  local block, vanity, extra = read_block(m)
  -- BLS validators have a bitmap and one signature
  local no_seals = type(extra[VALIDATORS][1]) == "table" and { "", "" } or {}
  local header = { table.unpack(block[1], 1, EXTRA - 1) }
  header[EXTRA] = vanity .. rlp { extra[VALIDATORS], "", no_seals, extra[PARENT_SEALS] or {}, "" }
  return keccak(rlp(header))
end

-- Messages name a block together with a round, and logs name the block alone.
local function hash_in_round(block_hash, round) return keccak(block_hash .. (">I8"):pack(round)) end
local function name_value(_, c) return hash_in_round(c.value, c.view) end

local function name_proposal(m) m.preprepare.hash = hash_in_round(hash_block(m), m.view.round) end

-- A proposal that stays in its round keeps its hash, so that a probe can send a wrong one.
local function fill_proposal(m)
  if m.preprepare.proposal.round == m.view.round then return end
  m.preprepare.proposal.round = m.view.round
  name_proposal(m)
end

local proposer_seal = signature {
  name = "proposer_seal",
  by = "any", -- a block that is proposed again keeps its seal
  over = hash_block,
  read = function(m) return select(3, read_block(m))[PROPOSER_SEAL] end,
  write = function(m, c)
    local block, vanity, extra = read_block(m)
    extra[PROPOSER_SEAL] = c.signature
    write_block(m, block, vanity, extra)
  end,
}

-- The genesis chooses the scheme of the seals, and a seal's length tells it.
local function describe_seal(is_bls)
  return {
    name = "seal",
    over = function(m)
      local digest = keccak(m.commit.hash .. "\2")
      return is_bls and keccak(digest) or digest -- ECDSA hashes it again by itself
    end,
    read = function(m) return (#m.commit.seal == BLS_SEAL_BYTES) == is_bls and m.commit.seal or nil end,
    write = function(m, c) m.commit.seal = c.signature end,
  }
end

local commit_seals = {
  signature(describe_seal(false)),
  bls("G2", "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_", describe_seal(true)),
}

-- Reads the plain log, and that of --json.
local function read_decision(line)
  if not line:find("new block", 1, true) then return end
  local number, digits = line:match 'number"?[=:](%d+)', line:match 'hash"?[=:]"?0x(%x+)'
  if not number or not digits then return end
  return {
    sequence = tonumber(number),
    value = from_hex(digits),
    origin = line:match 'source"?[=:]"?syncer' and "transferred",
  }
end

local slot = { view = "view.round", sequence = "view.height", signer = "from" }

return protocol "polygon-edge" {
  summary = "Polygon Edge v1.3 with IBFT 2.0 (go-ibft): libp2p, gossipsub",
  link = libp2p { types = { ["/ibft/0.2"] = "Message" } },
  schema = proto { schema },
  type = "type",
  node = "address",
  sign = signature { over = without "signature", into = "signature" },
  home = { key = "consensus/validator.key", bls_key = "consensus/validator-bls.key", identity = "libp2p/libp2p.key" },

  leader = "who proposes", -- it depends on the validator that sealed the previous block
  quorum = function(n) return 2 * n // 3 + 1 end,
  decides = "always",
  -- Round r lasts 10 s * 2^r plus the block time, without a ceiling. After a short stall, the bounds assume the timer
  -- of round 2.
  backs_off = true,
  defaults = { view_timeout = 12, view_timeout_max = 42, decision_timeout = 60, ready_timeout = 120 },

  says = {
    preprepare = propose(slot, {
      value = hash_block,
      sign = signature { over = without "signature", into = "signature", fill = fill_proposal },
      inner = { proposer_seal },
      carries = { ["preprepare.proof.round_changes[]"] = "round_change" },
    }),
    prepare = vote("prepare", slot, { value = "prepare.hash", named = name_value }),
    commit = vote("commit", slot, { value = "commit.hash", named = name_value, inner = commit_seals }),
    round_change = view_change(slot, {
      carries = { ["round_change.proof.preprepare"] = "preprepare", ["round_change.proof.prepares[]"] = "prepare" },
    }),
    ["/syncer/*"] = sync {},
    ["syncer/status/*"] = other {},
    ["txpool/*"] = other {},
    ["/disc/*"] = other {},
    ["/id/*"] = other {},
  },

  second = function(m)
    local block, vanity, extra = read_block(m)
    write_block(m, block, string.char((vanity:byte() + 1) % 256) .. vanity:sub(2), extra)
    name_proposal(m)
  end,
  decided = log(read_decision),
  -- The syncer brings decided blocks, and no votes that count.
  rules = ibft { proposal_votes = true, enter = carried "view_change", ignore = { "/syncer/*" } },
}
