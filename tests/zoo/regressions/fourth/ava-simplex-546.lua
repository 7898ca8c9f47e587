return attack "vote-then-spoilt-copy" {
  summary = "A traitor repeats its precommit with a wrong signature. A validator that has missed the block fetches it.",
  run = function(c)
    local traitor, victim = c:leader(1), c:leader(2)
    local lost = c:drop { { "propose", "vote" }, to = victim }
    c:forge({ "precommit", view = 0, by = traitor }, function(m) return replace(m, m:spoil()) end)
    c:delay({ "precommit", view = 0, by = c:others(traitor, victim) }, 0.05)
    c:given { "decide", by = c:others(victim) }
    c:heal(lost)
    c:await(1)
    c:finish()
  end,
}
