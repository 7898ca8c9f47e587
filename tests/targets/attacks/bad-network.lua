-- No replica lies, so whatever the rules find is a mistake of the program or of its description. ../accusations.py runs it.

--- Each begins an episode, and may return the verdict for its messages. `pick(name, n)` is a number from 1 to n, or below 1 without n.
local episodes = {
  function() end,
  function(_, pick) -- lossy links
    local share = 0.4 * pick "share"
    return function(c, m) return c:random(m) < share and drop() or nil end
  end,
  function(_, pick) -- messages overtake each other
    local window = pick "window" * pick "window"
    return function() return reorder(window) end
  end,
  function(c, pick) -- one replica hears late, or nothing
    local victim, late = pick("victim", c.n) - 1, pick("how", 2) == 1 and 3 * pick "late"
    return function(_, m)
      if m.to == victim then return late and delay(late) or drop() end
    end
  end,
  function(c, pick) -- votes reach at most one replica, so that views change with a slot half finished
    local lucky, spared = pick("lucky", c.n + 1) - 1, ({ "prepare", "prevote", "" })[pick("spared", 3)]
    return function(_, m)
      if m.kind == "vote" and m.phase ~= spared and m.to ~= lucky then return drop() end
    end
  end,
  function(c, pick)
    local side = {}
    for id in pairs(c:split(c.replicas, pick("size", c.n // 2) / c.n, pick "side")) do side[#side + 1] = id end
    c:partition { side }
  end,
  function(c) c:partition { { c:leader(c.view) } } end,
}

local function begin_episode(c, a)
  local s = c.state
  s.episode = (s.episode or 0) + 1
  local function pick(name, n)
    local key = name .. " " .. s.episode
    return n and c:random(key, n) or c:random(key)
  end
  local length = a.longest * (0.1 + 0.9 * pick "length")
  c:heal()
  s.verdict = episodes[pick("episode", #episodes)](c, pick)
  if pick "restart" < a.restarts then
    local victim = pick("restarted", c.n) - 1
    c:after(length / 2 * pick "kill", function() c:kill(victim) end)
    c:after(length / 2 * (1 + pick "start"), function() c:restart(victim) end)
  end
  c:after(length, begin_episode)
end

return attack "bad-network" {
  summary = "Episodes of losses, delays and partitions follow each other at random, and replicas are restarted in them.",
  kinds   = "all",
  args    = {
    longest  = { 3.5, "seconds that an episode lasts at most; more than a view's timer", min = 0.1 },
    restarts = { 0.3, "share of the episodes in which a replica is killed and started again", min = 0, max = 1 },
  },
  expect  = { safety = true },
  processes = function(a) return a.restarts > 0 and { "kill", "restart" } or {} end,

  on_start = begin_episode,
  on_message = function(c, m)
    if c.state.verdict and m.from < c.n and m.to < c.n then return c.state.verdict(c, m) end
  end,
}
