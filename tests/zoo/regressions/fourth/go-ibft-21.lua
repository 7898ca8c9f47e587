return attack "restart-before-round-change" {
  summary = "A validator restarts in a round that fails, so its timer is late. It must follow the others to round 1.",
  run = function(c)
    local victim = c:leader(3)
    c:drop { "propose", view = 0 }
    c:await(c.view_timeout / 4)
    c:kill(victim)
    c:restart(victim)
    c:given { "view_change", view = 1, by = c:others(victim) }
    c:must { "prepare", view = 1, by = victim, within = c.view_timeout / 4 }
  end,
}
