-- relab/hotstuff v0.2: chained HotStuff over gRPC. Its streams (gorums) carry two messages in one: what is called, and the argument.
local genesis = sha256(("\0"):rep(44)) -- the first block; its certificate has no signatures

-- A block's name covers everything in it, and so the numbers of the signatures in its certificate, sorted by replica.
local function hash(block)
  local signatures, text = {}, ""
  for i = 1, #block.QC.Sigs do signatures[i] = block.QC.Sigs[i].value end
  table.sort(signatures, function(a, b) return a.ReplicaID < b.ReplicaID end)
  for _, signature in ipairs(signatures) do text = text .. signature.R .. signature.S end
  return sha256(block.Parent .. ("<I4I8"):pack(block.Proposer, block.View) .. block.Command .. block.QC.Hash .. text)
end

return protocol "relab-hotstuff" {
  summary = "relab/hotstuff v0.2: chained HotStuff over gRPC",
  schema  = proto { "hotstuff.proto", "client.proto", "ordering.proto" },
  link    = grpc {},
  prefix  = "ordering.Metadata",
  method  = "prefix.Method",
  node    = function(i) return i + 1 end,
  says    = {
    Propose     = propose { view = "View", sequence = "View", value = hash },
    PartialCert = vote("prepare", {
      view = "of value", sequence = "of value", value = "Hash", signer = "Sig.ReplicaID",
      sign = ecdsa("P-256", "none", { over = "Hash", into = { "Sig.R", "Sig.S" } }),
    }),
    QuorumCert  = certificate("prepare", {
      view = "of value", sequence = "of value", value = function(m) return m.Hash ~= genesis and m.Hash or nil end,
      signers = "Sigs[].value.ReplicaID",
      sign = ecdsa("P-256", "none", { over = "Hash", into = { "Sigs[].value.R", "Sigs[].value.S" } }),
    }),
    NewView     = view_change { view = "View" },
    Fetch       = sync { value = "Hash" },
    Deliver     = sync { view = "View", sequence = "View", value = hash },
    ExecCommand = request { value = function(m) return sha256(encode(m)) end },
  },
  rules   = hotstuff { parent = "Parent", justify = "QC", catch_up = {} }, -- Deliver brings a block, and no decision
  second  = function(m) -- one command more, as a client 127 would send it: what follows a list in protobuf is its next element
    local v = m.View
    m.Command = m.Command .. "\x0a\x08\x08\x7f\x10"
      .. string.char(v & 127 | 128, v >> 7 & 127 | 128, v >> 14 & 127 | 128, v >> 21 & 127 | 128, v >> 28 & 127)
  end,
  leader  = "who proposes",
  quorum  = function(n) return n - (n - 1) // 3 end,
  sparse  = true, -- a view that ends without a block leaves its number out
  decided = log("EXEC: Block{ hash: (%S+) .- view: (%d+)", function(name, view)
    return { sequence = tonumber(view), view = tonumber(view), value = prefix(from_base64(name)) }
  end),
}
