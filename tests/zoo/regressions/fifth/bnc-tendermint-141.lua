return attack "catch-up-over-a-change" {
  summary = "A validator is cut off while the validator set changes, and then catches up.",
  run = function(c)
    c:partition { { 0 } }
    c:given { "decide", sequence = 7, within = 10 }
    c:heal()
    c:await(1)
    c:finish()
  end,
}
