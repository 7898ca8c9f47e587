local lists = require "lists"

---A checkpoint would prove the value in place of the view changes. Their intervals are multiples of 8.
---@param m turncoat.Message
---@return boolean
local function is_between_checkpoints(m) return m.sequence % 8 == 4 end

---Returns the new view with proposals of nothing in place of its last `most` values.
---@param c turncoat.Context
---@param m turncoat.Message the new view
---@param like turncoat.Message a proposal
---@param most integer
---@return turncoat.Message?, string?
local function forget_values(c, m, like, most)
  local statements, changes, count = m.statements, {}, 0
  for i = #statements, 2, -1 do
    local order = statements[i]
    -- Proposals inside its view changes are of old views.
    local is_repeated = order.kind == "propose" and order.carrier == 1
    if is_repeated and count < most and order:has("value") and order.value ~= NIL then
      local nothing, why = proposal_for(c, like, { view = m.view, sequence = order.sequence, value = NIL })
      if not nothing then return nil, why end
      changes[i], count = nothing:sign(m.signer), count + 1
    end
  end
  if count == 0 then return nil, "the new view repeats no value" end
  return m:with_statements(changes)
end

return attack "forge-new-view" {
  summary  = "The next leader is a traitor. Its new-view message drops a value that the view changes prove to be "
    .. "prepared.",
  source   = "Castro & Liskov, TOCS'02, section 4.4 (backups recompute O from V)",
  tags     = { "safety", "view-change", "pbft" },
  kinds    = { "propose", "vote", "new_view" },
  needs    = { "propose in new_view" },
  args     = {
    most  = { 16, "how many proposals in the new-view message are forged, counted from the last", min = 0 },
    pause = { 3.0, "the longest time that the current leader is paused to force a view change, "
      .. "in seconds", min = 0, timers = 3 },
  },
  traitors = function(c) return { c:leader(c.view + 1) } end,
  expect   = { safety = true, evidence = true },
  verdict  = "holds  justification  the forged new view was rejected; the view after it went on",

  run = function(c, a)
    local leader, traitor = c:leader(0), c.traitors[1]
    local proposal = c:given({ "propose", view = 0 }).message
    -- A replica that commits has prepared, so the view changes have something to prove.
    local commit = c:given { "commit", view = 0, sequence = "any", where = is_between_checkpoints }
    -- Without checkpoints, a new view repeats only what some replicas have not executed.
    if not lists.has(lists.map(c.types, "kind"), "checkpoint") then
      c:drop { "commit", view = 0, sequence = commit.sequence, to = c:others(leader), optional = true }
    end
    local resume = pause_for(c, leader, a.pause)
    c:forge({ "new_view", by = traitor }, function(m) return forget_values(c, m, proposal, a.most) end)
    c:given { "new_view", by = traitor }
    resume(c)
    c:resume(leader) -- the script must end with an action, or the forgery would end with its first copy
  end,
}
