return attack "false-suspicion" {
  summary   = "f traitors ask for a view change at every height, although the leader works. The correct replicas must "
    .. "not follow them.",
  source    = "Castro & Liskov, OSDI'99, section 4.5.2 (f+1 requests start a view change)",
  tags      = { "liveness" },
  needs     = { "family timers" },
  kinds     = { "propose" },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  leader-kept  no correct replica follows them",

  traitors = function(c) return { table.unpack(c:backups(0), 1, c.f) } end,

  on_decide = function(c, e)
    if not e.first then return end
    for _, row in ipairs(c.types) do
      for _, traitor in ipairs(row.kind == "view_change" and c.traitors or {}) do
        local request = assert(c:build(row.name, {}):with { view = 1, sequence = e.sequence + 1 })
        c:send(request:sign(traitor), { from = traitor, to = c:peers(traitor) })
      end
    end
  end,
}
