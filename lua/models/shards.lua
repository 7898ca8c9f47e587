-- Two shards, each a group of replicas that orders blocks by Tendermint (Buchman, Kwon and Milosevic, arXiv:1807.04938,
-- algorithm 1), and transfers that spend one coin in each. Their atomic commit is led by the shards, as in Chainspace:
-- each shard locks its coin or refuses, tells the other, and commits if both have locked. Sonnino et al.
-- (arXiv:1901.11218) break it by replay, and repair it by numbers in the votes.

local order_blocks = require "models.lib.ordering"

local SHARDS = 2
local WORTH = 10 -- of each coin
local KEPT = 8 -- requests of one peer, and verdicts of one signer, that wait for a block
local IS_FREE = { busy = true, released = true } -- the outcomes in a shard after which its coin may still be had

---The replicas of a shard. Coin k lives in shard k % 2 + 1.
local function list_shard(shard, n)
  local members = {}
  for id = (shard - 1) * n // SHARDS, shard * n // SHARDS - 1 do
    table.insert(members, id)
  end
  return members
end

local function push(list, item)
  table.insert(list, item)
  if #list > KEPT then table.remove(list, 1) end
end

-- ---- ordering within a shard ----

---The members that vote at a height. With rotation, each epoch has those with the lowest tickets; the others follow.
local function choose_committee(members, height)
  if settings.epoch_length == 0 then return members end
  local tickets, committee = {}, {}
  for i, id in ipairs(members) do
    tickets[i] = { sha256(height // settings.epoch_length .. "/" .. id), id }
  end
  table.sort(tickets, function(a, b) return a[1] < b[1] end)
  for i = 1, math.min(settings.committee, #members) do
    committee[i] = tickets[i][2]
  end
  table.sort(committee)
  return committee
end

-- ---- atomic commit between the shards ----

local function name_transfer(request) return ("c%d:%d+%d"):format(request.from - 128, request.first, request.second) end
local function name_attempt(request) return name_transfer(request) .. "/" .. request.attempt end

local function replica(r)
  local on, ledger = {}, {}
  local shard = r.id < r.n // SHARDS and 1 or 2
  local others, is_other = list_shard(3 - shard, r.n), {}
  for _, id in ipairs(others) do
    is_other[id] = true
  end
  -- signers of the other shard, of which one is correct
  local enough = r.bugs["one-signer-suffices"] and 1 or (#others - 1) // 3 + 1

  -- The replicated state.
  local coins = {} -- "spent", or the name of the attempt that has locked it
  local attempts = {} -- by name: { request, transfer, number, coin, refusal, outcome, lowest }
  local pending = {} -- those without an outcome
  local lowest, state = shard - 1, "" -- its first coin that is not spent; a digest of all outcomes
  -- What waits for a block.
  local requests, verdicts = {}, {}

  local function is_about(verdict, attempt)
    return verdict.transfer == attempt.transfer and verdict.attempt == attempt.number
  end
  local function is_valid(request)
    return request.from >= 128 and request.first % SHARDS == 0 and request.second % SHARDS == 1
  end

  local function tell_shard(attempt, receivers)
    local verdict =
      r:sign("verdict", { transfer = attempt.transfer, attempt = attempt.number, has_locked = not attempt.refusal })
    for _, id in ipairs(receivers) do
      r:send(id, verdict)
    end
  end

  local function tell_client(attempt)
    r:send(
      attempt.request.from,
      "reply",
      { attempt = attempt.request.attempt, outcome = attempt.outcome, lowest = attempt.lowest }
    )
  end

  ---The other shard's verdict on an attempt, with its signatures; nil if they are too few.
  local function find_verdict(candidates, attempt)
    local signed, has_signed = { [true] = {}, [false] = {} }, {}
    for _, v in ipairs(candidates) do
      if is_other[v.from] and is_about(v, attempt) then
        local list = signed[v.has_locked]
        if not has_signed[v.from] then table.insert(list, v) end
        has_signed[v.from] = true
        if #list >= enough then return v.has_locked, list end
      end
    end
  end

  local function prepare(request, is_replayed)
    local name, coin = name_attempt(request), shard == 1 and request.first or request.second
    local attempt = {
      request = request,
      transfer = name_transfer(request),
      number = request.attempt,
      coin = coin,
      refusal = coins[coin] and (coins[coin] == "spent" and "spent" or "busy"),
    }
    if r.bugs["verdicts-not-numbered"] then attempt.number = 0 end
    if r.bugs["locks-ignored"] and attempt.refusal == "busy" then attempt.refusal = nil end
    attempts[name], pending[name] = attempt, attempt
    if not attempt.refusal then coins[coin] = name end
    if is_replayed then return end
    if not attempt.refusal then r:report("lock", { transaction = attempt.transfer, attempt = request.attempt }) end
    tell_shard(attempt, others)
  end

  -- A transfer pays the worth of both coins into a new one, in shard 1.
  local function conclude(name, attempt, has_other_locked, is_replayed)
    local request, commits = attempt.request, has_other_locked and not attempt.refusal
    pending[name], attempt.outcome = nil, commits and "committed" or attempt.refusal or "released"
    if commits or coins[attempt.coin] == name then coins[attempt.coin] = commits and "spent" or nil end
    while coins[lowest] == "spent" do
      lowest = lowest + SHARDS
    end
    attempt.lowest, state = lowest, sha256(state .. name .. attempt.outcome)
    for _, list in pairs(verdicts) do
      for i = #list, 1, -1 do
        if is_about(list[i], attempt) then table.remove(list, i) end
      end
    end
    if is_replayed then return end
    r:report(commits and "commit" or "abort", {
      transaction = attempt.transfer,
      attempt = request.attempt,
      inputs = { request.first, request.second },
      debit = WORTH,
      credit = shard == 1 and 2 * WORTH or 0,
    })
    tell_client(attempt)
  end

  function ledger.fill(height)
    local block, all, is_in = { height = height, nonce = r.id, requests = {}, verdicts = {} }, {}, {}
    for _, list in pairs(requests) do
      while list[1] and attempts[name_attempt(list[1])] do
        table.remove(list, 1)
      end
      for _, request in ipairs(list) do
        local name = name_attempt(request)
        local place = r:draw(#block.requests + 1, r.id, height, #block.requests) + 1 -- the order is the leader's choice
        if not attempts[name] and not is_in[name] then table.insert(block.requests, place, request) end
        is_in[name] = true
      end
    end
    for _, list in pairs(verdicts) do
      table.move(list, 1, #list, #all + 1, all)
    end
    for _, attempt in pairs(pending) do
      for _, v in ipairs(select(2, find_verdict(all, attempt)) or {}) do
        table.insert(block.verdicts, v)
      end
    end
    return block
  end

  function ledger.execute(block, is_replayed)
    for name, attempt in pairs(block.verdicts[1] and pending or {}) do
      local has_locked = find_verdict(block.verdicts, attempt)
      if has_locked ~= nil then conclude(name, attempt, has_locked, is_replayed) end
    end
    for _, request in ipairs(block.requests) do
      if is_valid(request) and not attempts[name_attempt(request)] then prepare(request, is_replayed) end
    end
    return sha256(state)
  end

  -- The other shard may have missed the request, or its verdict may be lost: passing the request on asks for both.
  function ledger.start()
    local asked = 0
    for _, attempt in pairs(r.bugs["verdicts-not-requested"] and {} or pending) do
      for _, id in ipairs(attempt.is_old and asked < KEPT and others or {}) do
        r:send(id, attempt.request)
      end
      asked, attempt.is_old = asked + (attempt.is_old and 1 or 0), true
    end
    r:timer("ask", 2 * r.timeout, ledger.start)
  end

  function on.request(m, peer)
    if not is_valid(m) then return end
    local attempt = attempts[name_attempt(m)]
    if not attempt then
      requests[peer] = requests[peer] or {}
      push(requests[peer], m)
    elseif is_other[peer] then
      tell_shard(attempt, { peer })
    elseif attempt.outcome then
      tell_client(attempt)
    end
  end

  function on.verdict(m)
    if not is_other[m.from] then return end
    verdicts[m.from] = verdicts[m.from] or {}
    push(verdicts[m.from], m)
  end

  local members = list_shard(shard, r.n)
  function ledger.committee(height) return choose_committee(members, height) end
  ledger.has_short_quorum = r.bugs["quorum-too-small"]
  order_blocks(r, on, members, ledger)
  return on
end

-- The clients compete for the same coins: each picks one of the first two of a shard. It submits an aborted transfer
-- again at once, mostly, unless one of its coins is spent. Before a new one it may pause.
local function client(c)
  local on, lowest, request, replies, outcomes = {}, { 0, 1 }, nil, nil, nil

  local function send()
    c:broadcast(request)
    c:timer("send", 5 * c.timeout, send)
  end

  local function submit(is_again)
    local attempt = request and request.attempt + 1 or 1
    local function pick(shard) return lowest[shard] + SHARDS * c:draw(2, c.id, attempt, shard) end
    request = c:sign("request", {
      attempt = attempt,
      first = is_again and request.first or pick(1),
      second = is_again and request.second or pick(2),
    })
    replies, outcomes = { {}, {} }, {}
    c:call(attempt, c:digest("request", request))
    send()
  end

  function on.reply(m)
    local shard, equal = m.from < c.n // SHARDS and 1 or 2, 0
    if not request or m.attempt ~= request.attempt or m.from >= c.n or outcomes[shard] then return end
    replies[shard][m.from] = m
    for _, other in pairs(replies[shard]) do
      equal = equal + (other.outcome == m.outcome and other.lowest == m.lowest and 1 or 0)
    end
    if equal <= (#list_shard(shard, c.n) - 1) // 3 then return end
    outcomes[shard], lowest[shard] = m.outcome, m.lowest
    if not (outcomes[1] and outcomes[2]) then return end
    c:done(request.attempt, c:digest("request", request))
    if IS_FREE[outcomes[1]] and IS_FREE[outcomes[2]] and c:draw(4, c.id, request.attempt) > 0 then
      return submit(true)
    end
    c:timer("send", c.timeout / 2 * c:draw(3, request.attempt, c.id), submit)
  end

  function on.start() c:timer("send", c.timeout / 10, submit) end
  return on
end

-- ---- the description ----

local function describe_committees(epoch, n)
  local all, tickets = {}, {}
  for id = 0, n - 1 do
    tickets[id] = settings.epoch_length > 0 and sha256(epoch .. "/" .. id) or ""
  end
  for id = 0, n - 1 do
    local lower = 0
    for other = 0, n - 1 do
      if (other < n // 2) == (id < n // 2) and tickets[other] < tickets[id] then lower = lower + 1 end
    end
    if lower < settings.committee then table.insert(all, id) end
  end
  return all
end

local slot = { view = "round", sequence = "height", value = "value" }
local vote_fields = { height = "number", round = "number", value = "bytes" }

return model "shards" {
  summary = "Two shards with Tendermint in each, and transfers that commit atomically across them",
  cluster = reference { n = 8, clients = 3, view_timeout = 0.02, view_timeout_max = 0.16 },
  -- view timers between blocks; heights of an epoch (0: all vote); seats
  settings = { pace = 0.5, epoch_length = 0, committee = 4 },
  bugs = {
    ["verdicts-not-numbered"] = {
      "A shard's verdict names the transfer but not the attempt, so an old one can be replayed.",
      caught_by = "atomicity",
      breaks = "atomicity",
      source = "Sonnino et al., arXiv:1901.11218",
    },
    ["one-signer-suffices"] = {
      "One replica's signature counts as its shard's verdict.",
      caught_by = "atomicity",
      breaks = "atomicity",
    },
    ["locks-ignored"] = {
      "A coin that one transfer has locked is granted to another, too.",
      caught_by = "double-spend",
      breaks = "double-spend",
    },
    ["quorum-too-small"] = {
      "Within a shard, f + 1 votes count as a quorum.",
      caught_by = "justification",
      breaks = "agreement",
    },
    ["verdicts-not-requested"] = {
      "A shard does not ask again for a verdict that was lost.",
      caught_by = "lock-release",
      breaks = "lock-release",
    },
  },

  parts = { block = { height = "number", nonce = "number", requests = "[request]", verdicts = "[verdict]" } },
  messages = {
    proposal = { height = "number", round = "number", block = "block", proof = "[prevote]" },
    prevote = vote_fields,
    precommit = vote_fields,
    status = { height = "number" },
    decision = { height = "number", round = "number", block = "block", votes = "[precommit]" },
    request = { attempt = "number", first = "number", second = "number" },
    verdict = { transfer = "bytes", attempt = "number", has_locked = "boolean" },
    reply = { attempt = "number", outcome = "bytes", lowest = "number" },
  },
  says = {
    proposal = propose { view = "round", sequence = "height", value = "block" },
    prevote = vote("prevote", slot),
    precommit = vote("precommit", slot),
    decision = sync {},
    request = request { value = function(m) return sha256(encode(m)) end },
    reply = reply {},
  },

  groups = function(id, n) return id < n // 2 and 1 or 2 end,
  epochs = function(height) return settings.epoch_length > 0 and height // settings.epoch_length or 0 end,
  members = describe_committees,
  leader = function(round, n, height, powers)
    local seats = {}
    for place = 0, n - 1 do
      if not powers or powers[place + 1] > 0 then table.insert(seats, place) end
    end
    return seats[(height + round) % #seats + 1]
  end,
  rounds = true,
  rules = tendermint { catch_up = {} },
  second = function(m) m.block.nonce = m.block.nonce + 1000 end,
  loss = "retransmitted",
  decides = "always",
  judged = { atomic_commit = {}, rotation = {} },

  replica = replica,
  client = client,
}
