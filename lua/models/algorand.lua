-- Algorand's agreement (Chen, Gorbunov, Micali, Vlachos: Algorand Agreement, 2018), with the repeated next steps and
-- the committees of its specification. A round has periods. In each, keys draw seats for every step, and then
--   propose  a value: the one that the last period ended with, else a new one;
--   soft     vote for that value, else for the proposal with the lowest priority;
--   cert     vote for a value with a bundle of soft votes. A bundle of these decides it;
--   next     vote, if nothing is decided in time. A bundle of these begins the next period.
-- A bundle is a set of votes of one step, for one value, whose seats reach the step's threshold.

local NONE = "" -- the value ⊥
local DRAWS = 1 << 53
local AHEAD = 16 -- next steps beyond its own for which a replica keeps votes
local CATCH_UP = 16 -- rounds in one answer to a replica that lags

-- Sortition: each of `coins` wins a seat with probability p. Returns the function from a draw to the seats that it
-- wins.
local function binomial(coins, p)
  if p >= 1 then
    return function() return coins end
  end
  local mode, odds = math.floor((coins + 1) * p), p / (1 - p)
  local mass, low, high = { [mode] = 1.0 }, mode, mode
  while low > 0 and mass[low] > 1e-13 do
    mass[low - 1], low = mass[low] * low / ((coins - low + 1) * odds), low - 1
  end
  while high < coins and mass[high] > 1e-13 do
    mass[high + 1], high = mass[high] * (coins - high) * odds / (high + 1), high + 1
  end
  for k = low + 1, high do
    mass[k] = mass[k] + mass[k - 1]
  end
  return function(draw)
    local target, from, to = draw / DRAWS * mass[high], low, high
    while from < to do
      local middle = (from + to) // 2
      if target < mass[middle] then
        to = middle
      else
        from = middle + 1
      end
    end
    return from
  end
end

