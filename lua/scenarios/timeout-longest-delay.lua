return scenario "timeout-longest-delay" {
  summary  = "Measures, for several view timeouts, how long a leader can delay its proposals without being replaced.",
  cluster  = reference { n = 4, clients = 1 },
  load     = { clients = 1, think = 0.05 },
  attack   = "train-timer",
  args     = { step = 0, most = 86400 },
  phases   = { before = 0.5, during = 12, after = 0.5 },
  waive    = { "progress" }, -- the attack ends with the view change, before the next leader has decided
  sweep    = {
    vary      = { { "view_timeout", 0.1, 0.2, 0.4, 0.8, 1.6 } },
    bisect    = "args.start=0.01..5.0",
    precision = 0.01,
    holds     = { "view_changes=count==0" },
    measure   = { "latency: client_latency{phase:during}=p(50)" },
  },
}
