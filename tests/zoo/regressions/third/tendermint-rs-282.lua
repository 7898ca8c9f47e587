return attack "commit-of-nil-votes" {
  summary = "A validator misses round 1. A traitor sends it the block of the failed round 0, with the votes for nil.",
  run = function(c)
    local traitor, victim = c:leader(0), c:leader(2)
    c:betray(traitor)
    c:drop { "propose", view = 0 }
    c:drop { { "propose", "vote", "decision" }, view = 1, to = victim }
    local failed = c:given({ "propose", view = 0 }).message
    local forged = c:given({ "decision", from = traitor, to = victim }).message:copy()
    local claim = forged.fields
    claim.round, claim.digest = failed.view, failed.fields.digest
    claim.block.time, claim.block.text = failed.fields.block.time, failed.fields.block.text
    for i, voter in ipairs(c:others(victim)) do
      local vote = c:given({ "precommit", view = 0, by = voter, value = NIL }).message
      for _, name in ipairs { "round", "digest", "node", "sig" } do
        claim.votes[i][name] = vote.fields[name]
      end
    end
    c:send(forged:sign(traitor), { from = traitor, to = victim })
    c:await(0.2)
    c:finish()
  end,
}
