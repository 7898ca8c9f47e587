return attack "ever-later-views" {
  summary = "A traitor keeps asking for later views that it would lead, and starts none of them.",
  run = function(c)
    local traitor = c:leader(3)
    c:betray(traitor)
    c:drop { "propose", view = 0 }
    c:drop { "new_view", by = traitor, optional = true }
    local change = c:given({ "view_change", view = 1, by = traitor }).message
    for turn = 1, 20 do
      c:send(change:with({ view = change.view + 2 + turn * c.n }):sign(traitor), { to = c:others(traitor) })
      c:await(0.5)
    end
  end,
}
