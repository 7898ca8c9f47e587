-- The protocol of the clusters checksummed, gob and serialised: the normal case of PBFT, one value at a time.
--
-- Replica 0 always leads, and nothing is kept on disk. A replica prepares the first proposal for a sequence number, commits it after
-- a quorum of prepares, and decides it after a quorum of commits. A replica that stands still commits what two others have
-- committed, sends its status and repeats its messages; it decides what two others say they have decided.
-- With a quorum of 2, a leader that equivocates forks the cluster.
--
--   frame:    magic (4) | opcode (1) | length (4) | SHA-1 of the payload (its first 4) | payload
--   payload:  sender (2) | sequence number (8) | value (32) | RSA signature of the opcode and these (128, or none)
local MAGIC, HEAD, BODY = 0x48535446, "<I4BI4c4", "<I2I8c32"
local HEAD_SIZE, BODY_SIZE = HEAD:packsize(), BODY:packsize()

local slot = { sequence = "seq", value = "value" }
local signed = {
  sequence = "seq", value = "value",
  sign = rsa("sha256", { into = "signature", over = function(_, c) return string.char(c.frame.opcode) .. c.bytes:sub(1, BODY_SIZE) end }),
}

return protocol "checksummed" {
  summary = "a PBFT with a fixed leader: a checksummed head, packed payloads, RSA",
  frame   = custom {
    size  = function(bytes) return #bytes >= HEAD_SIZE and HEAD_SIZE + select(3, HEAD:unpack(bytes)) end,
    open  = function(frame) return frame:sub(HEAD_SIZE + 1), { opcode = frame:byte(5) } end,
    close = function(payload, head) return HEAD:pack(MAGIC, head.opcode, #payload, hash("sha1", payload):sub(1, 4)) .. payload end,
  },
  decode  = function(payload)
    if #payload < BODY_SIZE then return nil end
    local sender, seq, value = BODY:unpack(payload)
    return { sender = sender, seq = seq, value = value, signature = payload:sub(BODY_SIZE + 1) }
  end,
  encode  = function(m) return BODY:pack(m.sender, m.seq, m.value) .. m.signature end,
  type    = "frame.opcode",
  sender  = "sender",
  says    = {
    [0] = request { value = "value" },
    [1] = propose(signed),
    [2] = vote("prepare", signed),
    [3] = vote("commit", signed),
    [4] = sync { sequence = "seq" },
    [5] = sync(slot),
  },
  rules   = pbft {
    proposal_votes = false,
    prepare  = any { proposal, some "commit" },
    commit   = any { quorum "prepare", some "commit" },
    enter    = false,
    leaves   = false,
    catch_up = { "5" },
  },
  second  = function(m) m.value = sha256(m.value) end,
  leader  = function() return 0 end,
  loss    = "retransmitted",
  decided = log("%[info%] decided\n +height: (%d+)\n +block: +(%x+)", function(height, block)
    return { sequence = tonumber(height), value = from_hex(block) }
  end, { lines = 3 }),
}
