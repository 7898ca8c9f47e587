-- Aggregation of vectors, as in federated learning. The inputs are read from proposals and requests, and replicas
-- report each result: { fact = "aggregate", round = …, authors = { … }, result = { … } }. tests/bench/aggregation.md
-- has examples.

local shared = ...
local read_number = shared.read_number

local ROUNDS_KEPT = 256
local PROMISES = { range = "aggregate-range", distance = "aggregate-distance" }

local function is_finite(vector)
  for _, x in ipairs(vector) do
    if type(x) ~= "number" or x ~= x or math.abs(x) == math.huge then return false end
  end
  return vector[1] ~= nil
end

local function distance(a, b)
  local sum = 0.0
  for i, x in ipairs(a) do
    sum = sum + (x - b[i] + 0.0) * (x - b[i])
  end
  return math.sqrt(sum)
end

-- The root of the mean square, over the coordinates, of the result's difference from the mean of the vectors.
local function find_error(result, vectors)
  local mean = {}
  for i in ipairs(result) do
    mean[i] = 0
    for _, vector in ipairs(vectors) do
      mean[i] = mean[i] + vector[i] / #vectors
    end
  end
  return distance(result, mean) / math.sqrt(#result)
end

---@return string? breach
local function check_range(result, vectors, tolerance)
  for i, x in ipairs(result) do
    local low, high = math.huge, -math.huge
    for _, vector in ipairs(vectors) do
      low, high = math.min(low, vector[i]), math.max(high, vector[i])
    end
    if x < low - tolerance or x > high + tolerance then
      return ("coordinate %d of the result is %.3f, and the correct inputs range from %.3f to %.3f"):format(
        i,
        x,
        low,
        high
      )
    end
  end
end

-- Of m vectors, a correct one has a score of at most (m - f - 2) D², where D is the largest distance between correct
-- ones. Krum's choice has no more, and at least m - 2f - 1 of its neighbours are correct, so the nearest of these has
-- at most that share of the score.
---@return string? breach
local function check_distance(result, vectors, tolerance, m, f)
  local nearest, diameter, rounding = math.huge, 0, tolerance * math.sqrt(#result)
  for k, vector in ipairs(vectors) do
    nearest = math.min(nearest, distance(result, vector))
    for j = 1, k - 1 do
      diameter = math.max(diameter, distance(vector, vectors[j]))
    end
  end
  local allowed = (diameter + rounding) * math.sqrt((m - f - 2) / (m - 2 * f - 1)) + rounding
  if nearest <= allowed then return nil end
  return (
    "the result is %.3f away from the nearest correct input; these are at most %.3f apart, " .. "which allows %.3f"
  ):format(nearest, diameter, allowed)
end

local function judge(o, words)
  -- own[author]: what it sent; lengths[author][n]: n finite numbers arrived
  local rounds, set_round = shared.bounded(ROUNDS_KEPT)
  local promise = type(words.promise) == "function" and words.promise() or words.promise
  local oracle = PROMISES[promise] or error('promise: expected "range" or "distance", found ' .. tostring(promise), 0)
  local results, error_sum, error_max, is_reported, newest = 0, 0, 0, {}, nil

  local function report(name, f, text)
    if is_reported[name] then return end
    is_reported[name] = true
    o:report(name, { text = ("round %d, at replica %d: %s"):format(f.round, f.node, text) })
  end

  local function round_of(number)
    local known = rounds[number]
    return known or set_round(number, { own = {}, lengths = {}, judged = {} })
  end

  -- The vector in a message of its own author. Rounds far from those of correct nodes are ignored, or they would push
  -- these out.
  local function read_input(m, is_sent)
    local author, number, vector = words.vector(m.fields)
    if not author or author ~= (m:has("signer") and m.signer or m.from) then return end
    if is_sent and o:is_correct(author) then newest = math.max(newest or number, number) end
    if math.abs(number - (newest or number)) < ROUNDS_KEPT // 4 then return author, round_of(number), vector end
  end

  local function judge_result(f, round)
    local correct = {}
    for _, author in ipairs(f.authors) do
      local lengths = round.lengths[author]
      if not lengths then
        return o:open(oracle, ("no message showed the vector of node %s in round %d"):format(author, f.round))
      end
      o:count("aggregate-inputs")
      if not lengths[#f.result] then
        return report(
          "aggregate-inputs",
          f,
          ("node %d's vector counted, though it is not %d finite numbers"):format(author, #f.result)
        )
      end
      if o:is_correct(author) then
        local own = round.own[author]
        if not own or #own ~= #f.result then
          return o:open(oracle, ("node %d sent no such vector in round %d"):format(author, f.round))
        end
        correct[#correct + 1] = own
      end
    end
    if not correct[1] then return end
    local miss = find_error(f.result, correct)
    results, error_sum, error_max = results + 1, error_sum + miss, math.max(error_max, miss)
    if promise == "distance" and #f.authors < 2 * o.f + 2 then return end
    o:count(oracle)
    local breach = (promise == "range" and check_range or check_distance)(
      f.result,
      correct,
      words.tolerance,
      #f.authors,
      o.f
    )
    if breach then report(oracle, f, breach) end
  end

  return {
    sent = function(m)
      local author, round, vector = read_input(m, true)
      if author and is_finite(vector) then round.own[author] = vector end
    end,

    delivered = function(m)
      local author, round, vector = read_input(m)
      if not author then return end
      round.lengths[author] = round.lengths[author] or {}
      if is_finite(vector) then round.lengths[author][#vector] = true end
    end,

    fact = function(f)
      if f.fact ~= "aggregate" or not f.node or not o:is_correct(f.node) then return end
      f.round = read_number(f.round)
      if not f.round or type(f.authors) ~= "table" or type(f.result) ~= "table" or not is_finite(f.result) then
        return o:lack(
          oracle,
          "a fact `aggregate` needs a whole `round`, the list `authors`, and `result`, a list of finite numbers"
        )
      end
      local round = round_of(f.round)
      local key = table.concat(f.authors, " ") .. "/" .. table.concat(f.result, " ")
      if not round.judged[key] then judge_result(f, round) end
      round.judged[key] = true
    end,

    finish = function()
      for name, other in pairs(PROMISES) do
        if name ~= promise then o:skip(other, ('the rule promises "%s"'):format(promise)) end
      end
      if results == 0 then return end
      o:measure("aggregate_error", error_sum / results)
      o:measure("aggregate_error_max", error_max)
    end,
  }
end

return {
  summary = "Vectors that replicas aggregate, as in federated learning.",
  words = {
    vector = {
      "function(fields) of a proposal or request: returns its author, its round, and a list of numbers; or nil",
      type = "function",
      is_needed = true,
    },
    promise = {
      '"range" (median, trimmed mean) or "distance" (Krum); or a function that says which',
      default = "range",
      type = "string or function",
    },
    tolerance = { "by how much rounding may move a coordinate", default = 1e-6 },
  },
  oracles = {
    ["aggregate-range"] = {
      "safety",
      "each coordinate of a result is within the range of the correct inputs",
      unit = "results",
    },
    ["aggregate-distance"] = {
      "safety",
      "a result of 2f + 2 or more vectors is as near to a correct one as Krum's",
      unit = "results",
    },
    ["aggregate-inputs"] = { "safety", "no vector with NaN, infinity or a wrong length counts", unit = "vectors" },
  },
  measures = {
    aggregate_error = "a result's difference from the mean of its correct inputs: "
      .. "root mean square of coordinates, mean of rounds",
    aggregate_error_max = "the same in the worst round",
  },
  kinds = { "propose", "request" },
  facts = { "aggregate" },
  judge = judge,
}
