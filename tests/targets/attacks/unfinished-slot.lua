return attack "unfinished-slot" {
  summary = "Slots are prepared but not committed until the view changes, and the last replica hears nothing of them.",
  kinds   = { "propose", "vote", "new_view" },
  expect  = { safety = true, liveness = true },

  on_start = function(c)
    c:check("premise", nil, "no new view has come while commits were lost")
  end,

  on_message = function(c, m)
    local s = c.state
    if m.kind == "new_view" and s.first then
      c:check("premise", true, "a new view has to finish sequence number " .. s.first)
      return c:finish()
    end
    if m.kind == "propose" and not s.first then s.first = m.sequence + 1 end -- others may have this proposal already
    if not s.first or m.sequence < s.first then return end
    if m.to == c.n - 1 or m.phase == "commit" then return drop("until the new view") end
  end,
}
