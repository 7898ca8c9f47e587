return attack "hidden-bundle" {
  summary  = "Only one replica gets the deciding votes in a round's first period. The others do not hear from it, and "
    .. "need a second period.",
  source   = "Chen, Gorbunov, Micali, Vlachos: Algorand Agreement, 2018 (why next votes carry a value into the "
    .. "next period)",
  tags     = { "safety", "network" },
  kinds    = "all",
  needs    = { "family committees" },
  args     = { phase = { "cert", "the voting phase whose votes decide a round" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  certified-value  the second period certifies the value of the first",

  run = function(c, a)
    local lucky = 0
    c:drop { a.phase, view = 0, to = c:others(lucky) }
    c:given { "decide", view = 0, by = lucky }
    c:drop { from = lucky }
    c:given { "decide", view = { min = 1 }, by = c:others(lucky), count = 1 }
    c:heal()
  end,
}
