return attack "miss-view-change" {
  summary = "The leader dies, and one backup hears no view change until the other two ask for the view after the next.",
  source  = "SmartBFT, fix 499 (replicas that were a view change ahead did not help one that lagged)",
  kinds   = { "view_change" },
  expect  = { safety = true, liveness = true },

  on_start = function(c)
    local s = c.state
    s.next = c.view + 1
    for _, id in ipairs(c:backups(c.view)) do
      if id ~= c:leader(s.next) then s.lagging = id end
    end
    c:check("premise", nil, "two backups have not moved on to a later view than the third")
    c:check("replaced", nil, "nothing was decided without the leader") -- keeps it dead until then
    c:kill(c:leader(c.view))
  end,

  -- From then on nothing is lost, and each of the three replicas is needed for a quorum.
  on_message = function(c, m)
    local s = c.state
    if s.over then return end
    if m.view > s.next and m.from ~= s.lagging then
      s.first = s.first or m.from
      s.over = m.from ~= s.first
    end
    if s.over then c:check("premise", true, "two backups ask for a later view than the third, which heard neither") end
    if m.to == s.lagging then return drop("it misses the view change") end
  end,

  on_decide = function(c)
    if c.state.over then c:check("replaced", true, "the three others decide without the leader") end
  end,
}
