return attack "leaders-down" {
  summary  = "Replicas are killed, and stay down until the attack ends. Every round with a dead leader fails.",
  source   = "Cohen et al., Be Aware of Your Leaders, FC'22",
  tags     = { "liveness", "performance", "crash" },
  args     = { count = { -1, "how many replicas are killed (-1: f)", min = -1 } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  dead-leaders  after a few rounds only working replicas are elected",

  on_start = function(c, a)
    local count = a.count < 0 and c.f or a.count
    for id in pairs(c:split(c.replicas, math.min(count / c.n, 1))) do c:kill(id) end
  end,
}
