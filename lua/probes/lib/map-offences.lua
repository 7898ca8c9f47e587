-- Decides whether an answer in the map is a finding by itself, without another build to compare with.
--
-- Most accepted variants are harmless, since a replica need not read every field. So the rules forbid a variant only if
-- the genuine message met a condition of the step, and the variant clearly does not.
local lists = require "lists"
local names, scene, variants = probe.use "names", probe.use "scene", require "experiment.variants"

local offences = {}

local IS_PLAIN = { ["+1"] = true, ["-1"] = true, wrong = true, earlier = true } -- no parser reads these as the original
local IS_SHORTER = { shortened = true, empty = true, repeated = true }
local IS_SIGNED_STEP = { propose = true, vote = true, view_change = true }

local function count_quorums(c, m)
  local count = 0
  for _, found in ipairs(m:certificates()) do
    local of = found.kind == "view_change" and found.kind or found.phase
    local is_read, is_quorum = pcall(c.is_quorum, c, found.signers, of, found.sequence)
    if is_read and is_quorum then count = count + 1 end
  end
  return count
end

-- In a chain, the value of a vote is a block's digest, which covers its view.
local function find_other_slot(c, genuine, m)
  for _, key in ipairs(c.rules.blocks and { "value" } or { "value", "view", "sequence" }) do
    if m:has(key) and genuine:has(key) and m[key] ~= genuine[key] then
      return ("a vote for another %s must not count"):format(key == "sequence" and "sequence number" or key),
        "votes " .. key
    end
  end
end

-- Returns the rule, and the check that it needs, as lua/probe_prelude.lua names those of questions.
local function find_rule(c, job, key, genuine, m)
  local field, variant = variants.split(key)
  if not c.rules or not m.decoded or m.type ~= genuine.type then return nil end
  -- A message may carry a certificate, which speaks for itself. So only the step that needs its signer counts.
  local needs_signer = m.kind == "propose" and job.habits.steps ~= "decide"
    or m.kind ~= "propose" and job.habits.count > 1
  local is_own_signature = names.is_signature(field) and not field:find "%[" and IS_SIGNED_STEP[m.kind] and needs_signer
  if
    variant == "wrong"
    and is_own_signature
    and not c.authenticated
    and not c.rules.lazy
    and genuine:verify()
    and not m:verify()
  then
    return "a message without a valid signature must not count", "signature"
  end
  local change = job.menu.changes[key]
  local is_plain = IS_PLAIN[variant] or change and change.how.is_one_less
  if m.kind == "vote" and is_plain and job.habits.count < c.quorum then return find_other_slot(c, genuine, m) end
  local is_proof = (m.kind == "certificate" or m.kind == "sync") and job.habits.count == 1
  if is_proof and IS_SHORTER[variant] and count_quorums(c, genuine) > 0 and count_quorums(c, m) == 0 then
    return "a certificate without a quorum of signers proves nothing", "certificates short"
  end
end

---Adds to a cell how many traitors its message needs, and its `finding` if it is one.
---@param c table
---@param job Job
---@param cell table with key and answer
---@param sent? Sent the variant; nil for a cell about genuine messages
function offences.judge(c, job, cell, sent)
  local traitors = lists.keys(sent and sent.keys or {})
  cell.traitors = #traitors
  cell.tolerated = not scene.has_correct(c, traitors) and not (sent and sent.keys[cell.replica])
  if cell.answer == "blocks" then cell.suffices = job.habits.count == 1 end -- for proxy/runner/sources/probe/harm.c
  if cell.answer == "crashes" then
    cell.finding = cell.key == "-\trestart" and "restart" or "crash"
  elseif cell.answer == "accepted" and select(2, variants.split(cell.key)):find "&" then
    cell.finding, cell.check = "unchecked", ("%s %s"):format(job.type, cell.key:match "&(.*)")
  elseif cell.answer == "accepted" then
    cell.detail, cell.check = find_rule(c, job, cell.key, sent.genuine, sent.m)
    cell.finding = cell.detail and "forbidden"
  end
end

return offences
