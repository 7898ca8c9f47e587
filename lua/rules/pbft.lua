-- PBFT (Castro and Liskov, OSDI'99, sections 4.2 and 4.4). `reports` and `adopts` are on wherever the protocol file
-- describes what a view change lists.
return preset "pbft" {
  phases = { "prepare", "commit" },
  prepare = proposal,
  commit = quorum "prepare",
  decide = quorum "commit",
  enter = quorum "view_change",
  proposal_votes = true, -- the leader sends no prepare
  leaves = true,
}
