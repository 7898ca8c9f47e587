-- checksummed.lua, with faulty_adapter.py for the signatures, and for the payloads or for whole connections. For the latter there is
-- a copy of this file, linked.lua, in which this value is true.
local is_linked = false
local MAGIC, HEAD, HEAD_SIZE = 0x48535446, "<I4BI4c4", 13

local signed = {
  sequence = "seq", value = "value",
  sign = adapter { into = "signature", as = "base64",
                   over = function(m) return ("<BI2I8"):pack(m.kind, m.sender, m.seq) .. from_hex(m.value) end },
}

return protocol "adapted" {
  summary = "a PBFT with a fixed leader, read by an adapter",
  link    = is_linked and adapter {} or nil,
  schema  = not is_linked and adapter {} or nil,
  frame   = not is_linked and custom {
    size  = function(bytes) return #bytes >= HEAD_SIZE and HEAD_SIZE + select(3, HEAD:unpack(bytes)) end,
    open  = function(frame) return frame:sub(HEAD_SIZE + 1), { kind = frame:byte(5) } end,
    close = function(payload, head) return HEAD:pack(MAGIC, head.kind, #payload, hash("sha1", payload):sub(1, 4)) .. payload end,
  } or nil,
  type    = "kind",
  sender  = "sender",
  says    = {
    [0] = request { value = "value" },
    [1] = propose(signed),
    [2] = vote("prepare", signed),
    [3] = vote("commit", signed),
    [4] = sync { sequence = "seq" },
    [5] = sync { sequence = "seq", value = "value" },
  },
  rules   = pbft {
    proposal_votes = false,
    prepare  = any { proposal, some "commit" },
    commit   = any { quorum "prepare", some "commit" },
    enter    = false,
    leaves   = false,
    catch_up = { "5" },
  },
  second  = function(m) m.value = hex(sha256(m.value)) end,
  leader  = function() return 0 end,
  loss    = "retransmitted",
  decided = log("%[info%] decided\n +height: (%d+)\n +block: +(%x+)", function(height, block)
    return { sequence = tonumber(height), value = from_hex(block) }
  end, { lines = 3 }),
}
