-- IBFT 2.0 and QBFT (Moniz, arXiv:2002.03613). For IBFT 1.0, whose round changes report nothing:
-- ibft { lock = "commit", enter = quorum "view_change", reports = false, adopts = false }.
-- If a commit also counts as a prepare, and a locked replica commits at once, add commit = any { quorum "prepare",
-- locked "commit" }.
return preset "ibft" {
  phases = { "prepare", "commit" },
  prepare = proposal,
  commit = quorum "prepare",
  decide = quorum "commit",
  -- its timer takes it to the round, where it may miss the proposal
  enter = any { carried "view_change", quorum "prepare" },
  rounds = true,
  leaves = true,
  reports = true,
  adopts = true,
}
