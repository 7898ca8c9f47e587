-- Chained HotStuff (Yin et al., PODC'19, algorithm 3). For the basic one (algorithm 2):
-- hotstuff { phases = { "prepare", "precommit", "commit" }, precommit = quorum "prepare", commit = quorum "precommit",
--            decide = quorum "commit", lock = "commit", adopts = true }.
return preset "hotstuff" {
  phases = { "prepare" },
  propose = carried "prepare",
  prepare = all { proposal, carried "prepare" },
  decide = chain(3),
  lock = 2,
  blocks = true,
}
