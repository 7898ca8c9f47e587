local false_copies = require "experiment.false_copies"

local BOAST = 1000 -- decisions that a boasting traitor adds to what it has
local LEAD = 10 -- decisions
local NO_SNAPSHOT = "no peer offered replica %d a snapshot. Let the application make one every few blocks: on a Cosmos SDK chain, "
  .. "set snapshot-interval = 5 in app.toml. Or raise --arg away"
local NO_SYNC = "traitor %d sent replica %d no message of the kind sync that fits --arg traitor=%s. Choose one of its peers "
  .. "with --arg peer, or raise --arg away"

-- The messages with which a CometBFT node offers data, and those that hold the data, with the field to falsify.
-- In other protocols, any message of the kind sync may do both.
local OFFERS = { ["status-response"] = true, ["snapshots-response"] = true }
local DATA = { ["block-response"] = "block.header.validators_hash", ["chunk-response"] = "chunk", ["block-part"] = "part.bytes" }

local function is_offer(c, m) return not c.state.knows_types or OFFERS[m.type] end

-- A CometBFT node that has left block sync catches up with the parts of decided blocks.
local function is_data(c, m)
  if not c.state.knows_types then return true end
  return DATA[m.type] and (m.type ~= "block-part" or m.sequence <= (c:decided(m.from) or 0))
end

local function find_longest_field(m)
  local longest = { size = 0 }
  for _, field in ipairs(m:paths()) do
    if field.type == "bytes" and field.size > longest.size and not field.path:find("^envelope") then longest = field end
  end
  return longest.path
end

