-- A suite to start from: the runs that decide whether a change is good.
--
--   turncoat gate FILE                       runs all of them and gives one verdict
--   turncoat gate FILE --junit junit.xml     in CI: the step fails unless all pass
--
-- 'turncoat help suite' explains all entries.
return suite "NAME" {
  summary = "A correct cluster, a leader that lies and one that falls silent.",

  -- Scenarios or attacks by name ('turncoat list scenarios'), or files beside this one. A table says more about one.
  scenarios = {
    "correct",
    "equivocate-half",
    { "silent-leader", seeds = 2, protocols = { "pbft", "hotstuff" } },
    -- "probe", -- the questions of 'turncoat probe'
    -- { "hunt", budget = 300, corpus = "corpus" }, -- 'turncoat hunt' for so many seconds
  },

  -- Your replicas in place of turncoat's own ('turncoat new cluster mycluster'): live, one run at a time.
  -- cluster = "mycluster.lua",

  -- Oracles that must have been judged, and claims that may stay open. The gate names what is waived.
  -- require = { "agreement" },
  -- waive   = { "clients" },

  -- Seconds that all of it may take. What did not run by then fails the gate.
  budget = 600,
}
