return attack "late-votes" {
  summary  = "The traitors send their votes late to all peers. The correct replicas must decide without these votes.",
  source   = "Amir et al., Prime, DSN'08 (faulty replicas that stay within the timeouts)",
  tags     = { "performance", "delay", "suspects" },
  kinds    = { "vote" },
  args     = {
    delay    = { 0.05, "the delay of the votes, in seconds", min = 0.001, max = 60 },
    share    = { 1.0, "share of the votes that are late, 0 to 1", min = 0, max = 1 },
    traitors = { 1, "the number of traitors, at most f. The seed chooses the replicas", min = 1 },
  },
  traitors = require "attacks.lib.random_traitors",
  expect   = { safety = true, liveness = true },
  verdict  = "suspect  replica 2  its votes come 50.0 ms after those of the others",

  on_message = function(c, m, a)
    if not (c:is_traitor(m.from) and is_own(m)) then return end
    if c:random(m:has("slot") and m.from .. " " .. m.slot or m) < a.share then return delay(a.delay, "a late vote") end
  end,
}
