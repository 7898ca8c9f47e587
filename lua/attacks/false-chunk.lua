local LIES = {
  -- The first account of the chunk has another balance.
  alter = function(m)
    return m:with { cells = string.char(m.fields.cells:byte(1) ~ 1) .. m.fields.cells:sub(2) }:sign(m.from)
  end,
  -- The chunks change places.
  swap = function(m) return m:with { index = (m.fields.index + 1) % 4 + 1 }:sign(m.from) end,
  omit = function(m) return m.fields.index == 1 and drop("omit") or m end,
  skip = function(m)
    local copy = m:copy()
    if #copy.fields.proofs > 1 then copy.fields.proofs:remove(1) end
    return copy:sign(m.from)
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

  run = function(c, a)
    local lie = LIES[a.how] or error(("how: expected alter, swap, omit or skip, found '%s'"):format(a.how), 0)
    local traitor = c.traitors[1]
    local victim = (traitor + 1) % c.n
    c:partition { { victim } }
    c:await(a.cut * c.view_timeout)
    c:heal()
    local true_answers = { { "proof", "epochs", "chunk" }, from = c:peers(traitor), to = victim, optional = true }
    local lost = c:drop(true_answers)
    local answer = { a.how == "skip" and "epochs" or "chunk", by = traitor, to = victim }
    c:forge(answer, lie)
    c:given(answer)
    c:heal(lost)
    c:delay(true_answers, c.view_timeout / 8)
    if a.kill then
      c:await(c.view_timeout / 16)
      c:restart(victim)
    end
  end,
}
