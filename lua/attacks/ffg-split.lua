local ffg = schedule.use "ffg"

-- The traitors' programs are paused. They repeat the votes of correct validators instead, to the side on which these were cast.
local function repeat_vote(c, m, side)
  for _, id in ipairs(c.traitors) do
    c:send(m:with { signer = id }:sign(id), { from = id, to = c.state.sides[side] })
  end
end

-- With surround votes the sides are served one after the other, so that no epoch has two votes of a traitor.
local function is_served(c, a, side, epoch)
  if a.votes == "double" then return epoch > c.state.served[side] end
  return epoch > math.max(c.state.served[1], c.state.served[2]) and side == (c.state.is_final[1] and 2 or 1)
end

return attack "ffg-split" {
  summary   = "The network splits the correct validators into two sides. The traitors vote on both sides, until each "
    .. "side has finalized its own chain.",
  source    = "Buterin and Griffith, Casper the Friendly Finality Gadget, arXiv 1710.09437, theorem 1",
  tags      = { "safety", "accountability", "partition" },
  needs     = { "family ffg fields" },
  kinds     = "all",
  args      = {
    traitors = { 2, "the number of traitors, starting with replica 0", min = 1 },
    votes    = { "double", "the kind of conflicting votes that the traitors sign: double or surround" },
  },
  traitors  = function(c, a) return { table.unpack(c.replicas, 1, a.traitors) } end,
  expect    = { safety = true, evidence = true },
  verdict   = "caught  accountable-safety  2 keys with 34.0 % of the stake broke a slashing condition",

  on_start = function(c, a)
    if a.votes ~= "double" and a.votes ~= "surround" then error("votes: expected double or surround, found " .. a.votes) end
    local s = c.state
    s.sides, s.side_of, s.is_final, s.own = { {}, {} }, {}, {}, {}
    for _, id in ipairs(c.traitors) do c:pause(id) end
    for id = a.traitors, c.n - 1 do
      s.side_of[id] = id % 2 + 1
      table.insert(s.sides[id % 2 + 1], id)
    end
    premise_open(c, "the traitors did not vote on both sides")
  end,

  on_message = function(c, m, a)
    local s, side = c.state, c.state.side_of[m.from]
    if not side then return end
    local vote = m.kind == "vote" and is_own(m) and ffg.read(c, m)
    if vote and not s.served then s.served = { vote.target, vote.target } end -- the traitors may have voted in it
    if m.kind == "propose" and is_own(m) then s.own[m.value] = s.own[m.value] or side end
    if vote and s.is_final[1] and s.is_final[2] then
      if vote.target > math.max(s.served[1], s.served[2]) then c:finish() end -- the traitors' programs may vote in this epoch
    elseif vote and is_served(c, a, side, vote.target) then
      s.served[side] = vote.target
      repeat_vote(c, m, side)
      if side == 2 then premise_shown(c, "the traitors voted on both sides") end
    end
    if s.side_of[m.to] ~= side then return drop("the other side") end
  end,

  on_decide = function(c, e)
    local s, side = c.state, c.state.side_of[e.node]
    if side and s.own[e.value] == side then s.is_final[side] = true end
  end,
}
