-- The vectors 1 and -1 have the same score by Krum.
return model "aggregation-ties" {
  extends = "federated",
  cluster = reference { n = 4, view_timeout = 0.05 },
  settings = { rule = "krum", inputs = { { 9 }, { 1 }, { -1 }, { -9 } } },
}
