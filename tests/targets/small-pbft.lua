-- The protocol of the clusters jvm, node and blocking: a PBFT that decides one value at a time. A message is a line of JSON.
--
-- The leader proposes a value, a quorum of prepares locks it, and a quorum of commits decides it. A replica prepares only the value
-- of the latest lock that it knows. If a request waits for longer than the view timer, the replica asks for the next view; the timer
-- runs again once a quorum is there. A replica that stands still sends its status and repeats its messages, and is sent the
-- decisions that it lacks. It writes each message to its journal before it sends it.
--
-- Nothing is signed. The lock in a status or view change stands for a certificate and is believed, so an attack may forge only
-- proposals and votes. Each message has the time and random bytes, which no replica reads: two runs with different clocks or
-- random numbers differ on the wire.
local slot = { view = "view", sequence = "seq", value = "value", signer = "node" }

return protocol "small-pbft" {
  summary = "a PBFT that decides one value at a time: lines of JSON, nothing signed",
  schema  = json {},
  frame   = delimited "\n",
  type    = "kind",
  says    = {
    request     = request { value = "value" },
    reply       = reply { value = "value", signer = "node" },
    propose     = propose(slot),
    prepare     = vote("prepare", slot),
    commit      = vote("commit", slot),
    view_change = view_change { view = "view", signer = "node" },
    status      = sync { view = "view", sequence = "seq", signer = "node" },
    decided     = sync { sequence = "seq", value = "value", signer = "node" },
  },
  rules   = pbft {
    proposal_votes = false,
    enter    = false, -- a replica's own timer suffices
    catch_up = { "decided" },
  },
  second  = function(m) m.value = hex(sha256(m.value)) end,
  leader  = function(view, n) return view % n end,
  quorum  = function(n, f) return 2 * f + 1 end,
  loss    = "retransmitted",
  decided = log("^decided (%d+) (%x+)", function(sequence, value) return { sequence = tonumber(sequence), value = from_hex(value) } end),
}
