return attack "long-outage" {
  summary  = "The network fails for minutes or hours, and the replicas must then connect again. Needs --world virtual.",
  source   = "tendermint issue 2542 (no redial after a long outage)",
  tags     = { "liveness", "network", "operations" },
  args     = {
    seconds = { 180.0, "the length of the outage", min = 1, max = 172800 },
    victim  = { -1, "the replica that is cut off (-1: all links fail, which takes far less real time)", min = -1 },
    down    = { false, "the replicas that are cut off are also killed, and restarted when the outage ends" },
    exact   = { false, "no timer fires late during the outage, which takes more real time" },
  },
  require  = { "reconnection" },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  reconnection  6 links came back within 78.2 s; dials were up to 83.9 s apart",
  processes = function(a) return a.down and { "outage", "kill", "restart" } or { "outage" } end,

  run = function(c, a)
    local victims = a.victim >= 0 and { a.victim } or c.replicas
    premise_open(c, "the run ended during the outage")
    c:outage(victims, a.seconds, a.exact and "exact" or nil)
    for _, id in ipairs(a.down and victims or {}) do c:kill(id) end
    -- One wait can last a day at most.
    local first = a.seconds // 2
    c:await(first)
    c:await(a.seconds - first)
    premise_shown(c, "%s for %g s", a.victim >= 0 and ("replica %d was cut off"):format(a.victim) or "all links were down", a.seconds)
    c:finish() -- This restarts the replicas that were killed.
  end,
}
