-- The run from which protection.lua makes its table. It has some decisions, and a view change if a rule needs one.
local PATIENCE = 65 -- seconds, for a start or a view change
local SLOTS = 6 -- so that a chain has decisions and locks

local rule ---@type (fun(m: turncoat.Message): boolean)? whether the message is dropped
local decisions = 0

---@param m turncoat.Message
---@return integer
local function get_view(m) return m:has("view") and m.view or 0 end

---@param c turncoat.Context
---@param count integer
---@param seconds number
local function await_decisions(c, count, seconds)
  local goal = decisions + count * c.n
  c:await(function() return decisions >= goal end, seconds)
end

-- The last votes for a proposal are lost, and so is all that could decide it otherwise. The replicas then give up the
-- view with something to report.
---@param c turncoat.Context
---@param wait number seconds for a few slots
local function force_view_change(c, wait)
  local proposal = c:await { kind = "propose", timeout = wait } ---@type turncoat.Message?
  if not proposal then return end
  local last_phase = c.rules.phases[#c.rules.phases]
  local complaints, has_complained = 0, {}
  rule = function(m)
    if m.kind == "view_change" and not has_complained[m.from] then
      complaints, has_complained[m.from] = complaints + 1, true
    end
    if m.kind == "propose" then return m.slot ~= proposal.slot and complaints < c.quorum - 1 end
    if m.kind == "other" then return m.from == proposal.from end
    local is_of_another = m:has("value") and proposal:has("value") and m.value ~= proposal.value
    return m.kind == "sync" or (m.phase == last_phase and get_view(m) == get_view(proposal) and not is_of_another)
  end
  c:await(function() return complaints >= c.quorum end, PATIENCE)
  c:await { kind = "propose", timeout = wait, where = function(m) return get_view(m) > get_view(proposal) end }
  rule = nil
  await_decisions(c, 1, wait)
end

return attack "stall" {
  summary = "The last run of 'turncoat init'.",
  kinds = "all",
  args = { pace = { 0.1, "seconds from one proposal to the next" } },
  expect = { safety = true },

  on_message = function(c, m)
    local is_between_replicas = m.from and m.to and m.from < c.n and m.to < c.n
    if rule and is_between_replicas and rule(m) then return drop("the slot stays open") end
  end,

  on_decide = function() decisions = decisions + 1 end,

  run = function(c, a)
    local wait = 2 + 8 * a.pace
    c:await { kind = c.rules and "vote" or nil, timeout = PATIENCE }
    await_decisions(c, SLOTS, wait)
    if c.rules and (c.rules.reports or c.rules.adopts or c.rules.exclusive) then force_view_change(c, wait) end
    c:finish()
  end,
}
