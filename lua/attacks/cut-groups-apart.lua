return attack "cut-groups-apart" {
  summary = "All messages between groups of replicas are lost for a while. Operations that involve several groups must "
    .. "recover afterwards.",
  source  = "Gilbert & Lynch 2002 (partitions); Sonnino et al., arXiv:1901.11218 (commit across shards)",
  tags    = { "liveness", "partition", "groups" },
  kinds   = "all",
  needs   = { "family atomic_commit or family levels" },
  expect  = { safety = true, liveness = true },
  verdict = "holds  lock-release  the shards ask again for what was lost",

  on_start = function(c)
    c.state.group_of = {}
    for group, members in ipairs(c.groups) do
      for _, id in ipairs(members) do c.state.group_of[id] = group end
    end
  end,

  on_message = function(c, m)
    local from, to = c.state.group_of[m.from], c.state.group_of[m.to]
    if from and to and from ~= to then return drop("between groups") end
  end,
}
