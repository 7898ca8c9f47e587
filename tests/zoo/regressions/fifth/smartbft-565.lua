return attack "miss-second-idle-view" {
  summary = "An idle cluster changes its view twice, and one backup misses the second change. "
    .. "It must catch up, because another replica then fails.",
  kinds = { "view_change", "new_view", "other" },
  run = function(c)
    local victim, first = c:leader(3), c:given({ "propose" }).message.view
    local is_cut_off = false
    c:intercept(function(_, m)
      if m.from >= c.n then return drop("the cluster is idle") end
      if m.type == "HeartBeat" and m.view < first + 2 then return drop("the leader is replaced") end
      if is_cut_off and m.to == victim then return drop("it misses the view change") end
    end)
    c:given { "new_view", view = 1, to = victim }
    c:await(0.5)
    is_cut_off = true
    c:given { "new_view", view = 2 }
    c:await(0.5)
    is_cut_off = false
    c:await(c.view_timeout)
    c:kill(c:leader(0))
    c:intercept(nil)
    c:must { "decide", sequence = "any", within = c.recovery_bound }
  end,
}
