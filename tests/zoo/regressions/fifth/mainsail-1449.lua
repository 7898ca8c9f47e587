return attack "restart-after-nil" {
  summary = "A validator misses the proposal and prevotes for nil. It restarts, and then gets the proposal.",
  run = function(c)
    local victim = c:leader(2)
    local lost = c:drop { "propose", view = 0, to = victim }
    c:drop { "prevote", view = 0 }
    c:given { "prevote", view = 0, by = victim, value = NIL }
    c:kill(victim)
    c:heal(lost)
    c:restart(victim)
    c:await(1.5)
    c:finish()
  end,
}
