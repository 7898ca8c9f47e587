-- The assertion is needed: without it, bounded-recovery holds although the correct replicas decide nothing for 40 s.
return attack "votes-twice" {
  summary = "A traitor answers each proposal at once with two copies of its commit, and helps none to catch up.",
  kinds = { "propose", "vote", "sync" },
  traitors = { 3 },
  on_message = function(c, m)
    if m.kind == "sync" and m.from == 3 then return drop() end
    if m.kind == "vote" and m.phase == "commit" then c.state.commit = m:copy() end
    if m.kind ~= "propose" or m.to == 3 or not c.state.commit then return end
    local vote = c.state.commit:with({ view = m.view, sequence = m.sequence, value = m.value }):sign(3)
    for _ = 1, 2 do
      c:send(vote, { from = 3, to = c:others(3) })
    end
  end,
  run = function(c)
    c:await(1)
    c:must { "decide", by = 0, sequence = "any", within = 15 * c.view_timeout }
  end,
}
