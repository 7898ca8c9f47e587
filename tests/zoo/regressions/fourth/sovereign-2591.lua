return attack "two-rounds-behind" {
  summary = "A validator misses two failed rounds. It returns when the proposer of the third round fails.",
  run = function(c)
    local behind, failing = c:leader(1), c:leader(2)
    c:drop { "propose", view = { 0, 2 } }
    c:drop { "vote", to = behind }
    c:drop { "vote", view = 2, by = failing }
    c:given { "prevote", view = 2, by = c:others(behind) }
    c:kill(failing)
    c:heal()
    c:must { "decide", within = 12 * c.view_timeout }
  end,
}