local function replica(r)
  local on = {}
  local round = #r.saved + 1 -- r.saved[i] is the bundle of cert votes of round i
  -- Of this round: the period; the number of next steps begun in it; its own messages of the period, by step; `staged`,
  -- the period's bundle of soft votes; `pinned` and `open`, the last period's bundles of next votes for a value and for
  -- ⊥.
  local state = r.saved.state or { period = 0, steps = 0, cast = {} }
  local heard = {} -- heard[round][period][step]: the voters, and the seats for each value
  local sortitions, total = {}, 0
  for id = 0, r.n - 1 do
    total = total + r.powers[id]
  end

  local function timeout() return math.min(r.timeout * (1 << math.min(state.period, 20)), r.timeout_max) end
  local function step_of(m) return m.type == "next" and "next" .. m.step or m.type end
  local function save() r:save("state", state) end

  local function threshold(type)
    if type == "soft" and r.bugs["one-threshold"] then type = "cert" end
    return settings[type .. "_threshold"]
  end

  -- The seats of a key in the step of this message. The draw stands for the output of its VRF.
  local function seats_of(id, type, m)
    local key = type .. r.powers[id]
    sortitions[key] = sortitions[key]
      or binomial(r.powers[id] * settings.coins, settings[type .. "_size"] / (total * settings.coins))
    local seats = sortitions[key](r:draw(DRAWS, id, m.round, m.period, type, m.step or 0))
    return r.bugs["seat-for-each-key"] and math.max(seats, 1) or seats
  end

  local function has_credential(m)
    return m.from < r.n
      and m.seats > 0
      and (r.bugs["seats-unchecked"] or m.seats == seats_of(m.from, m.type, m))
      and (#m.value == 32 or (m.value == NONE and m.type == "next"))
  end

  local function is_bundle(votes)
    local first, seen, seats = votes[1], {}, 0
    for _, m in ipairs(votes) do
      if m.round ~= first.round or m.period ~= first.period or m.step ~= first.step or m.value ~= first.value then
        return false
      end
      if (seen[m.from] and not r.bugs["votes-counted-twice"]) or not has_credential(m) then return false end
      seen[m.from], seats = true, seats + m.seats
    end
    return first ~= nil and seats >= threshold(first.type)
  end

  local function tally(of_round, period, step)
    local periods = heard[of_round] or {}
    local steps = periods[period] or {}
    heard[of_round], periods[period], steps[step] =
      periods, steps, steps[step] or { voted = {}, seats = 0, values = {} }
    return steps[step]
  end

  -- Counts a message of this or the coming period or round. Returns its step's tally if it is new.
  local function count(m)
    local is_near = m.round == round and m.period <= state.period + 1 or m.round == round + 1 and m.period == 0
    if not is_near or (m.step or 0) > state.steps + AHEAD then return end
    local t = tally(m.round, m.period, step_of(m))
    if (t.voted[m.from] and not r.bugs["votes-counted-twice"]) or not has_credential(m) then return end
    local same = t.values[m.value] or { seats = 0, votes = {} }
    t.voted[m.from], t.values[m.value], t.seats = m, same, t.seats + m.seats
    if t.bundle or m.type == "proposal" then return t end
    same.seats, same.votes[#same.votes + 1] = same.seats + m.seats, m
    if same.seats >= threshold(m.type) then t.bundle = same.votes end
    return t
  end

  -- Each step is taken once, and is on disk before it is sent. A key without a seat takes it in silence.
  local function cast(type, value, step)
    local name, fields = type .. (step or ""), { round = round, period = state.period, step = step, value = value }
    if state.cast[name] ~= nil then return end
    fields.seats = seats_of(r.id, type, fields)
    state.cast[name] = fields.seats > 0 and r:broadcast(type, fields)
    if not r.bugs["votes-not-durable"] then save() end
  end

  -- The value that the period is bound to: the last one ended with it, and not with ⊥ as well.
  local function carried()
    if state.pinned and not state.open and not r.bugs["pinned-value-ignored"] then return state.pinned[1].value end
  end

  ---- the steps of a period ----

  local function soft_vote()
    local best, lowest = nil, DRAWS
    for _, m in pairs(tally(round, state.period, "proposal").voted) do
      for seat = 1, math.min(m.seats, 64) do
        local priority = r:draw(DRAWS, m.from, round, state.period, "priority", seat)
        if priority < lowest then
          best, lowest = m.value, priority
        end
      end
    end
    best = carried() or best
    if best and state.steps == 0 then cast("soft", best) end
  end

  local function next_vote(step)
    local staged = not r.bugs["next-forgets-cert"] and state.staged and state.staged[1].value
    state.steps, state.cast["next" .. step - 2] = step + 1, nil
    cast("next", staged or carried() or NONE, step)
  end

  local function send_bundles(to)
    for _, votes in ipairs { state.pinned or false, state.open or false, state.staged or false } do
      if votes then r:send(to, votes[1].type .. "_bundle", { votes = votes }) end
    end
  end

  -- Without a decision the replica repeats what the others may lack. It begins a further next step, with a new
  -- committee, once most of the last one has voted in vain.
  local function recover()
    for id = 0, r.n - 1 do
      if id ~= r.id then send_bundles(id) end
    end
    for _, m in pairs(state.cast) do
      if m and m.type ~= "proposal" then r:broadcast(m) end
    end
    if
      state.steps == 0 or 3 * tally(round, state.period, "next" .. state.steps - 1).seats >= 2 * settings.next_size
    then
      next_vote(state.steps)
    end
    r:timer("next", timeout() / 2, recover)
  end

  local advance
  local function begin_period()
    r:enter(state.period, timeout())
    r:timer("soft", timeout() / 4, soft_vote)
    r:timer("next", timeout(), recover)
    if state.steps == 0 then cast("proposal", carried() or sha256(("%d/%d/%d"):format(round, state.period, r.id))) end
    for _, t in pairs(heard[round] and heard[round][state.period] or {}) do
      if t.bundle then advance(t.bundle) end
    end
  end

  ---- bundles ----

  local function decide(votes)
    r:save(round, votes)
    r:save("state", nil)
    r:decide { sequence = round, view = votes[1].period, value = votes[1].value }
    heard[round], round, state = nil, round + 1, { period = 0, steps = 0, cast = {} }
  end

  function advance(votes)
    local m = votes[1]
    if m.round ~= round then return end
    if m.type == "cert" then
      decide(votes)
      begin_period()
    elseif m.type == "soft" and m.period == state.period and not state.staged then
      state.staged = votes
      if state.steps == 0 then cast("cert", m.value) end
    elseif m.type == "next" and m.period + 1 >= state.period then
      local is_later = m.period >= state.period
      if is_later then state = { period = m.period + 1, steps = 0, cast = {} } end
      state[m.value == NONE and "open" or "pinned"] = votes
      if is_later then
        save()
        begin_period()
      end
    end
  end

  ---- messages ----

  on.start = begin_period
  on.proposal = count

  function on.soft(m)
    local t = count(m)
    if t and t.bundle then advance(t.bundle) end
  end
  on.cert = on.soft

  -- A next vote shows where its sender is stuck. A replica joins a later step in which a third of the committee has
  -- voted.
  function on.next(m)
    if m.from >= r.n or m.from == r.id and m.round < round then return end
    if m.round < round then return on.fetch(m) end
    if m.round > round then r:send(m.from, "fetch", { round = round }) end
    if m.round == round and m.period < state.period then return send_bundles(m.from) end
    local t = count(m)
    if t and t.bundle then
      advance(t.bundle)
    elseif
      t
      and m.round == round
      and m.period == state.period
      and m.step >= state.steps
      and 3 * t.seats >= settings.next_size
    then
      next_vote(m.step)
    end
  end

  function on.soft_bundle(m)
    if is_bundle(m.votes) then advance(m.votes) end
  end
  on.next_bundle = on.soft_bundle

  function on.fetch(m)
    local bundles = {}
    for i = math.max(m.round, 1), math.min(round - 1, m.round + CATCH_UP - 1) do
      bundles[#bundles + 1] = { votes = r.saved[i] }
    end
    if bundles[1] then r:send(m.from, "rounds", { bundles = bundles }) end
  end

  function on.rounds(m)
    local before = round
    for _, bundle in ipairs(m.bundles) do
      if bundle.votes[1] and bundle.votes[1].round == round and is_bundle(bundle.votes) then decide(bundle.votes) end
    end
    if round == before then return end
    r:send(m.from, "fetch", { round = round })
    begin_period()
  end

  return on
end

local ballot = { round = "number", period = "number", value = "bytes", seats = "number" }
local slot = { view = "period", sequence = "round", value = "value" }

return model "algorand" {
  summary = "Algorand's agreement: committees drawn by stake for each step, and thresholds of seats",
  -- One of five equal keys holds the 20 % of the stake that the thresholds are made for.
  cluster = reference { n = 5, view_timeout = 0.02, view_timeout_max = 0.16 },
  settings = {
    coins = 1000000, -- for each unit of power
    proposal_size = 20,
    soft_size = 2990,
    cert_size = 1500,
    next_size = 5000,
    soft_threshold = 2267,
    cert_threshold = 1112,
    next_threshold = 3838,
  },
  replica = replica,
  bugs = {
    ["seats-unchecked"] = {
      "A vote counts with the seats that it claims.",
      breaks = "agreement",
      caught_by = "thresholds",
    },
    ["votes-counted-twice"] = {
      "A vote that comes again counts again.",
      breaks = "agreement",
      caught_by = "thresholds",
    },
    ["one-threshold"] = {
      "Soft votes need only the threshold of cert votes.",
      breaks = "agreement",
      caught_by = "thresholds",
    },
    ["pinned-value-ignored"] = {
      "Each period begins " .. "with new values.",
      breaks = "agreement",
      caught_by = "thresholds",
    },
    ["next-forgets-cert"] = {
      "A replica next-votes as if it had not cert-voted.",
      breaks = "agreement",
      caught_by = "kept-value",
    },
    ["votes-not-durable"] = {
      "A replica forgets its votes when it restarts.",
      breaks = "agreement",
      caught_by = "double-vote",
    },
    ["seat-for-each-key"] = {
      "Each key has at least one seat, so splitting stake gains seats.",
      breaks = "seats",
      caught_by = "seats",
    },
  },

  parts = { cert_bundle = { votes = "[cert]" } },
  messages = {
    proposal = ballot,
    soft = ballot,
    cert = ballot,
    next = { round = "number", period = "number", step = "number", value = "bytes", seats = "number" },
    soft_bundle = { votes = "[soft]" },
    next_bundle = { votes = "[next]" },
    fetch = { round = "number" },
    rounds = { bundles = "[cert_bundle]" },
  },

  -- What the messages mean, and the rules that the replicas are judged by. None of this is shared with the code above.
  says = {
    proposal = propose(slot),
    soft = vote("soft", slot),
    cert = vote("cert", slot),
    next = view_change { view = function(m) return m.period + 1 end, sequence = "round" },
    soft_bundle = sync {},
    next_bundle = sync {},
    rounds = sync {},
  },
  second = function(m) m.value = sha256(m.value) end,
  loss = "retransmitted",
  rules = { phases = { "soft", "cert" }, rounds = true, propose = false, cert = quorum "soft", decide = quorum "cert" },
  judged = {
    committees = {
      weight = "seats",
      value = "value",
      coins = function() return settings.coins end,
      proof = function(v, o) return o:draw(1 << 53, v.signer, v.round, v.period, v.step, v.index) / (1 << 53) end,
      steps = function()
        return {
          proposal = { size = settings.proposal_size },
          soft = { size = settings.soft_size, threshold = settings.soft_threshold, opened_by = "next" },
          cert = { size = settings.cert_size, threshold = settings.cert_threshold, after = "soft", decides = true },
          next = { size = settings.next_size, threshold = settings.next_threshold, keeps = "cert", index = "step" },
        }
      end,
    },
  },
}
