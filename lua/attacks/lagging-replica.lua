return attack "lagging-replica" {
  summary  = "One backup receives the messages of other replicas late, but the messages of clients on time.",
  source   = "Terry et al., Session guarantees for weakly consistent replicated data, PDIS'94",
  tags     = { "safety", "network", "delay", "reads" },
  kinds    = "all",
  args     = {
    victim = { -1, "the affected replica (-1: the last backup)" },
    lag    = { 0.1, "the delay of the messages, in seconds", min = 0, max = 60 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  linearizability  no client sees the old state of the replica that lags",

  on_start = function(c, a)
    local backups = c:backups(c.view)
    c.state.victim = a.victim >= 0 and a.victim or c:victim(backups[#backups])
  end,

  on_message = function(c, m, a)
    if m.to == c.state.victim and m.from < c.n then return delay(a.lag, "so that the victim stays behind") end
  end,
}
