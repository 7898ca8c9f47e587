return attack "decided-while-fetching" {
  summary = "A replica decides an entry by late commits while it fetches it. Later it misses further entries.",
  run = function(c)
    local victim = c:leader(3)
    local commits = c:hold { "commit", to = victim, carried = false }
    local answers = c:hold { "sync", to = victim }
    c:given { "sync", to = victim }
    c:heal(commits)
    c:given { "decide", by = victim }
    c:heal(answers)
    c:await(0.1)
    c:partition { { victim } }
    c:await(1)
    c:finish()
  end,
}
