return attack "restart-idle-leader" {
  summary = "The leader restarts before it has the commits of its proposal, and gets no further request. "
    .. "It must decide that proposal.",
  kinds = { "propose", "vote", "sync", "other" },
  run = function(c)
    local leader = c:leader(0)
    c:intercept(function(_, m)
      if m.from >= c.n then return drop("the cluster is idle") end
    end)
    local prepares = c:hold { "prepare", to = c:others(leader) }
    c:given { "commit", by = leader }
    c:kill(leader)
    c:await(0.1)
    c:restart(leader)
    -- A backup loses two frames on its old connection to the leader, and its commit must not be one of them.
    local request = c:await { "StateTransferRequest", from = leader }
    c:await(0.1)
    c:send(request, { to = c:others(leader) })
    c:await { "commit", by = leader }
    c:heal(prepares)
    c:must { "decide", by = leader, within = c.view_timeout }
  end,
}
