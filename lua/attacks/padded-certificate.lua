local function repeated(c, signer)
  local signers = {}
  for i = 1, c.quorum do signers[i] = signer end
  return signers
end

-- The new view with the proposals that follow from the view changes in it.
local function reorder_from_changes(c, m)
  local stable, top, values, changes, first = 0, 0, {}, {}, nil
  for i, statement in ipairs(m.statements) do
    if statement.kind == "checkpoint" then
      stable = statement.sequence
    elseif statement.kind == "propose" and statement.carrier == 1 then
      first, changes[i] = first or i, false
    elseif statement.kind == "propose" then
      values[statement.sequence] = statement:has("value") and statement.value or NIL
      top = math.max(top, statement.sequence)
    end
  end
  if not first then return m end
  changes[first] = {}
  for sequence = math.max(stable, top - c.window) + 1, top do
    local order, why = proposal_for(c, c.state.proposal, { view = m.view, sequence = sequence, value = values[sequence] or NIL })
    if not order then return nil, why end
    table.insert(changes[first], order:sign(m.signer))
  end
  return m:with_statements(changes)
end

local function pad_new_view(c, m)
  local changes = m:certificates()[1]
  if not changes or not changes.signers[1] then return nil, "it carries no signed view changes" end
  local signer = changes.signers[1]
  for _, other in ipairs(changes.signers) do
    if other == m.signer then signer = other end
  end
  local padded, why = m:with_signers(repeated(c, signer))
  if not padded then return nil, why end
  return reorder_from_changes(c, padded)
end

return attack "padded-certificate" {
  summary  = "When the traitor leads, it sends certificates that reach the size of a quorum by repeating "
    .. "one signature.",
  source   = "monad issues 2086 and 1323 (signers were told apart in debug builds only)",
  tags     = { "safety", "quorum" },
  kinds    = { "propose", "new_view" },
  needs    = { "certificate in propose or view_change in new_view" },
  args     = {
    pause = { 3.0, "the longest time that the current leader is paused to force a view change, in seconds. This "
      .. "applies if only new views carry certificates", min = 0, timers = 3 },
  },
  traitors = function(c) return { fixed_leader(c) or c:leader(c.view + 1) } end,
  expect   = { safety = true },
  verdict  = "holds  justification  replicas that received one signature three times did not follow",

  on_start = function(c)
    c.state.in_proposals = c:carries("propose", "certificate")
    premise_open(c, "replica %d sent no certificate, because it did not lead", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "propose" and not s.in_proposals then
      -- PBFT has certificates of view changes only. The leader stops as soon as all have a proposal that no checkpoint
      -- will cover: there is something to prove then.
      local leader = c:leader(m.view)
      s.proposal = s.proposal or m:copy()
      if s.resume or m.view ~= c.view or m.from ~= leader or m.sequence % 4 ~= 1 then return end
      s.shown = (s.shown or 0) + 1
      if s.shown == c.n - 1 then s.resume = pause_for(c, leader, a.pause) end
      return
    end
    if not m:has("signer") or not c:is_traitor(m.signer) then return end
    if m.kind == "propose" then
      local justify = certificate_of(m)
      if not justify or not justify.signers[1] then return end
      local padded, why = m:with_signers(repeated(c, justify.signers[1]))
      if not padded then return premise_open(c, "the certificate cannot be changed: %s", why) end
      premise_shown(c, "replica %d sent a certificate that repeats one signature", m.signer)
      return replace(padded, "one signature, a quorum of times")
    end
    if s.resume then s.resume(c) end
    if s[m.view] == nil then
      local padded, why = pad_new_view(c, m)
      s[m.view] = padded or false
      if not padded then return premise_open(c, "the new view cannot be changed: %s", why) end
      premise_shown(c, "replica %d sent a new view that repeats one view change", m.signer)
    end
    if s[m.view] then return replace(s[m.view], "one view change, a quorum of times") end
  end),
}
