return attack "cut-view-change" {
  summary  = "The leader stops. While the view changes are sent, the link between the next leader and one backup is "
    .. "cut.",
  source   = "fabric issue 1917 (a view change that one lost message held up for good)",
  tags     = { "liveness", "network", "view-change" },
  kinds    = { "view_change" },
  args     = {
    heal = { 0.3, "how long the link stays cut after the last view change was sent, in seconds", min = 0 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  the view changes were said again when the link was back",

  run = function(c, a)
    if not pcall(c.matcher, c, { "view_change" }) then return premise_open(c, "the protocol has no view changes") end
    local leader, successor = c:leader(0), c:leader(1)
    local backups = c:others(leader, successor)
    local backup = backups[#backups]
    c:sever(successor, backup)
    c:pause(leader)
    c:given { "view_change", view = { min = 1 }, by = { successor, backup } }
    c:await(a.heal)
    c:heal()
  end,
}
