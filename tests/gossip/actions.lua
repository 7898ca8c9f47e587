-- By sequence number: what happens to the proposal on its way to replica 1.
local ACTIONS = {
  [8]  = function() return drop() end,
  [9]  = function(_, m) return replace(m:perturb():sign(0)) end,
  [10] = function(c)
    if c.state.is_released then return end
    c:after(0.5, function()
      c.state.is_released = true
      c:release("mine")
    end)
    return hold("mine")
  end,
  [11] = function(_, m) return replace(m:spoil()) end,
  [14] = function() return delay(0.75) end,
}

return attack "actions" {
  summary  = "Each action applies to all copies of one proposal.",
  kinds    = { "propose" },
  traitors = { 0 },
  on_message = by_signer(function(c, m)
    local key = m.sequence * c.n + m.to
    c:check("once", is_own(m) and (not c.state[key] or m.sequence == 10))
    c.state[key] = true
    return m.to == 1 and ACTIONS[m.sequence] and ACTIONS[m.sequence](c, m) or nil
  end),
  on_decide = function(c, e)
    if e.sequence == 20 then c:finish() end
  end,
}
