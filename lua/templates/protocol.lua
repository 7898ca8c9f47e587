-- A protocol file to start from: a PBFT that sends lines of JSON. 'turncoat init' writes one from runs of your cluster
-- instead.
--
--   turncoat help FILE                                               what it describes, and what is missing
--   turncoat protocol FILE --trace out/correct/latest/trace.pcap     compares it with the messages of a run
--
-- Name this file as `protocol` in your cluster file, and replace the names of fields and types by yours.
local slot = { view = "view", sequence = "seq", value = "digest", signer = "node" }

return protocol "NAME" {
  summary = "a PBFT that sends lines of JSON",

  schema = json {}, -- or msgpack {}, or proto { "consensus.proto" }
  frame = delimited "\n", -- or length { bytes = 4 }, or connection {}; for HTTP, link = http {} in its place
  type = "type", -- the field that names the type of a message

  -- What each type means. `carries` names the messages inside another, so that they are checked, too.
  says = {
    request = request {},
    pre_prepare = propose(slot),
    prepare = vote("prepare", slot),
    commit = vote("commit", slot),
    view_change = view_change { view = "view", signer = "node" },
    new_view = new_view { view = "view", signer = "node", carries = { ["view_changes[]"] = "view_change" } },
  },
  leader = function(view, n) return view % n end,

  -- The line that a replica prints for a decision. If it has no digest, leave `value` out.
  decided = log(
    "executed seq=(%d+) digest=(%x+)",
    function(sequence, digest) return { sequence = tonumber(sequence), value = from_hex(digest) } end
  ),

  -- Changes a proposal into another valid one, for attacks that equivocate. If messages are signed, these need `sign`,
  -- too.
  second = function(m)
    m.request.operation = m.request.operation .. "'"
    m.digest = hex(sha256(encode(m.request)))
  end,
}
