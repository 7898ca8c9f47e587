local SETTLE = 0.5 -- seconds for which a new view works before it is attacked

return attack "hidden-commit" {
  summary  = "Only one backup receives the commits, and then the leader stops. The next view must keep the value that "
    .. "this backup executed.",
  source   = "Castro & Liskov, OSDI'99, section 4.4 (why view changes carry prepared certificates); raijin issue 8",
  tags     = { "safety", "view-change" },
  kinds    = { "vote", "new_view" },
  args     = {
    phase = { "commit", "the voting phase whose votes are hidden" },
    hide  = { 0.1, "seconds from the first hidden vote until the leader stops", min = 0 },
    pause = { 3.0, "the longest time that the leader is paused to force a view change, "
      .. "in seconds", min = 0, timers = 3 },
    times = { 2, "the number of consecutive views that are attacked", min = 0 },
  },
  expect   = { safety = true },
  verdict  = "violated  agreement  replica 3 executed something at sequence 41, the others nothing",

  run = function(c, a)
    local votes = a.phase == "" and "vote" or a.phase
    if not pcall(c.matcher, c, { votes }) then
      return premise_open(c, "the protocol has no %s votes. Choose another voting phase with --arg phase=…", votes)
    end
    for time = 1, a.times do
      if time > 1 then c:await(SETTLE) end
      local view = c:given({ votes, sequence = "any" }).view
      local leader = c:leader(view)
      -- The next leader is to learn of the value only from the view changes.
      local backups = c:others(leader, c:leader(view + 1))
      local lucky = backups[c:random(time, #backups)]
      local hidden = c:hold { votes, view = { min = view, max = view }, sequence = "any", to = c:others(lucky) }
      c:await(a.hide)
      local resume = pause_for(c, leader, a.pause)
      c:given { kind = "vote", view = { min = view + 1 }, sequence = "any" }
      resume(c)
      c:heal(hidden)
    end
  end,
}
