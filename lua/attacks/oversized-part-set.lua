return attack "oversized-part-set" {
  summary  = "A proposal announces a block of 4294967295 parts. The receiver must reject it before allocating memory "
    .. "for the parts.",
  source   = "CometBFT consensus/reactor_test.go (TestRejectOversizedProposals)",
  tags     = { "robustness", "limits" },
  kinds    = { "propose" },
  protocols = { "cometbft" },
  args     = {
    traitor = { -1, "the proposer (-1: the first replica that can be a traitor)", min = -1 },
    victim  = { -1, "the peer that receives the proposal (-1: the traitor's next peer)" },
    total   = { 4294967295, "the number of parts that the proposal announces", min = 1, max = 4294967295 },
    times   = { 1, "how many proposals are forged", min = 1 },
    grace   = { 0.5, "the delay of the true proposal when other peers relay it to the victim, in seconds", min = 0 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  no replica ended",

  on_start = function(c, a)
    c.state.victim = a.victim >= 0 and a.victim or peer_of(c, a.traitor)
    c.state.done = 0
    premise_open(c, "replica %d sent replica %d no proposal. Its peers are %s (choose one with --arg victim=…)",
      a.traitor, c.state.victim, table.concat(c:peers(a.traitor), ", "))
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.to ~= s.victim or not m:has("signer") or m.signer ~= a.traitor then return end
    if m.from ~= a.traitor then -- a peer that has the true proposal ignores any other
      if s.done < a.times or m.slot == s.slot then return delay(a.grace, "the lie comes first") end
      return
    end
    if s.done >= a.times then return end
    local lie = m:copy()
    lie.fields.block_id.part_set_header.total = a.total
    s.done, s.slot = s.done + 1, m.slot
    c:note(("a proposal of %d parts for height %d is shown to replica %d"):format(a.total, m.sequence, m.to))
    premise_shown(c, "replica %d was sent a proposal of %d parts", m.to, a.total)
    return replace(lie:sign(m.signer), "more parts than a block can have")
  end,
}
