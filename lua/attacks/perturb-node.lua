return attack "perturb-node" {
  summary  = "One replica is cut off, frozen, killed or restarted for a while, and must catch up.",
  source   = "CometBFT test/e2e/runner/perturb.go (disconnect, pause, kill, restart)",
  tags     = { "liveness", "crash", "network" },
  kinds    = "all",
  args     = {
    how    = { "kill", "disconnect, pause, kill or restart" },
    victim = { 3, "the affected replica", min = 0 },
    down   = { 2.0, "how long the fault lasts, in seconds. For restart, the time counts from the request "
      .. "to stop", min = 0, timers = 1.5 },
  },
  expect   = { safety = true, liveness = true },
  processes = function(a)
    local needs = { disconnect = {}, pause = { "pause" } }
    return needs[a.how] or { "kill", "restart" }
  end,
  verdict  = "holds  bounded-recovery  first decision 0.3 s after the replica was back",

  on_start = function(c, a)
    local known = { disconnect = true, pause = true, kill = true, restart = true }
    if not known[a.how] then error("how: expected disconnect, pause, kill or restart, found '" .. a.how .. "'") end
    c.state.has_votes = has_votes(c)
    c.state.has_roles = c.state.has_votes
    for _, row in ipairs(c.types) do c.state.has_roles = c.state.has_roles or row.kind == "propose" end
  end,

  -- Once it takes part: a node that is still catching up is another story.
  on_message = function(c, m, a)
    local is_step = m.kind == "vote" or m.kind == "propose" or m.type == "bytes"
    if not is_step and c.state.has_roles then return end -- without roles, any message will do
    if m.kind == "propose" and c.state.has_votes then return end
    local voter = m:has("signer") and m.signer or m.from -- the voter, if known
    if c.state.begun or voter ~= a.victim then return end
    c.state.begun = true
    if a.how == "disconnect" then
      local others = {}
      for _, id in ipairs(c.replicas) do
        if id ~= a.victim then others[#others + 1] = id end
      end
      c:partition{ { a.victim }, others }
      c:after(a.down, function(c) c:heal() end)
    elseif a.how == "pause" then
      c:pause(a.victim)
      c:after(a.down, function(c, a) c:resume(a.victim) end)
    else
      if a.how == "kill" then c:kill(a.victim) else c:stop(a.victim) end
      c:after(a.down, function(c, a) c:restart(a.victim) end)
    end
    c:note(("replica %d: %s"):format(a.victim, a.how))
  end,
}
