-- The reference PBFT as a user would describe it, from proxy/protocol/wire.proto and reference/pbft/pbft.proto.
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

return protocol "described-pbft" {
  summary = "the reference PBFT, read and judged by a description",
  replicas = "pbft",

  schema = proto { path = { "../../../proxy/protocol", "../../../reference/pbft" }, "wire.proto", "pbft.proto" },
  frame = length { bytes = 4 },
  layers = { "wire.Envelope.body" },
  type = "type",
  sender = "wire.Envelope.sender",
  sign = ed25519 {
    over = function(_, c) return signed_text(c, c.envelope.type, c.bytes) end,
    into = "wire.Envelope.signature",
  },
  loss = "retransmitted",
  null = ("\0"):rep(32),

  says = {
    [0] = other { message = "wire.Hello", hello = true, sign = false },
    [1] = request { message = "wire.Request", value = function(m, c) return request_digest(c.envelope.sender, m) end },
    [5] = reply { message = "wire.Reply", view = "view" },
    [2] = propose(slot, { message = "pbft.PrePrepare", carries = { ["wire.Envelope.requests[]"] = true } }),
    [3] = vote("prepare", slot, { message = "pbft.Prepare" }),
    [4] = vote("commit", slot, { message = "pbft.Commit" }),
    [6] = checkpoint { message = "pbft.Checkpoint", sequence = "sequence", value = "digest" },
    [7] = view_change {
      message = "pbft.ViewChange",
      view = "view",
      sequence = "stable_sequence",
      carries = { ["checkpoints[]"] = true },
    },
    [8] = new_view {
      message = "pbft.NewView",
      view = "view",
      carries = { ["view_changes[]"] = true, ["pre_prepares[]"] = true },
    },
    [9] = other { message = "pbft.StateRequest" },
    [10] = sync { message = "pbft.State", sequence = "sequence", carries = { ["checkpoints[]"] = true } },
    [11] = other { message = "pbft.BatchRequest" },
    [12] = other { message = "pbft.Batch" },
    ["pbft.Prepared"] = certificate("prepare", { carries = { pre_prepare = true, ["prepares[]"] = true } }),
  },

  second = function(m, c) m.digest = change_batch(c) end,
  rules = pbft { enter = carried "view_change", reports = true, adopts = true, fills = true, window = true },
}
