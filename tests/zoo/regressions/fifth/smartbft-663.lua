return attack "fetch-nothing" {
  summary = "A backup of an idle cluster misses the heartbeats, and asks for decisions although it has all. "
    .. "It must prepare the next proposal.",
  kinds = { "propose", "vote", "sync", "other" },
  run = function(c)
    local victim = c:leader(3)
    c:intercept(function(_, m)
      if m.from >= c.n then return drop("the cluster is idle") end
      if m.type == "HeartBeat" and m.to == victim then return drop("it suspects the leader") end
    end)
    c:given { "StateTransferRequest", from = victim, sequence = "any" }
    c:await(0.5)
    c:intercept(nil)
    local proposal = c:given { "propose", sequence = "any" }
    c:must { "prepare", sequence = proposal.sequence, by = victim, within = c.view_timeout / 2 }
  end,
}
