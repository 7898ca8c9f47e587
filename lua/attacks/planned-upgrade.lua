local AHEAD = 2 -- sequence numbers from the first decision of the attack to the default height

-- Each replica is upgraded when it reports the height. One that lags behind may need its peers for that, and is not awaited for long.
local function upgrade_at(c, height)
  local is_done, deadline = {}, nil
  local function find_due()
    for _, id in ipairs(c.replicas) do
      if not is_done[id] and ((c:decided(id) or 0) >= height or deadline and c.now >= deadline) then return id end
    end
  end
  premise_open(c, "no replica reached height %d", height)
  for _ = 1, c.n do
    local id
    repeat id = c:await(find_due, c.view_timeout) until id
    is_done[id], deadline = true, deadline or c.now + c.view_timeout
    if not c:is_upgraded(id) then c:upgrade(id) end
  end
end

return attack "planned-upgrade" {
  summary  = "All replicas stop at one height, and start again with the second program. Needs `upgrade` in the cluster file.",
  source   = "cosmos-sdk issue 12313",
  tags     = { "operations", "safety", "liveness", "crash" },
  args     = {
    height = { 0, "the sequence number at which turncoat stops the replicas (0: soon after the attack begins)", min = 0 },
    wait   = { false, "do not stop the replicas, but wait for the stop that their chain or the cluster file has planned" },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded-recovery  first decision 1.4 s after the last replica was back",

  run = function(c, a)
    premise_open(c, "the cluster decided nothing during the attack")
    local present = c:await{ event = "decide" }.sequence
    if not a.wait then upgrade_at(c, a.height > 0 and a.height or present + AHEAD) end
    await_program(c, c.replicas, true)
    premise_shown(c, "all replicas stopped, and decided again with the second program")
    c:finish()
  end,
}
