-- The protocol of ../checksummed/checksummed.lua in gob, unsigned. A proposal has a command, and votes have its digest.
local slot = { sequence = "body.Seq", value = "body.Digest", signer = "body.From" }

return protocol "gob" {
  summary = "a PBFT with a fixed leader: gob on long-lived connections",
  link    = adapter {},
  type    = "type",
  says    = {
    Request  = request {},
    Proposal = propose { sequence = "body.Seq", signer = "body.From", value = function(m) return sha256(from_base64(m.body.Command)) end },
    Prepare  = vote("prepare", slot),
    Commit   = vote("commit", slot),
    Status   = sync { sequence = "body.Seq", signer = "body.From" },
    Decided  = sync(slot),
  },
  rules   = pbft {
    proposal_votes = false,
    prepare  = any { proposal, some "commit" },
    commit   = any { quorum "prepare", some "commit" },
    enter    = false,
    leaves   = false,
    catch_up = { "Decided" },
  },
  second  = function(m) m.body.Command = base64(sha256(m.body.Command)) end,
  leader  = function() return 0 end,
  loss    = "retransmitted",
  decided = log("decided (%d+) (%x+)", function(sequence, value) return { sequence = tonumber(sequence), value = from_hex(value) } end),
}
