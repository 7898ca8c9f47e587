return attack "prepares-after-view-change" {
  summary = "The prepares of a traitor's own value arrive after all have asked for view 1. One gets the commits.",
  run = function(c)
    local lucky = c:leader(3)
    c:equivocate { "propose", view = 0, to = c:others(c:leader(0)) }
    local prepares = c:hold { "prepare", view = 0 }
    local changes = c:hold { "view_change", view = 1 }
    c:drop { "commit", view = 0, to = c:others(lucky), optional = true }
    c:given { "view_change", view = 1, by = c.replicas }
    c:heal(prepares)
    c:await(0.05)
    c:partition { { lucky } }
    c:heal(changes)
    c:await(1)
    c:finish()
  end,
}
