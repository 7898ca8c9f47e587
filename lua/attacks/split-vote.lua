return attack "split-vote" {
  summary  = "A validator sends half of its peers a vote for the block, and the rest a vote for nil, until a peer "
    .. "reports the evidence.",
  source   = "CometBFT consensus/byzantine_test.go (TestByzantinePrevoteEquivocation)",
  tags     = { "safety", "equivocation", "accountability" },
  kinds    = { "vote", "other" },
  needs    = { "prevote votes", "precommit votes" },
  args     = {
    phase   = { "prevote", "which vote is split: prevote or precommit" },
    traitor = { -1, "the validator that votes twice (-1: the first replica that can be a traitor)", min = -1 },
    since   = { 2, "the first height at which the traitor votes twice", min = 0 },
    times   = { 20, "the number of heights at which the traitor votes twice, unless a peer reports "
      .. "evidence earlier", min = 1 },
    share   = { 1/2, "the share of the peers that receive the vote for nil, 0 to 1", min = 0, max = 1 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, evidence = true },
  verdict  = "caught  equivocation  replica 0 signed two prevotes for height 2, round 0",

  on_start = function(c, a)
    c.state.shown, c.state.count = {}, 0
    premise_open(c, "replica %d did not send its true vote to one peer and a vote for nil to another. Its peers are %s",
      a.traitor, table.concat(c:peers(a.traitor), ", "))
  end,

  -- Each peer is sent one vote: a peer that reports evidence received the other from a third.
  on_message = function(c, m, a)
    local s = c.state
    if m.type == "evidence" and m.from ~= a.traitor then s.accused = true end
    if m.kind ~= "vote" or m.from ~= a.traitor or m.phase ~= a.phase then return end
    if not m:has("signer") or m.signer ~= a.traitor or m.value == NIL or m.sequence < a.since then return end
    local shown = s.shown[m.slot]
    if not shown and not s.accused and s.count < a.times then
      shown = c:split(c:peers(a.traitor), a.share, m.slot)
      s.shown[m.slot], s.count = shown, s.count + 1
      c:note(("two %ss at height %d, round %d, one to each half"):format(m.phase, m.sequence, m.view))
    end
    if not shown then return end
    shown[shown[m.to] and "lie" or "truth"] = true
    if shown.lie and shown.truth then premise_shown(c, "peers were sent different %ss for height %d", m.phase, m.sequence) end
    if not shown[m.to] then return end
    return replace(m:vote_for(NIL):sign(m.signer), "a vote for nothing, to this half")
  end,
}
