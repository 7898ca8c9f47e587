-- A race begins with a block of the traitor on the public head, which it keeps. The payment is in the next public block. Once that has
-- its confirmations, the traitor publishes its chain as soon as it is longer. Each block that it won is used once, as work would be.

local function from_digits(digits) return (digits:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end)) end

-- The probability of catching up, given the weights of the traitor's number of blocks during z public ones: `next_weight` is the ratio
-- of the weight of k + 1 blocks to that of k.
local function compute_success(q, z, next_weight)
  local success, sum, weight = 0, 0, 1
  for k = 0, 40 * z do
    local chance = 1
    for _ = k + 1, z do chance = chance * math.min(1, q / (1 - q)) end
    success, sum, weight = success + weight * chance, sum + weight, weight * next_weight(k)
  end
  return success / sum
end

-- Nakamoto, section 11, approximates that number by a Poisson distribution.
local function compute_nakamoto(q, z) return compute_success(q, z, function(k) return z * q / (1 - q) / (k + 1) end) end

-- Its true distribution is the negative binomial one (Grunspan and Pérez-Marco, Double spend races).
local function compute_exact(q, z) return compute_success(q, z, function(k) return q * (z + k) / (k + 1) end) end

local function extend(c, m)
  local s, slot = c.state, m.fields.block.slot
  local parent = s.race and s.race.tip or s.tip
  if not parent or slot <= parent.slot then return end
  local proposal = m:copy()
  local block = proposal.fields.block
  block.height, block.parent = parent.height + 1, parent.id
  proposal = proposal:sign(m.from)
  s.race = s.race or { base = parent.height }
  s.race[#s.race + 1], s.race.tip = proposal, { id = from_digits(proposal.value), slot = slot, height = parent.height + 1 }
end

local function count_race(c, a, is_won)
  local s = c.state
  s.races, s.won = s.races + 1, s.won + (is_won and 1 or 0)
  if s.races == a.races then c:finish() end
end

-- The chain follows the last public block by half a slot, so that all replicas have seen the confirmations.
local function publish(c, race)
  local s = c.state
  s.race, s.published, s.public, s.tip = nil, race.tip, s.tip, race.tip
  c:after(s.slot / 2, function(c)
    for _, proposal in ipairs(race) do c:send(proposal, { from = c.traitors[1], to = s.correct }) end
    premise_shown(c, "a private chain of %d blocks was published", #race)
  end)
end

local function judge_race(c, a)
  local s, race = c.state, c.state.race
  if not race then return end
  local public = s.tip.height - race.base
  if public >= s.confirmations and #race > public then return publish(c, race) end
  if public - #race >= a.deficit then
    s.race = nil
    count_race(c, a, false)
  end
end

-- A race is won only if a correct replica builds on the published chain.
local function see_public(c, m, a)
  local s, block = c.state, m.fields.block
  if s.published and block.slot > s.published.slot and block.slot > s.public.slot then
    local is_won = block.parent == s.published.id
    if not is_won then s.race, s.tip, s.refused = nil, s.public, s.refused + 1 end
    s.published = nil
    count_race(c, a, is_won)
  end
  if not s.tip or block.height > s.tip.height then s.tip = { id = from_digits(m.value), slot = block.slot, height = block.height } end
end

return attack "private-chain" {
  summary   = "A miner tries to undo a confirmed payment. It builds a chain in private, and publishes it once it is "
    .. "longer than the public chain.",
  source    = "Nakamoto, Bitcoin: A Peer-to-Peer Electronic Cash System, section 11",
  tags      = { "safety", "forking" },
  protocols = { "casper" },
  kinds     = "all",
  args      = {
    races   = { 100, "how many attempts (races) the miner makes", min = 1 },
    deficit = { 7, "the miner abandons an attempt when it is this many blocks behind", min = 1 },
  },
  traitors  = { 0 },
  expect    = { safety = true },
  verdict   = "expected  common-prefix  replica 1 reverted a block with 5 confirmations",

  on_start = function(c)
    local s = c.state
    s.correct, s.confirmations = { table.unpack(c.replicas, 2) }, c.settings.confirmations
    s.slot = c.settings.slot > 0 and c.settings.slot or c.view_timeout / (2 * c.settings.epoch_length)
    s.races, s.won, s.refused, s.slots = 0, 0, 0, {}
    premise_open(c, "no private chain became longer than a public one with %d confirmations", s.confirmations)
  end,

  on_message = function(c, m, a)
    local s, is_traitor = c.state, c:is_traitor(m.from)
    if m.type == "proposal" and is_own(m) and m.view > (s.slots[m.from] or 0) and s.races < a.races then
      s.slots[m.from] = m.view
      if is_traitor then extend(c, m) else see_public(c, m, a) end
      judge_race(c, a)
    end
    if is_traitor and m.type ~= "fetch" then return drop("the traitor builds in private") end
  end,

  on_end = function(c)
    local s, total = c.state, 0
    if s.races == 0 then return end
    if c.settings.finality then
      return c:note(("%d of %d races were won; %d longer chains were refused"):format(s.won, s.races, s.refused))
    end
    for _, id in ipairs(c.replicas) do total = total + c:power(id) end
    local q, rate = c:power(0) / total, s.won / s.races
    local exact = compute_exact(q, s.confirmations)
    local deviation = math.sqrt(exact * (1 - exact) / s.races)
    local text = ("%d of %d races were won: %.4f ± %.4f; exact %.7f, Nakamoto %.7f"):format(
      s.won, s.races, rate, deviation, exact, compute_nakamoto(q, s.confirmations))
    c:check("rate", math.abs(rate - exact) <= 3 * deviation or nil, text)
    c:note(text)
  end,
}
