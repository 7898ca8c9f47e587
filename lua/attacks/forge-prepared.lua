-- The view change with its first certificate only, and that without votes.
local function break_first(own, claims)
  local changes, first = {}, claims[1].statement
  if first.carrier == 1 then return nil, "its claims have no certificates" end
  for i = 2, #claims do changes[claims[i].statement.carrier] = false end
  local broken, why = own:with_statements(changes)
  if not broken then return nil, why end
  return broken:with_signers(first:has("signer") and { first.signer } or {})
end

-- The view change with a proposal of nothing, in the name of the leader of that view, in place of each claim.
local function make_up(c, own, claims)
  local changes = {}
  for _, claim in ipairs(claims) do
    local view, sequence = claim.statement.view, claim.statement.sequence
    local nothing, why = proposal_for(c, c.state.proposal, { view = view, sequence = sequence, value = NIL })
    if not nothing then return nil, why end
    changes[claim.place] = nothing:with { signer = c:leader(view) } or nothing
  end
  return own:with_statements(changes)
end

-- The new view with the forged view change, and with the proposals that would follow from it.
local function forge(c, m, own, claims, mask)
  local forged, why
  if mask then forged, why = break_first(own, claims) else forged, why = make_up(c, own, claims) end
  if not forged then return nil, why end
  local claimed, changes = {}, {}
  for _, claim in ipairs(claims) do claimed[claim.statement.sequence] = true end
  for i, statement in ipairs(m.statements) do
    if statement.kind == "view_change" and statement:has("signer") and statement.signer == m.signer then
      changes[i] = forged
    elseif statement.kind == "propose" and statement.carrier == 1 and (mask or claimed[statement.sequence]) then
      local slot = { view = m.view, sequence = statement.sequence, value = NIL }
      changes[i] = not mask and assert(proposal_for(c, c.state.proposal, slot)):sign(m.signer)
    end
  end
  return m:with_statements(changes)
end

return attack "forge-prepared" {
  summary  = "The next leader is a traitor. It forges the prepared certificates in its own view change, and builds its "
    .. "new view on them.",
  source   = "concord-bft issue 50; Castro & Liskov, OSDI'99, section 4.4 (each entry of P is proved)",
  tags     = { "safety", "view-change", "pbft" },
  kinds    = { "propose", "view_change", "new_view" },
  needs    = { "propose in view_change", "view_change in new_view", "propose in new_view" },
  args     = {
    mask  = { false, "report only one invalid certificate, instead of inventing all prepared values" },
    pause = { 3.0, "the longest time that the current leader is paused to force a view change, "
      .. "in seconds", min = 0, timers = 3 },
  },
  traitors = function(c) return { c:leader(c.view + 1) } end,
  expect   = { safety = true, evidence = true },
  verdict  = "holds  justification  the new view was rejected; the view after it went on",

  on_start = function(c)
    premise_open(c, "replica %d sent no new view with something to forge. If your view timeout is long, raise --arg "
      .. "pause", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "propose" then
      -- The leader stops as soon as all have a proposal that no checkpoint will cover: there is something to prove then.
      local leader = c:leader(m.view)
      s.proposal = s.proposal or m:copy()
      if s.resume or m.view ~= c.view or m.from ~= leader or m.sequence % 4 ~= 1 then return end
      s.shown = (s.shown or 0) + 1
      if s.shown == c.n - 1 then s.resume = pause_for(c, leader, a.pause) end
      return
    end
    if not m:has("signer") or not c:is_traitor(m.signer) then return end
    if m.kind == "view_change" then
      s.own = m:copy()
      return
    end
    if s.resume then s.resume(c) end
    if s[m.view] == nil then
      s[m.view] = false
      local own = s.own and s.own.view == m.view and s.own
      -- What it claims: the proposals in its certificates, in their order.
      local claims = {}
      for i, statement in ipairs(own and own.statements or {}) do
        if statement.kind == "propose" then table.insert(claims, { place = i, statement = statement }) end
      end
      if #claims == 0 then return c:note("nothing was prepared: there is nothing to forge") end
      local forged, why = forge(c, m, own, claims, a.mask)
      if not forged then return premise_open(c, "the new view cannot be changed: %s", why) end
      s[m.view] = forged
      premise_shown(c, "replica %d sent a forged new view %d", m.signer, m.view)
      c:note(("new view %d rests on %d forged certificates"):format(m.view, #claims))
    end
    if s[m.view] then return replace(s[m.view], "a new view that rests on forged certificates") end
  end),
}
