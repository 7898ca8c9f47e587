return attack "inflate-seats" {
  summary  = "A traitor sends one replica a vote for a different value. The vote falsely claims the weight (the seats) "
    .. "of the whole committee.",
  source   = "Gilad et al., Algorand, SOSP'17 (receivers verify the sortition of each vote)",
  tags     = { "safety", "forgery" },
  kinds    = { "vote" },
  needs    = { "family committees" },
  args     = {
    phase = { "cert", "the voting phase of the false vote" },
    seats = { 5000, "the number of seats that the vote claims", min = 1 },
    late  = { 0.002, "the delay of the other replicas' votes to the victim in this phase, in seconds", min = 0 },
  },
  traitors = function(c) return { c:traitor(c.n - 1) } end,
  expect   = { safety = true, liveness = true, evidence = true },
  verdict  = "caught  seats  replica 4 claims 5000 seats in step cert of round 9, period 0; its proof gives 291",

  run = function(c, a)
    local traitor, weight = c.traitors[1], c.judged.committees.weight
    local victim = c:peers(traitor)[1]
    if not weight then return premise_open(c, "`weight` in the protocol file must name a field, but is a function") end
    if not pcall(c.matcher, c, { a.phase }) then return premise_open(c, "the protocol has no %s votes", a.phase) end
    if a.late > 0 then c:delay({ a.phase, sequence = "any", to = victim }, a.late) end
    c:forge({ a.phase, sequence = "any", by = traitor, to = victim }, function(m)
      return m:with { value = m.value:reverse(), [weight] = a.seats }:sign(traitor)
    end)
  end,
}
