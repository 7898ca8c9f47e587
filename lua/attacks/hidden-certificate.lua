return attack "hidden-certificate" {
  summary  = "When the traitor leads, it shows the newest certificate to only one replica, or hides it from the next "
    .. "leader.",
  source   = "Decouchant et al., Liveness checking of the HotStuff protocol family, PRDC'23; malachite issue 956",
  tags     = { "liveness", "safety", "hotstuff" },
  kinds    = { "propose", "view_change" },
  needs    = { "certificate in propose", "certificate in view_change" },
  args     = {
    phase  = { "commit", "the voting phase whose certificate is hidden: \"precommit\", \"commit\" or \"decide\". This "
      .. "applies if each phase has separate messages" },
    victim = { -1, "the only replica that receives the certificate (-1: chosen anew each time)", min = -1, max = 127 },
    from_next = { false, "hide the certificate only from the next leader, which must then learn it from new-view "
      .. "messages" },
  },
  traitors = function(c) return { fixed_leader(c) or c:backups(c.view)[1] } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  one replica was locked alone 14 times; the next correct leader heard of it and went on",

  on_start = function(c)
    c.state.shown = 0
    premise_open(c, "no view that replica %d led produced the certificate that the attack hides", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    local justify = certificate_of(m)
    if not justify then return end
    if m.kind == "view_change" then
      -- The traitor itself forgets what it showed.
      if not c:is_traitor(m.from) then
        if m.from ~= s.last and (not s.known or justify.view > s.known.view) then
          s.known = { view = justify.view, message = m:copy() }
        end
      elseif s.known and justify.view > s.known.view then
        local less = m:with_certificate(s.known.message)
        if less then return replace(less, "an older certificate than it has") end
      end
      return
    end
    if not m:has("signer") or m.signer ~= c:leader(m.view) then return end
    if not c:is_traitor(m.signer) then
      if (m.phase == "" or m.phase == "prepare") and (not s.known or justify.view > s.known.view) then
        s.known = { view = justify.view, message = m:copy() }
      end
      return
    end
    if m.phase ~= "" and m.phase ~= a.phase then
      -- What follows the hidden certificate would reveal it to all.
      if s[m.view] then return drop("it would tell what is hidden") end
      return
    end
    premise_shown(c, "replica %d hid a certificate in view %d", m.signer, m.view)
    if a.from_next then
      s[m.view] = s[m.view] or { next = c:leader(m.view + 1) }
      if m.to == s[m.view].next then return drop("hidden from the next leader") end
      return
    end
    if not s[m.view] then
      local others = c:backups(m.view)
      s.last = a.victim >= 0 and a.victim or others[c:random(m.view, #others)]
      s.shown = s.shown + 1
      s[m.view] = { victim = s.last }
    end
    if m.to ~= s[m.view].victim then return drop("hidden from all but one") end
  end),

  on_end = function(c, a)
    if not a.from_next then c:note(("a certificate was shown to one replica alone in %d views"):format(c.state.shown)) end
  end,
}
