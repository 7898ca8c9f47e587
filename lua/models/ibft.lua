-- IBFT 1.0. A validator that has a quorum of prepares locks on the value: it prepares and proposes no other at this
-- height. Nothing unlocks, and round changes carry nothing, so two different locks can stop the chain for ever. See
-- tests/zoo/families.md.

local function replica(r)
  local on = {}
  local height = #r.saved + 1 -- r.saved[h] is the quorum of commits of height h
  local state = r.saved.state or { round = 0 } -- at this height: its round, what it sent in that, its lock
  -- one message of each type and sender
  local newest = { pre_prepare = {}, prepare = {}, commit = {}, round_change = {} }
  local act

  local function proposer(round) return (height + round) % r.n end
  local function timeout() return math.min(r.timeout * (1 << math.min(state.round, 20)), r.timeout_max) end

  local function quorum_of(type, round, value)
    local list = {}
    for id = 0, r.n - 1 do
      local m = newest[type][id]
      if m and m.height == height and m.round == round and m.value == value then list[#list + 1] = m end
    end
    return #list >= r.quorum and list or nil
  end

  -- The highest round that so many validators have asked for, or passed.
  local function asked_by(count)
    local rounds = {}
    for id = 0, r.n - 1 do
      local m = newest.round_change[id]
      rounds[id + 1] = m and m.height == height and m.round or 0
    end
    table.sort(rounds)
    return rounds[r.n + 1 - count]
  end

  -- Each step is taken once in a round, and is on disk before it is sent.
  local function step(type, value)
    state[type] = value
    r:save("state", state)
    r:broadcast(type, { height = height, round = state.round, value = value })
  end

  -- Timers have a ceiling here, so a validator that is ahead repeats its round change until a quorum has followed.
  local function change_round(round)
    if round > state.round then state = { round = round, lock = state.lock } end
    r:save("state", state)
    r:leave(round, timeout())
    r:broadcast("round_change", { height = height, round = round })
    r:timer("round", timeout(), function() change_round(round) end)
  end

  local function start_round()
    state.is_started = true
    r:enter(state.round, timeout())
    r:timer("round", timeout(), function() change_round(state.round + 1) end)
    r:timer("block period", r.timeout / 5, act)
  end

  local function decide(committed)
    r:save(height, committed)
    r:save("state", nil)
    r:decide { sequence = height, view = committed.round, value = committed.value }
    height, state = height + 1, { round = 0 }
    start_round()
  end

  -- The paper's rules, by the type of message that can enable them.
  local upon = {}

  function upon.pre_prepare(m)
    if
      m.from ~= proposer(m.round)
      or m.round ~= state.round
      or not state.is_started
      or state.prepare
      or #m.value ~= 32
    then
      return
    end
    if state.lock and state.lock ~= m.value then return change_round(state.round + 1) end
    step("prepare", m.value)
  end

  function upon.prepare()
    if state.commit or not (state.prepare and quorum_of("prepare", state.round, state.prepare)) then return end
    state.lock = state.prepare
    step("commit", state.lock)
  end

  function upon.commit(m)
    local votes = quorum_of("commit", m.round, m.value)
    if not votes then return end
    decide { height = height, round = m.round, value = m.value, votes = votes }
    act()
  end

  function upon.round_change()
    if asked_by(r.f + 1) > state.round then change_round(asked_by(r.f + 1)) end
    if state.is_started or asked_by(r.quorum) < state.round then return end
    start_round()
    act()
  end

  function act() -- proposes, and handles what came early
    if
      proposer(state.round) == r.id
      and state.is_started
      and not state.pre_prepare
      and not r:has_timer("block period")
    then
      step("pre_prepare", state.lock or sha256(("%d/%d/%d"):format(height, state.round, r.id)))
    end
    for _, type in ipairs { "pre_prepare", "commit" } do
      for _, m in pairs(newest[type]) do
        if m.height == height then upon[type](m) end
      end
    end
  end

  local function receive(m)
    local old = newest[m.type][m.from]
    if m.from >= r.n or m.height < height then return end
    if old and (old.height > m.height or (old.height == m.height and old.round > m.round)) then return end
    newest[m.type][m.from] = m
    if m.height == height then upon[m.type](m) end
  end

  on.prepare, on.commit = receive, receive

  function on.start()
    if state.round == 0 or state.is_started then
      start_round()
    else
      change_round(state.round)
    end
  end

  function on.pre_prepare(m)
    if m.height > height then r:send(m.from, "fetch", { height = height }) end
    receive(m)
  end

  function on.round_change(m)
    if m.height < height then return on.fetch(m) end
    if m.height > height then r:send(m.from, "fetch", { height = height }) end
    receive(m)
  end

  function on.fetch(m)
    local proofs = {}
    for h = math.max(m.height, 1), math.min(height - 1, m.height + 31) do
      proofs[#proofs + 1] = r.saved[h]
    end
    if proofs[1] then r:send(m.from, "blocks", { proofs = proofs }) end
  end

  local function is_quorum(messages)
    local seen = {}
    for _, m in ipairs(messages) do
      if m.from >= r.n or seen[m.from] then return false end
      seen[m.from] = true
    end
    return #messages >= r.quorum
  end

  function on.blocks(m)
    local before = height
    for _, committed in ipairs(m.proofs) do
      if committed.height == height and is_quorum(committed.votes) then decide(committed) end
    end
    if height == before then return end
    r:send(m.from, "fetch", { height = height })
    act()
  end

  return on
end

local slot = { view = "round", sequence = "height", value = "value" }

return model "ibft" {
  summary = "IBFT 1.0, whose locks are never released: safe, but not live",
  source = "EIP-650; Saltini and Hyland-Wood, Correctness Analysis of IBFT, arXiv 1901.07160",
  cluster = reference { n = 4, view_timeout = 0.05, view_timeout_max = 0.4 },
  replica = replica,

  parts = { committed = { height = "number", round = "number", value = "bytes", votes = "aggregate commit" } },
  messages = {
    pre_prepare = { height = "number", round = "number", value = "bytes" },
    prepare = { height = "number", round = "number", value = "bytes" },
    commit = { height = "number", round = "number", value = "bytes" },
    round_change = { height = "number", round = "number" },
    fetch = { height = "number" },
    blocks = { proofs = "[committed]" },
  },

  says = {
    pre_prepare = propose(slot),
    prepare = vote("prepare", slot),
    commit = vote("commit", slot),
    round_change = view_change { view = "round", sequence = "height" },
    committed = certificate("commit", slot),
  },
  leader = function(round, n, height) return (height + round) % n end,
  second = function(m) m.value = sha256(m.value) end,
  loss = "retransmitted",
  -- A round change for a later round counts for the earlier ones, too, so a quorum need not name the round that is
  -- entered.
  rules = ibft { lock = "commit", enter = some "view_change", reports = false, adopts = false },
}
