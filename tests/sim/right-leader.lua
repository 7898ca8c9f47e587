return attack "right-leader" {
  summary = "Checks that c:leader names the signer of each proposal, and the next one before it proposes.",
  kinds = { "propose" },
  expect = { safety = true },

  on_message = function(c, m)
    premise_shown(c, "proposals were seen")
    local foreseen = m.view > 0 or c.state[m.sequence] or m.signer
    c.state[m.sequence + 1] = c:leader(0, m.sequence + 1)
    c:check(
      "leader",
      m.signer == c:leader(m.view) and m.signer == c:leader() and (foreseen == true or foreseen == m.signer)
    )
    if m.sequence % 5 == 0 and m.view == 0 then return drop("so that there are later rounds") end
  end,
}
