-- Delay of inclusion and order fairness. turncoat knows when each request reached each replica, which no replica knows.
--
-- These are measures and no oracles: the arrival orders abc, bca and cab give each of a < b, b < c and c < a a
-- majority, so no order is fair to all majorities. Only pairs on which all correct replicas agree are counted.
--
--   judged = { fairness = { fee = "gas_price" } },
--
-- The family reads no facts. It needs `request` entries with a `value`, and either proposals that carry requests or the
-- setting `requests`.

local shared = ...

local KEPT = 4096 -- requests, and proposals
local WINDOW = 64 -- a request is compared with so many that were decided before it

-- A request's value as m.value has it. `digest`: at most 32 bytes, or 64 hexadecimal digits, perhaps behind 0x. Else
-- nil.
local function spell(digest)
  if type(digest) ~= "string" then return nil end
  local digits = digest:match("^0[xX](%x+)$") or digest:match("^%x+$")
  if digits and #digits == 64 then return digits:lower() end
  if #digest > 32 then return nil end
  return hex(digest) .. ("00"):rep(32 - #digest)
end

local function judge(o, words)
  local requests, put_request = shared.bounded(KEPT) -- by value: when it reached each replica
  local proposals, put_proposal = shared.bounded(KEPT) -- by value: leader, time and requests
  local last_sequence, ordered = nil, 0
  local recent, waits = {}, {} -- a ring of decided requests; by leader: the delays of the requests that it included
  local pair_count, unfair_count, delay_max = 0, 0, 0
  local has_fee = false

  local function list_requests(m)
    local values = {}
    if words.requests then
      local list = words.requests(m.fields) or {}
      for _, digest in ipairs((type(list) == "string" or type(list) == "number") and { list } or list) do
        local value = spell(digest)
        if not value and o:is_correct(m.from) and (not m:has("signer") or o:is_correct(m.signer)) then
          error("`requests` must give texts of at most 32 bytes, or of 64 hexadecimal digits", 0)
        end
        values[#values + 1] = value
      end
      return values
    end
    for _, s in ipairs(m.statements) do
      if s.kind == "request" and s:has("value") then values[#values + 1] = s.value end
    end
    return values
  end

  local function note_proposal(m)
    if m.kind ~= "propose" or not m:has("value") or m.value == NIL or proposals[m.value] then return end
    put_proposal(
      m.value,
      { leader = m:has("signer") and m.signer or m.from, time = o:now(), values = list_requests(m) }
    )
  end

  local function note_request(m)
    if m.to >= o.n or not m:has("value") or m.value == NIL then return end
    local request = requests[m.value]
    if not request then
      local fee = words.fee and tonumber((words.fee(m.fields)))
      request, has_fee = put_request(m.value, { times = {}, fee = fee or 0 }), has_fee or fee ~= nil
    end
    request.times[m.to] = request.times[m.to] or o:now()
  end

  -- Whether every correct replica got a, and before b. Requests on different connections that are written at nearly one
  -- time may be read in either order.
  local function is_earlier(a, b)
    for id = 0, o.n - 1 do
      local is_first = (a.times[id] or math.huge) + words.margin < (b.times[id] or math.huge)
      if not is_first and o:is_correct(id) and o:is_reachable(id) then return false end
    end
    return true
  end

  -- The delay counts from the time at which more than f correct replicas had the request.
  local function add_delay(request, proposal)
    local times = {}
    for id, time in pairs(request.times) do
      if o:is_correct(id) then times[#times + 1] = time end
    end
    table.sort(times)
    local delay = math.max(0, proposal.time - (times[o.f + 1] or proposal.time))
    local wait = waits[proposal.leader] or { count = 0, sum = 0 }
    waits[proposal.leader], wait.count, wait.sum, delay_max =
      wait, wait.count + 1, wait.sum + delay, math.max(delay_max, delay)
  end

  local function add_order(request)
    for _, before in ipairs(recent) do
      if request.fee >= before.fee and is_earlier(request, before) then
        pair_count, unfair_count = pair_count + 1, unfair_count + 1
      elseif before.fee >= request.fee and is_earlier(before, request) then
        pair_count = pair_count + 1
      end
    end
    recent[ordered % WINDOW + 1], ordered = request, ordered + 1
  end

  return {
    sent = note_proposal,

    delivered = function(m)
      if m.kind == "request" then
        note_request(m)
      else
        note_proposal(m)
      end
    end,

    decided = function(d)
      local proposal = d.value and proposals[d.value]
      if not proposal or not o:is_correct(d.node) or last_sequence and d.sequence <= last_sequence then return end
      last_sequence = d.sequence
      for _, value in ipairs(proposal.values) do
        local request = requests[value]
        if request and not request.is_decided then
          request.is_decided = true
          add_delay(request, proposal)
          add_order(request)
        end
      end
    end,

    -- Without a decided request that was seen to arrive there is no measure, and a threshold has no samples.
    finish = function()
      if ordered == 0 then return end
      if words.fee and not has_fee then error("`fee` gave a number for no request", 0) end
      local sum, slowest = 0, 0
      for _, wait in pairs(waits) do
        sum, slowest = sum + wait.sum, math.max(slowest, wait.sum / wait.count)
      end
      o:measure("inclusion_delay", 1000 * sum / ordered)
      o:measure("inclusion_delay_max", 1000 * delay_max)
      o:measure("inclusion_delay_by_leader", 1000 * slowest)
      if pair_count > 0 then o:measure("unfair_pairs", unfair_count) end
    end,
  }
end

return {
  summary = "How long requests wait for a block, and whether blocks keep the order in which requests arrived.",
  words = {
    requests = {
      "of a proposal: the list of its requests' values (at most 32 bytes each), in their order; "
        .. "those it carries if not given",
      is_field = true,
    },
    fee = { "of a request: what it pays. One that pays more may overtake", is_field = true },
    margin = { "seconds by which a request must be ahead of another to count as earlier", default = 0.001 },
  },
  oracles = {},
  measures = {
    inclusion_delay = "mean milliseconds from a request's arrival at f + 1 correct replicas to the proposal "
      .. "that decides it",
    inclusion_delay_max = "the longest such delay, in milliseconds",
    inclusion_delay_by_leader = "the highest mean of the requests that one leader included, in milliseconds",
    unfair_pairs = "pairs of requests that were decided b, a although all correct replicas got a first",
  },
  kinds = { "request", "propose" },
  judge = judge,
}
