return schedule "lose-all" {
  summary = "All messages are lost during the first second, when the replicas connect.",
  phases = { before = 0 },
  { "drop", lasts = 1 },
}
