return attack "early-next-height" {
  summary = "A validator is still in round 1 when the next height is proposed. It must prepare that block later.",
  run = function(c)
    local victim = c:leader(3)
    c:drop { "propose", view = 0 }
    c:drop { "sync", to = victim, optional = true }
    local commits = c:hold { "commit", view = 1, to = victim }
    c:given { "propose", sequence = 1, view = 0, to = victim }
    c:await(0.1)
    c:heal(commits)
    c:given { "decide", by = victim }
    c:must { "prepare", sequence = 1, view = 0, by = victim, within = c.view_timeout / 4 }
  end,
}
