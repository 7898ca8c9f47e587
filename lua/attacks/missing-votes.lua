return attack "missing-votes" {
  summary  = "The traitors withhold some or all of their votes from every peer. The correct replicas must decide "
    .. "without these votes.",
  source   = "Castro & Liskov, OSDI'99, section 3 (f faulty replicas may not respond)",
  tags     = { "performance", "liveness", "suspects" },
  kinds    = { "vote" },
  args     = {
    share    = { 1.0, "share of the votes that are withheld, 0 to 1", min = 0, max = 1 },
    traitors = { 1, "the number of traitors, at most f. The seed chooses the replicas", min = 1 },
  },
  traitors = require "attacks.lib.random_traitors",
  expect   = { safety = true, liveness = true },
  verdict  = "suspect  replica 2  100 % of its votes are missing",

  on_message = function(c, m, a)
    if not (c:is_traitor(m.from) and is_own(m)) then return end
    if c:random(m:has("slot") and m.from .. " " .. m.slot or m) < a.share then return drop("a withheld vote") end
  end,
}
