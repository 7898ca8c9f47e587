local TRAITOR, LAGGARD = 0, 2
local STEP = 0.02 -- seconds between the decisions of two replicas

return attack "turn" {
  summary = "The replicas decide one sequence number one after another. "
    .. "Replica 0 tells its first lie before the last one decides.",
  kinds = { "vote" },
  args = {
    sequence = { 1, "the sequence number" },
    place = { 1, "replica 0 decides it as the first, second or third", min = 1, max = 3 },
  },
  traitors = function(c) return { c:traitor(TRAITOR) } end,
  expect = { safety = true },

  on_start = function(c, a)
    local order = { 1, 3, LAGGARD }
    table.insert(order, a.place, TRAITOR)
    c.state.places = {}
    for place, replica in ipairs(order) do
      c.state.places[replica] = place
    end
  end,

  on_message = function(c, m, a)
    if m.sequence ~= a.sequence or m.phase ~= "commit" then return end
    if m.from == TRAITOR and m.to == LAGGARD then
      local lie = assert(m:with { value = ("ab"):rep(32) })
      c:after(3.5 * STEP, function(later) later:send(lie:sign(TRAITOR), { from = TRAITOR, to = LAGGARD }) end)
    end
    return delay(c.state.places[m.to] * STEP, "the replicas decide in order")
  end,
}