-- Each returns the action on a message of the traitor to the joining replica, or nothing.
local TRAITORS = {
  withhold = function(c, m) return is_data(c, m) and drop("the traitor withholds it") end,
  delay = function(c, m, a) return is_data(c, m) and delay(a.alone / 2, "the traitor answers slowly") end,
  falsify = function(c, m)
    local path = is_data(c, m) and (c.state.knows_types and DATA[m.type] or find_longest_field(m))
    local lie = path and m:alter(path, { add = 1 })
    if c.state.knows_types then return lie and replace(lie, "false " .. path) end
    -- A false snapshot shows only in what is executed on top of it, so every second message of a type stays true.
    c.state.was_false[m.type] = not c.state.was_false[m.type]
    if not c.state.was_false[m.type] then return end
    local lies = false_copies.list(c, m)
    lies[#lies + 1] = lie
    return lies[1] and replace(table.unpack(lies))
  end,
  boast = function(c, m)
    if not is_offer(c, m) then return end
    local height = c.state.knows_types and m.fields.height or m:has("sequence") and m.sequence
    for _, field in ipairs(height and m:paths() or {}) do
      local lie = field.value == height and m:alter(field.path, { add = BOAST })
      if lie then return replace(lie, "it claims decisions that do not exist") end
    end
  end,
}

local function get_joiner(a, n)
  if a.replica >= n then error(("replica: expected at most %d, found %d"):format(n - 1, a.replica), 0) end
  return a.replica < 0 and n - 1 or a.replica
end

-- Waits for a condition, and keeps the attack up meanwhile.
local function wait(c, seconds, is_done)
  c:prolong(seconds + 0.1)
  return c:await(is_done or function() end, seconds)
end

-- The others may be waiting for the joiner's proposal. An attack that ends in a long stall is inconclusive.
local function outlast_stall(c, began)
  local last = c.state.decided_at
  if last and c.now - last < (c.now - began) / 2 then return end
  wait(c, c.recovery_bound, function() return c.state.decided_at ~= last end)
end

local function update_premise(c, a)
  local s = c.state
  if a.snapshot and c.state.knows_types and not s.is_offered then
    premise_open(c, NO_SNAPSHOT, s.joiner)
  elseif s.traitor and not s.has_lied then
    premise_open(c, NO_SYNC, s.traitor, s.joiner, a.traitor)
  else
    s.is_shown = true
    premise_shown(c, "replica %d started %s%s", s.joiner, a.empty and "empty" or "late", s.traitor and ", and a traitor served it" or "")
  end
end

return attack "late-join" {
  summary  = "A replica starts late or empty, and must catch up and then vote. A traitor can be its first peer.",
  source   = "CometBFT test/e2e (start_at, state_sync)",
  tags     = { "operations", "liveness", "state-transfer" },
  kinds    = { "sync?" },
  args     = {
    replica  = { -1, "the replica or full node that joins, or -1 for the last one", min = -1 },
    empty    = { false, "start it with the others, and replace it by an empty one" },
    snapshot = { false, "let it begin with a snapshot" },
    away     = { 3.0, "seconds from the beginning of the attack until it joins", min = 0, max = 3000 },
    traitor  = { "none", "what its first peer does with the data that it fetches: none, withhold, delay, falsify, or boast (offer "
      .. "more than there is)" },
    peer     = { -1, "the traitor, or -1 for the replica after the one that joins", min = -1 },
    alone    = { 2.0, "seconds for which the traitor stays its only peer after the first bad answer", min = 0, max = 3000 },
  },
  late      = function(a, n) return a.empty and {} or { get_joiner(a, n) } end,
  processes = function(a)
    if a.traitor ~= "none" and not TRAITORS[a.traitor] then
      error(("traitor: expected none, withhold, delay, falsify or boast, found '%s'"):format(a.traitor), 0)
    end
    return { a.snapshot and "snapshot" or "join" }
  end,
  traitors = function(c, a)
    return a.traitor == "none" and {} or { c:traitor(a.peer < 0 and (get_joiner(a, c.n) + 1) % c.n or a.peer) }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  replica-progress  replica 3 joined in 1.2 s and voted",

  on_start = function(c)
    c.state.was_false = {}
    for _, row in ipairs(c.types) do
      if row.name == "snapshots-response" then c.state.knows_types = true end
    end
  end,

  run = function(c, a)
    local s, joiner, traitor = c.state, get_joiner(a, c.n), c.traitors[1]
    local others, began = {}, c.now
    for _, id in ipairs(c.replicas) do
      if id ~= joiner and id ~= traitor then others[#others + 1] = id end
    end
    if traitor == joiner then error("peer: expected another replica than the one that joins", 0) end
    if a.empty and not c:is_quorum(others) then
      premise_open(c, "an emptied replica counts as faulty, and the correct ones would be no quorum. Leave out --arg empty")
      return c:finish()
    end
    premise_open(c, "the attack ended before replica %d joined. Raise --during", joiner)
    wait(c, a.away)
    if a.snapshot then wait(c, c.recovery_bound, function() return s.decisions and s.decisions >= 2 end) end -- for a trusted hash
    s.joiner, s.traitor = joiner, traitor
    for _, id in ipairs(traitor and others or {}) do c:sever(joiner, id) end
    c:join(joiner, a.snapshot and "snapshot" or "blocks")
    update_premise(c, a)
    -- Once the joiner is well past its first peer's present height, it fetches nothing that could be false.
    local past = (c:decided(traitor or others[1]) or 0) + LEAD
    wait(c, c.start_time + 2 * c.recovery_bound, function() return s.is_shown or (c:decided(joiner) or 0) >= past end)
    if traitor then
      wait(c, a.alone)
      c:heal()
    end
    wait(c, traitor and a.alone or 1)
    outlast_stall(c, began)
    c:finish() -- the bound for joining runs from here
  end,

  on_end = function(c, a)
    local s = c.state
    if not s.joiner or s.is_shown then return end
    local lacks_snapshot = a.snapshot and s.knows_types and not s.is_offered
    c:check("applicable", nil, lacks_snapshot and NO_SNAPSHOT:format(s.joiner) or NO_SYNC:format(s.traitor, s.joiner, a.traitor))
  end,

  on_decide = function(c, e)
    if e.first then c.state.decisions, c.state.decided_at = (c.state.decisions or 0) + 1, c.now end
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.to ~= s.joiner then return end
    local action = m.from == s.traitor and TRAITORS[a.traitor](c, m, a) or nil
    local is_snapshot = m.type == "snapshots-response"
    s.is_offered = s.is_offered or is_snapshot
    s.has_lied = s.has_lied or action ~= nil
    if action or is_snapshot then update_premise(c, a) end
    return action
  end,
}
