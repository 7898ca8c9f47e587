-- The 2-chain of DiemBFT v4 and Jolteon. A timeout of round r is a view change for view r + 1, and a timeout
-- certificate a new view. There is no lock: after a timeout, the certificates that the timeouts report bind the leader
-- and its voters.
local justified = all { carried "prepare", any { consecutive "prepare", carried "view_change" } }

return preset "diem" {
  phases = { "prepare" },
  enter = any { previous "prepare", quorum "view_change" },
  propose = justified,
  prepare = all { proposal, justified },
  decide = chain(2),
  leaves = true,
  reports = true,
  adopts = true,
  blocks = true,
  epochs = true,
}
