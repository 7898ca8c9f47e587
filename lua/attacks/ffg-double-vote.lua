local ffg = schedule.use "ffg"

return attack "ffg-double-vote" {
  summary   = "A validator signs two different votes for one target epoch. Each vote goes to half of the other "
    .. "validators.",
  source    = "Buterin and Griffith, Casper the Friendly Finality Gadget, arXiv 1710.09437, condition I",
  tags      = { "safety", "equivocation", "accountability" },
  needs     = { "family ffg fields" },
  kinds     = { "vote" },
  traitors  = function(c) return { c:traitor(0) } end,
  expect    = { safety = true, liveness = true, evidence = true },
  verdict   = "caught  slashable  replica 0 signed two votes for target epoch 9",

  on_start = function(c)
    c.state.side = c:split(c:peers(c.traitors[1]), 1/2, "side")
    premise_open(c, "replica %d cast no vote", c.traitors[1])
  end,

  on_message = function(c, m)
    if not c:is_traitor(m.from) or not is_own(m) or not c.state.side[m.to] then return end
    local vote = ffg.read(c, m)
    if vote.target_block == vote.source_block then return end
    premise_shown(c, "replica %d was sent a second vote of replica %d for epoch %d", m.to, m.from, vote.target)
    return replace(ffg.change(c, m, { target_block = vote.source_block }):sign(m.from), "a vote for an older block")
  end,
}
