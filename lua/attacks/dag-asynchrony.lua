return attack "dag-asynchrony" {
  summary  = "A changing set of links stalls for a few rounds. The replicas then see different parts of the DAG, and "
    .. "vote differently.",
  source   = "Gągol et al., Aleph, arXiv 1908.05156 (the adversary schedules messages)",
  tags     = { "safety", "network", "dag" },
  needs    = { "family dag" },
  kinds    = { "propose", "sync?" },
  args     = {
    share  = { 0.4, "share of the links that stall at a time", min = 0, max = 1 },
    period = { 0.0, "how often other links are chosen, in seconds (0: the time that two decisions take)", min = 0 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  output-prefix  1,812 places compared",

  on_start = function(c, a)
    local period = a.period > 0 and a.period or 2 * math.max(c.pace, 0.001)
    local function change(c)
      c.state.turn = (c.state.turn or 0) + 1
      c:release("stalled")
      c:after(period * (0.5 + c:random(c.state.turn)), change)
    end
    change(c)
  end,

  on_message = function(c, m, a)
    if c:random(("%d %d %d"):format(c.state.turn, m.from, m.to)) < a.share then return hold("stalled", "its link stalls") end
  end,

  on_end = function(c) c:release("stalled") end,
}
