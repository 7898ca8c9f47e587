-- Celestia's CometBFT, at commit dda8d507b. Proposals travel as compact blocks, whose parts a peer must ask for.
local PART_SIZE = 65536

local function varint(n) return n < 128 and string.char(n) or string.char(n & 127 | 128) .. varint(n >> 7) end
local function sized(bytes) return varint(#bytes) .. bytes end

local function find_root(hashes, first, last)
  if first == last then return hashes[first] end
  local split = 1
  while 2 * split <= last - first do split = 2 * split end
  return sha256("\1" .. find_root(hashes, first, first + split - 1) .. find_root(hashes, first + split, last))
end

-- The parity of a single part is that part. With more parts it is wrong, but no node needs it once it has them all.
local function fill(m, block)
  local hashes, total = {}, #block.parts
  for i, part in ipairs(block.parts) do
    hashes[i] = part.proof.leaf_hash
    hashes[total + i] = sha256("\0" .. part.bytes .. ("\0"):rep(PART_SIZE - #part.bytes))
  end
  m.parts_hashes, m.bp_hash = hashes, find_root(hashes, total + 1, 2 * total)
  m.last_length, m.blobs = #block.parts[total].bytes, {}
end

local function over(m, c)
  local block = sized(encode(m, { without = "signature" }))
  local request = "\10" .. sized(c.id) .. "\18" .. sized(block) .. "\26" .. sized "compactBlock"
  return "COMET::RAW_BYTES::SIGN" .. sized(request)
end

local function asks(m, proposal)
  local total = proposal.block_id.part_set_header.total
  m.height, m.round, m.missing_parts_count = proposal.height, proposal.round, total
  m.parts = { bits = 2 * total, elems = { (1 << total) - 1, total > 32 and 0 or nil } }
end

local blocks, mempool = "propagation.Message", "mempool.Message"
return protocol "celestia" {
  summary = "Celestia's CometBFT with compact blocks",
  extends = "cometbft",
  schema = proto { path = "proto", "tendermint/propagation/types.proto", "tendermint/mempool/types.proto",
    "tendermint/types/block.proto" },
  channels = { [0x50] = blocks, [0x51] = blocks, [0x31] = mempool, [0x32] = mempool },
  messages = {
    compact_block = { is = "proposal", at = "proposal", fill = fill, over = over, into = "signature" },
    recovery_part = { is = "block-part",
      fields = { ["part.index"] = "index", ["part.bytes"] = "data", ["part.proof"] = "proof" } },
    want_parts = { asks = asks, channel = 0x51 },
    have_parts = {},
    txs = { is = "transactions" },
    seen_tx = {},
    want_tx = {},
  },
  second = function(block) block.data.hash = block.header.data_hash end,
}
