return attack "decision-far-ahead" {
  summary = "A traitor sends a decision for a distant height, with the votes of another.",
  run = function(c)
    local traitor, victim = c:leader(1), c:leader(2)
    c:betray(traitor)
    local lost = c:drop { "precommit", to = victim, carried = false }
    local decision = c:given({ "decision", from = traitor, to = victim }).message
    c:heal(lost)
    c:await(0.05)
    c:send(decision:with({ sequence = decision.sequence + 1000000 }):sign(traitor), { from = traitor, to = victim })
    c:await(1)
    c:finish()
  end,
}
