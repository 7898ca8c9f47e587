return attack "silent-stake" {
  summary  = "Replicas with a share of the stake send nothing. A committee misses its threshold if it has too few "
    .. "other members.",
  source   = "Gilad et al., Algorand, SOSP'17 (committee sizes for 80 % of honest stake)",
  tags     = { "liveness", "network" },
  kinds    = "all",
  needs    = { "family committees" },
  args     = { share = { 0.2, "the largest share of the stake that is silent, 0 to 1. Replicas are chosen from the "
    .. "last one backwards", min = 0, max = 1 } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  thresholds  a step that misses its threshold is followed by another period",

  on_start = function(c, a)
    local total, silent = 0, 0
    for _, id in ipairs(c.replicas) do total = total + c:power(id) end
    for id = c.n - 1, 0, -1 do
      if silent + c:power(id) <= a.share * total + 1e-9 then c.state[id], silent = true, silent + c:power(id) end
    end
    c:note(("%.1f %% of the stake is silent"):format(100 * silent / total))
  end,

  on_message = function(c, m)
    if c.state[m.from] then return drop("silent") end
  end,
}
