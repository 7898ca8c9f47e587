-- The reference Tendermint as a user would describe it, from proxy/protocol/wire.proto and
-- reference/tendermint/tendermint.proto.
local function signed_text(c, type, body) return "turncoat/" .. c.id .. "/" .. c.node .. "/" .. type .. "\0" .. body end

local function digest(...)
  local parts = { ... }
  for i, part in ipairs(parts) do
    parts[i] = ("<s8"):pack(part)
  end
  return hash("blake2b-256", table.concat(parts))
end

local function request_digest(client, request)
  return digest((">I8I8"):pack(client, request.timestamp), request.operation)
end

-- Swaps the first two requests of a batch, or removes all. Returns the digest of the new batch.
local function change_batch(c)
  local requests, digests = c.envelope.requests, {}
  if #requests > 1 and c.random % 2 == 0 then
    local first = decode("wire.Envelope", encode(requests[1]))
    requests[1] = requests[2]
    requests[2] = first
  else
    c.envelope.requests = {}
  end
  for i, envelope in ipairs(c.envelope.requests) do
    digests[i] = request_digest(envelope.sender, decode("wire.Request", envelope.body))
  end
  return digest(table.concat(digests))
end

local slot = { view = "round", sequence = "height", value = "block_id" }

-- A commit holds only signatures: the signed precommit is made again from its fields.
local function signed_precommit(m, c)
  local precommit = decode("tendermint.Vote", "")
  precommit.height, precommit.round, precommit.block_id = m.height, m.round, m.block_id
  return signed_text(c, 34, encode(precommit))
end

-- Replicas with equal power take turns. Otherwise a point below the total power is drawn, and falls into the range of
-- one.
local function proposer(round, n, height, powers)
  local turn, members, total, most = math.max(height, 1) - 1 + round, {}, 0, 0
  for replica = 0, n - 1 do
    local power = powers and powers[replica + 1] or 1
    if power > 0 then members[#members + 1] = replica end
    total, most = total + power, math.max(most, power)
  end
  if most * #members == total then return members[turn % #members + 1] end
  local x = turn * 0x9e3779b97f4a7c15
  local point = (x >> 32) * total + ((x & 0xffffffff) * total >> 32) >> 32
  for _, replica in ipairs(members) do
    point = point - powers[replica + 1]
    if point < 0 then return replica end
  end
end

return protocol "described-tendermint" {
  summary = "the reference Tendermint, read and judged by a description",
  replicas = "tendermint",

  schema = proto {
    path = { "../../../proxy/protocol", "../../../reference/tendermint" },
    "wire.proto",
    "tendermint.proto",
  },
  frame = length { bytes = 4 },
  layers = { "wire.Envelope.body" },
  type = "type",
  sender = "wire.Envelope.sender",
  sign = ed25519 {
    over = function(_, c) return signed_text(c, c.envelope.type, c.bytes) end,
    into = "wire.Envelope.signature",
  },
  loss = "retransmitted",
  leader = proposer,
  members = "reported",

  says = {
    [0] = other { message = "wire.Hello", hello = true, sign = false },
    [1] = request { message = "wire.Request", value = function(m, c) return request_digest(c.envelope.sender, m) end },
    [5] = reply { message = "wire.Reply", view = "view" },
    [32] = propose(slot, { message = "tendermint.Proposal", carries = { ["wire.Envelope.requests[]"] = true } }),
    [33] = vote("prevote", slot, { message = "tendermint.Vote" }),
    [34] = vote("precommit", slot, { message = "tendermint.Vote" }),
    [35] = other { message = "tendermint.Status", view = "round", sequence = "height" },
    [36] = sync { message = "tendermint.Decision", sequence = "height" },
    [37] = sync { message = "tendermint.State", sequence = "height", value = "block_id" },
    ["tendermint.SignedVote"] = vote {
      phase = "type",
      phases = { [33] = "prevote", [34] = "precommit" },
      view = "vote.round",
      sequence = "vote.height",
      value = "vote.block_id",
      signer = "validator_index",
      sign = ed25519 {
        over = function(m, c) return m.vote and signed_text(c, m.type, encode(m.vote)) or "" end,
        into = "signature",
      },
    },
    ["tendermint.Commit"] = certificate("precommit", slot, {
      signers = "signers[]",
      sign = ed25519 { over = signed_precommit, into = "signatures[]" },
    }),
  },

  second = function(m, c)
    if not m.block then return nil, "the proposal has no block" end
    m.block_id = digest(encode(m.block), change_batch(c))
    if c.random // 2 % 2 == 0 then m.pol_round = -1 end
  end,
  rules = tendermint { justify = "pol_round" },
}
