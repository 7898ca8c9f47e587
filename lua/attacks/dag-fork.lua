return attack "dag-fork" {
  summary  = "A traitor signs two different units (vertices of the DAG) for one round, and sends them to different "
    .. "replicas.",
  source   = "Gągol et al., Aleph, arXiv 1908.05156",
  tags     = { "safety", "equivocation", "dag" },
  needs    = { "family dag" },
  kinds    = { "propose" },
  args     = {
    by      = { -1, "the first traitor (-1: chosen by the seed)", min = -1, replica = true },
    forkers = { 1, "the number of traitors. They are consecutive replicas", min = 1 },
    share   = { 1/3, "the share of the other replicas that get the second unit", min = 0, max = 1 },
    rounds  = { 1, "the number of rounds in which each traitor signs two units", min = 1, max = 1000 },
  },
  traitors = function(c, a)
    local first, traitors = a.by >= 0 and a.by or c:random("forker", c.n) - 1, {}
    for i = 1, a.forkers do traitors[i] = (first + i - 1) % c.n end
    return traitors
  end,
  expect   = { safety = true, liveness = true, evidence = true },
  verdict  = "caught  forks  replica 2 made two units for round 26: 4be1a07c… and 90d3f1e2…",

  on_start = function(c)
    for _, id in ipairs(c.traitors) do c.state[id] = { count = 0 } end
    premise_open(c, "replica %d sent no unit", c.traitors[1])
  end,

  on_message = by_signer(function(c, m, a)
    if not c:is_traitor(m.from) or not is_own(m) then return end
    local forks = c.state[m.from]
    if not forks[m.value] and forks.count < a.rounds and m.occurrence == 0 then
      local second, why = m:perturb()
      if not second then return premise_open(c, "no second unit: %s", why) end
      forks[m.value] = { second = second:sign(m.from), side = c:split(c:others(c.traitors), a.share, m.value) }
      forks.count = forks.count + 1
    end
    local fork = forks[m.value]
    if not (fork and fork.side[m.to]) then return end
    premise_shown(c, "replica %d was sent a second unit of replica %d for round %d", m.to, m.from, m.sequence)
    return replace(fork.second, "the second unit")
  end),
}
