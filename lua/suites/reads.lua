return suite "reads" {
  summary = "PBFT whose clients read without consensus, at each consistency level that it supports.",
  protocols = "pbft",
  scenarios = { "reads-quorum", "reads-forwarded", "reads-sticky", "reads-local" },
}
