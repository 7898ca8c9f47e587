-- CometBFT does not send evidence to a peer that is still at its height, and tries again after so many seconds.
local EVIDENCE_RETRY = 10

return attack "double-vote" {
  summary  = "A validator signs two votes of one phase in one round, one for the block and one for nil, and sends both to one peer.",
  source   = "CometBFT consensus/byzantine_test.go (TestByzantinePrevoteEquivocation); test/maverick of Tendermint v0.34",
  tags     = { "safety", "equivocation", "accountability" },
  kinds    = { "vote" },
  needs    = { "prevote votes", "precommit votes" },
  args     = {
    phase   = { "prevote", "which vote is signed twice: prevote, precommit or both" },
    traitor = { -1, "the validator that signs twice (-1: the first replica that can be a traitor)", min = -1 },
    victim  = { -1, "the peer that receives both votes (-1: the traitor's next peer)" },
    times   = { 1, "the number of double votes. There is one at each height, or two with \"both\"", min = 1 },
    apart   = { 1, "the number of heights between two double votes", min = 1 },
    since   = { 0, "the lowest height at which the traitor votes twice", min = 0 },
    first   = { false, "send the false vote before the true vote" },
    grace   = { 0.2, "the delay of messages that would let the victim finish the height before it has both votes, in "
      .. "seconds", min = 0 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, evidence = true },
  verdict  = "caught  equivocation  replica 0 signed two prevotes for height 12, round 0",

  on_start = function(c, a)
    c.state.victim = a.victim >= 0 and a.victim or peer_of(c, a.traitor)
    c.state.done, c.state.next = 0, a.since
    c.state.height, c.state.offered = 0, 0
    c.state.is_sole_source = c:is_hub(a.traitor) or #c:peers(c.state.victim) == 1
    premise_open(c, "replica %d sent replica %d no suitable vote. Its peers are %s (choose one with --arg victim=…)",
      a.traitor, c.state.victim, table.concat(c:peers(a.traitor), ", "))
  end,

  -- The peer must receive both votes before it leaves the height. Until the second vote is sent, the traitor relays no
  -- precommit; precommits of others that would let the peer leave come late, and so does the true vote relayed by others (a
  -- peer that has it does not ask the traitor for it). After the second vote, all come late. A peer that may hear of the
  -- others only through the traitor gets their precommits, or it would fall behind for good.
  on_message = function(c, m, a)
    local s = c.state
    if m.to ~= s.victim then return end
    local own = m.from == a.traitor
    local doubled = m:has("signer") and m.signer == a.traitor and (m.phase == a.phase or a.phase == "both")
    local second = a.phase == "both" and m.sequence == s.lied and m.phase ~= s.phase
    local due = s.done < a.times and (second or m.sequence >= s.next)
    if m.phase == "precommit" then
      if m.sequence > s.height then s.height, s.offered, s.leaves = m.sequence, 0, nil end
      if own and due and not doubled and not s.is_sole_source then return drop("the lie comes first") end
      if not own and m.sequence == s.lied then return delay(a.grace, "the peer sees both first") end
      if not own and due and m.sequence == s.height and (doubled or s.offered > c.quorum - 3) then
        s.leaves = s.leaves or c.now + a.grace
        return delay(a.grace, "the peer waits for the lie")
      end
      if m.sequence == s.height then s.offered = s.offered + 1 end
    end
    if not doubled or not due then return end
    if not own then return delay(a.grace, "the peer hears it from the traitor first") end
    if m.value == NIL or m.sequence < s.height or (m.sequence == s.height and s.leaves and c.now >= s.leaves) then return end
    local lie = m:vote_for(NIL):sign(m.signer)
    s.done, s.next, s.lied, s.phase = s.done + 1, m.sequence + a.apart, m.sequence, m.phase
    c:note(("two %ss at height %d, round %d, shown to replica %d"):format(m.phase, m.sequence, m.view, m.to))
    premise_shown(c, "replica %d was sent two %ss of replica %d for height %d", m.to, m.phase, m.from, m.sequence)
    -- A sentry proposes no block, so its evidence reaches the chain only by gossip.
    if c:power(m.to) == 0 then c:prolong(EVIDENCE_RETRY + 3 * (c.pace + c.view_timeout), true) end
    if a.first then return replace(lie, m, "two votes") end
    return replace(m, lie, "two votes")
  end,
}
