-- In round 0 of one height the prepares reach one correct replica alone, which locks. Round 1 does not hear of that, and its prepares,
-- for a new value, reach one other correct replica alone. Then f replicas are down until the attack ends, and nothing more is
-- lost. With n = 3f + 1 every quorum now needs both of the locked replicas.

local function lose(c, m)
  local s = c.state
  if m.sequence ~= s.height or not is_own(m) then return end
  if m.kind == "view_change" then
    return m.view == 1 and m.from == s.locks[0] and drop("round 1 is not to hear of the first lock") or nil
  end
  if m.kind == "vote" and m.phase == "prepare" and s.locks[m.view] and m.to ~= s.locks[m.view] then
    return drop("only one replica is to have a quorum")
  end
end

return attack "split-locks" {
  summary   = "turncoat drops prepares so that two correct replicas prepare different values in two rounds. Then f "
    .. "other replicas crash.",
  source    = "Saltini and Hyland-Wood, Correctness Analysis of IBFT, arXiv 1901.07160",
  tags      = { "liveness", "selective" },
  protocols = { "ibft", "qbft" },
  kinds     = { "propose", "vote", "view_change" },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  bounded-recovery  a later proposal repeats the value of round 1, and all prepare it",

  run = function(c)
    local s = c.state
    premise_open(c, "the attack could not make two replicas vote to commit different values in rounds 0 and 1")
    s.height = c:await { kind = "propose" }.sequence + 2
    s.locks = { [0] = c:leader(0, s.height), c:leader(1, s.height) }
    c:intercept(lose)
    local first = c:await { kind = "vote", phase = "commit", from = s.locks[0], sequence = s.height, view = 0 }
    local second = c:await { kind = "vote", phase = "commit", from = s.locks[1], sequence = s.height, view = 1 }
    if first.value == second.value then return end
    for round = 2, c.f + 1 do c:kill(c:leader(round, s.height)) end
    premise_shown(c, "at height %d replica %d prepared %s in round 0, and replica %d prepared %s in round 1", s.height,
      first.from, first.value:sub(1, 8), second.from, second.value:sub(1, 8))
  end,
}
