return attack "loss-then-pause" {
  summary = "Replica 3 hears nothing for a while. Later another one is paused, so that every quorum needs replica 3.",
  kinds = "all",
  expect = { safety = true, liveness = true },

  on_start = function(c)
    c.state.is_lossy = true
    c:after(0.6, function(later) later.state.is_lossy = false end)
    c:after(1.0, function(later) later:pause(1) end)
  end,

  on_message = function(c, m)
    if c.state.is_lossy and m.to == 3 then return drop("replica 3 hears nothing") end
  end,
}
