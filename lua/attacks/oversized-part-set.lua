---@param m turncoat.Message
---@return boolean
local function is_relayed(m) return not is_own(m) end

return attack "oversized-part-set" {
  summary  = "A proposal announces a block of 4294967295 parts. The receiver must reject it before allocating memory "
    .. "for the parts.",
  source   = "CometBFT consensus/reactor_test.go (TestRejectOversizedProposals)",
  tags     = { "robustness", "limits" },
  kinds    = { "propose" },
  protocols = { "cometbft" },
  punishable = false, -- CometBFT punishes only votes
  args     = {
    traitor = { -1, "the proposer (-1: the first replica that can be a traitor)", min = -1 },
    victim  = { -1, "the peer that receives the proposal (-1: the traitor's next peer)" },
    total   = { 4294967295, "the number of parts that the proposal announces", min = 1, max = 4294967295 },
    times   = { 1, "how many proposals are forged", min = 1, max = 250 },
    grace   = { 0.5, "the delay of the true proposal when other peers relay it to the victim, in seconds", min = 0 },
  },
  traitors = function(c, a)
    if a.traitor < 0 then a.traitor = c:traitor(0) end
    return { a.traitor }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  no replica ended",

  run = function(c, a)
    local victim = a.victim >= 0 and a.victim or peer_of(c, a.traitor)
    local direct = { "propose", sequence = "any", by = a.traitor, from = a.traitor, to = victim }
    -- A peer that has the true proposal ignores any other.
    local relayed = { "propose", sequence = "any", by = a.traitor, to = victim, where = is_relayed, optional = true }
    local late = c:delay(relayed, a.grace)
    local forged = c:forge(direct, function(m)
      local lie = m:copy()
      lie.fields.block_id.part_set_header.total = a.total
      return lie:sign(m.signer)
    end)
    for _ = 1, a.times do
      c:given(direct)
    end
    c:heal(forged)
    c:await(a.grace)
    c:heal(late)
  end,
}
