return attack "forge-new-view" {
  summary  = "The next leader is a traitor. Its new-view message drops a value that the view changes prove to be "
    .. "prepared.",
  source   = "Castro & Liskov, TOCS'02, section 4.4 (backups recompute O from V)",
  tags     = { "safety", "view-change", "pbft" },
  kinds    = { "propose", "vote", "new_view" },
  needs    = { "propose in new_view" },
  args     = {
    most  = { 16, "how many proposals in the new-view message are forged, counted from the last", min = 0 },
    pause = { 3.0, "the longest time that the current leader is paused to force a view change, "
      .. "in seconds", min = 0, timers = 3 },
  },
  traitors = function(c) return { c:leader(c.view + 1) } end,
  expect   = { safety = true, evidence = true },
  verdict  = "holds  justification  the forged new view was rejected; the view after it went on",

  on_start = function(c)
    for _, row in ipairs(c.types) do c.state.has_checkpoints = c.state.has_checkpoints or row.kind == "checkpoint" end
    premise_open(c, "replica %d sent no new view with something to forge. If your view timeout is long, raise --arg "
      .. "pause", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "propose" then
      s.proposal = s.proposal or m:copy()
      return
    end
    if m.kind == "vote" then
      -- A replica that commits has prepared: from now on the view changes have something to prove. Not just at a checkpoint,
      -- which would prove it in their place (intervals are multiples of 8).
      if not s.resume and m.phase == phase_word(c, "commit") and m.view == c.view and m.sequence % 8 == 4 then
        s.leader, s.slot = c:leader(c.view), m.slot
        s.resume = pause_for(c, s.leader, a.pause)
      end
      -- Without checkpoints a new view repeats only what is not executed yet.
      if not s.has_checkpoints and m.phase == phase_word(c, "commit") and m.slot == s.slot and m.to ~= s.leader then
        return drop("only the old leader executes it")
      end
      return
    end
    if s.resume then s.resume(c) end
    if not m:has("signer") or not c:is_traitor(m.signer) then return end
    if s[m.view] == nil then
      -- The re-proposals stand in the new view itself; proposals in its view changes are of old views.
      local statements, changes, count, found = m.statements, {}, 0, 0
      for i = #statements, 2, -1 do
        local order = statements[i]
        if order.kind == "propose" and order.carrier == 1 then
          found = found + 1
          local nothing = count < a.most and order:has("value") and order.value ~= NIL and
                          proposal_for(c, s.proposal, { view = m.view, sequence = order.sequence, value = NIL })
          if nothing then changes[i], count = nothing:sign(m.signer), count + 1 end
        end
      end
      local forged, why
      if count > 0 then forged, why = m:with_statements(changes) end
      if why then premise_open(c, "the new view cannot be changed: %s", why) end
      s[m.view] = forged or false
      c:note(("new view %d: %d of %d re-proposals replaced by nothing"):format(m.view, forged and count or 0, found))
    end
    if not s[m.view] then return end
    premise_shown(c, "replica %d sent a forged new view %d", m.signer, m.view)
    return replace(s[m.view], "a new view that forgets what was prepared")
  end),
}
