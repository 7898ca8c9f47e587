-- SmartBFT v1 (the consensus of Hyperledger Fabric v3): protobuf over TCP, behind a length, a kind and the sender.

-- A value is the SHA-256 of the proposal in DER: { payload, header, metadata, verification sequence }.
local function digest(p)
  return sha256(der { p.payload, p.header, p.metadata, p.verification_sequence })
end

local function next_view(data) return decode("ViewData", data).next_view end

-- What a commit's signature covers: the digest, and whose prepares the signer has seen.
local function signed(m) return m.digest .. (m.signature and m.signature.msg:sub(65) or "") end

local slot = { view = "view", sequence = "seq", value = "digest" }

return protocol "smartbft" {
  summary = "SmartBFT v1, the consensus of Hyperledger Fabric v3",
  schema  = proto { "messages.proto" },
  frame   = length { bytes = 4, head = "kind: u8, sender: u8" },
  message = { by = "frame.kind", C = "Message", S = "ViewMetadata", D = "ViewData" }, -- R: a client's request, as text
  node    = function(i) return i + 1 end,
  sender  = "frame.sender",
  says    = {
    PrePrepare = propose { view = "view", sequence = "seq", value = function(m) return digest(m.proposal) end },
    Prepare    = vote("prepare", slot),
    Commit     = vote("commit", {
      view = "view", sequence = "seq", value = "digest", signer = "signature.signer",
      sign = ecdsa("P-256", "sha256", {
        fill = function(m) m.signature.msg = signed(m) end,
        over = signed, into = "signature.value",
      }),
    }),
    ViewChange     = view_change { view = "next_view" },
    SignedViewData = view_change {
      view = function(m) return next_view(m.raw_view_data) end, signer = "signer",
      sign = ecdsa("P-256", "sha256", { over = "raw_view_data", into = "signature" }),
    },
    NewView        = new_view { view = function(m) return next_view(m.signed_view_data[1].raw_view_data) end },
    HeartBeat      = other { view = "view", sequence = "seq" },
    StateTransferRequest  = sync {},
    StateTransferResponse = sync { view = "view_num", sequence = "sequence" },
    ViewMetadata          = sync {}, -- asks for decisions
    ViewData              = sync {}, -- one decision, with its commits
  },
  rules   = pbft {
    proposal_votes = false,                                 -- the leader sends a prepare, too
    commit   = any { quorum "prepare", later "new_view" },  -- a new view finishes the proposal in flight under its old view
    leaves   = false,                                       -- for the same reason
    complains = true,                                       -- a replica goes on voting after its ViewChange
    catch_up = { "ViewData", "SignedViewData", "NewView", "StateTransferResponse" }, -- view data has its sender's last decision
    ignore   = { "R", "HeartBeatResponse" },
  },
  second  = function(m) m.proposal.header = m.proposal.header .. "'" end,
  leader  = "who proposes",
  loss    = "retransmitted",
  decided = log("decided seq=(%d+) view=(%d+) digest=(%x+)", function(sequence, view, value)
    return { sequence = tonumber(sequence), view = tonumber(view), value = from_hex(value) }
  end, { once = true }),
}
