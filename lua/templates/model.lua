-- A model: replicas agree on one value for each height, in rounds with a leader, two phases of votes and a lock.
--   turncoat run FILE --world sim
--   turncoat hunt FILE
--   turncoat hunt FILE --bug lock-ignored
-- 'turncoat help model' lists what a model may use.

local function replica(r)
  local on = {}
  local height = #r.saved + 1 -- r.saved[h] is the proof of height h
  local state = r.saved.state or { round = 0 } -- at this height: its round, its votes in that, its lock
  local votes, asked, highest = {}, {}, state.lock

  local function leader(round) return (height + round) % r.n end
  local function timeout() return math.min(r.timeout * (1 << math.min(state.round, 20)), r.timeout_max) end

  local function is_quorum(proof)
    local count, seen = 0, {}
    for _, m in ipairs(proof.votes) do
      if m.from >= r.n or seen[m.from] then return false end
      count, seen[m.from] = count + 1, true
    end
    return proof.height == height and count >= r.quorum
  end

  -- Each step is taken once in a round, and is on disk before it is sent.
  local function step(type, fields)
    if state[type] then return end
    state[type] = r:broadcast(type, fields)
    r:save("state", state)
  end

  local function propose()
    if leader(state.round) ~= r.id then return end
    local value = highest and highest.value or sha256(("%d/%d/%d"):format(height, state.round, r.id))
    step("proposal", { height = height, round = state.round, value = value, prepared = highest })
  end

  local function ask(round)
    state.leaving = math.max(round, state.leaving or 0)
    r:save("state", state)
    r:leave(state.leaving, timeout())
    r:broadcast("timeout", { height = height, round = state.leaving, prepared = highest })
    r:timer("round", timeout(), function() ask(state.leaving) end)
  end

  local function enter(round)
    local leaving = (state.leaving or 0) > round and state.leaving or nil
    if round > state.round then state = { round = round, lock = state.lock, leaving = leaving } end
    r:enter(round, timeout())
    r:timer("round", timeout(), function() ask(round + 1) end)
    r:timer("propose", r.timeout / 10, propose)
  end

  local function learn(prepared)
    if not is_quorum(prepared) then return false end
    if not highest or prepared.round > highest.round then highest = prepared end
    return true
  end

  -- The quorum that this vote completes, if any.
  local function collect(m)
    if m.height ~= height or m.from >= r.n then return end
    local key = m.type .. m.round .. "/" .. m.value
    local list = votes[key] or {}
    votes[key] = list
    for _, earlier in ipairs(list) do
      if earlier.from == m.from then return end
    end
    list[#list + 1] = m
    local needed = m.type == "commit" and r.bugs["quorum-short"] and r.quorum - 1 or r.quorum
    if #list == needed then
      return { height = height, round = m.round, value = m.value, votes = { table.unpack(list) } }
    end
  end

  local function decide(committed)
    r:save(height, committed)
    r:save("state", nil)
    r:decide { sequence = height, view = committed.round, value = committed.value }
    height, state, votes, asked, highest = height + 1, { round = 0 }, {}, {}, nil
    enter(0)
  end

  function on.start() enter(state.round) end

  function on.proposal(m)
    if m.height > height then r:send(m.from, "fetch", { height = height }) end
    if m.height ~= height or m.round ~= state.round or m.from ~= leader(m.round) or state.leaving or #m.value ~= 32 then
      return
    end
    local proof, lock = m.prepared, state.lock
    if proof and not (learn(proof) and proof.value == m.value and proof.round < m.round) then return end
    if not lock or lock.value == m.value or (proof and proof.round > lock.round) or r.bugs["lock-ignored"] then
      step("prepare", { height = height, round = m.round, value = m.value })
    end
  end

  function on.prepare(m)
    local prepared = collect(m)
    if not (prepared and learn(prepared)) or m.round ~= state.round or state.leaving or state.commit then return end
    state.lock = prepared
    step("commit", { height = height, round = m.round, value = m.value })
  end

  function on.commit(m)
    local committed = collect(m)
    if committed then decide(committed) end
  end

  -- A replica joins f + 1 that ask for a later round, and enters it with a quorum.
  function on.timeout(m)
    if m.height < height then return on.fetch(m) end
    if m.height > height then return r:send(m.from, "fetch", { height = height }) end
    if m.from >= r.n or (m.prepared and not learn(m.prepared)) then return end
    asked[m.from] = math.max(asked[m.from] or 0, m.round)
    local rounds = {}
    for id = 0, r.n - 1 do
      rounds[id + 1] = asked[id] or 0
    end
    table.sort(rounds, function(a, b) return a > b end)
    if rounds[r.f + 1] > (state.leaving or state.round) then
      ask(rounds[r.f + 1])
    elseif rounds[r.quorum] > state.round then
      enter(rounds[r.quorum])
    end
  end

  function on.fetch(m)
    local proofs = {}
    for h = math.max(m.height, 1), math.min(height - 1, m.height + 31) do
      proofs[#proofs + 1] = r.saved[h]
    end
    if proofs[1] then r:send(m.from, "decisions", { proofs = proofs }) end
  end

  function on.decisions(m)
    local before = height
    for _, committed in ipairs(m.proofs) do
      if is_quorum(committed) then decide(committed) end
    end
    if height > before then r:send(m.from, "fetch", { height = height }) end
  end

  return on
end

local slot = { view = "round", sequence = "height", value = "value" }

return model "NAME" {
  summary = "one value for each height, in rounds with a leader, two phases of votes and a lock",
  cluster = reference { n = 4, view_timeout = 0.05, view_timeout_max = 0.4 },
  replica = replica,
  bugs = {
    ["quorum-short"] = {
      "A replica decides with one commit too few.",
      breaks = "agreement",
      caught_by = "justification",
    },
    ["lock-ignored"] = { "A locked replica prepares any proposal.", breaks = "agreement", caught_by = "justification" },
  },

  parts = {
    prepared = { height = "number", round = "number", value = "bytes", votes = "aggregate prepare" },
    committed = { height = "number", round = "number", value = "bytes", votes = "aggregate commit" },
  },
  messages = {
    proposal = { height = "number", round = "number", value = "bytes", prepared = "prepared?" },
    prepare = { height = "number", round = "number", value = "bytes" },
    commit = { height = "number", round = "number", value = "bytes" },
    timeout = { height = "number", round = "number", prepared = "prepared?" },
    fetch = { height = "number" },
    decisions = { proofs = "[committed]" },
  },

  -- What the messages mean, and the rules that the replicas are judged by. None of this is shared with the code above.
  says = {
    proposal = propose(slot),
    prepare = vote("prepare", slot),
    commit = vote("commit", slot),
    timeout = view_change { view = "round", sequence = "height" },
    prepared = certificate("prepare", slot),
    committed = certificate("commit", slot),
    decisions = sync {},
  },
  leader = function(round, n, height) return (height + round) % n end,
  second = function(m)
    m.value, m.prepared = sha256(m.value), nil
  end,
  loss = "retransmitted",
  rules = {
    phases = { "prepare", "commit" },
    prepare = proposal,
    commit = quorum "prepare",
    decide = quorum "commit",
    lock = "commit",
    rounds = true,
  },
}
