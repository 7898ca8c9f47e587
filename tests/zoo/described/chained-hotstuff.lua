-- The reference chained HotStuff as a user would describe it, from proxy/protocol/wire.proto and
-- reference/hotstuff/hotstuff.proto.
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

local slot = { view = "view", sequence = "sequence", value = "digest" }

-- Certificates hold only signatures: the signed message is made again from their fields.
local function packed(type, from, ...)
  local m = decode(type, "")
  for _, field in ipairs { ... } do
    m[field] = from[field]
  end
  return encode(m)
end

local function signed_vote(m, c)
  local body = packed("hotstuff.Vote", m, "view", "sequence", "digest")
  return signed_text(c, m.type, body)
end
local function signed_timeout(m, c) return signed_text(c, 26, packed("hotstuff.Timeout", m, "view")) end

-- After a timeout, a new-view message repeats its sender's last vote.
local last_vote = vote("prepare", {
  when = "vote_signature",
  view = "vote.view",
  sequence = "vote.sequence",
  value = "vote.digest",
  signer = "wire.Envelope.sender",
  sign = ed25519 {
    over = function(m, c) return m.vote and signed_text(c, 24, encode(m.vote)) or "" end,
    into = "vote_signature",
  },
})

return protocol "described-chained-hotstuff" {
  summary = "the reference chained HotStuff, read and judged by a description",
  replicas = "chained-hotstuff",

  schema = proto {
    path = { "../../../proxy/protocol", "../../../reference/hotstuff" },
    "wire.proto",
    "hotstuff.proto",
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

  says = {
    [0] = other { message = "wire.Hello", hello = true, sign = false },
    [1] = request { message = "wire.Request", value = function(m, c) return request_digest(c.envelope.sender, m) end },
    [5] = reply { message = "wire.Reply", view = "view" },
    [23] = propose(
      slot,
      { message = "hotstuff.Proposal", parent = "parent", carries = { ["wire.Envelope.requests[]"] = true } }
    ),
    [24] = vote("prepare", slot, { message = "hotstuff.Vote" }),
    [25] = view_change { message = "hotstuff.NewView", view = "view", carries = { ["."] = last_vote } },
    [27] = other { message = "hotstuff.BlockRequest" },
    [28] = other { message = "hotstuff.Block" },
    [29] = other { message = "hotstuff.StateRequest" },
    [30] = sync { message = "hotstuff.State", sequence = "sequence", value = "digest" },
    ["hotstuff.TimeoutCertificate"] = new_view {
      view = "view",
      signers = "signers[]",
      sign = ed25519 { over = signed_timeout, into = "signatures[]" },
    },
    ["hotstuff.Certificate"] = certificate("prepare", slot, {
      signers = "signers[]",
      sign = ed25519 { over = signed_vote, into = "signatures[]" },
    }),
  },

  second = function(m, c) m.digest = digest((">I8I8"):pack(m.view, m.sequence), m.parent, change_batch(c)) end,
  rules = hotstuff { ordered = true },
}
