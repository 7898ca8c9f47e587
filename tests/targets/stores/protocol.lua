local slot = { view = "view", sequence = "sequence", value = "digest" }
return protocol "stores" {
  summary = "one proposal and one vote, as lines of JSON",
  schema = json {}, frame = delimited "\n", type = "type", sender = "node", loss = "retransmitted", decides = "always",
  says = { propose = propose(slot), vote = vote("commit", slot), fetch = sync {} },
  leader = function() return 0 end,
  second = function(m) m.digest = hex(sha256(m.digest)) end,
  decided = log("decided (%d+) (%x+)", function(sequence, value)
    return { sequence = tonumber(sequence), value = from_hex(value) }
  end),
}
