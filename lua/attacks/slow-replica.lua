return attack "slow-replica" {
  summary  = "Everything that one replica sends is delayed, or limited in bandwidth. This includes traffic that "
    .. "turncoat cannot decode.",
  source   = "Dean & Barroso, The tail at scale, CACM'13 (one slow component delays all that wait for it)",
  tags     = { "performance", "network", "delay" },
  kinds    = "all",
  args     = {
    victim = { -1, "the affected replica (-1: the last backup)" },
    late   = { 0.05, "the delay of the replica's messages, in seconds", min = 0, max = 60 },
    rate   = { 0, "the bandwidth of each of the replica's links, in bytes per second (0: unlimited)", min = 0 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  the others decide without the slow replica",

  on_start = function(c, a)
    local backups = c:backups(c.view)
    c.state.victim = a.victim >= 0 and a.victim or c:victim(backups[#backups])
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.from ~= s.victim then return end
    local wait = a.late
    if a.rate > 0 then -- behind what the link is still sending
      s[m.to] = math.max(s[m.to] or 0, c.now) + m.size / a.rate
      wait = wait + s[m.to] - c.now
    end
    return delay(wait, "a slow link")
  end,
}
