-- Orders blocks within one group of replicas by Tendermint (Buchman, Kwon and Milosevic, arXiv:1807.04938,
-- algorithm 1). The model supplies the messages, and `settings.pace`: the view timers between two blocks.

---@alias models.Replica table<string, any> the argument of a model's `replica`: see reference/manual/models.md

---@class models.Ledger
---@field start fun() called once the stored blocks are executed
---@field fill fun(height: integer): table a new block
---@field execute fun(block: table, is_replayed: boolean?): string returns a digest of the state
---@field committee? fun(height: integer): integer[] the members that vote; all of them by default
---@field has_short_quorum? boolean a bug: f + 1 votes count as a quorum

---Adds the handlers of consensus to `on`.
---@param r models.Replica
---@param on table<string, function>
---@param members integer[]
---@param ledger models.Ledger
local function order_blocks(r, on, members, ledger)
  local height, round, is_member = 1, -1, {}
  local committee, has_seat, f, quorum
  local rounds, early, ahead -- of this height: messages by round; those of the next height; each signer's highest round
  local own, lock -- durable: its messages in this height; its last precommit for a block, with the proof
  local begin_round, advance
  for _, id in ipairs(members) do
    is_member[id] = true
  end

  local function send_all(m)
    for _, id in ipairs(members) do
      r:send(id, m)
    end
  end
  local function at(number)
    rounds[number] = rounds[number]
      or { prevote = { total = 0, of = {}, values = {} }, precommit = { total = 0, of = {}, values = {} } }
    return rounds[number]
  end
  local function get_leader(number) return committee[(height + number) % #committee + 1] end
  local function get_timeout() return math.min(r.timeout * (1 << math.min(round, 20)), r.timeout_max) end

  ---Whether a list has votes of a quorum for this value, in that round of this height.
  local function is_quorum(votes, number, value)
    local total, has_voted = 0, {}
    for _, v in ipairs(votes) do
      if
        has_seat[v.from]
        and not has_voted[v.from]
        and v.height == height
        and v.round == number
        and v.value == value
      then
        total, has_voted[v.from] = total + 1, true
      end
    end
    return total >= quorum
  end

  local function find_quorum(votes, value)
    local equal = votes.values[value]
    return equal and #equal >= quorum and equal
  end

  local function has_said(type) return own[type] and own[type].round >= round end

  local function say(type, fields)
    if has_said(type) or not has_seat[r.id] then return end
    fields.height, fields.round = height, round
    own["last " .. type], own[type] = own[type], r:sign(type, fields)
    r:save(type, { own[type], own["last " .. type] })
    send_all(own[type])
    if type == "prevote" then r:timer("step", get_timeout() / 4, function() say("precommit", {}) end) end
  end

  local function resend()
    for _, type in ipairs { "proposal", "last prevote", "prevote", "last precommit", "precommit" } do
      if own[type] then send_all(own[type]) end
    end
    send_all(r:sign("status", { height = height }))
    r:timer("resend", 2 * r.timeout, resend)
  end

  local function begin_height()
    committee, has_seat = ledger.committee and ledger.committee(height) or members, {}
    for _, id in ipairs(committee) do
      has_seat[id] = true
    end
    f = (#committee - 1) // 3
    quorum = ledger.has_short_quorum and f + 1 or (#committee + f + 2) // 2
    own, lock = {}, r.saved.lock
    lock = lock and lock.height == height and lock or nil
    local waiting, first = early or {}, 0
    rounds, early, ahead = {}, {}, {}
    for _, type in ipairs { "proposal", "prevote", "precommit" } do
      local said = r.saved[type]
      if said and said[1].height == height then
        own[type], own["last " .. type], first = said[1], said[2], math.max(first, said[1].round)
      end
    end
    r:timer("resend", 2 * r.timeout, resend)
    begin_round(first)
    for _, m in pairs(waiting) do
      on[m.type](m)
    end
  end

  function begin_round(number)
    local pause = number == 0 and settings.pace * r.timeout or 0
    round = number - 1
    if round >= 0 then say("precommit", {}) end -- those that stay behind may need this vote to follow
    round = number
    r:enter(round, get_timeout())
    r:cancel("next")
    r:cancel("propose")
    r:timer("step", pause + get_timeout() / 2, function()
      say("prevote", {})
      r:timer("step", get_timeout() / 4, function() say("precommit", {}) end)
    end)
    if get_leader(round) == r.id then
      r:timer("propose", pause, function()
        local proposed = lock and lock.block or ledger.fill(height)
        say("proposal", { block = proposed, proof = lock and lock.proof })
      end)
    end
    advance()
  end

  local function decide(decision)
    r:save("decision " .. height, decision)
    r:decide {
      sequence = height,
      view = decision.round,
      value = r:digest("block", decision.block),
      state = ledger.execute(decision.block),
    }
    height = height + 1
    begin_height()
  end

  function advance()
    for number = 0, round + 1 do
      local past = rounds[number]
      local votes = past and find_quorum(past.precommit, past.value)
      if votes then return decide { height = height, round = number, block = past.proposal.block, votes = votes } end
    end
    local now = at(round)
    if now.proposal and not has_said "prevote" then
      local proof = now.proposal.proof
      local is_unlocked = lock
        and proof[1]
        and proof[1].round >= lock.round
        and proof[1].round < round
        and is_quorum(proof, proof[1].round, now.value)
      say("prevote", { value = (not lock or lock.value == now.value or is_unlocked) and now.value or "" })
    end
    if has_said "prevote" and not has_said "precommit" then
      local proof = find_quorum(now.prevote, now.value)
      if proof then
        lock = { height = height, round = round, value = now.value, block = now.proposal.block, proof = proof }
        r:save("lock", lock)
      end
      if proof or find_quorum(now.prevote, "") then say("precommit", { value = proof and now.value or "" }) end
    end
    if now.precommit.total >= quorum and not r:has_timer "next" then
      r:timer("next", get_timeout() / 8, function() begin_round(round + 1) end)
    end
  end

  ---Whether the message is for this height, and at most one round ahead. More than f members in later rounds take it
  ---along.
  local function is_current(m)
    if m.height == height + 1 and m.round == 0 and is_member[m.from] then early[m.type .. m.from] = m end
    if m.height ~= height or not has_seat[m.from] then return false end
    if m.round > round then
      ahead[m.from] = math.max(ahead[m.from] or 0, m.round)
      local later = {}
      for _, number in pairs(ahead) do
        table.insert(later, number)
      end
      table.sort(later, function(a, b) return a > b end)
      if (later[f + 1] or 0) > round then begin_round(later[f + 1]) end
    end
    return m.height == height and m.round <= round + 1
  end

  function on.proposal(m)
    if not is_current(m) or m.from ~= get_leader(m.round) or at(m.round).proposal then return end
    at(m.round).proposal, at(m.round).value = m, r:digest("block", m.block)
    advance()
  end

  function on.prevote(m)
    local votes = is_current(m) and at(m.round)[m.type]
    if not votes or votes.of[m.from] then return end
    votes.of[m.from], votes.total, votes.values[m.value] = true, votes.total + 1, votes.values[m.value] or {}
    table.insert(votes.values[m.value], m)
    advance()
  end
  on.precommit = on.prevote

  function on.status(m)
    if not is_member[m.from] then return end
    for number = math.max(m.height, 1), math.min(m.height + 15, height - 1) do
      r:send(m.from, "decision", r.saved["decision " .. number])
    end
  end

  function on.decision(m)
    if m.height == height and is_quorum(m.votes, m.round, r:digest("block", m.block)) then
      decide { height = height, round = m.round, block = m.block, votes = m.votes }
    end
  end

  function on.start()
    while r.saved["decision " .. height] do
      ledger.execute(r.saved["decision " .. height].block, true)
      height = height + 1
    end
    begin_height()
    ledger.start()
  end
end

return order_blocks
