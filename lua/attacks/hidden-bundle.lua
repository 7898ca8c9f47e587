return attack "hidden-bundle" {
  summary  = "Only one replica gets the deciding votes in a round's first period. The others do not hear from it, and "
    .. "need a second period.",
  source   = "Chen, Gorbunov, Micali, Vlachos: Algorand Agreement, 2018 (why next votes carry a value into the next period)",
  tags     = { "safety", "network" },
  kinds    = "all",
  needs    = { "family committees" },
  args     = { phase = { "cert", "the voting step whose votes decide a round" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  certified-value  the second period certifies the value of the first",

  on_start = function(c) premise_open(c, "no round was decided in two periods") end,

  on_message = function(c, m, a)
    local s = c.state
    if m.kind == "propose" and not s.round then s.round = m.sequence + 1 end
    if m.phase == a.phase and m.sequence == s.round and m.view == 0 and m.to ~= 0 then return drop("hidden from the others") end
    if m.from == 0 and s.is_alone then return drop("it alone has decided") end
  end,

  on_decide = function(c, d)
    local s = c.state
    if d.sequence ~= s.round then return end
    if s.is_alone then premise_shown(c, "replica 0 decided round %d in period 0, and replica %d in a later one", s.round, d.node) end
    s.is_alone = d.node == 0 and d.view == 0
  end,
}
