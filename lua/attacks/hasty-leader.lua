return attack "hasty-leader" {
  summary   = "The leader proposes without the usual pause, so adaptive timeouts become too short for the next, "
    .. "correct leader.",
  source    = "Clement et al., Aardvark, NSDI'09 (what is demanded of a leader follows from earlier ones)",
  tags      = { "performance", "liveness" },
  needs     = { "family timers" },
  kinds     = { "propose" },
  traitors  = function(c) return { c:leader(0) } end,
  expect    = { safety = true, liveness = true },
  verdict   = "holds  agreement  the next leader is deposed at its first height",

  on_start = function(c) premise_open(c, "replica %d was not seen to lead and then hand over to the "
    .. "next leader", c.traitors[1]) end,

  on_message = by_signer(function(c, m)
    c.state.like = c.state.like or m.view == 0 and m:copy() or nil
    if c:is_traitor(m.from) and m.view == 0 and c.state[m.sequence] then return drop("it has proposed already") end
  end),

  on_decide = function(c, e)
    local s, traitor, sequence = c.state, c.traitors[1], e.sequence + 1
    if not (e.first and s.like) then return end
    if c:leader(0, sequence) == traitor then
      s[sequence], s.hurried = true, (s.hurried or 0) + 1
      local early = assert(s.like:with { sequence = sequence, value = ("%064x"):format(sequence) })
      c:send(early:sign(traitor), { from = traitor, to = c:peers(traitor) })
    elseif s.hurried and c:leader(0, e.sequence) ~= traitor then
      premise_shown(c, "replica %d proposed early at %d heights, and then another replica led", traitor, s.hurried)
      c:finish()
    end
  end,
}
