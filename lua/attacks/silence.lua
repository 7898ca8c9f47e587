return attack "silence" {
  summary  = "The traitor is silent whenever it leads. It sends no proposal, and withholds the certificate that it has "
    .. "collected.",
  source   = "Niu et al., On the performance of pipelined HotStuff, INFOCOM'21 (silence attack); Gai et al., ICDCS'21",
  tags     = { "liveness", "performance", "hotstuff" },
  kinds    = { "propose", "view_change", "new_view", "sync" },
  args     = {
    phase = { "", "the voting phase in which the traitor falls silent: \"precommit\", \"commit\" or \"decide\". It "
      .. "then holds the previous phase's certificate (empty: silent from the start)" },
  },
  traitors = function(c) return { c:backups(c.view)[1] } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  every fourth view is lost, and the votes that its leader collected with it",

  on_start = function(c, a)
    local s = c.state
    local order = { prepare = 1, precommit = 2, commit = 3, decide = 4 }
    s.rank = function(phase) return order[phase] or 0 end
    s.from = s.rank(a.phase)
    s.hidden, s.silent, s.has_votes = 0, false, has_votes(c)
    premise_open(c, "replica %d never led, so it had no proposal to withhold", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    local ok, justify = pcall(function() return m.fields.justify end)
    if not c:is_traitor(m.from) then
      -- The highest certificate that the others have, from their own words.
      if ok and justify and (not s.known or justify.view > s.known.view) and m.kind ~= "sync" then
        if m.kind == "view_change" or s.rank(m.phase) <= 1 then s.known = { view = justify.view, message = m:copy() } end
      end
      return
    end
    if m.kind == "propose" and s.rank(m.phase) >= s.from and m.signer == (s.has_votes and c:leader(m.view) or m.from) then
      s.silent = true
      if not s.has_votes then premise_shown(c, "replica %d withheld its proposals", m.from) end -- there, every replica may propose
      premise_shown(c, "replica %d was silent as the leader of view %d", m.from, m.view)
      return drop("it leads, and says nothing")
    end
    if m.kind == "view_change" and ok and justify and s.known and justify.view > s.known.view then
      local less = m:copy()
      less.fields.justify = s.known.message.fields.justify
      s.hidden = s.hidden + 1
      return replace(less:sign(m.from), "an older certificate than it has")
    end
  end),

  on_end = function(c)
    local s = c.state
    if s.silent and not s.has_votes then return end
    if not s.silent then return c:note("replica " .. c.traitors[1] .. " never led: it had nothing to be silent about") end
    c:note(("a certificate was kept back %d times"):format(s.hidden))
  end,
}
