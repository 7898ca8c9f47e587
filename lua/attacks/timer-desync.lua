return attack "timer-desync" {
  summary  = "The traitor's proposals and timeouts reach some replicas at once, and the others much later. The "
    .. "replicas then enter views at different times.",
  source   = "Guo, Hu, Zhang, Liveness attacks on HotStuff: the vulnerability of timer doubling mechanism, Computer Journal 2024",
  tags     = { "liveness", "view-change", "delay" },
  kinds    = { "propose", "view_change", "new_view" },
  args     = {
    lag   = { 0.35, "the delay of the traitor's messages, in seconds. A delay just below the view timeout does the "
      .. "most harm", min = 0, max = 60, timers = 0.7 },
    share = { 1/2, "the share of the other replicas that receive the messages late, 0 to 1", min = 0, max = 1 },
    cut   = { 0.7, "how long a correct leader is silenced from time to time to cause timeouts, in seconds "
      .. "(0: never)", min = 0, max = 60, timers = 1.4 },
    every = { 2.0, "seconds between two silences of a correct leader", min = 0.1, max = 3600, timers = 4 },
  },
  traitors = function(c) return { c:traitor(c:backups(c.view)[1]) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  replicas entered views up to 0.35 s apart, and met again within one view timer",

  on_start = function(c, a)
    premise_open(c, "replica %d sent no proposal or timeout that could be delayed. If your view timeout is long, raise "
      .. "--arg cut", c.traitors[1])
    local function silence(c, a)
      local leader = c:leader(c.view)
      if not c:is_traitor(leader) then
        c:pause(leader)
        c:after(a.cut, function(c) c:resume(leader) end)
      end
      c:after(a.every, silence)
    end
    if a.cut > 0 then c:after(a.every, silence) end
  end,

  on_message = by_signer(function(c, m, a)
    if not c:is_traitor(m.from) or not m:has("view") then return end
    local s = c.state
    if not s[m.view] then s[m.view] = c:split(c:backups(c:leader(0) == m.from and 0 or m.view), a.share, m.view) end
    if not s[m.view][m.to] then return end
    premise_shown(c, "replica %d heard of view %d later than others", m.to, m.view)
    return delay(a.lag, "this one hears it late")
  end),
}
