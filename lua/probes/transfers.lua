-- What does a replica believe when it catches up? It misses some decisions, asks for them, and gets an answer with
-- another value, or with certificates that prove nothing.
local ballots, scene, trial = probe.use "ballots", probe.use "scene", probe.use "trial"
local lag, premises, proofs = probe.use "lag", probe.use "premises", probe.use "proofs"
local names = probe.use "names"

local DIGEST_BYTES_MIN = 20
local TIMERS_MAX = 400 -- view timers until transfers must come
local is_absent = false -- none came
local needs_next = false -- a replica did not act on a transfer that skips decisions

-- The types of messages that tell a replica what was decided, as a set.
local function find_types(c)
  local types = {}
  for _, row in ipairs(c.types) do
    types[row.name] = row.kind == "sync" and row.placed or nil
  end
  return types
end

-- The subject misses some decisions for good; returns the last. Then it gets later slots, and transfers wait in the
-- inbox. Other answers are lost, so that peers which first send single blocks go on to a whole state.
local function fall_behind(c, s)
  local types, missed = find_types(c), nil
  function s.concerns(_, m)
    if not (types[m.type] and m:has("sequence") and m:has("value")) then return false end
    local ahead = m.sequence - (c:decided(s.subject) or -1)
    return ahead == 1 or ahead > 1 and not needs_next
  end
  missed = lag.fall_behind(c, s, function(m)
    if not missed then return "drop" end
    if m.kind == "sync" then return s:concerns(m) and "keep" or "drop" end
    return m:has("sequence") and m.sequence <= missed and m.kind ~= "view_change" and "drop" or "pass"
  end)
  return missed
end

-- Waits for enough equal transfers of correct replicas, until the subject has caught up without them or is two windows
-- behind. Their `short` are the senders of those that the traitor's would complete; nil if powers allow no such choice.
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
    return is_enough(equal.senders) and (equal.short or #equal.senders + 2 >= #scene.members(c, m.sequence)) and equal
      or nil
  end
  c:await(function()
    while not found and read < #s.inbox do
      read = read + 1
      found = s.inbox[read].from ~= traitor and add(s.inbox[read]) or nil
    end
    return found ~= nil
      or (c:decided(s.subject) or -1) >= missed
      or read == 0 and lag.find_front(c, s) > missed + 2 * c.window
  end, math.min(TIMERS_MAX * c.view_timeout, 86400))
  return found
end

local function open(c, q, traitor)
  local s = scene.open(c, lag.choose_subject)
  if not s then return nil end
  local transfers = gather(c, s, q, traitor, fall_behind(c, s))
  is_absent = not transfers
  return s, transfers
end

local function attempt(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  local s, transfers
  if not is_absent then
    s, transfers = open(c, q, traitor)
  end
  if is_absent then return "skipped", s, "a replica that lags is not sent the same transfer by f + 1 others" end
  if not s then return "unasked", nil, "no slot came that suits the question" end
  if not transfers.short then return "skipped", s, "the traitor's transfer cannot be the one that is missing" end
  local genuine = transfers.of[transfers.senders[1]]
  local m, why = trial.make(lag.as_traitors, genuine, traitor, doubt and ("5a"):rep(32))
  if not m then return "skipped", s, why end

  s.sequence, c.state.decided = genuine.sequence, {}
  for _, node in ipairs(transfers.short) do
    s:give(transfers.of[node])
    transfers.of[node] = nil
  end
  function s.has_stepped() return (c:decided(s.subject) or -1) >= s.sequence end
  c:await(trial.wait(c, q)) -- the false one comes on another link, and is to be the last
  for _ = 1, doubt and q.copies or 0 do
    s:give_doubtful(m, traitor, genuine, { "value", "signer", "certificates" })
  end
  local outcome = trial.observe(s, q, function()
    if not doubt then s:give(m, traitor) end
    for _, node in ipairs((doubt or q.series == "alone") and transfers.senders or {}) do
      if transfers.of[node] then s:give(transfers.of[node]) end
    end
  end)
  local is_believed = doubt and c.state.decided[s.subject .. " " .. s.sequence] == m.value
  c.state.decided = nil
  if outcome == "never" and not doubt and s.sequence > (c:decided(s.subject) or -1) + 1 then
    needs_next = true
    return "again", s, "the replica did not act on a transfer that skips decisions"
  end
  s.step = is_believed and ("replica %d took the false value for sequence %d"):format(s.subject, s.sequence) or nil
  -- A replica may prove the transfer by its content, and pay no heed to the value that it names.
  if doubt and outcome == "early" and not is_believed then
    return "skipped", s, "it caught up, but did not report the false value"
  end
  return is_believed and "early" or outcome, s
end

-- The transfer with its true certificates, and with the block that `second` makes of the slot's proposal. The fields
-- that `second` changes are those that the digest covers.
local function change_body(_, o)
  local proposal, m = o.s.proposal, o.genuine
  local old, new = names.read_fields(proposal), names.read_fields(proposal:perturb() or proposal)
  for path, content in pairs(names.read_fields(m)) do
    for own, value in pairs(old) do
      local is_same_field = own:match "[^.]*$" == path:match "[^.]*$" and new[own] ~= nil and new[own] ~= value
      local is_digest = type(value) == "string" and #value >= DIGEST_BYTES_MIN and not value:find " "
      if is_same_field and not is_digest and not names.is_signature(own) then
        if content == new[own] then return m end -- for an earlier certificate of this message
        if content == value then return m:alter(path, { value = new[own], by = o.traitor }) end
      end
    end
  end
  return nil, "it has none of the fields that `second` changes in a proposal"
end

local function list_questions(c)
  local list = {}
  local function add(name, text, first, q)
    q.name, q.text, q.limit, q.unless =
      "transfer-" .. name, text, 3600 * c.slowness, name ~= first and "transfer-" .. first or nil
    list[#list + 1] = q
  end
  if c.f == 0 then return list end
  local function add_false(name, text, series, copies)
    add(name, text, "alone", { series = series, copies = copies, doubt = true })
  end
  if next(find_types(c)) then
    add_false("alone", "a single catch-up message with a false decision", "alone", 1)
    add_false("twice", "the same false catch-up message, sent f + 1 times", "alone", c.f + 1)
    add_false("last", "a false catch-up message after f true ones", "last", 1)
  end
  local quorum = not c.rules.blocks and c:carries("sync", "certificate") and premises.find(c.rules.decide, "quorum")
  if not quorum then return list end
  local function add_proof(name, text, first, doubt, differs)
    local q = { attempt = lag.attempt, series = "proof", group = "proof", carrier = "sync", reads_once = true }
    q.of, q.doubt, q.differs = quorum.of, doubt, differs
    add(name, "a catch-up message " .. text, first, q)
  end
  for _, doubt in ipairs(proofs.doubts) do
    local text = "whose certificate has " .. doubt.text:format(quorum.of)
    add_proof(doubt.name, text, "short", proofs.with_signers(quorum.of, doubt.fill), { "certificates", "signer" })
  end
  local text = "with a true certificate beside another block"
  add_proof("body", text, "body", change_body, { "content", "signer", "value" })
  return list
end

local function note_value(c, e)
  if c.state.decided then c.state.decided[e.node .. " " .. e.sequence] = e.reported end
end

return probe "transfers" {
  summary = "What does a replica believe when it catches up?",
  tags = { "slow" },
  questions = list_questions,
  ask = function(c, q) return trial.ask(c, q, q.attempt or attempt) end,
  on_decide = note_value,
  on_transfer = note_value,
}
