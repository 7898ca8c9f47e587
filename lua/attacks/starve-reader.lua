return attack "starve-reader" {
  summary   = "The leader sends nothing to one backup, and answers one client's reads falsely. The client then depends "
    .. "on that backup's answer.",
  source    = "Berger, Reiser, Bessani: Making Reads in BFT State Machine Replication Fast, Linearizable, and Live, SRDS'21",
  tags      = { "liveness", "selective", "reads" },
  kinds     = { "request", "reply", "propose", "vote", "checkpoint", "sync", "new_view" },
  protocols = { "pbft" },
  traitors  = function(c) return { c:traitor(c:leader(c.view)) } end,
  expect    = { safety = true, liveness = true },
  verdict   = "holds  client-progress  the other backups forward the decision, and the backup answers",

  on_start = function(c)
    local backups = c:peers(c.traitors[1])
    c.state.dark = backups[#backups]
    premise_open(c, "replica %d answered no read of a client", c.traitors[1])
  end,

  on_message = function(c, m)
    local s, traitor = c.state, c.traitors[1]
    if m.kind == "request" then
      s.client = s.client or m.signer
      -- The packed Operation of a get has no code, so it begins with its key.
      if m.signer == s.client and m.fields.operation:byte(1) == 0x12 then s.read = m.fields.timestamp end
    end
    if m.from ~= traitor then return end
    if m.to == s.dark then return drop("withheld from the victim") end
    if m.kind == "reply" and m.to == s.client and m.fields.timestamp == s.read then
      premise_shown(c, "replica %d received nothing from the leader, and a read got a false answer", s.dark)
      return replace(m:with { result = "\x08\x01\x12\x05false" }:sign(traitor), "a false answer")
    end
  end,
}
