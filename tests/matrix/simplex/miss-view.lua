return attack "miss-view" {
  summary = "Replica 3 gets the first votes of one view late, and learns only from a later block that it is final.",
  kinds = { "vote", "certificate" },
  expect = { safety = true },
  on_message = function(c, m)
    c.state.view = c.state.view or m.view + 4 - m.view % 4
    if m.to ~= 3 or m.view ~= c.state.view then return end
    if m.phase == "commit" then return drop() end
    c:after(0.9, function(later) later:release() end)
    return hold "late"
  end,
}
