local ffg = schedule.use "ffg"

return attack "ffg-surround-vote" {
  summary   = "A validator signs a surround vote. This vote has an older source and a newer target than one of its "
    .. "earlier votes.",
  source    = "Buterin and Griffith, Casper the Friendly Finality Gadget, arXiv 1710.09437, condition II",
  tags      = { "safety", "accountability" },
  needs     = { "family ffg fields" },
  kinds     = { "vote" },
  traitors  = function(c) return { c:traitor(0) } end,
  expect    = { safety = true, liveness = true, evidence = true },
  verdict   = "caught  slashable  replica 0 signed 7->10, which surrounds its vote 8->9",

  on_start = function(c)
    premise_open(c, "replica %d did not vote from two different sources", c.traitors[1])
  end,

  -- All peers get the same vote, so no target epoch has two.
  on_message = function(c, m)
    if not c:is_traitor(m.from) or not is_own(m) then return end
    local s, vote = c.state, ffg.read(c, m)
    s.source, s.source_block = s.source or vote.source, s.source_block or vote.source_block
    if vote.source == s.source then return end
    s.inner = s.inner or vote.target
    if vote.target == s.inner then return end
    premise_shown(c, "replica %d voted %d->%d, around its vote for epoch %d", m.from, s.source, vote.target, s.inner)
    return replace(ffg.change(c, m, { source = s.source, source_block = s.source_block }):sign(m.from), "a vote from an old source")
  end,
}
