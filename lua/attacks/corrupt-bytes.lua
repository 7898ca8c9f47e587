return attack "corrupt-bytes" {
  summary  = "turncoat changes some bytes in one replica's messages. The receivers must reject these messages and keep "
    .. "running.",
  source   = "GHSA-hrhf and GHSA-p7mv (malformed messages that stopped validators)",
  tags     = { "robustness", "network" },
  kinds    = { "propose", "vote", "certificate", "new_view", "view_change", "checkpoint", "sync", "reply" },
  args     = {
    share  = { 0.3, "the share of the replica's messages that are corrupted, 0 to 1", min = 0, max = 1 },
    leader = { false, "corrupt the leader's messages instead of a backup's messages" },
  },
  traitors = function(c, a)
    if a.leader then return { c:traitor(c:leader(c.view)) } end
    return { c:traitor(c:backups(c.view)[1]) }
  end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  crashes  no replica ended; 1204 messages with a bad signature were rejected",

  on_message = function(c, m, a)
    if c:is_traitor(m.from) and c:random(m) < a.share then return corrupt() end
  end,
}
