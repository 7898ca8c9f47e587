return attack "thin-certificates" {
  summary = "A traitor proposes nothing. It is quick to ask for each view, with a certificate that lacks votes.",
  kinds = { "propose", "view_change", "new_view" },
  traitors = { 0 },
  phases = { before = 1, during = 3, after = 1 },
  on_message = function(c, m)
    if m.from == 0 then return drop() end
    if m.kind ~= "view_change" or c.state[m.view] then return end
    c.state[m.view] = true
    local thin = m:copy()
    while #thin.fields.last.votes > 1 do
      thin.fields.last.votes:remove()
    end
    c:send(thin:sign(0), { from = 0, to = c:others(0) })
  end,
}
