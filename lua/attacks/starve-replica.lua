local function starve(c, m)
  if not c:is_traitor(m.from) or m.to ~= c.state.victim then return end
  if m.kind == "propose" and is_own(m) then premise_shown(c, "the leader's proposals were kept from replica %d", m.to) end
  return drop("withheld from the victim")
end

local starve_by_signer = by_signer(starve)

return attack "starve-replica" {
  summary  = "The leader sends one backup nothing, and behaves correctly towards all others.",
  source   = "Berger et al., In-dark attacks on BFT state machine replication, SRDS'21",
  tags     = { "liveness", "selective" },
  kinds    = { "propose", "vote?", "new_view?", "checkpoint?", "sync?" },
  args     = { victim = { -1, "the backup that receives nothing from the leader (-1: chosen by the seed)" } },
  traitors = function(c) return { c:traitor(c:leader(c.view)) } end,
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  the starved replica catches up from a checkpoint",

  on_start = function(c, a)
    local others = c:peers(c.traitors[1])
    c.state.victim = a.victim >= 0 and a.victim or others[c:random("victim", #others)]
    c:note("replica " .. c.state.victim .. " is kept in the dark")
    premise_open(c, "replica %d had no proposal for replica %d, because it did not lead", c.traitors[1], c.state.victim)
  end,

  on_message = function(c, m)
    local is_relayed = c.gossips and c:is_traitor(m.from) and m.origin == "relayed" -- it passes nothing on to the victim either
    return (is_relayed and starve or starve_by_signer)(c, m)
  end,
}
