-- A suite to start from: the runs that decide whether a change is good.
--
--   turncoat gate FILE                       runs all of them and gives one verdict
--   turncoat gate FILE --junit junit.xml     in CI: the step fails unless all pass
--   turncoat gate FILE --accept all          accepts the findings of the last gate as known bugs
--
-- A finding of safety needs its name in place of "all". Each becomes a file in findings/ beside this one. Commit it.
--
-- 'turncoat help suite' explains all entries.
return suite "NAME" {
  summary = "A correct cluster, a leader that lies and one that falls silent.",

  -- Scenarios or attacks by name ('turncoat list scenarios'), or files beside this one. Use a table to add settings.
  scenarios = {
    "correct",
    "equivocate-half",
    { "silent-leader", seeds = 2, protocols = { "pbft", "hotstuff" } },
    -- "probe", -- the questions of 'turncoat probe'
    -- { "hunt", runs = 1000 }, -- 'turncoat hunt' with 1,000 runs
  },

  -- Tests your replicas instead of the built-in replicas ('turncoat new cluster mycluster' writes such a file).
  -- cluster = "mycluster.lua",

  -- `require` lists oracles that must be tested. `waive` lists what your protocol omits by design.
  -- require = { "agreement" },
  -- waive   = { "clients" },

  -- The time limit of the whole suite, in seconds. The gate does not pass if runs are left over.
  budget = 600,
}
