return attack "deaf" {
  summary = "The last replica hears no votes of one phase.",
  kinds   = { "vote" },
  args    = { phase = { "prepare", "the phase" } },
  expect  = { safety = true },

  on_message = function(c, m, a)
    if m.to == c.n - 1 and m.phase == a.phase then return drop("it does not hear these votes") end
  end,
}
