return attack "flood" {
  summary  = "A traitor floods one replica with validly signed messages for ever new views, sequence numbers and values, and keeps "
    .. "reconnecting to another. Their memory, open files and data on disk must level off.",
  source   = "Castro & Liskov, OSDI'99, section 4.3 (watermarks bound what a replica keeps)",
  tags     = { "operations", "resources" },
  kinds    = { "vote?", "propose?", "checkpoint?", "view_change?" },
  args     = {
    rate      = { 2000, "messages a second", min = 20, max = 4000 },
    vary      = { "all", "what is new in each message: sequence, view, value, all of these in turn, or nothing" },
    reconnect = { true, "whether the traitor's connections to a second replica are reset twice a second" },
  },
  traitors = function(c) return { c:traitor((c:leader() + 1) % c.n) } end,
  expect   = { safety = true, liveness = true },
  require  = { "growth" },
  verdict  = "holds  growth  3 replicas without steady growth",

  on_start = function(c, a)
    if not ({ all = true, sequence = true, view = true, value = true, nothing = true })[a.vary] then
      error("--arg vary: expected all, sequence, view, value or nothing, found " .. a.vary)
    end
    local by = c.traitors[1]
    local to, second = peer_of(c, by), peer_of(c, by, 2)
    c.state.options = { to = to, rate = a.rate, vary = a.vary, reconnect = a.reconnect and second ~= to and second or nil }
    c.state.has_votes = has_votes(c)
    premise_open(c, "replica %d sent no message from which a flood could be made", by)
  end,

  on_message = function(c, m)
    local s = c.state
    if not c:is_traitor(m.from) or m:has("signer") and not is_own(m) or m.kind == "propose" and s.has_votes then return end
    c:flood(m, s.options)
    premise_shown(c, "replica %d flooded replica %d", m.from, s.options.to)
    -- A healthy cluster sends no view change, so the flood gets one that is built.
    for _, row in ipairs(not s.has_begun and c.types or {}) do
      if row.kind == "view_change" then
        local is_built, built = pcall(c.build, c, row.name, { view = c.view })
        if is_built then c:flood(built) end
      end
    end
    s.has_begun = true
  end,
}
