-- A scenario to start from: a cluster, an attack, three phases and the outcome that is expected.
--
--   turncoat run FILE --world sim     in the simulation, in a few seconds
--   turncoat run FILE                 on real processes
--   turncoat hunt FILE                many simulated runs, each with another seed
--
-- 'turncoat help scenario' and 'turncoat help api' explain all entries.
return scenario "NAME" {
  summary = "The leader falls silent; the others replace it and go on.",

  -- pbft, hotstuff, chained-hotstuff, tendermint or cometbft.
  protocol = "pbft",

  -- Replicas that turncoat starts. To use your replicas, write cluster = load "mycluster.lua" ('turncoat new cluster mycluster').
  cluster = reference { n = 4, clients = 4 },

  -- A name ('turncoat list attacks') or a file beside this one, and its arguments.
  attack = "silent-leader",
  args   = { replies = true },

  -- Seconds before, during and after the attack.
  phases = { before = 1, during = 3, after = 2 },

  -- "holds" means that no oracle may fail. Add evidence = true if the traitor's signatures must also expose it.
  expect = { verdict = "holds" },

  -- Limits for measured values. If a limit is missed, the exit code is 2 ('turncoat help thresholds').
  -- thresholds = { ["decision_latency{phase:after}"] = { "p(99)<800ms" } },
}
