return attack "lost-votes" {
  summary = "For a moment, the votes of all replicas are lost.",
  kinds = { "vote" },
  expect = { safety = true, liveness = true },

  on_start = function(c)
    c.state.is_lossy = true
    c:after(0.3, function(later) later.state.is_lossy = false end)
  end,

  on_message = function(c)
    if c.state.is_lossy then return drop("the vote is lost") end
  end,
}
