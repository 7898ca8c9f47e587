-- Tendermint (Buchman, Kwon and Milosevic, arXiv:1807.04938, algorithm 1). Add justify = "FIELD" where a replica
-- prevotes only after it has checked the proof of lock that the proposal names, and unlocks = true where any later
-- quorum of prevotes ends a lock.
return preset "tendermint" {
  phases = { "prevote", "precommit" },
  prevote = any { proposal, locked "precommit" }, -- before that paper, a locked replica prevoted its own block
  precommit = quorum "prevote",
  decide = quorum "precommit",
  enter = any { previous "precommit", some "anything" },
  lock = "precommit",
  rounds = true,
  leaves = true,
}
