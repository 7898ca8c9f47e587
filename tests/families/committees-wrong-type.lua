return scenario "committees-wrong-type" {
  summary = "A step has a wrong type.",
  protocol = "committees-words.lua",
  cluster = reference { n = 4, settings = { key = "threshold" } },
}
