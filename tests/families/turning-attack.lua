return attack "turning-attack" {
  summary = "Replica 0 signs another value in place of its vote.",
  kinds = { "vote" },
  traitors = function(c) return { c:traitor(0) } end,
  expect = { safety = true },

  on_message = function(_, m) return replace(assert(m:with { value = ("ab"):rep(32) }):sign(0), "the first lie") end,
}
