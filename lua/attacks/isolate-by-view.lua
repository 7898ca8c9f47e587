-- Rounds rise only after a fault. Unless a cut in round 0 is that fault, the rounds of all sequence numbers are counted in place of
-- views. Every message then belongs to the latest one, or a replica that has fallen behind would stay isolated.
local function find_place(c, m)
  if not c.state.counts_rounds then return m:has("view") and m.view or nil end
  local s = c.state
  if m:has("view") and m:has("sequence") and (not s.place or m.sequence > s.sequence or m.sequence == s.sequence and m.view > s.round) then
    s.place, s.sequence, s.round = (s.place or -1) + 1, m.sequence, m.view
  end
  return s.place
end

return attack "isolate-by-view" {
  summary  = "turncoat cuts one replica off from the others during the views that you choose. No replica is a traitor.",
  source   = "Bano et al., Twins, OPODIS'21 (the default is its schedule against Fast-HotStuff, for the leaders 0 0 0 0 1 0 2 1 1 2 2)",
  tags     = { "safety", "network" },
  kinds    = "all",
  args     = { cuts = { "5-6:1/7-8:2/9-11:1", "which replica is cut off in which views, as FIRST-LAST:REPLICA. "
    .. "Separate several ranges with slashes. If views restart at each sequence number and no range begins with 0, the ranges "
    .. "count all rounds of the attack" } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  agreement  blocks that were certified in isolation are not committed",

  on_start = function(c, a)
    local s = c.state
    s.cuts, s.views, s.last = {}, {}, 0
    for text in a.cuts:gmatch("[^/]+") do
      local first, last, replica = text:match("^(%d+)%-(%d+):(%d+)$")
      if not first or tonumber(replica) >= c.n then error(("cuts: expected FIRST-LAST:REPLICA, found '%s'"):format(text), 0) end
      table.insert(s.cuts, { first = tonumber(first), last = tonumber(last), replica = tonumber(replica) })
      s.last = math.max(s.last, tonumber(last))
    end
    s.counts_rounds = c.rounds and not ("/" .. a.cuts):find("/0%-")
    premise_open(c, "the cluster did not pass through the chosen %s during the attack. %s",
      s.counts_rounds and "rounds" or "views",
      c.rounds and "Let the attack last longer, with --during" or "Start the attack earlier, with --before 0")
    c:prolong(s.last * 4 * c.view_timeout) -- a fork may come some views after the first wrong step
  end,

  -- A view change belongs to the view that it asks for, and a message without a view to the latest one of its two ends.
  on_message = function(c, m)
    local s = c.state
    if m.from >= c.n or m.to >= c.n or s.is_over then return end
    local place = find_place(c, m)
    s.views[m.from] = math.max(s.views[m.from] or 0, place or 0)
    local view = place or math.max(s.views[m.from], s.views[m.to] or 0)
    if view > s.last and s.has_cut then
      s.is_over = true
      premise_shown(c, "the cluster passed through the %s up to %d", s.counts_rounds and "attack's rounds" or "views", s.last)
      return c:prolong(0)
    end
    for _, cut in ipairs(s.cuts) do
      if view >= cut.first and view <= cut.last and (m.from == cut.replica or m.to == cut.replica) then
        s.has_cut = true
        return drop(("replica %d is isolated in view %d"):format(cut.replica, view))
      end
    end
  end,
}
