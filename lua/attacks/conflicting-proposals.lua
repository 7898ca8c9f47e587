return attack "conflicting-proposals" {
  summary  = "The leader proposes one block to an isolated replica, and a different block to the rest. Then the "
    .. "network heals.",
  source   = "CometBFT consensus/byzantine_test.go (TestByzantineConflictingProposalsWithPartition)",
  tags     = { "safety", "equivocation", "network" },
  kinds    = { "propose", "vote?", "sync" },
  args     = {
    traitor = { -1, "the validator that proposes twice (-1: the first replica that can be a traitor)", min = -1 },
    victim  = { -1, "the replica that is cut off and gets the second block (-1: the traitor's next peer)" },
    cut     = { 1.5, "how long the victim is cut off, in seconds", min = 0.1, timers = 1.5 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, liveness = true, evidence = true },
  verdict  = "holds  agreement  4 replicas, 61 sequence numbers compared",

  on_start = function(c, a)
    c.state.victim = a.victim >= 0 and a.victim or peer_of(c, a.traitor)
    premise_open(c, "replica %d made no proposal: its turn did not come", a.traitor)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if s.told and m.kind == "vote" and m.from ~= a.traitor and is_own(m) and m:has("slot") and m.slot == s.slot then
      s.hears = s.hears or m.to == a.traitor
      if m.from == s.victim and (not m:has("value") or m.value == s.value) then
        s.taken = true
        premise_shown(c, "replica %d voted for the second proposal", s.victim)
      end
    end
    if m.from ~= a.traitor or s.healed then return end
    local own = is_own(m)
    if not s.second and own and m.kind == "propose" then
      local second, why = m:perturb()
      if not second then return premise_open(c, "no second proposal: %s", why) end
      s.second, s.slot, s.sequence, s.view = second:sign(a.traitor), m.slot, m.sequence, m.view
      s.value = s.second.value
      for _, other in ipairs(c.replicas) do
        if other ~= a.traitor and other ~= s.victim then c:sever(s.victim, other) end
      end
      c:after(a.cut, function(c)
        -- Where votes go to the next leader, the cut hides the victim's. Then, and without votes, delivery is all that can be seen.
        local hidden = s.told and not s.hears
        if hidden then premise_shown(c, "replica %d was sent the second proposal", s.victim) end
        s.healed = s.taken or hidden
        s.second = nil -- if it was not taken up, the traitor's next turn is another chance
        c:heal()
        c:note("the cut heals")
      end)
      c:note(("two proposals for height %d, round %d; replica %d is alone with the second"):format(m.sequence, m.view, s.victim))
    end
    if not s.second or m.to ~= s.victim then return end
    if not own then return drop("the traitor relays nothing") end -- blocks and votes of others would expose it
    if m.kind == "propose" and m.slot == s.slot then
      s.told = true
      premise_open(c, "replica %d was sent a second proposal, but did not vote for it", s.victim)
      return replace(s.second, "the second proposal")
    end
    if m.kind == "vote" and m.sequence == s.sequence and m.view == s.view and m.value ~= NIL then
      return replace(m:vote_for(s.second):sign(a.traitor), "the vote that goes with it")
    end
  end,
}
