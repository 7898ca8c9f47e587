return attack "notarized-after-timeout" {
  summary = "One replica times out while the others notarize a block. One of these fails before it helps to finalize.",
  run = function(c)
    local down, slow = c:leader(0), c:leader(2)
    local late = c:hold { to = slow }
    c:drop { "commit", view = 0, by = down }
    c:given { "commit", view = 0, by = down }
    c:kill(down)
    c:given { "view_change", view = 1, by = slow }
    c:heal(late)
    c:must { "decide", sequence = "any", within = 15 * c.view_timeout }
  end,
}
