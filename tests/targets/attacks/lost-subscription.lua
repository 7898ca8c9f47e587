-- Replica 2 restarts and falls behind. All that it sends on its new connections is lost for a while, and with that its
-- subscription to its peers' heights.
return schedule "lost-subscription" {
  summary = "A restarted replica loses its first messages.",
  { "kill", node = 2, lasts = 3 },
  { "drop", from = 2, lasts = 6 },
}
