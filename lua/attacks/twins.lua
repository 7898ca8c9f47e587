---Connects the second process to its side. The clients change between the processes, so that each has requests to propose.
local function connect(c, a)
  local nodes = { c.state.has_clients and 128 or nil }
  for id in pairs(c.state.side) do nodes[#nodes + 1] = id end
  c:twin(c.traitors[1], nodes)
  c.state.has_clients = not c.state.has_clients
  if a.period > 0 then c:after(a.period, connect) end
end

return attack "twins" {
  summary  = "The leader runs as two processes with the same key, and each process talks to some of the backups. Needs "
    .. "a cluster file with `start`.",
  source   = "Bano et al., Twins, OPODIS'21",
  tags     = { "safety", "equivocation" },
  kinds    = "all",
  args     = {
    share  = { 1/2, "share of the backups that are connected to the second process, 0 to 1", min = 0, max = 1 },
    period = { 1, "seconds after which the clients switch to the other process (0: they stay with the "
      .. "first process)", min = 0 },
  },
  traitors = function(c) return { c:traitor(c:leader(c.view)) } end,
  expect   = { safety = true },
  phases   = { before = 0 }, -- a replica that keeps its state in memory begins as its twin does
  verdict  = "holds  agreement  the replicas on both sides decided the same values",

  on_start = function(c, a)
    local traitor = c.traitors[1]
    c.state.side = c:split(c:peers(traitor), a.share)
    connect(c, a)
    -- Gossip tells both processes the same, so they differ only once they propose.
    for _, row in ipairs(c.gossips and not c.tracks_peers and c.types or {}) do
      if row.kind == "propose" then c.state.awaits_proposal = true end
    end
    premise_open(c, "the second process of replica %d sent %s to a replica: see logs/node-%d-twin.log", traitor,
      c.state.awaits_proposal and "no proposal" or "nothing", traitor)
  end,

  on_message = function(c, m)
    if not (c:is_traitor(m.from) and c.state.side[m.to]) then return end
    if not c.state.awaits_proposal then
      premise_shown(c, "the second process of replica %d sent a message to replica %d", m.from, m.to)
    elseif m.kind == "propose" and is_own(m) then
      premise_shown(c, "the second process of replica %d sent its proposal to replica %d", m.from, m.to)
    end
  end,
}
