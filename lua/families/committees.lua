-- Committees that are drawn by stake for each step, as in Algorand: a vote weighs its seats, and each step has a
-- threshold. A statement's sequence number is its round, and its view its period. A view change is a vote in the period
-- before the one it asks for.
--
-- In the protocol file, give the stakes as `powers`. The entries of votes need `signer`, `sequence` and `view`. For
-- example:
--
--   judged = { committees = {
--     weight = "seats", value = "digest", coins = 1000000,
--     proof = function(vote) return ("<I4"):unpack(vote.fields.vrf_output) / 2^32 end,
--     steps = {
--       soft = { size = 2990, threshold = 2267, opened_by = "next" },
--       cert = { size = 1500, threshold = 1112, after = "soft", decides = true },
--       next = { size = 5000, threshold = 3838, keeps = "cert", index = "step" },
--     },
--   } },
--
-- A step is named after its voting phase, or after the type of a proposal or view change. A bundle is a set of votes of
-- one step for one value whose seats reach the threshold. A step has these keys:
--
-- - size: the expected number of seats.
-- - index: the field that counts the step's repetitions in a period.
-- - after: a vote needs a bundle of that step, for the same value and period.
-- - opened_by: a vote needs a bundle of that step from the previous period, for the same value or for nothing.
-- - decides: a decision needs a bundle of this step.
-- - keeps: a replica that voted in that step must end the period with the same value.
--
-- Without `proof`, a vote has the seats that it claims. turncoat does not verify a VRF, but trusts the output that
-- `proof` returns. Seats follow the binomial distribution, so splitting a stake gains nothing. double-vote is needed
-- because the oracle equivocation allows one vote for each proposer.
--
-- If a finding rests on a step of which no vote was read, the oracle is inconclusive and names the phases that it saw.
-- A replica's decisions are not judged if it was sent a `sync` message without readable votes.

local NONE = "nil" -- the value of a vote for nothing
local ENTRIES_MAX = 200000 -- votes that are kept at one time
local TOLERANCE = 1e-9 -- between two ways to round the same distribution
local PHASES_MAX = 16 -- that are listed in a message
local STEP_KEYS = {
  size = "number",
  threshold = "number",
  after = "string",
  opened_by = "string",
  keeps = "string",
  decides = "boolean",
  index = "string",
}

---The binomial distribution, as far as it is not negligible.
---@param coins integer
---@param p number the probability that one coin wins a seat
---@return { low: integer, high: integer, upto: table<integer, number> } distribution `upto[k]` is the probability of at
---  most k seats
local function distribution(coins, p)
  if p >= 1 or coins == 0 then return { low = coins, high = coins, upto = { [coins] = 1 } } end
  local spread = 8 * math.sqrt(coins * p * (1 - p)) + 12
  local low, high = math.max(0, math.floor(coins * p - spread)), math.min(coins, math.ceil(coins * p + spread))
  local upto, mass, sum = {}, 1.0, 0.0
  for k = low, high do
    sum = sum + mass
    upto[k], mass = sum, mass * (coins - k) / (k + 1) * p / (1 - p)
  end
  for k = low, high do
    upto[k] = upto[k] / sum
  end
  return { low = low, high = high, upto = upto }
end

local function at_most(d, seats) return seats < d.low and 0 or d.upto[seats] or 1 end

local function quantile(d, share)
  local from, to = d.low, d.high
  while from < to do
    local middle = (from + to) // 2
    if d.upto[middle] > share then
      to = middle
    else
      from = middle + 1
    end
  end
  return from
end

local function short(value) return value == NONE and "nothing" or value:sub(1, 8) .. "…" end
local function resolve(word) return type(word) == "function" and word() or word end

