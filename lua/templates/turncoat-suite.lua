-- What CI runs on your cluster: attacks, probes and a short hunt.
--
--   turncoat gate turncoat-suite.lua                  runs the same on this machine
--   turncoat gate turncoat-suite.lua --accept all     accepts the findings of the last gate as known bugs
--
-- A finding of safety needs its name in place of "all". Each becomes a file in findings/ beside this one. Commit it.
-- Once the bug is fixed, that file is its regression test.
--
-- 'turncoat help suite' explains all entries. 'turncoat help ci' explains the workflow.
return suite "NAME" {
  summary = "Attacks, probes and a short hunt on the project's own replicas.",
  cluster = "FILE",
  world = "virtual", -- virtual time makes runs repeatable. On a machine that lacks it, the gate exits with 77

  -- The cases that cannot be tested, each as ["CASE"] = "reason". Any other untested case makes the gate inconclusive.
  untested = {
  },

  -- 'turncoat list scenarios' names more.
  scenarios = {
    "correct",
    "equivocate-half",
    "silent-leader",
    "partition-and-heal",
    "reorder-and-duplicate",

    -- The probe sends invalid messages. The hunt tries random faults, and `runs` is the number of its tries.
    "probe",
    { "hunt", runs = 200 },
  },

  -- The time limit of the whole suite, in seconds. The gate does not pass if runs are left over.
  budget = 2400,
}
