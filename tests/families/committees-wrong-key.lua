return scenario "committees-wrong-key" {
  summary = "A step has a wrong key.",
  protocol = "committees-words.lua",
  cluster = reference { n = 4, settings = { key = "afer" } },
}
