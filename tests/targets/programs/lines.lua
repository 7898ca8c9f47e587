-- The protocol of logging_replica.py.
local slot = { view = "view", sequence = "seq", value = "digest", signer = "node" }
return protocol "lines" {
  summary = "Three phases, a JSON line for each message.",
  schema = json {}, frame = delimited "\n", type = "kind",
  says = { propose = propose(slot), prepare = vote("prepare", slot), commit = vote("commit", slot) },
  decided = log("decided seq=(%d+) digest=(%x+)$", function(sequence, digest)
    return { sequence = tonumber(sequence), value = from_hex(digest) }
  end),
}
