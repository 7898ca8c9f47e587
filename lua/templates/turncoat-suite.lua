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
  world = "virtual", -- virtual time makes runs repeatable. A machine that lacks it runs the cases live
  partial = true, -- if a case needs what your files or this machine lack, list it as "not tested" and do not fail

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
