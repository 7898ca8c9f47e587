return attack "inflate-seats" {
  summary  = "A traitor sends one replica a vote for a different value. The vote falsely claims the weight (the seats) "
    .. "of the whole committee.",
  source   = "Gilad et al., Algorand, SOSP'17 (receivers verify the sortition of each vote)",
  tags     = { "safety", "forgery" },
  kinds    = { "vote" },
  needs    = { "family committees" },
  args     = {
    phase = { "cert", "the voting step of the false vote" },
    seats = { 5000, "the number of seats that the vote claims", min = 1 },
    late  = { 0.002, "the delay of the other replicas' votes to the victim in this step, in seconds", min = 0 },
  },
  traitors = function(c) return { c:traitor(c.n - 1) } end,
  expect   = { safety = true, liveness = true, evidence = true },
  verdict  = "caught  seats  replica 4 claims 5000 seats in step cert of round 9, period 0; its proof gives 291",

  on_start = function(c, a)
    c.state.victim = c:peers(c.traitors[1])[1]
    premise_open(c, "replica %d sent no vote of the phase %s", c.traitors[1], a.phase)
  end,

  on_message = function(c, m, a)
    if m.to ~= c.state.victim or m.phase ~= a.phase then return end
    if not (c:is_traitor(m.from) and is_own(m)) then return delay(a.late, "the false vote is to come first") end
    local weight = c.judged.committees.weight
    if not weight then return premise_open(c, "`weight` in the protocol file is a function, but the attack needs the "
      .. "name of a field") end
    premise_shown(c, "replica %d was sent a vote with %d seats", m.to, a.seats)
    return replace(m:with { value = m.value:reverse(), [weight] = a.seats }:sign(m.signer), "more seats, for another value")
  end,
}
