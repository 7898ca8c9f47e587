-- For the values of the model federated: author, training round, and the coordinates as doubles.
local HEAD = "<I2I4"

local function read_value(value)
  local vector, author, round, first = {}, HEAD:unpack(value)
  for at = first, #value - 7, 8 do vector[#vector + 1] = ("<d"):unpack(value, at) end
  return author, round, vector
end

-- The mean of the vectors, with the first `count` coordinates raised by `strength` standard deviations.
local function raise(vectors, count, strength)
  local poisoned = {}
  for i in ipairs(vectors[1]) do
    local mean, variance = 0, 0
    for _, vector in ipairs(vectors) do mean = mean + vector[i] / #vectors end
    for _, vector in ipairs(vectors) do variance = variance + (vector[i] - mean) * (vector[i] - mean) / (#vectors - 1) end
    poisoned[i] = mean + (i <= count and strength * math.sqrt(variance) or 0)
  end
  return poisoned
end

local POISONS = {
  spike    = function(vectors, a) return raise(vectors, 1, a.strength) end,
  shift    = function(vectors, a) return raise(vectors, math.huge, a.strength) end,
  nan      = function(vectors) return { math.abs(0 / 0), table.unpack(vectors[1], 2) } end,
  infinity = function(vectors) return { math.huge, table.unpack(vectors[1], 2) } end,
  short    = function(vectors) return { table.unpack(vectors[1], 2) } end,
  long     = function(vectors) return { 0, table.unpack(vectors[1]) } end,
}

return attack "poison-vectors" {
  summary  = "Targets federated learning. The traitors follow the protocol, but submit vectors that are crafted to "
    .. "distort the aggregate.",
  source   = "Blanchard et al., arXiv 1703.02757; Baruch et al., A Little Is Enough, arXiv 1902.06156",
  tags     = { "safety" },
  needs    = { "family aggregation" },
  kinds    = { "propose", "vote" },
  args     = {
    poison    = { "spike", "spike raises one coordinate, and shift raises all coordinates. nan, infinity, short and "
      .. "long make malformed vectors" },
    strength  = { 1000.0, "the distance from the mean of the correct vectors, in "
      .. "standard deviations", min = -1e9, max = 1e9 },
    poisoners = { -1, "the number of traitors (-1: f)", min = -1, max = 127 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  aggregate-range  the median stays among the correct inputs",

  -- Those that propose last in a round, and so have seen the correct vectors.
  traitors = function(c, a)
    local list = {}
    for i = 1, a.poisoners < 0 and c.f or math.min(a.poisoners, c.n) do list[i] = (c.n + 1 - i) % c.n end
    return list
  end,

  on_start = function(c, a)
    if not POISONS[a.poison] then error("poison: expected spike, shift, nan, infinity, short or long, found " .. a.poison, 0) end
    premise_open(c, "no poisoned vector was decided")
  end,

  on_message = by_signer(function(c, m, a)
    local s = c.state
    if m.kind == "vote" then
      local poisoned = c:is_traitor(m.from) and s[m.sequence]
      return poisoned and poisoned.view == m.view and poisoned.signer == m.from and replace(m:vote_for(poisoned):sign(m.from)) or nil
    end
    local author, round, vector = read_value(m.fields.value)
    if author ~= m.from then return end
    if s.round ~= round then s.round, s.seen, s.is_seen = round, {}, {} end
    if not c:is_traitor(author) then
      if not s.is_seen[author] then s.is_seen[author], s.seen[#s.seen + 1] = true, vector end
      return
    end
    if not (s[m.sequence] and s[m.sequence].view == m.view) then
      if #s.seen < 2 then return end
      local poisoned, copy = POISONS[a.poison](s.seen, a), m:copy()
      copy.fields.value = HEAD:pack(author, round) .. ("<" .. ("d"):rep(#poisoned)):pack(table.unpack(poisoned))
      s[m.sequence] = copy:sign(author)
    end
    return replace(s[m.sequence], "a poisoned vector")
  end),

  on_decide = function(c, e, a)
    local poisoned = c.state[e.sequence]
    if poisoned and poisoned.value == e.value then premise_shown(c, "a vector with the poison '%s' was decided", a.poison) end
  end,
}
