return attack "late-delivery" {
  summary  = "One replica receives the messages for a sequence number only after it has fetched a state that includes "
    .. "this decision.",
  source   = "SmartBFT issue 570 (what a synchronisation had delivered was delivered again)",
  tags     = { "safety", "state-transfer", "network" },
  kinds    = { "propose", "vote?", "sync" },
  args     = {
    victim = { -1, "the replica that receives the messages late (-1: the last backup)" },
    late   = { 0.02, "seconds from the state transfer until the held messages are delivered", min = 0 },
    every  = { 1.5, "seconds until the attack is repeated with another sequence number", min = 0.1 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  exactly once  what the state held was not executed again",

  on_start = function(c, a)
    local s = c.state
    local backups = c:backups(c.view)
    s.victim = a.victim >= 0 and a.victim or c:victim(backups[#backups])
    s.step = has_votes(c) and "vote" or "propose" -- the kind of message which shows that the others go on
    premise_open(c, "the other replicas made no progress while messages to replica %d were held back", s.victim)
    local function again(c, a)
      c:release("late")
      s.sequence = nil
      c:after(a.every, again)
    end
    c:after(a.every, again)
  end,

  on_message = function(c, m, a)
    local s = c.state
    -- On any link: gossip sends a peer that is behind no later votes.
    if s.sequence and m.kind == s.step and m:has("sequence") and m.sequence > s.sequence then
      premise_shown(c, "the others went past sequence %d before replica %d heard of it", s.sequence, s.victim)
    end
    if m.to ~= s.victim then return end
    if m.kind == "sync" then
      if m.type == "state" and s.sequence and m:has("sequence") and m.sequence >= s.sequence then
        c:after(a.late, function(c) c:release("late") end)
      end
      return
    end
    if not m:has("sequence") then return end
    if s.sequence == nil and m.kind == "propose" and m.sequence % 4 == 1 then s.sequence = m.sequence end
    if m.sequence == s.sequence then return hold("late", "until the state has come") end
  end,

  on_end = function(c)
    c:release("late")
  end,
}
