-- The reference PBFT as a file outside of turncoat would describe it, for tests and measurements beside the built-in one.
-- The signature covers cluster, sender and type beside the body: proxy/protocol/wire.proto.
local function signed(type)
  return ed25519 {
    over = function(m, c) return "turncoat/" .. c.id .. "/" .. c.node .. "/" .. type .. "\0" .. c.bytes end,
    into = "wire.Envelope.signature",
  }
end
local function slot(type, body)
  return { message = "pbft." .. body, view = "view", sequence = "sequence", value = "digest", sign = signed(type) }
end

return protocol "described-pbft" {
  schema = proto { path = { "../../reference/pbft", "../../proxy/protocol" }, "pbft.proto" },
  frame  = length { bytes = 4 },
  layers = { "wire.Envelope.body" },
  type   = "type",
  sender = "wire.Envelope.sender",
  says   = {
    [1] = request { message = "wire.Request", sign = signed(1) },
    [2] = propose(slot(2, "PrePrepare")),
    [3] = vote("prepare", slot(3, "Prepare")),
    [4] = vote("commit", slot(4, "Commit")),
    [6] = checkpoint { message = "pbft.Checkpoint", sequence = "sequence", value = "digest", sign = signed(6) },
    [7] = view_change { message = "pbft.ViewChange", view = "view", sign = signed(7) },
    [8] = new_view { message = "pbft.NewView", view = "view", sign = signed(8) },
  },
}
