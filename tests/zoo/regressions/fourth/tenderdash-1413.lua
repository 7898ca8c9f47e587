return attack "proposal-at-an-old-height" {
  summary = "A validator is down during its turn. It returns, and proposes for that height before it has caught up.",
  run = function(c)
    local victim = c:leader(0, 1)
    local answers = c:hold { "decision", sequence = 1, to = victim }
    c:given { "decide", by = victim }
    c:kill(victim)
    c:given { "decide", sequence = 2 }
    c:restart(victim)
    c:given { "propose", sequence = 1, by = victim }
    c:given { "decision", sequence = 1, to = victim }
    c:heal(answers)
    c:await(1)
    c:finish()
  end,
}
