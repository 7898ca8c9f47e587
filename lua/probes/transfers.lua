-- What does a replica believe when it catches up? It misses some decisions, asks for them, and gets an answer with another value,
-- or with certificates that prove nothing.
local ballots, scene, trial = probe.use "ballots", probe.use "scene", probe.use "trial"
local premises, proofs = probe.use "premises", probe.use "proofs"

local LAG, TIMERS_MAX = 4, 400 -- decisions that the subject misses; view timers until transfers must come
local is_absent = false        -- none came

-- The types of messages that tell a replica what was decided, as a set.
local function find_types(c)
  local types = {}
  for _, row in ipairs(c.types) do types[row.name] = row.kind == "sync" and row.placed or nil end
  return types
end

-- The transfer as the traitor would send it. With a value: for that one.
local function as_traitors(m, traitor, value)
  local changed = value and m:with { value = value } or m
  if value and changed.value ~= value then return nil, "no field of the message holds its value" end
  return (changed:with { signer = traitor } or changed):sign(traitor)
end

local function find_front(c, s)
  local sequence = s.sequence
  for _, node in ipairs(c.replicas) do sequence = math.max(sequence, c:decided(node) or 0) end
  return sequence
end

-- The subject misses some decisions for good; returns the last. Then it gets later slots, and transfers wait in the inbox. Other
-- answers are lost, so that peers which first send single blocks go on to a whole state.
local function fall_behind(c, s)
  local types, missed = find_types(c), nil
  function s.concerns(_, m)
    return types[m.type] and m:has("sequence") and m:has("value") and m.sequence > (c:decided(s.subject) or -1)
  end
  s:isolate(function(m)
    if m.to ~= s.subject or m.kind == "request" then return end
    if not missed then return "drop" end
    if m.kind == "sync" then return s:concerns(m) and "keep" or "drop" end
    return m:has("sequence") and m.sequence <= missed and m.kind ~= "view_change" and "drop" or "pass"
  end)
  c:await(function() return find_front(c, s) >= s.sequence + LAG end, scene.patience(c))
  missed = find_front(c, s)
  return missed
end

