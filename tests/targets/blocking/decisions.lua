-- small-pbft.lua without its messages. turncoat does not decode a message of more than 4 MiB: a description that names messages
-- leaves the safety of a cluster with larger ones open.
return protocol "small-pbft-decisions" {
  summary = "the decisions of small-pbft",
  leader  = function(view, n) return view % n end,
  loss    = "retransmitted",
  decided = log("^decided (%d+) (%x+)", function(sequence, value) return { sequence = tonumber(sequence), value = from_hex(value) } end),
}
