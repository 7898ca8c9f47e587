-- The BFT orderer of Hyperledger Fabric 3: SmartBFT's messages in gRPC streams. reference/manual/systems.md is its
-- manual.
--
-- An orderer signs the TLS session at the start of each stream. turncoat signs that message again for its own
-- session, which does not make the orderer a traitor. Decisions are read from each orderer's Deliver service, with
-- that orderer's identity. Their values are the digests that votes name, not block hashes. A second proposal is the
-- block without its last transaction, or with its only transaction twice.
--
-- Consensus messages do not name their channel. The orderers of a second channel therefore cannot reach each other.
-- The run reports this, and the claim `safety` stays open.

local SEEK_INFO, FORBIDDEN, PRINTABLE = 5, 403, 19
local channel -- as the orderers name it to each other
local config_of, config = {}, 0 -- the number of configuration changes before each block, and before the latest one
local value_of = {} -- of each decided block, by the hash of its signed parts

-- ---- proposals and votes ----

-- What votes name. It is not the hash of the block.
local function digest(p) return sha256(der { p.payload, p.header, p.metadata, p.verification_sequence }) end

local function proposed(m)
  if not config_of[m.seq] then
    config_of[m.seq], config = m.proposal.verification_sequence, m.proposal.verification_sequence
  end
  return digest(m.proposal)
end

-- The block without its last transaction; or, if it has only one, with that twice.
local function second(m)
  local payload, header = from_der(m.proposal.payload), from_der(m.proposal.header)
  local data = decode("BlockData", payload[1])
  if #data.transactions > 1 then
    data.transactions:remove()
  else
    data.transactions:insert(data.transactions[1])
  end
  local all = {}
  for i, transaction in pairs(data.transactions) do
    all[i] = transaction
  end
  m.proposal.payload = der { encode(data), payload[2] }
  m.proposal.header = der { header[1], header[2], sha256(table.concat(all)) }
end

-- A commit signs the block: `msg` has its signer's identifier, the block's header and its metadata.
local function committed(m)
  local msg = from_der(m.signature.msg)
  return msg[3] .. msg[1] .. msg[2]
end

local function commit_for(m, proposal, c)
  local msg = from_der(m.signature.msg)
  m.digest, m.signature.msg = hex(c.value), der { msg[1], proposal.proposal.header, msg[3] }
end

local function next_view(data) return decode("ViewData", data.raw_view_data).next_view end

-- ---- the first message of a stream ----

local function seconds(m) return ("<i8"):pack(m.time and m.time.seconds or 0) end

local function authenticated(m)
  local function text(value) return { tag = PRINTABLE, tostring(value) } end
  return der { m.version, seconds(m), text(m.from), text(m.to), text(m.channel), m.binding }
end

local function rebind(m, c)
  local context = sha256(m.version .. seconds(m) .. m.from .. m.to .. m.channel)
  local goes, came = c:export("orderer v3 authentication label", context, 32)
  if m.from ~= c.node + 1 then
    error(("replica %d is the consenter %d: expected the IDs 1 to n, in this order"):format(c.node, m.from), 0)
  end
  channel = channel or m.channel
  if m.channel ~= channel then
    error(("the orderers serve the channels %s and %s: expected one"):format(channel, m.channel), 0)
  end
  if m.binding == came then m.binding = goes end
end

-- ---- decisions ----

local function message(name, fields)
  local m = decode(name, "")
  for field, value in pairs(fields) do
    m[field] = value
  end
  return m
end

