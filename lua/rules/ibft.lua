-- IBFT 2.0 and QBFT (Moniz, arXiv:2002.03613). For IBFT 1.0, whose round changes report nothing:
-- ibft { lock = "commit", enter = quorum "view_change", reports = false, adopts = false }.
return preset "ibft" {
  phases  = { "prepare", "commit" },
  prepare = proposal,
  commit  = quorum "prepare",
  decide  = quorum "commit",
  enter   = carried "view_change",
  rounds  = true,
  leaves  = true,
  reports = true,
  adopts  = true,
}
