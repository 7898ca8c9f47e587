-- What CI runs on your cluster: attacks, probes and a short hunt.
--
--   turncoat gate turncoat-suite.lua     runs the same on this machine
--
-- 'turncoat help suite' explains all entries, and 'turncoat help ci' the workflow.
return suite "NAME" {
  summary = "Attacks, probes and a short hunt on the project's own replicas.",
  cluster = "FILE",
  world   = "virtual", -- a seed repeats a run, and a busy runner changes no verdict. Needs x86-64; elsewhere write "live"
  partial = true,      -- what the protocol file or the cluster file does not suffice for is listed as not tested, and fails nothing

  -- 'turncoat list scenarios' names more. Add the attack.lua of each finding of a hunt here, as its regression test.
  scenarios = {
    "correct",
    "equivocate-half",
    "silent-leader",
    "partition-and-heal",
    "reorder-and-duplicate",

    -- To accept a check that your replicas omit on purpose, put the name of its question into `waive`; for the hunt, of an oracle.
    { "probe", waive = {} },
    { "hunt", budget = 60, corpus = ".turncoat/corpus", waive = {} },
  },

  -- Seconds that all of it may take. What did not run by then fails the gate.
  budget = 2400,
}
