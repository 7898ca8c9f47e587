local LIES = {
  -- The first account of the chunk has another balance.
  alter = function(m)
    if m.type == "chunk" then return m:with { cells = string.char(m.fields.cells:byte(1) ~ 1) .. m.fields.cells:sub(2) } end
  end,
  -- The chunks change places.
  swap = function(m)
    if m.type == "chunk" then return m:with { index = (m.fields.index + 1) % 4 + 1 } end
  end,
  omit = function(m)
    if m.type == "chunk" and m.fields.index == 1 then return false end
  end,
  skip = function(m)
    if m.type ~= "epochs" or #m.fields.proofs < 2 then return end
    local copy = m:copy()
    copy.fields.proofs:remove(1)
    return copy
  end,
}

return attack "false-chunk" {
  summary   = "A replica is cut off for several epochs. When it fetches the state that it missed, the traitor answers "
    .. "first with false data.",
  source    = "bft-smart issue 62 (a state was taken without a check)",
  tags      = { "safety", "state-transfer" },
  kinds     = { "sync" },
  protocols = { "diem" },
  args      = {
    how  = { "alter", "the traitor's lie: alter (change a balance), swap (exchange chunks of the state), omit (leave "
      .. "out a chunk) or skip (leave out an epoch's proof)" },
    cut  = { 30, "how long the replica is cut off, in view timeouts", min = 1 },
    kill = { false, "restart the replica after the first false answer" },
  },
  processes = function(a) return a.kill and { "restart" } or {} end,
  traitors  = function(c) return { c:traitor(1) } end,
  expect    = { safety = true, liveness = true },
  verdict   = "holds  state-digest  the replica takes only chunks that are under the certified root",

  on_start = function(c, a)
    if not LIES[a.how] then error(("how: expected alter, swap, omit or skip, found '%s'"):format(a.how), 0) end
    c.state.victim = (c.traitors[1] + 1) % c.n
    premise_open(c, "replica %d fetched no state. Raise --arg cut, so that it falls further behind", c.state.victim)
    c:partition { { c.state.victim } }
    c:after(a.cut * c.view_timeout, function() c:heal() end)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.to ~= s.victim or m.type == "blocks" then return end
    if not c:is_traitor(m.from) then
      return s.has_lied and delay(c.view_timeout / 8, "the traitor answers first") or drop("the traitor has not lied yet")
    end
    local lie = LIES[a.how](m)
    if lie == nil then return end
    premise_shown(c, "replica %d got a false answer", s.victim)
    if a.kill and not s.has_lied then c:after(c.view_timeout / 16, function() c:restart(s.victim) end) end
    s.has_lied = true
    return lie and replace(lie:sign(m.from), a.how) or drop(a.how)
  end,
}
