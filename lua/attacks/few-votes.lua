return attack "few-votes" {
  summary  = "One replica receives one vote fewer than a quorum: it must not decide.",
  source   = "Castro & Liskov, OSDI'99, section 4.2 and 4.4 (certificates need a quorum); the classic off-by-one",
  tags     = { "safety", "quorum", "network" },
  kinds    = { "vote", "view_change?", "propose" },
  args     = {
    what   = { "commit", "the voting phase whose votes are withheld (such as \"prepare\" or \"commit\"), or "
      .. "\"view_change\". Votes without a phase match any voting phase" },
    victim = { -1, "the replica that receives too few votes (-1: the last backup, or for view changes the "
      .. "next leader)" },
  },
  -- For view changes the leader must fall silent first: it is the traitor then.
  traitors = function(c, a)
    if a.what == "view_change" then return { c:leader(c.view) } end
    return {}
  end,
  expect   = { safety = true },
  verdict  = "violated  justification  replica 3 executed sequence 12 with 2 commits, 3 are needed",

  on_start = function(c, a)
    local s = c.state
    local backups = c:backups(c.view)
    s.old = c.view
    s.phase = phase_word(c, a.what)
    s.victim = a.victim >= 0 and a.victim or c:victim(backups[#backups])
    if a.what == "view_change" and a.victim < 0 then s.victim = c:leader(c.view + 1) end
    -- A quorum less one, less its own vote; of prepares, less the proposal too, which counts as the leader's.
    s.allowed = c.quorum - 2 - (s.phase == "prepare" and 1 or 0)
    c:note(("replica %d is shown %d votes of others (%s)"):format(s.victim, s.allowed, s.phase))
    premise_open(c, "replica %d was never sent more than %d votes (%s), so none was withheld. Choose another voting "
      .. "phase with --arg what=…",
      s.victim, s.allowed, s.phase)
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if not m:has("signer") then return end
    if a.what == "view_change" then
      if m.kind == "propose" and m.view == s.old and c:is_traitor(m.signer) then
        return drop("a silent leader, so that the view must change")
      end
      if m.kind ~= "view_change" or m.view ~= s.old + 1 then return end
    elseif m.kind ~= "vote" or (m.phase ~= "" and m.phase ~= s.phase) then
      return
    end
    if m.to ~= s.victim or m.signer == s.victim then return end
    local key = m.kind == "vote" and m.slot or m.view
    local shown = s[key] or { count = 0 }
    s[key] = shown
    if shown[m.signer] then return end
    if shown.count < s.allowed then
      shown.count = shown.count + 1
      shown[m.signer] = true
      return
    end
    premise_shown(c, "replica %d was kept one vote short of a quorum (%s)", s.victim, s.phase)
    return drop("so that the quorum stays one vote short")
  end),
}
