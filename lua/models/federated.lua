-- Federated aggregation on QBFT. The proposer of a height proposes its own vector. A training round ends after n
-- heights, once it has the vectors of n - f replicas; each replica then aggregates them in fixed point. See
-- tests/bench/aggregation.md.

local SCALE = 1000 -- units of fixed point in 1
local LARGEST, DIMENSION_MAX = 1e4, 64 -- with these, Krum's scores fit into 63 bits for 128 replicas
local HEAD = "<I2I4" -- of a value: author and training round. Its coordinates follow as doubles
local VALUE_MAX = 1024 -- bytes

---@alias Rule fun(vectors: integer[][], f: integer, rules: table<string, Rule>): integer[] the vectors are in the order
---  of their authors

local function write_value(author, round, vector)
  return HEAD:pack(author, round) .. ("<" .. ("d"):rep(#vector)):pack(table.unpack(vector))
end

---@return integer? author nil if the value is too short
---@return integer? round
---@return number[]? vector a coordinate that lacks some of its bytes is NaN
local function read_value(value)
  if #value < HEAD:packsize() then return nil end
  local vector, author, round, first = {}, HEAD:unpack(value)
  for at = first, #value, 8 do
    vector[#vector + 1] = at + 7 <= #value and ("<d"):unpack(value, at) or 0 / 0
  end
  return author, round, vector
end

local function dimension()
  local inputs = settings.inputs
  local count = type(inputs) == "table" and type(inputs[1]) == "table" and #inputs[1]
    or math.tointeger(settings.dimension)
  if count and count >= 1 and count <= DIMENSION_MAX then return count end
  error(
    ("settings: expected vectors of 1 to %d coordinates, found %s"):format(
      DIMENSION_MAX,
      tostring(count or settings.dimension)
    ),
    0
  )
end

---@return integer[]? fixed nil for a wrong length, NaN, infinity, or a value beyond LARGEST
local function to_fixed(vector, is_lax)
  if #vector ~= dimension() and not is_lax then return nil end
  local fixed = {}
  for i = 1, dimension() do
    local x = vector[i]
    local is_valid = type(x) == "number" and math.abs(x) <= LARGEST
    if not (is_valid or is_lax) then return nil end
    fixed[i] = is_valid and math.floor(x * SCALE + 0.5) or 0
  end
  return fixed
end

-- In each coordinate, the mean of what remains without the `cut` lowest and the `cut` highest values, rounded down.
local function trim(vectors, cut)
  local result = {}
  for i = 1, #vectors[1] do
    local column, sum = {}, 0
    for k, vector in ipairs(vectors) do
      column[k] = vector[i]
    end
    table.sort(column)
    for k = cut + 1, #column - cut do
      sum = sum + column[k]
    end
    result[i] = sum // (#column - 2 * cut)
  end
  return result
end

---@type table<string, Rule>
local rules = {}

function rules.mean(vectors) return trim(vectors, 0) end

function rules.median(vectors) return trim(vectors, (#vectors - 1) // 2) end

function rules.trimmed(vectors, f) return trim(vectors, math.min(f, (#vectors - 1) // 2)) end

-- The vector with the least sum of squared distances to its m - f - 2 nearest; of equal ones the first. Also returns
-- the sums.
function rules.krum(vectors, f)
  local scores, best = {}, 1
  for k, vector in ipairs(vectors) do
    local distances = {}
    for j, other in ipairs(vectors) do
      local sum = 0
      for i, x in ipairs(vector) do
        sum = sum + (x - other[i]) * (x - other[i])
      end
      distances[j] = sum
    end
    table.sort(distances) -- the first is that to itself
    scores[k] = 0
    for j = 2, math.min(math.max(#vectors - f - 1, 2), #vectors) do
      scores[k] = scores[k] + distances[j]
    end
    if scores[k] < scores[best] then best = k end
  end
  return vectors[best], scores
end

-- The replica's row of `inputs`, or else noise around 0 with the deviation 1: in each coordinate a sum of four uniform
-- numbers.
local function own_vector(r, round)
  if type(settings.inputs) ~= "table" or settings.inputs[1] ~= nil then
    local given = type(settings.inputs) == "table" and #settings.inputs == r.n and settings.inputs[r.id + 1]
    if type(given) == "table" and to_fixed(given) then return given end
    error(
      ("settings.inputs: expected %d lists of equally many numbers from %g to %g"):format(r.n, -LARGEST, LARGEST),
      0
    )
  end
  local vector = {}
  for i = 1, dimension() do
    local bits = r:draw(1 << 32, round, r.id, i)
    vector[i] = ((bits & 255) + (bits >> 8 & 255) + (bits >> 16 & 255) + (bits >> 24) - 510) / 147.8
  end
  return vector
end

---@param r table
---@param qbft fun(r: table, hooks: Hooks): table
---@param rule Rule? in place of the one that the settings name
local function replica(r, qbft, rule)
  rule = rule
    or rules[settings.rule]
    or error("settings.rule: expected mean, median, trimmed or krum, found " .. tostring(settings.rule), 0)
  local round, heights, count, taken, digest = 1, 0, 0, {}, sha256("") -- taken: the vectors of this round, by author
  local hooks = {}

  local function aggregate(is_replayed)
    local authors, vectors = {}, {}
    for place = 0, r.n - 1 do
      local id = r.bugs["ties-by-own-id"] and (r.id + place) % r.n or place
      if taken[id] then
        authors[#authors + 1], vectors[#vectors + 1] = id, taken[id]
      end
    end
    local fixed, result = rule(vectors, r.f, rules), {}
    for i = 1, dimension() do
      local units = type(fixed) == "table" and math.tointeger(fixed[i])
      result[i] = (units or error(("the rule must return a list of %d whole numbers"):format(dimension()), 0)) / SCALE
    end
    digest = sha256(digest .. write_value(0, round, result))
    if not is_replayed then r:report("aggregate", { round = round, authors = authors, result = result }) end
    round, heights, count, taken = round + 1, 0, 0, {}
  end

  local function execute(value, is_replayed)
    local author, its_round, vector = read_value(value)
    local fixed = author and its_round == round and not taken[author] and to_fixed(vector, r.bugs["vectors-unchecked"])
    if fixed then
      taken[author], count = fixed, count + 1
    end
    heights = heights + 1
    if heights >= r.n and count >= r.n - r.f then aggregate(is_replayed) end
    return digest
  end

  function hooks.propose() return write_value(r.id, round, own_vector(r, round)) end

  function hooks.accepts(value, author) return #value <= VALUE_MAX and (not author or read_value(value) == author) end

  function hooks.execute(committed) return execute(committed.value) end

  for _, committed in ipairs(r.saved) do
    execute(committed.value, true)
  end
  return qbft(r, hooks)
end

local slot = { view = "round", sequence = "height", value = function(m) return sha256(m.value) end }

return model "federated" {
  summary = "QBFT that orders the replicas' vectors and aggregates them: mean, median, trimmed mean, Krum, "
    .. "or your own function",
  source = "Blanchard et al., Machine Learning with Adversaries, arXiv 1703.02757",
  extends = "qbft",
  cluster = reference { n = 7, view_timeout = 0.05, view_timeout_max = 0.4 },
  settings = { rule = "median", dimension = 16, inputs = {}, promise = "of the rule" },
  replica = replica,
  bugs = {
    ["vectors-unchecked"] = {
      "NaN, infinity and missing coordinates count as 0, and further ones are ignored.",
      breaks = "validity",
      caught_by = "aggregate-inputs",
    },
    ["ties-by-own-id"] = {
      "A replica orders the vectors from its own on, so replicas break Krum's ties differently.",
      breaks = "agreement",
      caught_by = "state-digest",
    },
  },

  says = {
    pre_prepare = propose(slot),
    prepare = vote("prepare", slot),
    commit = vote("commit", slot),
    prepared = certificate("prepare", slot),
    committed = certificate("commit", slot),
  },
  vote_for = function(m, proposed) m.value = proposed.value end,
  second = function(m)
    local author, round, vector = read_value(m.value)
    if not author then return nil, "the value is no vector" end
    vector[1] = vector[1] == LARGEST and -LARGEST or LARGEST
    m.value = write_value(author, round, vector)
  end,
  judged = {
    aggregation = {
      vector = function(fields) return read_value(fields.value) end,
      promise = function()
        return settings.promise ~= "of the rule" and settings.promise
          or settings.rule == "krum" and "distance"
          or "range"
      end,
      tolerance = 1 / SCALE,
    },
  },
}
