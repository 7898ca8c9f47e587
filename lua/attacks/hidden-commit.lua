return attack "hidden-commit" {
  summary  = "Only one backup receives the commits, and then the leader stops. The next view must keep the value that "
    .. "this backup executed.",
  source   = "Castro & Liskov, OSDI'99, section 4.4 (why view changes carry prepared certificates); raijin issue 8",
  tags     = { "safety", "view-change" },
  kinds    = { "vote", "new_view" },
  args     = {
    phase = { "commit", "the voting phase whose votes are hidden" },
    hide  = { 0.1, "seconds from the first hidden vote until the leader stops", min = 0 },
    pause = { 3.0, "the longest time that the leader is paused to force a view change, "
      .. "in seconds", min = 0, timers = 3 },
    times = { 2, "the number of consecutive views that are attacked", min = 0 },
  },
  expect   = { safety = true },
  verdict  = "violated  agreement  replica 3 executed something at sequence 41, the others nothing",

  on_start = function(c, a)
    c.state.left = a.times
    c.state.view = c.view
    premise_open(c, "no %s vote was seen that could be hidden. Choose another voting phase with --arg phase=…", a.phase)
  end,

  on_message = function(c, m, a)
    local s = c.state
    if s.chosen and m:has("view") and m.view > s.view then
      premise_shown(c, "view %d began after votes were hidden from all but one replica", m.view)
    end
    if m.kind == "new_view" then
      if s.paused and m.view > s.view then
        c:resume(s.paused)
        c:release("hidden")
        s.paused = nil
        s.left = s.left - 1
        s.chosen, s.view = nil, -1 -- not yet: let the new view work first
        c:after(0.5, function(c) s.view = c.view end)
      end
      return
    end
    -- Where each block has a view of its own, the votes of the current one may have passed.
    local phase = phase_word(c, a.phase)
    if not s.chosen and s.view >= 0 and m.phase == phase and m.view > s.view then s.view = m.view end
    if s.left == 0 or m.phase ~= phase or m.view ~= s.view then return end
    if not s.chosen then
      -- Neither the leader, which is about to stop, nor the next one, which is to forget.
      local others = {}
      for _, id in ipairs(c:backups(s.view)) do
        if id ~= c:leader(s.view + 1) then table.insert(others, id) end
      end
      s.chosen = others[c:random("chosen " .. s.view, #others)]
      c:note("replica " .. s.chosen .. " alone sees the votes of view " .. s.view)
      premise_open(c, "votes were hidden, but no new view followed. If your view timeout is long, raise --arg pause")
      c:after(a.hide, function(c, a)
        s.paused = c:leader(s.view)
        c:pause(s.paused)
        c:after(a.pause, function(c)
          if s.paused then c:resume(s.paused) end
          s.paused = nil
        end)
      end)
    end
    if m.to ~= s.chosen then return hold("hidden", "hidden from all but one") end
  end,
}
