return attack "next-leader-behind" {
  summary = "The next leader misses a decision, and the leader fails. The new leader must catch up and propose.",
  run = function(c)
    local heir = c:leader(1)
    c:drop { { "commit", "sync" }, to = heir }
    c:given { "decide", by = c:others(heir) }
    c:kill(c:leader(0))
    c:given { "new_view", view = 1 }
    c:heal()
    c:must { "propose", view = 1, sequence = 1, within = 4 * c.view_timeout }
  end,
}
