return attack "no-nil-before-the-block" {
  summary = "A proposal is slightly late. No validator may give up its round before that.",
  run = function(c)
    c:delay({ "propose", sequence = 1 }, 0.02)
    c:never { "prevote", sequence = 1, value = NIL }
    c:given { "decide", sequence = 1 }
  end,
}
