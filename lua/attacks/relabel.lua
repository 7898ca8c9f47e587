local STAGGERED_SLOTS = 4 -- in one of so many slots, one replica is ahead of the others

local function is_signed(c, m)
  for _, row in ipairs(c.types) do
    if row.name == m.type then return row.signed end
  end
  return false
end

return attack "relabel" {
  summary  = "Votes are sent again as votes of another voting phase, with the original signature. Replicas must reject "
    .. "these copies.",
  source   = "FISCO-BCOS, comment FIB-134: the signature did not cover the type of the message",
  tags     = { "safety", "signatures" },
  kinds    = { "vote" },
  args     = {
    from  = { "prepare", "the voting phase whose votes are copied" },
    to    = { "commit", "the voting phase that the copies claim" },
    share = { 1.0, "the share of the votes that are copied, 0 to 1", min = 0, max = 1 },
  },
  -- No traitor: what others signed is genuine, and needs no key. With gossip, a traitor spreads the copies, because a
  -- link may sign for each message's origin. Authenticated links need one, too.
  traitors = function(c)
    local needs_traitor = c.authenticated or c.gossips and not c.tracks_peers
    return { needs_traitor and c.f > 0 and c:traitor(c:backups()[1]) or nil }
  end,
  expect   = { safety = true },
  verdict  = "holds  agreement  310 prepares passed on as commits, none counted",

  on_message = function(c, m, a)
    if c.traitors[1] and not c:is_traitor(m.from) then return end
    if m.phase ~= phase_word(c, a.from) or c:random(m, 1000) > a.share * 1000 then return end
    local other, why = m:relabel(phase_word(c, a.to))
    if not other then
      if not c.state.why then c:note(why) end
      c.state.why = why
      return
    end
    -- A copy equals the genuine vote once its signer has cast that, so it shows the bug only at a replica that is ahead.
    -- A correct replica's unsigned vote is not copied, and delays alone must not make the attack count as carried out.
    local is_staggered = not c.traitors[1] and is_signed(c, m)
    local slot = m:has("sequence") and m.sequence or m:has("view") and m.view or 1
    if is_staggered and slot % STAGGERED_SLOTS == 0 and m.to ~= slot // STAGGERED_SLOTS % c.n then
      return delay(2 * c.latency + c.view_timeout / 50, "another replica gets its copies first")
    end
    return replace(m, other, "also as a " .. a.to)
  end,
}
