-- Kaia and its predecessor Klaytn: Istanbul BFT 1.0 over RLPx. reference/manual/systems.md shows how to use this file.
--
-- The messages are those of consensus/istanbul in Kaia's source, and the codes of the other messages those of
-- node/cn/protocol.go.

local schema = layout(
  "rlp",
  [[
  struct Consensus  { previous: [u8; 32], payload: Encoded<Message> }
  struct Message    { hash: [u8; 32], code: Code, body: Bytes, address: [u8; 20], signature: Bytes, seal: Bytes }
  enum Code         { preprepare, prepare, commit, round_change }
  struct View       { round: u64, sequence: u64 }
  struct Subject    { view: View, digest: [u8; 32], parent: [u8; 32] }
  struct Preprepare { view: View, block: Block }
  struct Block      { header: Header, transactions: Raw, rest: Rest }
  struct Extra      { validators: Vec<Bytes>, seal: Bytes, commit_seals: Vec<Bytes> }
  struct Header {
    parent: [u8; 32], rewardbase: [u8; 20], state_root: [u8; 32], transactions_root: [u8; 32], receipts_root: [u8; 32],
    bloom: Bytes, score: u64, number: u64, gas_used: u64, time: u64, time_fraction: u8, extra: Prefixed<32, Extra>,
    governance: Bytes, vote: Bytes,
    rest: Rest, // what hard forks have added
  }
]]
)

local EXTRA = 12 -- the place of that field in a header

local function signed(how) return ecdsa("secp256k1", "keccak-256", "recoverable", how) end

-- A block's hash leaves out the seals of the commits, and the round, which is the last of the 32 free bytes in `extra`.
local function hash_header(m, has_seal)
  local header = from_rlp(encode(m.block.header))
  local extra = from_rlp(header[EXTRA]:sub(33))
  header[EXTRA] = header[EXTRA]:sub(1, 31) .. "\0" .. rlp { extra[1], has_seal and extra[2] or "", {} }
  return hash("keccak-256", rlp(header))
end

-- A node prints the first kind of line for its own blocks. It prints the second kind for every other block, also for
-- each one of a batch from a peer. The line "Committed" is no decision, because the block is checked afterwards. A hash
-- has the form 1a2b3c…4d5e6f, except in the formats json and logfmt.
local function read_decision(line)
  if not line:find("Successfully wrote mined block", 1, true) and not line:find("Inserted a new block", 1, true) then
    return nil
  end
  local number, digits = line:match('[ "]num%a*"?[=:]"?(%d+)'), line:match('[ "]hash"?[=:]"?([^ ",]+)')
  if not number or not digits then return nil end
  local first, last = digits:match("^(%x+)…(%x+)$")
  return {
    sequence = tonumber(number),
    value = first and prefix(from_hex(first), from_hex(last)) or from_hex(digits:sub(3)),
  }
end

local place = { view = "view.round", sequence = "view.sequence", signer = "Consensus.payload.address" }
local subject = { message = "Subject", value = "digest" }

return protocol "kaia" {
  summary = "Kaia and Klaytn: Istanbul BFT 1.0 over RLPx",
  link = rlpx { preamble = 1, types = { ["istanbul/17"] = "Consensus" } }, -- each side first sends its kind of node
  schema = schema,
  layers = { "Consensus.payload.body" },
  type = "Consensus.payload.code",
  node = "address",
  sign = signed {
    over = function(_, c) return encode(c.envelope.payload, { empty = "signature" }) end,
    into = "Consensus.payload.signature",
  },
  home = { key = "{,klay/,data/klay/}nodekey" },

  says = {
    -- A locked block is proposed again with the seal of its first proposer.
    preprepare = propose(place, {
      message = "Preprepare",
      value = function(m) return hash_header(m, true) end,
      inner = {
        signed {
          name = "proposer_seal",
          by = "any",
          over = function(m) return hash_header(m, false) end,
          into = "block.header.extra.value.seal",
        },
      },
    }),
    prepare = vote("prepare", place, subject),
    commit = vote("commit", place, subject, {
      inner = {
        signed { name = "seal", over = function(m) return m.digest .. "\2" end, into = "Consensus.payload.seal" },
      },
    }),
    round_change = view_change(place, { message = "Subject" }),

    ["istanbul/1"] = sync {}, -- hashes of new blocks
    ["istanbul/2"] = sync {}, -- the request for an announced header, and the response
    ["istanbul/3"] = sync {},
    ["istanbul/4"] = sync {}, -- the same for bodies
    ["istanbul/5"] = sync {},
    ["istanbul/7"] = sync {}, -- the request for a range of headers, and the response
    ["istanbul/8"] = sync {},
    ["istanbul/9"] = sync {}, -- the same for bodies
    ["istanbul/10"] = sync {},
    ["istanbul/11"] = sync {}, -- a new block
    ["istanbul/*"] = other {}, -- status, transactions, receipts and state
  },

  second = function(m)
    local extra = m.block.header.extra
    extra.prefix = string.char((extra.prefix:byte() + 1) % 256) .. extra.prefix:sub(2)
  end,

  leader = "who proposes",
  gossips = true,
  decides = "always",
  decided = log(read_decision),

  -- A commit also counts as a prepare. A node that is locked on a block commits it at once in a later round.
  rules = ibft {
    commit = any { quorum "prepare", locked "commit" },
    lock = "commit",
    enter = quorum "view_change",
    reports = false,
    adopts = false,
    catch_up = { "istanbul/3", "istanbul/8", "istanbul/11" },
    ignore = { "istanbul/3", "istanbul/8", "istanbul/11" }, -- they hold decided blocks, and no votes that count
  },

  -- Round 0 lasts 10 s, and round r lasts 10 + 2^r s. After a short stall, the bounds assume the timer of round 4.
  backs_off = true,
  defaults = { view_timeout = 10, view_timeout_max = 26, decision_timeout = 60, ready_timeout = 120 },
}
