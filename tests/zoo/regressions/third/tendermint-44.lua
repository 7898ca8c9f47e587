return attack "restart-after-precommit" {
  summary = "The proposer decides and is cut off. The others, which have precommitted its block, restart.",
  run = function(c)
    local lucky = c:leader(0)
    local rest = c:others(lucky)
    local lost = c:drop { "precommit", view = 0, to = rest }
    c:given { "precommit", view = 0, by = rest }
    c:given { "decide", by = lucky }
    c:partition { { lucky } }
    for _, replica in ipairs(rest) do
      c:kill(replica)
      c:restart(replica)
    end
    c:heal(lost)
    c:given { "decide", by = rest }
    c:finish()
  end,
}
