-- What CI runs on your cluster: attacks, probes and a short hunt.
--
--   turncoat gate turncoat-suite.lua     runs the same on this machine
--
-- 'turncoat help suite' explains all entries. 'turncoat help ci' explains the workflow.
return suite "NAME" {
  summary = "Attacks, probes and a short hunt on the project's own replicas.",
  cluster = "FILE",
  world = "virtual", -- virtual time makes runs repeatable. A machine that lacks it runs the cases live
  partial = true, -- if a case needs what your files or this machine lack, list it as "not tested" and do not fail

  -- 'turncoat list scenarios' names more. When a hunt finds a bug, add its attack.lua here as a regression test.
  scenarios = {
    "correct",
    "equivocate-half",
    "silent-leader",
    "partition-and-heal",
    "reorder-and-duplicate",

    -- The probe sends invalid messages. The hunt tries random faults, and `runs` is the number of its tries.
    -- To accept a finding, add the name of the probe's question or of the hunt's oracle to `waive`.
    { "probe", waive = {} },
    { "hunt", runs = 200, waive = {} },
  },

  -- The time limit of the whole suite, in seconds. The gate does not pass if runs are left over.
  budget = 2400,
}
