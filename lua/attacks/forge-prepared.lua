---No checkpoint will cover this proposal, so the view changes must prove it.
---@param m turncoat.Message
---@return boolean
local function follows_checkpoint(m) return m.sequence % 4 == 1 end

---Returns the new view with the traitor's forged view change, and with the proposals that would follow from it.
---@param m turncoat.Message
---@param forged turncoat.Message
---@param change fun(proposal: turncoat.Message): turncoat.Message|false|nil false removes it, and nil keeps it
---@return turncoat.Message?, string?
local function rebuild(m, forged, change)
  local changes = {}
  for i, statement in ipairs(m.statements) do
    if statement.kind == "view_change" and statement:has("signer") and statement.signer == m.signer then
      changes[i] = forged
    elseif statement.kind == "propose" and statement.carrier == 1 then
      changes[i] = change(statement)
    end
  end
  return m:with_statements(changes)
end

---The view change keeps only its first certificate, and that loses its votes. The new view repeats no proposal.
---@param m turncoat.Message the new view
---@param own turncoat.Message the traitor's view change
---@return turncoat.Message?, string?
local function mask_claims(m, own)
  local changes, first = {}, nil
  for _, claim in ipairs(own.statements) do
    if claim.kind == "propose" and first then changes[claim.carrier] = false end
    if claim.kind == "propose" and not first then first = claim end
  end
  if not first or first.carrier == 1 then return nil, "the traitor's view change has no certificate" end
  local forged, why = own:with_statements(changes)
  if not forged then return nil, why end
  forged, why = forged:with_signers(first:has("signer") and { first.signer } or {})
  if not forged then return nil, why end
  return rebuild(m, forged, function() return false end)
end

---The view change claims that proposals of nothing were prepared, and the new view repeats these.
---@param c turncoat.Context
---@param m turncoat.Message the new view
---@param own turncoat.Message the traitor's view change
---@param like turncoat.Message a proposal
---@return turncoat.Message?, string?
local function invent_claims(c, m, own, like)
  local changes, is_claimed = {}, {}
  for i, claim in ipairs(own.statements) do
    if claim.kind == "propose" then
      local nothing, why = proposal_for(c, like, { view = claim.view, sequence = claim.sequence, value = NIL })
      if not nothing then return nil, why end
      changes[i] = claim:has("signer") and nothing:with { signer = claim.signer } or nothing
      is_claimed[claim.sequence] = true
    end
  end
  if not next(changes) then return nil, "the traitor has prepared nothing" end
  local forged, why = own:with_statements(changes)
  if not forged then return nil, why end
  return rebuild(m, forged, function(proposal)
    if not is_claimed[proposal.sequence] then return nil end
    return assert(proposal_for(c, like, { view = m.view, sequence = proposal.sequence, value = NIL })):sign(m.signer)
  end)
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

  run = function(c, a)
    local leader, traitor = c:leader(0), c.traitors[1]
    local first = c:given { "propose", view = 0, sequence = "any", where = follows_checkpoint }
    for _, backup in ipairs(c:others(leader)) do
      c:given { "propose", view = 0, sequence = first.sequence, to = backup }
    end
    local resume = pause_for(c, leader, a.pause)
    local own = c:given({ "view_change", view = 1, by = traitor }).message
    c:forge({ "new_view", view = 1, by = traitor }, function(m)
      if a.mask then return mask_claims(m, own) end
      return invent_claims(c, m, own, first.message)
    end)
    c:given { "new_view", view = 1, by = traitor }
    resume(c)
    c:resume(leader) -- the script must end with an action, or the forgery would end with its first copy
  end,
}