local function list_names(set)
  local names = {}
  for name in pairs(set) do
    names[#names + 1] = tostring(name)
  end
  table.sort(names)
  return names[1] and table.concat(names, ", ") or "none"
end

local function fail(format, ...) error(format:format(...), 0) end

local function check_step(steps, name, step)
  if type(name) ~= "string" or type(step) ~= "table" then
    fail("steps.%s: expected a name with { size = …, threshold = … }", name)
  end
  for key, value in pairs(step) do
    local wanted = STEP_KEYS[key]
      or fail("steps.%s.%s: a step has no such key; it has %s", name, key, list_names(STEP_KEYS))
    if type(value) ~= wanted then fail("steps.%s.%s: expected a %s, found a %s", name, key, wanted, type(value)) end
    if wanted == "number" and not (math.tointeger(value) and value > 0) then
      fail("steps.%s.%s: expected seats from 1", name, key)
    end
  end
  if not step.size then fail("steps.%s: expected `size`", name) end
  if step.decides and not step.threshold then fail("steps.%s: a step that decides needs a `threshold`", name) end
  for _, key in ipairs { "after", "opened_by", "keeps" } do
    local other = step[key] and steps[step[key]]
    if step[key] and not (type(other) == "table" and other.threshold) then
      fail("steps.%s.%s: '%s' is no step with a threshold; the steps are %s", name, key, step[key], list_names(steps))
    end
  end
end

local function judge(o, words)
  local steps, coins = resolve(words.steps), resolve(words.coins)
  local rounds, entries = {}, 0 -- rounds[round].tallies[name]: the votes of one step
  local oldest, first = 0, nil -- rounds below `oldest` are forgotten; `first` may have begun before the run
  local is_synced, distributions, latest = {}, {}, {}
  local tried, missed, expected = 0, 0, 0.0
  if type(steps) ~= "table" or not next(steps) then fail("steps: expected a table of steps by their names") end
  if type(coins) ~= "number" or coins <= 0 then fail("coins: expected a number above 0") end
  for name, step in pairs(steps) do
    check_step(steps, name, step)
  end

  ---- what the description has shown to read ----

  local shown = { vote = {}, value = {}, index = {} } -- for each, the steps in which it was read
  local phases, phase_count, stray = {}, 0, nil -- that correct replicas sent; `stray` has seats, and is no step
  local held, has_kept = {}, false

  local function describe_unread(step, part)
    if not shown.vote[step] then
      return ("no vote of the step '%s' was seen with signer, sequence and view; the phases were %s"):format(
        step,
        list_names(phases)
      )
    end
    return ("no vote of the step '%s' had %s"):format(
      step,
      part == "index" and "the field that `index` names" or "a `value`"
    )
  end

  -- A finding that rests on a part of a step's votes waits until that has been read once: the description may be wrong.
  local function report_if_read(step, part, oracle, finding)
    if shown[part][step] then return o:report(oracle, finding) end
    local key = oracle .. " " .. step .. " " .. part
    held[key] = held[key] or { step = step, part = part, oracle = oracle, finding = finding }
  end

  local function note_phase(m)
    local name = m.phase ~= "" and m.phase or m.type
    if phases[name] or phase_count >= PHASES_MAX then return end
    phases[name], phase_count = true, phase_count + 1
    if steps[name] or m.kind ~= "vote" and m.kind ~= "view_change" then return end
    local is_read, seats = pcall(words.weight, m.fields)
    stray = stray or is_read and seats and name
  end

  local function finish_description()
    for _, h in pairs(held) do
      if shown[h.part][h.step] then
        o:report(h.oracle, h.finding)
      else
        o:open(h.oracle, describe_unread(h.step, h.part))
      end
    end
    local has_keeps = false
    for name, step in pairs(steps) do
      has_keeps = has_keeps or step.keeps
      if step.threshold and not shown.vote[name] and (stray or phases[name]) then
        o:open("thresholds", describe_unread(name))
        o:open("double-vote", describe_unread(name))
      end
    end
    if not has_kept then
      o:skip(
        "kept-value",
        has_keeps and "no replica voted in both steps that `keeps` links, in one period" or "no step has `keeps`"
      )
    end
  end

  ---- stake and seats ----

  local function stake(round, is_counted)
    local sum = 0
    for id = 0, o.n - 1 do
      local power = o:power(id, round)
      if not power then return nil end
      if not is_counted or is_counted(id) then sum = sum + power end
    end
    return sum
  end

  -- The seats that this much power wins in a step; nil if the stake is not known.
  local function seats_of(power, r, step)
    if not (power and r.total and r.total > 0) then return nil end
    local key = step .. " " .. power .. "/" .. r.total
    distributions[key] = distributions[key] or distribution(power * coins, steps[step].size / (r.total * coins))
    return distributions[key]
  end

  -- The seats that the proof gives to a vote; nil if that is not known.
  local function proven_seats(r, v, claimed)
    local d = words.proof and seats_of(o:power(v.signer, v.round), r, v.step)
    local share = d and words.proof(v, o)
    if not share then return nil end
    local is_near = share >= at_most(d, claimed - 1) - TOLERANCE and share < at_most(d, claimed) + TOLERANCE
    return is_near and claimed >= d.low and claimed <= d.high and claimed or quantile(d, share)
  end

  ---- the votes of a round ----

  local function tally_of(r, period, step, index)
    local name = step .. " " .. period .. " " .. index
    local t = r.tallies[name]
    if not t then
      t = { period = period, step = step, index = index, values = {}, signed = {}, cast = {}, arrived = {}, seats = 0 }
      r.tallies[name], r.steps[step] = t, r.steps[step] or {}
      table.insert(r.steps[step], t)
    end
    return t
  end

  local function report_seats(s, v, claimed, proven)
    o:report("seats", {
      text = ("replica %d claims %d seats in step %s of round %d, period %d; its proof gives %d"):format(
        v.signer,
        claimed,
        v.step,
        v.round,
        v.period,
        proven
      ),
      suspects = { v.signer },
      view = v.period,
      sequence = v.round,
      evidence = { o:keep(s, "the vote") },
    })
  end

  local function note_signed(s, t, v, value)
    local before = t.signed[v.signer]
    t.signed[v.signer] = before or value
    o:count("double-vote")
    if not before or before == value then return end
    report_if_read(v.step, steps[v.step].index and "index" or "vote", "double-vote", {
      text = ("replica %d signed %s and %s in step %s of round %d, period %d"):format(
        v.signer,
        short(before),
        short(value),
        v.step,
        v.round,
        v.period
      ),
      suspects = { v.signer },
      view = v.period,
      sequence = v.round,
      evidence = { o:keep(s, "the second message") },
    })
  end

  -- A value is certified once valid votes with the threshold of the deciding step exist, even if no replica has them
  -- all.
  local function certify(r, t, v, value)
    o:count("certified-value")
    r.certified = r.certified or { value = value, period = t.period }
    if r.certified.value == value then return end
    o:report("certified-value", {
      text = ("round %d has two certified values: %s in period %d and %s in period %d"):format(
        v.round,
        short(r.certified.value),
        r.certified.period,
        short(value),
        t.period
      ),
      because = ("each has %s votes with at least %d seats"):format(t.step, steps[t.step].threshold),
      sequence = v.round,
      view = t.period,
    })
  end

  -- Files a statement. Returns its round, its step's tally, the votes of that for its value, and the vote; nil if it is
  -- no vote.
  local function file(s, is_own)
    local step = s.phase ~= "" and s.phase or s.type
    if not (steps[step] and s:has("signer") and s:has("sequence") and s:has("view")) then return end
    local round, signer, fields = s.sequence, s.signer, s.fields
    if round < oldest or signer >= o.n or entries > ENTRIES_MAX then return end
    local period, value = s.view, NONE
    if s.kind == "view_change" then
      local bytes = words.value and words.value(fields)
      period, value = period - 1, bytes and bytes ~= "" and hex(bytes) or NONE
      shown.value[step] = shown.value[step] or bytes ~= nil
    elseif s:has("value") and type(s.value) == "string" then
      value, shown.value[step] = s.value, true
    end
    local index = steps[step].index and fields[steps[step].index]
    shown.vote[step], shown.index[step] = true, shown.index[step] or index ~= nil
    rounds[round] = rounds[round] or { tallies = {}, steps = {}, entries = 0, total = stake(round) }
    local r, claimed = rounds[round], tonumber((words.weight(fields)))
    if not claimed and is_own then fail("weight: no number of seats was found in a correct replica's '%s'", s.type) end
    claimed = claimed or 0
    local t = tally_of(r, period, step, index or 0)
    t.values[value] = t.values[value] or { value = value, by = {}, seats = 0 }
    local same = t.values[value]
    local vote = same.by[signer]
    if vote and vote.claimed == claimed and vote.is_valid then return r, t, same, vote end

    local v = { signer = signer, round = round, period = period, step = step, index = t.index, fields = fields }
    local proven = proven_seats(r, v, claimed)
    if not vote then
      vote = { seats = 0, offered = {} }
      same.by[signer], r.entries, entries = vote, r.entries + 1, entries + 1
    end
    vote.claimed, vote.seats = claimed, math.max(vote.seats, proven or claimed)
    if s:verify() == false then return r, t, same, vote end
    note_signed(s, t, v, value)
    if proven then o:count("seats") end
    if proven and proven ~= claimed then report_seats(s, v, claimed, proven) end
    if not vote.is_valid and (proven or claimed) == claimed then
      vote.is_valid, same.seats = true, same.seats + claimed
      if steps[step].decides and value ~= NONE and not same.is_certified and same.seats >= steps[step].threshold then
        same.is_certified = true
        certify(r, t, v, value)
      end
    end
    return r, t, same, vote
  end

  ---- what a replica may do ----

  -- The most seats that the replica was offered for one of these values, in one step of this kind and period (nil:
  -- any). Its own vote need not cross the wire: unless it was seen, it counts with the most seats that it can have.
  local function offered(r, round, node, step, period, value, other)
    local most = 0
    for _, t in ipairs(r.steps[step] or {}) do
      for _, same in pairs((not period or t.period == period) and t.values or {}) do
        if same.value == value or same.value == other then
          local own = not t.cast[node] and (seats_of(o:power(node, round), r, step) or { high = math.huge })
          local seats = own and own.high or 0
          for signer, vote in pairs(same.by) do
            if vote.offered[node] and not (own and signer == node) then seats = seats + vote.seats end
          end
          most = math.max(most, seats)
        end
      end
    end
    return most
  end

  local function demand(r, round, node, did, need, evidence)
    local seats, threshold =
      offered(r, round, node, need.step, need.period, need.value, need.other), steps[need.step].threshold
    if seats >= threshold then return o:count("thresholds") end
    if round == first and round > 1 or entries > ENTRIES_MAX then return end
    report_if_read(need.step, need.other and "vote" or "value", "thresholds", {
      text = ("replica %d %s %s in round %d with too few %s votes"):format(
        node,
        did,
        short(need.value),
        round,
        need.step
      ),
      because = ("it needed %d seats for this value%s%s, and received at most %d"):format(
        threshold,
        need.other and " or for nothing" or "",
        need.period and " in period " .. need.period or "",
        seats
      ),
      suspects = { node },
      sequence = round,
      view = need.period,
      evidence = { evidence and o:keep(evidence, "its vote") },
    })
  end

  local function judge_vote(m, r, t, value)
    local step, node, round = steps[t.step], m.signer, m.sequence
    local did = ("cast a %s vote for"):format(t.step)
    if step.after then demand(r, round, node, did, { step = step.after, period = t.period, value = value }, m) end
    if step.opened_by and t.period > 0 then
      demand(r, round, node, did, { step = step.opened_by, period = t.period - 1, value = value, other = NONE }, m)
    end
    for name, later in pairs(steps) do
      local other = later.keeps == t.step and name or later == step and step.keeps
      for _, u in ipairs(other and r.steps[other] or {}) do
        if u.period == t.period and u.cast[node] then
          o:count("kept-value")
          has_kept = true
          if u.cast[node] ~= value then
            report_if_read(shown.value[t.step] and u.step or t.step, "value", "kept-value", {
              text = ("replica %d cast a %s vote for %s and a %s vote for %s in round %d, period %d"):format(
                node,
                u.step,
                short(u.cast[node]),
                t.step,
                short(value),
                round,
                t.period
              ),
              because = "the first value may be certified, so that no other one may be carried into the next period",
              suspects = { node },
              sequence = round,
              view = t.period,
              evidence = { o:keep(m, "the second vote") },
            })
          end
        end
      end
    end
  end

  ---- missed thresholds ----

  local function is_before(t, u)
    if t.period ~= u.period then return t.period < u.period end
    if t.step == u.step then return t.index < u.index end
    return steps[u.step].keeps ~= nil
  end

  -- A step was tried if it reached its threshold, or if correct replicas went on without it. Others were cut short by
  -- the decision.
  local function measure(r)
    for _, t in pairs(r.tallies) do
      local threshold = steps[t.step].threshold
      local is_tried = threshold and next(t.cast) and t.seats >= threshold
      for _, u in pairs(threshold and next(t.cast) and not is_tried and r.tallies or {}) do
        is_tried = is_tried or (next(u.cast) and is_before(t, u))
      end
      if is_tried then
        local d = seats_of(t.online, r, t.step)
        tried, missed = tried + 1, missed + (t.seats < threshold and 1 or 0)
        expected = expected and d and expected + at_most(d, threshold - 1)
      end
    end
  end

  local function forget(below)
    for round, r in pairs(rounds) do
      if round < below then
        measure(r)
        rounds[round], entries = nil, entries - r.entries
      end
    end
    oldest = below
  end

  local function is_reachable(id) return o:is_reachable(id) end

  ---- handlers ----

  local on = {}

  -- Most messages are a correct replica's latest vote or proposal, on one more link, and need not be read again.
  local function find_latest(m)
    local known = latest[m.from]
    if not (known and known.type == m.type and known.phase == m.phase and m:has("slot") and known.slot == m.slot) then
      return nil
    end
    return m:has("value") and known.value == m.value and m:has("signer") and known.signer == m.signer and known
  end

  local function arrive(t, vote, signer, to)
    vote.offered[to] = true
    if vote.is_valid and not t.arrived[signer] then
      t.arrived[signer], t.seats = true, t.seats + vote.seats
    end
  end

  function on.sent(m)
    local from = m.from
    if from >= o.n or find_latest(m) or not o:is_correct(from) then return end
    note_phase(m)
    if not m:has("signer") or m.signer ~= from then return end
    local r, t, same, vote = file(m, true)
    if not r then return end
    local is_plain = m.kind ~= "view_change" and m:has("slot") and m:has("value") and #m.statements == 1
    latest[from] = is_plain
      and { type = m.type, phase = m.phase, slot = m.slot, value = m.value, signer = from, tally = t, vote = vote }
    if vote.is_cast then return end
    first = first or m.sequence
    t.online = t.online or stake(m.sequence, is_reachable)
    vote.is_cast, vote.offered[from], t.cast[from] = true, true, same.value
    judge_vote(m, r, t, same.value)
  end

  function on.delivered(m)
    local to, has_votes, known = m.to, false, find_latest(m)
    if known and o:is_correct(known.signer) then return arrive(known.tally, known.vote, known.signer, to) end
    for _, s in ipairs(m.statements) do
      local r, t, _, vote = file(s)
      if r then
        has_votes = true
        arrive(t, vote, s.signer, to)
      end
    end
    if m.kind == "sync" and not has_votes then is_synced[to] = true end
  end

  function on.decided(d)
    if not o:is_correct(d.node) or d.origin ~= "executed" or not d.value then return end
    local r = rounds[d.sequence] or { steps = {} }
    for name, step in pairs(d.sequence >= oldest and first and steps or {}) do
      if
        step.decides and (not is_synced[d.node] or offered(r, d.sequence, d.node, name, nil, d.value) >= step.threshold)
      then
        demand(r, d.sequence, d.node, "decided", { step = name, value = d.value })
      end
    end
    if d.sequence >= oldest + 2 * words.keep then forget(d.sequence - words.keep) end
  end

  function on.finish()
    for _, oracle in
      ipairs(entries > ENTRIES_MAX and { "seats", "double-vote", "thresholds", "kept-value", "certified-value" } or {})
    do
      o:open(oracle, ("more than %d votes were open at one time"):format(ENTRIES_MAX))
    end
    if not words.proof then o:skip("seats", "the protocol file has no word `proof`") end
    finish_description()
    forget(math.maxinteger)
    if tried == 0 then return end
    o:measure("steps_tried", tried)
    o:measure("steps_missed", missed)
    o:measure("missed_share", missed / tried)
    if expected then o:measure("missed_share_expected", expected / tried) end
  end

  return on
end

return {
  summary = "Committees are drawn by stake for each step: a vote weighs its seats, and each step has a threshold.",
  words = {
    steps = {
      "by phase, or by type of proposal or view change: { size, threshold, after, opened_by, keeps, decides, index }; "
        .. "or a function that returns these",
      is_needed = true,
      type = "table or function",
    },
    weight = { "the seats that a vote or proposal claims", is_field = true, is_needed = true },
    value = { "the bytes that a view change votes for; empty: for nothing", is_field = true },
    proof = {
      "function(vote, o): the output of its VRF, from 0 to below 1; vote: signer, round, period, step, index, fields",
      type = "function",
    },
    coins = {
      "the units of stake in one unit of power, or a function that returns them",
      default = 1,
      type = "number or function",
    },
    keep = { "rounds below the latest decision that are still judged", default = 32 },
  },
  oracles = {
    ["certified-value"] = {
      "safety",
      "valid votes with the threshold of the deciding step exist for one value a round",
      unit = "bundles",
    },
    thresholds = {
      "safety",
      "correct replicas vote and decide only on votes whose seats reach the threshold",
      unit = "steps",
    },
    ["kept-value"] = {
      "safety",
      "a correct replica ends a period with the value that it has voted to certify",
      unit = "votes",
    },
    ["double-vote"] = { "detector", "a key signs one value in each step, whoever has proposed it", unit = "votes" },
    seats = { "detector", "a vote claims the seats that its proof gives by the binomial distribution", unit = "votes" },
  },
  measures = {
    steps_tried = "steps with a threshold that reached it, or after which the replicas went on",
    steps_missed = "those in which the seats of all votes that arrived, for any value, stayed below the threshold",
    missed_share = "steps_missed over steps_tried",
    missed_share_expected = "that share by the binomial distribution, "
      .. "for the stake of the replicas that were reachable in each step",
  },
  kinds = { "propose", "vote", "view_change", "sync" },
  judge = judge,
}
