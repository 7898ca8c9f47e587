return attack "leader-fails" {
  summary = "The leader fails, and the others must enter a new view.",
  run = function(c)
    c:drop { "propose", view = 0 }
    c:given { "propose", view = 0 }
    c:kill(c:leader(0))
    c:must { "decide", within = 30 * c.view_timeout }
  end,
}
