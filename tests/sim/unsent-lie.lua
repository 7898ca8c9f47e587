return attack "unsent-lie" {
  summary = "Signs a second proposal, but only delays the first.",
  kinds = { "propose" },
  args = { send = { false, "send the second one after all" } },
  traitors = { 0 },
  expect = { safety = true },

  on_message = function(c, m, a)
    if m.from ~= 0 then return end
    local second = m:perturb():sign(0)
    premise_shown(c, "so it believes")
    return a.send and replace(m, second) or delay(0.001)
  end,
}
