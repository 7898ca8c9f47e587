-- A link is *justifiable* if the traitor's vote is all that it lacks. The attack keeps one on the fork that the validators have left,
-- and completes it as soon as they have made another on their present fork. So each link skips an epoch, and finalizes nothing.
--
-- The first such link needs a slow network: blocks are held between two groups, of which the early voters are one. Later messages of
-- correct validators are not touched.

local function to_hex(bytes) return (bytes:gsub(".", function(byte) return ("%02x"):format(byte:byte()) end)) end

-- Counts a correct validator's vote, and returns whether it made its link justifiable.
local function count_vote(c, m)
  local s, vote = c.state, m.fields
  if vote.target > s.epoch then s.epoch, s.links = vote.target, {} end
  if vote.target < s.epoch then return false end
  local key = vote.source .. vote.target_block
  local link = s.links[key] or { stake = 0 }
  s.links[key] = link
  if link[m.from] then return false end
  local was_short = link.stake < s.needed
  link[m.from], link.stake = true, link.stake + c:power(m.from)
  return was_short and link.stake >= s.needed
end

local function take_vote(c, m) return m:with { signer = c.traitors[1] }:sign(c.traitors[1]) end

-- The network is good from the end of an epoch on, once the fork of the late voters is the longest.
local function end_setup(c, m)
  local s = c.state
  if m.from ~= s.last or not s.kept or s.heights.late <= s.heights.early + 1 then return end
  s.is_ending = true
  c:after(s.slot / 4, function(c)
    s.is_bouncing = true
    c:release("blocks")
    c:note(("the network is good from epoch %d on"):format(s.epoch + 1))
  end)
end

local function set_up(c, m)
  local s = c.state
  local from, to = s.is_early[m.from] and "early" or "late", s.is_early[m.to] and "early" or "late"
  if m.type == "vote" then
    if count_vote(c, m) and not s.kept and s.forks[to_hex(m.fields.target_block)] == "early" then s.kept = take_vote(c, m) end
    if not s.is_ending then end_setup(c, m) end
    return
  end
  if m.type == "proposal" and is_own(m) then
    s.forks[m.value], s.heights[from] = from, math.max(s.heights[from], m.fields.block.height)
  end
  -- Once the link is there, each early voter extends that fork alone, so that it grows slowly.
  if from ~= to or s.kept and from == "early" then return hold("blocks", "the network is slow") end
end

local function bounce(c, m)
  local s = c.state
  if m.type ~= "vote" then return end
  local vote = m.fields
  if s.sent and vote.source == s.sent.source and vote.target == s.sent.epoch then s.sent, s.bounces = nil, s.bounces + 1 end
  if not count_vote(c, m) or vote.target <= s.kept.fields.target then return end
  c:send(s.kept, { from = c.traitors[1], to = s.correct })
  premise_shown(c, "the traitor completed the link to epoch %d when epoch %d was justifiable", s.kept.fields.target, vote.target)
  s.sent = vote.source < s.kept.fields.target and { source = s.kept.fields.target, epoch = vote.target } or nil
  s.kept = take_vote(c, m)
end

return attack "ffg-bouncing" {
  summary   = "A validator publishes each vote one epoch late. Two forks are then justified in turn, and neither fork "
    .. "is finalized.",
  source    = "Nakamura, Analysis of bouncing attack on FFG, ethresear.ch/t/6113",
  tags      = { "liveness" },
  protocols = { "casper" },
  kinds     = "all",
  traitors  = function(c) return { c.n - 1 } end,
  expect    = { safety = true, liveness = true },
  verdict   = "violated  bounded-recovery  nothing is finalized, although all messages of correct validators arrive",

  on_start = function(c)
    local s, total, early = c.state, 0, 0
    for _, id in ipairs(c.replicas) do total = total + c:power(id) end
    s.needed = 2 * total // 3 + 1 - c:power(c.n - 1)
    s.correct, s.is_early, s.last = { table.unpack(c.replicas, 1, c.n - 1) }, {}, c.n - 2
    for _, id in ipairs(s.correct) do
      s.is_early[id] = early < s.needed
      early = early + c:power(id)
    end
    s.slot = c.settings.slot > 0 and c.settings.slot or c.view_timeout / (2 * c.settings.epoch_length)
    s.epoch, s.links, s.forks, s.heights, s.bounces = 0, {}, {}, { early = 0, late = 0 }, 0
    c:pause(c.n - 1) -- its program would vote in time
    premise_open(c, "no justifiable checkpoint was left on a shorter fork")
  end,

  on_message = function(c, m)
    local s = c.state
    if c:is_traitor(m.from) or c:is_traitor(m.to) then return end
    if s.is_bouncing then return bounce(c, m) end
    return set_up(c, m)
  end,

  on_end = function(c)
    c:note(("in %d epochs the last voters moved to the other fork"):format(c.state.bounces))
  end,
}
