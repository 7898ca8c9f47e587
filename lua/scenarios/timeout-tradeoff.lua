-- Before the attack no replica fails, so each view change is needless. The links are variables, so that they apply to --cluster, too.
return scenario "timeout-tradeoff" {
  summary  = "Compares view timeouts. A short timeout causes needless view changes, and a long timeout is slow to "
    .. "replace a silent leader.",
  cluster  = reference { n = 4, clients = 2 },
  attack   = "silent-leader",
  phases   = { before = 20, during = 5, after = 0.5 }, -- where leaders rotate, the silent one leads again
  sweep    = {
    vary    = { { "view_timeout", 0.05, 0.1, 0.2, 0.4, 0.8, 1.6 }, { "links.latency", 0.02 }, { "links.jitter", 5 } },
    seeds   = 3,
    measure = { "needless: view_changes{phase:before}=count", "recovery: recovery_pause" },
    plot    = { "needless against recovery", "needless against view_timeout", "recovery against view_timeout" },
  },
}
