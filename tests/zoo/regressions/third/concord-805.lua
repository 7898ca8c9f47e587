return attack "restart-in-view-change" {
  summary = "A replica restarts after it has asked for the next view, and then hears the requests of the others.",
  run = function(c)
    local victim = c:leader(2)
    c:drop { "propose", view = 0 }
    local lost = c:drop { "view_change", view = 1 }
    c:given { "view_change", view = 1, by = c.replicas }
    c:kill(victim)
    c:restart(victim)
    c:await(0.5)
    c:heal(lost)
    c:await(1)
    c:finish()
  end,
}