-- Asks the orderer for its blocks, in its own name.
local function seek(c)
  if not channel then return end
  if not c.organisation then error('expected organisation = "MSP ID" in the cluster file', 0) end
  local function at(number) return message("Position", { specified = message("Number", { number = number }) }) end
  local start = c.next and at(math.max(c.next, 1)) or message("Position", { newest = message("Status", {}) })
  local certificate = from_base64((c.certificate:match("%-\r?\n(.-)%-%-%-%-%-END"):gsub("%s", "")))
  local payload = encode(message("Payload", {
    header = message("Header", {
      channel_header = message("ChannelHeader", {
        type = SEEK_INFO,
        timestamp = message("Time", { seconds = c.time }),
        channel_id = channel,
        tls_cert_hash = sha256(certificate),
      }),
      signature_header = message("SignatureHeader", {
        creator = message("Identity", { mspid = c.organisation, certificate = c.public_key }),
      }),
    }),
    data = encode(message("SeekInfo", { start = start, stop = at(math.maxinteger) })),
  }))
  return encode(message("Seek", { payload = payload, signature = c:sign(payload) }))
end

-- A block without its signatures is what was proposed. No signature covers the other entries of its metadata, so an
-- orderer that has fetched the block may have other ones. It is still the same block.
local function delivered(m, c)
  if not m.block and m.status == FORBIDDEN then
    error(("the orderer refuses a reader of %s: is that its MSP ID?"):format(c.organisation), 0)
  end
  local header = m.block and m.block.header
  if not header or header.number == 0 then return end
  local metadata = decode("BlockMetadata", encode(m.block.metadata))
  local signed = decode("Signed", metadata.entries[1]).value
  local consenter = decode("OrdererMetadata", signed).consenter_metadata
  metadata.entries[1] = encode(message("Signed", { value = signed }))
  config_of[header.number] = config_of[header.number] or config
  local data, head = encode(m.block.data), der { header.number, header.previous_hash, header.data_hash }
  local block = sha256(der { head, data, signed })
  value_of[block] = value_of[block]
    or digest {
      payload = der { data, encode(metadata) },
      header = head,
      metadata = consenter,
      verification_sequence = config_of[header.number],
    }
  return { sequence = header.number, view = decode("ViewMetadata", consenter).view_id, value = value_of[block] }
end

local slot = { view = "view", sequence = "seq", value = "digest" }

return protocol "fabric" {
  summary = "the BFT orderer of Hyperledger Fabric 3",
  schema = proto { "fabric.proto" },
  link = grpc {},
  method = "path",
  node = function(i) return i + 1 end,
  home = {
    key = "msp/keystore/*",
    public_key = "msp/signcerts/*",
    tls = { certificate = "tls/{server,client}.crt", key = "tls/{server,client}.key", ca = "tls/ca.crt" },
  },
  says = {
    Auth = other {
      signer = "from",
      rebind = rebind,
      sign = ecdsa("P-256", { over = authenticated, into = "signature" }),
    },
    Transaction = request { value = function(m) return sha256(m.payload) end },
    Forwarded = other {},
    PrePrepare = propose { view = "view", sequence = "seq", value = proposed },
    Prepare = vote("prepare", slot),
    Commit = vote("commit", slot, {
      signer = "signature.signer",
      vote_for = commit_for,
      sign = ecdsa("P-256", { over = committed, into = "signature.value" }),
    }),
    ViewChange = view_change { view = "next_view" },
    SignedViewData = view_change {
      view = next_view,
      signer = "signer",
      sign = ecdsa("P-256", { over = "raw_view_data", into = "signature" }),
    },
    NewView = new_view { view = function(m) return next_view(m.signed_view_data[1]) end },
    HeartBeat = other { view = "view", sequence = "seq" },
    StateTransferRequest = sync {},
    StateTransferResponse = sync { view = "view_num", sequence = "sequence" },
    Seek = sync {},
    Delivered = sync {},
  },
  rules = pbft { -- smartbft.lua has the reasons
    proposal_votes = false,
    commit = any { quorum "prepare", later "new_view" },
    leaves = false,
    complains = true,
    catch_up = { "Delivered", "SignedViewData", "NewView", "StateTransferResponse" },
    ignore = { "HeartBeatResponse" },
  },
  second = second,
  leader = function(view, n) return view % n end,
  loss = "retransmitted",
  decided = call { method = "Deliver", request = seek, answer = delivered, sign = ecdsa "P-256" },
}
