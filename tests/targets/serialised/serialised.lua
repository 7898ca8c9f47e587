-- The protocol of ../checksummed/checksummed.lua in Java serialisation. Gson writes bytes as lists of signed numbers.
local function digits(bytes)
  local all = {}
  for i = 1, #bytes do all[i] = ("%02x"):format(bytes[i] & 0xff) end
  return table.concat(all)
end

local slot = { sequence = "sequence", value = "value" }
local signed = {
  sequence = "sequence", value = "value",
  sign = adapter { into = "signature",
                   over = function(m) return ("%s %d %d %s"):format(m.kind, m.sender, m.sequence, digits(m.value)) end },
}

return protocol "serialised" {
  summary = "a PBFT with a fixed leader: Java serialisation over TLS, signed votes",
  frame   = length { bytes = 4, preamble = 4 },
  schema  = adapter {},
  type    = "kind",
  sender  = "sender",
  says    = {
    REQUEST = request { value = "value" },
    PROPOSE = propose(slot),
    PREPARE = vote("prepare", signed),
    COMMIT  = vote("commit", signed),
    STATUS  = sync { sequence = "sequence" },
    DECIDED = sync(slot),
  },
  rules   = pbft {
    proposal_votes = false,
    prepare  = any { proposal, some "commit" },
    commit   = any { quorum "prepare", some "commit" },
    enter    = false,
    leaves   = false,
    catch_up = { "DECIDED" },
  },
  second  = function(m) m.value[1] = ~m.value[1] end,
  leader  = function() return 0 end,
  loss    = "retransmitted",
  decided = log("^decided (%d+) (%x+)", function(sequence, value) return { sequence = tonumber(sequence), value = from_hex(value) } end),
}
