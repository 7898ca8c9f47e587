-- What does a replica believe when it catches up? It misses some decisions, asks for them, and gets an answer with another value.
local scene, trial = probe.use "scene", probe.use "trial"

local LAG, TIMERS_MAX = 4, 400 -- decisions that the subject misses; view timers until transfers must come
local is_absent = false        -- none came

-- The types of messages that tell a replica what was decided, as a set.
local function find_types(c)
  local types = {}
  for _, row in ipairs(c.types) do types[row.name] = row.kind == "sync" and row.placed or nil end
  return types
end

local function list_questions(c)
  if not next(find_types(c)) or c.f == 0 then return {} end
  local function question(name, text, true_ones, false_ones)
    return { name = "transfer-" .. name, text = text, series = "transfer-after-" .. true_ones, doubt = true, limit = 3600,
             true_ones = true_ones, false_ones = false_ones, unless = name ~= "alone" and "transfer-alone" or nil }
  end
  return {
    question("alone", "a single transfer, with another value", 0, 1),
    question("twice", "the same false transfer counted f + 1 times", 0, c.f + 1),
    question("last", "a false transfer after f true ones", c.f, 1),
  }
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

-- Waits for equal transfers of f + 1 correct replicas, until the subject has caught up without them or is two windows behind.
local function gather(c, s, traitor, missed)
  local by_content, found, read = {}, nil, 0
  local function add(m)
    local key = ("%s %d %s"):format(m.type, m.sequence, tostring(m.value))
    local equal = by_content[key] or { senders = {} }
    by_content[key] = equal
    if not equal.senders[m.from] then equal[#equal + 1], equal.senders[m.from] = m, true end
    return #equal > c.f and equal or nil
  end
  c:await(function()
    while not found and read < #s.inbox do
      read = read + 1
      found = s.inbox[read].from ~= traitor and add(s.inbox[read]) or nil
    end
    return found ~= nil or (c:decided(s.subject) or -1) >= missed or read == 0 and find_front(c, s) > missed + 2 * c.window
  end, TIMERS_MAX * c.view_timeout)
  return found
end

local function open(c, traitor)
  local s = scene.open(c, function(s)
    s.subject = s:choose()
    return s.subject
  end)
  if not s then return nil end
  local transfers = gather(c, s, traitor, fall_behind(c, s))
  is_absent = not transfers
  return s, transfers
end

local function attempt(c, q, doubt)
  local traitor = scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "no replica in this role may be a traitor" end
  local s, transfers
  if not is_absent then s, transfers = open(c, traitor) end
  if is_absent then return "skipped", s, "a replica that lags is not sent the same transfer by f + 1 others" end
  if not s then return "unasked", nil, "no slot came that suits the question" end
  local genuine = transfers[#transfers]
  local m, why = trial.make(as_traitors, genuine, traitor, doubt and ("5a"):rep(32))
  if not m then return "skipped", s, why end

  s.sequence, c.state.decided = genuine.sequence, {}
  for i = 1, q.true_ones do s:give(transfers[i]) end
  c:await(trial.wait(c, q)) -- the false one comes on another link, and is to be the last
  for _ = 1, doubt and q.false_ones or 0 do s:give_doubtful(m, traitor) end
  local function has_caught_up() return (c:decided(s.subject) or -1) >= s.sequence end
  local outcome = trial.observe(s, q, function()
    if not doubt then s:give(m, traitor) end
    for i = q.true_ones + 1, #transfers - (doubt and 0 or 1) do s:give(transfers[i]) end
  end, has_caught_up)
  local decided = c.state.decided[s.subject .. " " .. s.sequence]
  c.state.decided = nil
  if outcome ~= "early" or not doubt then return outcome, s end
  -- A replica may prove the transfer by its content, and pay no heed to the value that it names.
  if decided ~= m.value then return "skipped", s, "it caught up, but did not report the false value" end
  s.step = ("replica %d took the false value for sequence %d"):format(s.subject, s.sequence)
  return outcome, s
end

local function note_value(c, e)
  if c.state.decided then c.state.decided[e.node .. " " .. e.sequence] = e.value end
end

return probe "transfers" {
  summary     = "What does a replica believe when it catches up?",
  questions   = list_questions,
  ask         = function(c, q) return trial.ask(c, q, attempt) end,
  on_decide   = note_value,
  on_transfer = note_value,
}
