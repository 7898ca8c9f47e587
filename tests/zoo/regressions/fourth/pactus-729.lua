return attack "prevotes-before-proposal" {
  summary = "A validator gets the prevotes of all others before their proposal.",
  run = function(c)
    local victim = c:leader(2)
    c:hold { "propose", view = 0, to = victim }
    c:given { "prevote", view = 0, by = c:others(victim) }
    c:await(0.1)
    c:finish()
  end,
}
