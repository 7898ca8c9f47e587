---The leader and the replicas after it, as far as the cluster tolerates their faults.
---@param c table the context
---@return integer[]
local function choose_victims(c)
  local total, is_weighted = 0, false
  for _, id in ipairs(c.replicas) do
    total, is_weighted = total + c:power(id), is_weighted or c:power(id) ~= 1
  end
  local victims, left = {}, is_weighted and (total - 1) // 3 or c.f
  for place = 0, c.n - 1 do
    local id = (c:leader() + place) % c.n
    if c:power(id) > 0 and c:power(id) <= left then
      table.insert(victims, id)
      left = left - c:power(id)
    end
  end
  return victims
end

return attack "wrong-time" {
  summary  = "The clocks of f replicas are behind, and then far ahead. The time of decisions must not follow them. "
    .. "Needs --world virtual.",
  source   = "CometBFT spec/consensus/bft-time.md",
  tags     = { "safety", "clock", "operations" },
  needs    = { "time" },
  args     = {
    behind    = { 45.0, "seconds by which the clocks are behind at first", min = 1, max = 630720000 },
    ahead     = { 3600.0, "seconds by which the clocks are ahead afterwards", min = 1, max = 630720000 },
    decisions = { 6, "how many decisions to wait for in each direction", min = 1, max = 10000 },
  },
  require  = { "block-time" },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  block time  14 times of decisions in order and near the true time",

  run = function(c, a)
    local victims = choose_victims(c)
    if #victims == 0 then return premise_open(c, "the cluster tolerates no replica with a wrong clock") end
    for _, offset in ipairs { -a.behind, a.ahead } do
      for _, id in ipairs(victims) do c:skew(id, offset) end
      c:await(1) -- Decisions that are under way have their times already.
      local first = c:given { "decide", sequence = "any" }
      local within = math.min(a.decisions * c.recovery_bound, 3600)
      c:given { "decide", sequence = { min = first.sequence + a.decisions - 1 }, within = within }
    end
  end,
}