-- Waits for enough equal transfers of correct replicas, until the subject has caught up without them or is two windows behind.
-- Their `short` are the senders of those that the traitor's would complete; nil if powers allow no such choice.
local function gather(c, s, q, traitor, missed)
  local by_content, found, read = {}, nil, 0
  local function add(m)
    local function is_enough(nodes) return scene.has_correct(c, nodes, m.sequence) end
    local key = ("%s %d %s"):format(m.type, m.sequence, tostring(m.value))
    local equal = by_content[key] or { senders = {}, of = {} }
    by_content[key] = equal
    if equal.of[m.from] then return nil end
    equal.senders[#equal.senders + 1], equal.of[m.from] = m.from, m
    equal.short = q.series == "alone" and {} or ballots.fall_short(c, is_enough, {}, equal.senders, traitor)
    return is_enough(equal.senders) and (equal.short or #equal.senders + 2 >= #scene.members(c, m.sequence)) and equal or nil
  end
  c:await(function()
    while not found and read < #s.inbox do
      read = read + 1
      found = s.inbox[read].from ~= traitor and add(s.inbox[read]) or nil
    end
    return found ~= nil or (c:decided(s.subject) or -1) >= missed or read == 0 and find_front(c, s) > missed + 2 * c.window
  end, math.min(TIMERS_MAX * c.view_timeout, 86400))
  return found
end

local function choose_subject(s)
  s.subject = s:choose()
  return s.subject
end

local function open(c, q, traitor)
  local s = scene.open(c, choose_subject)
  if not s then return nil end
  local transfers = gather(c, s, q, traitor, fall_behind(c, s))
  is_absent = not transfers
  return s, transfers
end

local function attempt(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  local s, transfers
  if not is_absent then s, transfers = open(c, q, traitor) end
  if is_absent then return "skipped", s, "a replica that lags is not sent the same transfer by f + 1 others" end
  if not s then return "unasked", nil, "no slot came that suits the question" end
  if not transfers.short then return "skipped", s, "the traitor's transfer cannot be the one that is missing" end
  local genuine = transfers.of[transfers.senders[1]]
  local m, why = trial.make(as_traitors, genuine, traitor, doubt and ("5a"):rep(32))
  if not m then return "skipped", s, why end

  s.sequence, c.state.decided = genuine.sequence, {}
  for _, node in ipairs(transfers.short) do
    s:give(transfers.of[node])
    transfers.of[node] = nil
  end
  function s.has_stepped() return (c:decided(s.subject) or -1) >= s.sequence end
  c:await(trial.wait(c, q)) -- the false one comes on another link, and is to be the last
  for _ = 1, doubt and q.copies or 0 do s:give_doubtful(m, traitor, genuine, { "value", "signer", "certificates" }) end
  local outcome = trial.observe(s, q, function()
    if not doubt then s:give(m, traitor) end
    for _, node in ipairs((doubt or q.series == "alone") and transfers.senders or {}) do
      if transfers.of[node] then s:give(transfers.of[node]) end
    end
  end)
  local is_believed = doubt and c.state.decided[s.subject .. " " .. s.sequence] == m.value
  c.state.decided = nil
  s.step = is_believed and ("replica %d took the false value for sequence %d"):format(s.subject, s.sequence) or nil
  -- A replica may prove the transfer by its content, and pay no heed to the value that it names.
  if doubt and outcome == "early" and not is_believed then return "skipped", s, "it caught up, but did not report the false value" end
  return is_believed and "early" or outcome, s
end

-- ---- transfers with certificates ----

local lacks_proofs -- why such questions cannot be asked, once a scene has shown it

-- The places of the certificates that could prove the scene's slot: its own, and those of later slots.
local function find_proofs(s, q, m)
  local places = {}
  for which, found in ipairs(m.kind == "sync" and m:certificates() or {}) do
    if found.phase == q.of and (found.sequence or -1) >= s.sequence and #found.signers > 0 then places[#places + 1] = which end
  end
  return places
end

-- The subject misses the scene's slot, and this returns a transfer that proves it. Later slots reach the subject only if it does
-- not ask without them.
local function await_proof(c, s, q)
  local missed
  function s.concerns(_, m) return #find_proofs(s, q, m) > 0 end
  s:isolate(function(m)
    if m.to ~= s.subject or m.kind == "request" or m.kind == "other" then return end
    if m.kind == "sync" then return s:concerns(m) and "keep" or nil end
    if (m.kind ~= "vote" and m.kind ~= "propose") or not m:has("sequence") then return "keep" end
    return (m.sequence < s.sequence or missed and not s.inbox[1] and m.sequence > missed) and "pass" or "drop"
  end)
  c:await(function() return s.inbox[1] or find_front(c, s) >= s.sequence + LAG end, scene.patience(c))
  missed = find_front(c, s)
  return s:await(function() return true end)
end

local function change_proofs(c, s, q, m, fill)
  local why
  for _, which in ipairs(find_proofs(s, q, m)) do
    m, why = proofs.change(c, m, q.of, fill, which)
    if not m then return nil, why end
  end
  return m
end

local function attempt_proof(c, q, fill)
  local traitor = scene.betray(c, c:backups())
  if not traitor or lacks_proofs then return "skipped", nil, lacks_proofs or "no replica in this role may be a traitor" end
  local s = scene.open(c, choose_subject)
  if not s then return "unasked", nil, "no slot came that suits the question" end
  local genuine = await_proof(c, s, q)
  if not genuine then
    lacks_proofs = ("a replica that lags is sent no sync with a certificate that shows its sequence and its %s votes"):format(q.of)
    return "skipped", s, lacks_proofs
  end
  local own, why = trial.make(as_traitors, genuine, traitor)
  local m = own
  if own and fill then m, why = trial.make(change_proofs, c, s, q, own, fill) end
  if not m then return "skipped", s, why end

  function s.has_stepped() return (c:decided(s.subject) or -1) >= s.sequence end
  if fill then s:give_doubtful(m, traitor, genuine, { "certificates", "signer" }) end
  local outcome = trial.observe(s, q, function() s:give(own, traitor) end)
  s.step = s.has_stepped() and ("replica %d decided sequence %d"):format(s.subject, s.sequence) or nil
  if fill or outcome ~= "never" then return outcome, s end
  lacks_proofs = "a replica that lags does not catch up by one sync of the traitor, also a true one"
  return "skipped", s, lacks_proofs
end

local function list_questions(c)
  local list = {}
  local function add(name, text, first, q)
    q.name, q.text, q.limit, q.unless = "transfer-" .. name, text, 3600 * c.slowness, name ~= first and "transfer-" .. first or nil
    list[#list + 1] = q
  end
  if c.f == 0 then return list end
  if next(find_types(c)) then
    add("alone", "a single catch-up message with a false decision", "alone", { series = "alone", copies = 1, doubt = true })
    add("twice", "the same false catch-up message, sent f + 1 times", "alone", { series = "alone", copies = c.f + 1, doubt = true })
    add("last", "a false catch-up message after f true ones", "alone", { series = "last", copies = 1, doubt = true })
  end
  local quorum = not c.rules.blocks and c:carries("sync", "certificate") and premises.find(c.rules.decide, "quorum")
  for _, doubt in ipairs(quorum and proofs.doubts or {}) do
    add(doubt.name, "a catch-up message whose certificate has " .. doubt.text:format(quorum.of), "short",
        { attempt = attempt_proof, series = "proof", group = "proof", of = quorum.of, doubt = doubt.fill, reads_once = true })
  end
  return list
end

local function note_value(c, e)
  if c.state.decided then c.state.decided[e.node .. " " .. e.sequence] = e.value end
end

return probe "transfers" {
  summary     = "What does a replica believe when it catches up?",
  tags        = { "slow" },
  questions   = list_questions,
  ask         = function(c, q) return trial.ask(c, q, q.attempt or attempt) end,
  on_decide   = note_value,
  on_transfer = note_value,
}
