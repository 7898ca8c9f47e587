return attack "crash-restart" {
  summary  = "Replicas are killed at random times and started again. At most f replicas are down at once.",
  source   = "narwhal issue 488 (votes that a restart forgot); Castro & Liskov, TOCS'02, section 4.3",
  tags     = { "durability", "liveness", "crash" },
  args     = {
    up   = { 0.6, "the mean time from a restart to the next kill, in seconds", min = 0, starts = 3 },
    down = { 0.2, "the mean time that a replica stays down, in seconds", min = 0 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  equivocation  no replica contradicted itself over 50 kills",

  on_start = function(c, a)
    local s = c.state
    s.round = 0
    local function strike(c, a)
      s.round = s.round + 1
      local victim = c:victim(c:random("victim " .. s.round, c.n) - 1)
      c:kill(victim)
      c:after(a.down * (0.5 + c:random("down " .. s.round)), function(c, a)
        c:restart(victim)
        c:after(a.up * (0.5 + c:random("up " .. s.round)), strike)
      end)
    end
    strike(c, a)
  end,
}
