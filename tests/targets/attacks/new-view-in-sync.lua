return attack "new-view-in-sync" {
  summary = "A backup misses the commits of the leader's last proposal. The new view reaches it while it fetches that decision.",
  source  = "SmartBFT, fix 484 (the synchroniser and the view changer delivered the same decision)",
  kinds   = "all",

  run = function(c)
    local last = c:await { kind = "propose" }.sequence
    c:intercept(function(_, m)
      if m.from == 0 and (m.type == "HeartBeat" or m.kind == "propose" and m.sequence > last) then return drop("the leader is silent") end
      if m.type == "SignedViewData" then return delay(0.05, "the next leader discards what comes before its own quorum") end
      if m.to ~= 3 then return end
      if m.phase == "commit" and m.sequence == last then return drop("it misses the decision") end
      if m.type == "StateTransferResponse" then return drop("its synchronisation lasts longer") end
      if m.kind == "new_view" then return hold "new view" end
    end)
    c:await { type = "StateTransferRequest", from = 3 }
    c:release "new view"
    c:await(1)
    c:finish()
  end,
}
