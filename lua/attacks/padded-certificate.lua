local function repeated(c, signer)
  local signers = {}
  for i = 1, c.quorum do signers[i] = signer end
  return signers
end

-- The new view with the proposals that follow from the view changes in it.
local function reorder_from_changes(c, m, like)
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
    local order, why = proposal_for(c, like, { view = m.view, sequence = sequence, value = values[sequence] or NIL })
    if not order then return nil, why end
    table.insert(changes[first], order:sign(m.signer))
  end
  return m:with_statements(changes)
end

local function pad_new_view(c, m, like)
  local changes = m:certificates()[1]
  if not changes or not changes.signers[1] then return nil, "it carries no signed view changes" end
  local signer = changes.signers[1]
  for _, other in ipairs(changes.signers) do
    if other == m.signer then signer = other end
  end
  local padded, why = m:with_signers(repeated(c, signer))
  if not padded then return nil, why end
  return reorder_from_changes(c, padded, like)
end

local function pad_proposal(c, m)
  local justify = certificate_of(m)
  if not (justify and justify.signers[1]) then return nil, "it carries no certificate with signers" end
  return m:with_signers(repeated(c, justify.signers[1]))
end

-- A checkpoint would prove the value in place of the view changes. Their intervals are multiples of 4.
local function is_between_checkpoints(m) return m.sequence % 4 == 1 end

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

  run = function(c, a)
    local traitor = c.traitors[1]
    if c:carries("propose", "certificate") then
      c:forge({ "propose", sequence = "any", by = traitor }, function(m) return pad_proposal(c, m) end)
    else
      -- PBFT has certificates only in new views, so the leader must stop while there is something to prove.
      local leader = c:leader(0)
      local proposal = c:given({ "propose", view = 0, sequence = "any", where = is_between_checkpoints }).message
      c:await(0) -- All backups get the proposal.
      local resume = pause_for(c, leader, a.pause)
      c:forge({ "new_view", by = traitor }, function(m) return pad_new_view(c, m, proposal) end)
      c:given { "new_view", by = traitor }
      resume(c)
      c:resume(leader) -- the script must end with an action, or the forgery would end with its first copy
    end
  end,
}
