return attack "sync-then-view-change" {
  summary = "A backup misses proposals and fetches their decisions. Before it has accepted another proposal, the leader dies.",
  source  = "SmartBFT, fix 481 (the proposal in flight was kept after a synchronisation)",
  kinds   = { "propose", "sync" },

  run = function(c)
    c:intercept(function(_, m)
      if m.to == 3 and m.kind == "propose" and m.view == 0 then return drop("it falls behind") end
    end)
    c:await { type = "ViewData", to = 3 }
    c:await(0.1)
    c:kill(0)
  end,
}
