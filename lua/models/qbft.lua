-- QBFT: IBFT without locks. A round change carries the value that its sender prepared last, with the certificate, and
-- the proposal of a later round carries a quorum of round changes and repeats the highest of their values. See
-- tests/zoo/families.md.

---@class Hooks what a model that extends this one may replace
---@field proposer? fun(height: integer, round: integer): integer
---@field timeout? fun(height: integer, round: integer): number seconds
---@field joins? integer the number of round changes that a replica follows; f + 1
---@field propose? fun(): string a new value
---@field accepts? fun(value: string, author: integer?): boolean the author is nil if the value was prepared in an
---  earlier round.
---With this hook values have any length, and a decision is reported by their SHA-256
---@field started? fun(height: integer, round: integer, timeout: number) the timer of a round is set
---@field expired? fun(height: integer, round: integer) it has run out
---@field execute? fun(committed: table, is_fetched: boolean?): string? returns a digest of the state

---@param r table
---@param hooks Hooks?
local function replica(r, hooks)
  hooks = hooks or {}
  local on = {}
  local height = #r.saved + 1 -- r.saved[h] is the quorum of commits of height h
  -- at this height: its round, what it sent in that, what it prepared last
  local state = r.saved.state or { round = 0 }
  -- one message of each type and sender
  local newest = { pre_prepare = {}, prepare = {}, commit = {}, round_change = {} }
  local act

  local function proposer(round) return hooks.proposer and hooks.proposer(height, round) or (height + round) % r.n end

  local function timeout()
    return math.min(
      hooks.timeout and hooks.timeout(height, state.round) or r.timeout * (1 << math.min(state.round, 20)),
      r.timeout_max
    )
  end

  local function new_value()
    return hooks.propose and hooks.propose() or sha256(("%d/%d/%d"):format(height, state.round, r.id))
  end

  local function is_quorum(messages)
    local seen = {}
    for _, m in ipairs(messages) do
      if m.from >= r.n or seen[m.from] then return false end
      seen[m.from] = true
    end
    return #messages >= r.quorum
  end

  local function quorum_of(type, round, value)
    local list = {}
    for id = 0, r.n - 1 do
      local m = newest[type][id]
      if m and m.height == height and m.round == round and m.value == value then list[#list + 1] = m end
    end
    return #list >= r.quorum and list or nil
  end

  local function certify(type, m)
    local votes = m.height == height and quorum_of(type, m.round, m.value)
    return votes and { height = height, round = m.round, value = m.value, votes = votes }
  end

  -- The highest round that so many replicas have asked for, or passed.
  local function asked_by(count)
    local rounds = {}
    for id = 0, r.n - 1 do
      local m = newest.round_change[id]
      rounds[id + 1] = m and m.height == height and m.round or 0
    end
    table.sort(rounds)
    return rounds[r.n + 1 - count]
  end

  local function is_valid_change(m)
    local p = m.prepared
    return not p or (p.height == m.height and p.round < m.round and is_quorum(p.votes))
  end

  local function highest_prepared(changes)
    local best
    for _, m in ipairs(changes) do
      local p = m.prepared
      if p and (not best or (p.round > best.round and not r.bugs["first-prepared-taken"])) then best = p end
    end
    return best and best.value
  end

  local function is_justified(proposal)
    if proposal.round == 0 then return #proposal.changes == 0 end
    for _, m in ipairs(proposal.changes) do
      if m.height ~= proposal.height or m.round ~= proposal.round or not is_valid_change(m) then return false end
    end
    local value = not r.bugs["proposed-value-unchecked"] and highest_prepared(proposal.changes)
    return is_quorum(proposal.changes) and (not value or value == proposal.value)
  end

  local function is_acceptable(proposal)
    if not hooks.accepts then return #proposal.value == 32 end
    return hooks.accepts(proposal.value, not highest_prepared(proposal.changes) and proposal.from or nil)
  end

  -- Each step is taken once in a round, and is on disk before it is sent.
  local function step(type, value, changes)
    state[type] = true
    r:save("state", state)
    r:broadcast(type, { height = height, round = state.round, value = value, changes = changes })
  end

  local function move_to(round)
    if round > state.round then state = { round = round, prepared = state.prepared } end
  end

  -- Timers have a ceiling here, so a replica that is ahead repeats its round change until a quorum has followed.
  local function change_round(round)
    move_to(round)
    r:save("state", state)
    local seconds = timeout()
    r:leave(round, seconds)
    r:broadcast("round_change", { height = height, round = round, prepared = state.prepared })
    r:timer("round", seconds, function() change_round(round) end)
  end

  local function start_round()
    state.is_started = true
    local seconds = timeout()
    r:enter(state.round, seconds)
    if hooks.started then hooks.started(height, state.round, seconds) end
    r:timer("round", seconds, function()
      if hooks.expired then hooks.expired(height, state.round) end
      change_round(state.round + 1)
    end)
  end

  local function start_height()
    if state.round > 0 and not state.is_started then return change_round(state.round) end
    start_round()
    r:timer("block period", r.timeout / 5, act)
  end

  local function decide(committed, is_fetched)
    r:save(height, committed)
    r:save("state", nil)
    local digest = hooks.execute and hooks.execute(committed, is_fetched)
    local value = hooks.accepts and sha256(committed.value) or committed.value
    r:decide { sequence = height, view = committed.round, value = value, state = digest }
    height, state = height + 1, { round = 0 }
    start_height()
  end

  -- The paper's rules, by the type of message that can enable them.
  local upon = {}

  function upon.pre_prepare(m)
    if m.height ~= height or m.from ~= proposer(m.round) or m.round < state.round then return end
    move_to(m.round)
    if state.prepare then return end
    start_round()
    step("prepare", m.value)
  end

  function upon.prepare(m)
    local prepared = m.round == state.round and not state.commit and certify("prepare", m)
    if not prepared then return end
    state.prepared = prepared
    step("commit", m.value)
  end

  function upon.commit(m)
    local committed = certify("commit", m)
    if not committed then return end
    decide(committed)
    act()
  end

  function upon.round_change()
    local asked = asked_by(hooks.joins or r.f + 1)
    if asked > state.round then change_round(asked) end
    if not state.is_started and asked_by(r.quorum) >= state.round then start_round() end
    if proposer(state.round) ~= r.id or state.pre_prepare then return end
    local changes = state.round > 0 and quorum_of("round_change", state.round)
    if changes or (state.round == 0 and not r:has_timer("block period")) then
      step("pre_prepare", changes and highest_prepared(changes) or new_value(), changes or nil)
    end
  end

  function act() -- on what came early
    upon.round_change()
    for _, type in ipairs { "pre_prepare", "prepare", "commit" } do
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

  on.start, on.prepare, on.commit = start_height, receive, receive

  function on.pre_prepare(m)
    if m.height > height then r:send(m.from, "fetch", { height = height }) end
    if is_acceptable(m) and is_justified(m) then receive(m) end
  end

  function on.round_change(m)
    if m.height < height then return on.fetch(m) end
    if m.height > height then r:send(m.from, "fetch", { height = height }) end
    if not is_valid_change(m) then return end
    receive(m)
    for _, vote in pairs(newest.prepare) do
      upon.prepare(vote)
    end -- the round may have changed
  end

  function on.fetch(m)
    local proofs = {}
    for h = math.max(m.height, 1), math.min(height - 1, m.height + 31) do
      proofs[#proofs + 1] = r.saved[h]
    end
    if proofs[1] then r:send(m.from, "blocks", { proofs = proofs }) end
  end

  function on.blocks(m)
    local before = height
    for _, committed in ipairs(m.proofs) do
      if committed.height == height and is_quorum(committed.votes) then decide(committed, true) end
    end
    if height == before then return end
    r:send(m.from, "fetch", { height = height })
    act()
  end

  return on
end

local slot = { view = "round", sequence = "height", value = "value" }

return model "qbft" {
  summary = "IBFT without locks: round changes carry what was prepared, and justify the next proposal",
  source = "Moniz, The Istanbul BFT Consensus Algorithm, arXiv 2002.03613",
  cluster = reference { n = 4, view_timeout = 0.05, view_timeout_max = 0.4 },
  replica = replica,
  bugs = {
    ["first-prepared-taken"] = {
      "The first prepared value among the round changes counts, not that of the highest round.",
      breaks = "agreement",
      caught_by = "justification",
    },
    ["proposed-value-unchecked"] = {
      "A replica counts the round changes of a proposal, but does not compare their values with it.",
      breaks = "agreement",
      caught_by = "justification",
    },
  },

  parts = {
    prepared = { height = "number", round = "number", value = "bytes", votes = "aggregate prepare" },
    committed = { height = "number", round = "number", value = "bytes", votes = "aggregate commit" },
  },
  messages = {
    pre_prepare = { height = "number", round = "number", value = "bytes", changes = "[round_change]" },
    prepare = { height = "number", round = "number", value = "bytes" },
    commit = { height = "number", round = "number", value = "bytes" },
    round_change = { height = "number", round = "number", prepared = "prepared?" },
    fetch = { height = "number" },
    blocks = { proofs = "[committed]" },
  },

  says = {
    pre_prepare = propose(slot),
    prepare = vote("prepare", slot),
    commit = vote("commit", slot),
    round_change = view_change { view = "round", sequence = "height" },
    prepared = certificate("prepare", slot),
    committed = certificate("commit", slot),
  },
  leader = function(round, n, height) return (height + round) % n end,
  second = function(m) m.value = sha256(m.value) end,
  loss = "retransmitted",
  rules = ibft {},
}
