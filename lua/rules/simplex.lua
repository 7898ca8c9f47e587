-- Simplex (Chan and Pass, TCC'23). A notarize vote is a prepare, and a finalize vote a commit. A nullify vote of view v
-- is a view change for view v + 1, and a nullification a new view. Add parent_view = "FIELD" or parent = "FIELD", and
-- proposal_votes = true if the leader's vote is its proposal.
return preset "simplex" {
  phases = { "prepare", "commit" },
  enter = any { previous "prepare", previous "commit", quorum "view_change", quorum "prepare", quorum "commit" },
  propose = extends "prepare",
  prepare = any { all { proposal, extends "prepare" }, quorum "prepare", quorum "commit" },
  commit = any { quorum "prepare", quorum "commit" },
  decide = quorum "commit",
  exclusive = { "commit", "view_change" },
  blocks = true,
  epochs = true,
}
