local FIRST_CLIENT <const> = 128
local ROUNDS <const> = 3
local SAMPLE <const> = 5 -- transactions with which each replica is tried
local SAMPLES_AFTER_RESTART <const> = 4 -- a node may refuse for a moment while it catches up
local CATCH_UP <const> = 30 -- seconds

local function send_burst(c, a, victim)
  c:burst(victim, a.count)
  if a.queries > 0 then c:burst(victim, a.queries, "queries") end
end

local function get_height(c, id) return c:decided(id) or 0 end

-- Waits until the victim has made so many decisions more than it or its peer has now, and is level with the peer.
-- Returns nil if that takes too long.
local function await_catching_up(c, victim, decisions, pause)
  local peer = peer_of(c, victim)
  local goal = math.max(get_height(c, peer), get_height(c, victim)) + decisions
  c:prolong(CATCH_UP + 4 * pause)
  return c:await(function() return get_height(c, victim) >= math.max(goal, get_height(c, peer)) end, CATCH_UP)
end

local function try_each_replica(c)
  for _, id in ipairs(c.replicas) do
    c:burst(id, SAMPLE)
  end
end

local function send_bursts(c, a)
  local victim = a.victim >= 0 and a.victim or c:random("victim", c.n) - 1
  local pause = math.max(c.pace, 0.5)
  premise_open(c, "the attack ended before replica %d had got all its bursts", victim)
  c:prolong(7 * pause)
  send_burst(c, a, victim)
  c:burst(victim, 1, a.largest)
  c:await(2 * pause)
  if a.cut then
    c:partition { { victim } }
    send_burst(c, a, victim)
    c:await(pause)
    c:heal()
    -- The transactions that only the victim holds must have time to spread, or its restart would excuse their loss.
    await_catching_up(c, victim, 2, pause)
    c:await(2 * pause)
  end
  if a.restart then
    send_burst(c, a, victim)
    c:await(pause * c:random("restart") / 2)
    c:restart(victim)
    c:burst(peer_of(c, victim), a.count)
    c:prolong(c.start_time + pause)
    c:await(c.start_time) -- for so long it counts as faulty, and may refuse
  end
  for _ = 1, a.restart and SAMPLES_AFTER_RESTART or 1 do
    local is_level = not a.restart or await_catching_up(c, victim, 1, pause)
    try_each_replica(c)
    if not is_level then break end
  end
  c:await(pause)
  premise_shown(
    c,
    "replica %d got bursts of %d transactions and %d queries, and then each replica got transactions",
    victim,
    a.count,
    a.queries
  )
  c:finish()
end

-- The clients' own requests make the bursts.
local function release_bursts(c, a, obstacle)
  local s, most, rounds = c.state, 0, 0
  premise_open(c, "no two requests of clients could be held back together, and c:burst is not possible: %s", obstacle)
  c:note("a request that is decided twice is found only if the decisions list their requests (oracle exactly-once)")
  c:prolong(2 * ROUNDS * a.hold)
  while rounds < ROUNDS or most < 2 do
    s.held = 0
    c:await(a.hold)
    c:release("burst")
    most, rounds, s.held = math.max(most, s.held), rounds + 1, nil
    if most > 1 then premise_shown(c, "up to %d requests of clients were held back and released at once", most) end
    c:await(a.hold / 2)
  end
  c:finish()
end

return attack "request-burst" {
  summary   = "A replica gets bursts of transactions and queries, also while it is cut off and as it restarts. Then "
    .. "each replica gets transactions. Without a built-in load, the clients' requests are held back and released at once.",
  source    = "celestia-app issue 2454 (stuck transactions); tendermint issues 4188 (repeated ones) and 1642 (stalls)",
  tags      = { "operations", "liveness" },
  kinds     = { "request?", "other?" },
  args      = {
    victim  = { -1, "the replica that gets the bursts (-1: the seed decides)", min = -1 },
    count   = { 30, "the transactions in a burst, which vary in size", min = 1, max = 100000 },
    largest = { 100000, "the size of one more transaction, in bytes", min = 32, max = 33554432 },
    queries = { 16, "the queries in a burst", min = 0, max = 100000 },
    cut     = { true, "whether one burst comes while the replica is cut off" },
    restart = { true, "whether the replica restarts during one burst" },
    hold    = { 0.5, "for how many seconds requests are held back, without a built-in load", min = 0.001, max = 600 },
  },
  expect    = { safety = true, liveness = true },
  require   = { "inclusion" },
  processes = function() return {} end,
  verdict   = "holds  inclusion  201 transactions decided once within 8.1 s",

  run = function(c, a)
    local can_burst, obstacle = c:can("burst")
    if can_burst then send_bursts(c, a) else release_bursts(c, a, obstacle) end
  end,

  on_message = function(c, m)
    local s = c.state
    if not s.held or m.from < FIRST_CLIENT then return end
    s.held = s.held + 1
    return hold("burst")
  end,
}
