return attack "silent-backup" {
  summary  = "One backup sends nothing to replicas or clients. A fast path that needs all replicas is then impossible.",
  source   = "Kotla et al., Zyzzyva, SOSP'07 (the two-phase case)",
  tags     = { "liveness", "performance", "speculation" },
  needs    = { "family speculation" },
  kinds    = "all",
  traitors = function(c) return { c:traitor(c:backups(c.view)[1]) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  requests complete by certificates, and fast_share_attacked is 0",

  on_message = function(c, m)
    if c:is_traitor(m.from) then return drop("a silent backup") end
  end,
}
