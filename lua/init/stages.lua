-- The experiment `roles` of experiment.lua. Its stages test, one after the other, whether messages do what their roles
-- say. Messages are held and then released, so that a program without retransmissions gets to the next stage.
local premises = require "probes.lib.premises"

---@class RoleStages
local stages = {}

local HELD = "roles" -- the name of the held messages
local HOLD_MIN, HOLD_PACES = 0.1, 1.5 -- seconds, and times from one proposal to the next

---@class RoleBench what experiment.lua lends to the stages
---@field c turncoat.Context
---@field wait number seconds for a few slots
---@field pace number seconds from one proposal to the next
---@field timer number seconds in which a silent leader is replaced
---@field patience number seconds to wait for the next leader; 0: no replica reacts to a silent one
---@field phases string[] in the order of voting
---@field certificates string the types of those that are sent alone, each between commas
---@field has_decisions boolean
---@field watch fun(on_message?: (fun(m: turncoat.Message): unknown?), on_decide?: fun(e: turncoat.Event))
---@field await_slots fun(slots: integer): turncoat.Message?
---@field find_backup fun(leader: integer): integer

---@class RoleOutcome of one test. With neither field, the test has shown nothing
---@field is_confirmed boolean?
---@field contradiction string? what happened instead

---@class RoleReport
---@field votes table<string, RoleOutcome> by phase
---@field certificates table<string, RoleOutcome> by type
---@field views table<string, RoleOutcome> by type
---@field tried string[] the names of the stages that need no further run
---@field is_done boolean? no stage is left
---@field error string? why the last run failed

---@class RoleSlots the slots under test: that of one new proposal, and all later ones
---@field latest turncoat.Message the proposal before them
---@field first turncoat.Message? their first proposal
---@field values table<string, true> those that were proposed or voted for in them

---@param m turncoat.Message
---@param name string
---@return unknown
local function get(m, name) return m:has(name) and m[name] or nil end

---@param m turncoat.Message
---@return boolean
local function is_proposal(m) return m.kind == "propose" and is_own(m) end

---@param s turncoat.Message
---@return boolean
local function is_ballot(s) return s.kind == "vote" or s.kind == "certificate" end

---@param c turncoat.Context
---@param m turncoat.Message
---@return boolean
local function is_between_replicas(c, m) return m.decoded and m.from and m.from < c.n and m.to and m.to < c.n end

-- How many slots `s` lies after `other`; nil if they have no number in common.
---@param s turncoat.Message
---@param other turncoat.Message
---@return number?
local function measure_distance(s, other)
  if s:has("sequence") and other:has("sequence") then return s.sequence - other.sequence end
  if s:has("view") and other:has("view") and not other:has("sequence") then return s.view - other.view end
  return nil
end

---@param slots RoleSlots
---@param m turncoat.Message
local function follow_slots(slots, m)
  local value = get(m, "value")
  if not slots.first and is_proposal(m) then
    local is_later = (measure_distance(m, slots.latest) or 0) > 0
    local is_other = not m:has("sequence") and value ~= get(slots.latest, "value")
    if is_later or is_other then slots.first = m:copy() end
  end
  if not slots.first or not value or value == NIL then return end
  local distance = measure_distance(m, slots.first)
  if is_proposal(m) and (distance or 0) >= 0 then slots.values[value] = true end
  if m.kind == "vote" and not slots.first:has("value") and (distance or -1) >= 0 then slots.values[value] = true end
end

-- The votes and certificates in a message that support a value of the slots.
---@param slots RoleSlots
---@param m turncoat.Message
---@return turncoat.Message[]
local function list_ballots(slots, m)
  local ballots = {}
  for _, s in ipairs(slots.first and m.statements or {}) do
    local distance, value = measure_distance(s, slots.first), get(s, "value")
    local is_named = value and slots.values[value] or not value and distance
    if is_ballot(s) and is_named and (distance or 0) >= 0 then table.insert(ballots, s) end
  end
  return ballots
end

-- The log may number its decisions otherwise than the messages do, so a value counts first, unless it repeats.
---@param slots RoleSlots
---@param e turncoat.Event
---@return boolean
local function is_decision_of(slots, e)
  local first = slots.first
  if not first then return false end
  if e.reported and get(first, "value") ~= get(slots.latest, "value") then return slots.values[e.reported] end
  return e.sequence >= (get(first, "sequence") or get(first, "view") or math.huge)
end

---@param bench RoleBench
---@param phase string
---@return integer
local function rank(bench, phase) return premises.rank({ phases = bench.phases }, phase) or 0 end

---@param bench RoleBench
---@return number
local function get_hold_seconds(bench) return math.max(HOLD_MIN, HOLD_PACES * bench.pace) end

-- No replica gets a vote of the phase, so no replica can certify a value or help another one to catch up. A quorum that
-- is merely too small is then missed too.
---@param bench RoleBench
---@param slots RoleSlots
---@param phase string
---@return RoleOutcome
local function withhold_votes(bench, slots, phase)
  local c, is_holding, has_held = bench.c, true, false
  local step ---@type string?
  local is_end_unseen = not bench.has_decisions and phase == bench.phases[#bench.phases]
  bench.watch(function(m)
    if not is_between_replicas(c, m) then return nil end
    follow_slots(slots, m)
    local has_vote = false
    for _, s in ipairs(list_ballots(slots, m)) do
      if s.kind == "vote" and s.phase == phase then
        has_vote = true
      elseif rank(bench, s.phase) >= rank(bench, phase) then
        step = step or ("replica %d sent a %s %s"):format(m.from, s.phase, s.kind)
      end
    end
    if is_end_unseen and slots.first and is_proposal(m) and (measure_distance(m, slots.first) or 0) > 0 then
      step = step or "the next slot began"
    end
    has_held = has_held or has_vote
    return is_holding and has_vote and hold(HELD, "the next protocol step must wait for these votes") or nil
  end, function(e)
    if is_decision_of(slots, e) then step = step or ("replica %d decided"):format(e.node) end
  end)
  if not c:await(function() return has_held end, bench.wait) then return {} end
  if c:await(function() return step end, get_hold_seconds(bench)) then
    -- Slots may overlap, and the rules may say that no step needs these votes.
    if is_end_unseen or (c.rules and not premises.is_counted(c.rules, phase)) then return {} end
    return { contradiction = ("%s while all %s votes for that value were withheld"):format(step, phase) }
  end
  is_holding = false
  c:release(HELD)
  return { is_confirmed = c:await(function() return step end, bench.wait + 4 * bench.timer) ~= nil }
end

-- One backup gets certificates of this type, but nothing else of their phase or a later one. In a chain it needs the
-- later proposals for any step. It also needs the block, even if the leader's vote for that is inside the proposal.
---@param bench RoleBench
---@param slots RoleSlots
---@param row { name: string, phase: string }
---@return RoleOutcome
local function offer_certificate(bench, slots, row)
  local c, victim = bench.c, bench.find_backup(slots.latest.from)
  local is_holding, is_offered, has_stepped = true, false, false
  bench.watch(function(m)
    if not is_between_replicas(c, m) then return nil end
    follow_slots(slots, m)
    local is_ground = false
    for _, s in ipairs(list_ballots(slots, m)) do
      local lead = rank(bench, s.phase) - rank(bench, row.phase)
      local is_proposers = m.kind == "propose" and s.kind == "vote" and get(s, "value") == get(m, "value")
      is_ground = is_ground or (lead >= 0 and not is_proposers)
      if lead > 0 and m.kind == "vote" and m.from == victim and is_own(m) then has_stepped = true end
    end
    if not is_ground or not is_holding or m.to ~= victim then return nil end
    if m.type == row.name and m.phase == row.phase then
      is_offered = true
    elseif #bench.phases > 1 or not (m.kind == "propose" or is_offered) then
      return hold(HELD, "the certificate must suffice")
    end
  end, function(e) has_stepped = has_stepped or (e.node == victim and is_decision_of(slots, e)) end)
  local seconds = 4 * get_hold_seconds(bench)
  c:await(function() return is_offered or has_stepped end, seconds + 2 * bench.timer)
  if not is_offered then return {} end
  if c:await(function() return has_stepped end, seconds) then return { is_confirmed = true } end
  is_holding = false
  c:release(HELD)
  if not c:await(function() return has_stepped end, get_hold_seconds(bench)) then return {} end
  local text =
    "replica %d received this certificate, but took its next protocol step only after it also got the %s votes"
  return { contradiction = text:format(victim, row.phase) }
end

-- The leader falls silent for good. The view changes, its successor's proposal and the votes for that must name a
-- higher view.
---@param bench RoleBench
---@param slots RoleSlots
---@param outcomes table<string, RoleOutcome> by type
---@return boolean is_replaced
local function replace_leader(bench, slots, outcomes)
  local c, has_voted = bench.c, false
  -- A timeout may name the view that it ends, where no rule reads it.
  local may_name_old_view = c.rules and c.rules.blocks and not premises.counts_view_changes(c.rules)
  local successor ---@type turncoat.Message?
  ---@param m turncoat.Message
  ---@return boolean
  local function is_of_next_view(m)
    if m.kind == "view_change" or m.kind == "new_view" then return true end
    if not successor or not (is_proposal(m) or is_ballot(m)) then return false end
    if is_proposal(m) then return (measure_distance(m, successor) or 0) >= 0 end
    return list_ballots(slots, m)[1] ~= nil
  end
  bench.watch(function(m)
    if not is_between_replicas(c, m) then return nil end
    follow_slots(slots, m)
    local silenced = slots.first
    if not silenced then return nil end
    if m.from == silenced.from then return drop("the leader is silent") end
    if not successor and is_proposal(m) and (measure_distance(m, silenced) or 0) >= 0 then successor = m:copy() end
    if not is_of_next_view(m) then return nil end
    has_voted = has_voted or (m.kind == "vote" and m.phase == bench.phases[#bench.phases])
    if not m:has("view") then return nil end
    local old = get(silenced, "view") or 0
    local is_change = m.kind == "view_change" or m.kind == "new_view"
    if m.view > old or (m.view == old and is_change and may_name_old_view) then
      outcomes[m.type] = { is_confirmed = true }
    elseif not outcomes[m.type] then
      local text = "replica %d fell silent as the leader of view %d, but these messages then still named view %d"
      outcomes[m.type] = { contradiction = text:format(silenced.from, old, m.view) }
    end
  end)
  if c:await(function() return has_voted end, bench.wait + bench.patience) then c:await(get_hold_seconds(bench)) end
  return has_voted
end

---@param bench RoleBench
---@param report RoleReport
---@return { name: string, play: fun(slots: RoleSlots): boolean? }[] stages `play` returns true if it got stuck
local function list_stages(bench, report)
  local list = {}
  for i, phase in ipairs(bench.phases) do
    local function play(slots) report.votes[phase] = withhold_votes(bench, slots, phase) end
    table.insert(list, { name = "votes" .. i, play = play })
  end
  for i, row in ipairs(bench.c.types) do
    local function play(slots) report.certificates[row.name] = offer_certificate(bench, slots, row) end
    if row.kind == "certificate" and bench.certificates:find("," .. row.name .. ",", 1, true) then
      table.insert(list, { name = "certificate" .. i, play = play })
    end
  end
  local function play(slots) return not replace_leader(bench, slots, report.views) end
  if bench.patience > 0 then table.insert(list, { name = "views", play = play }) end
  return list
end

---Plays the stages for as long as the cluster recovers from them.
---@param bench RoleBench
---@param latest turncoat.Message? the proposal that was just sent
---@param skipped string the names of stages, with other characters between them
---@return RoleReport
function stages.play(bench, latest, skipped)
  local report = { votes = {}, certificates = {}, views = {}, tried = {} } ---@type RoleReport
  for _, stage in ipairs(list_stages(bench, report)) do
    if not skipped:find(stage.name .. "%f[%W]") then
      latest = latest or bench.await_slots(2)
      if not latest then return report end
      local is_stuck = stage.play { latest = latest, values = {} }
      if is_stuck and #report.tried > 0 then return report end -- an earlier stage may be the cause
      table.insert(report.tried, stage.name)
      bench.watch()
      bench.c:release(HELD)
      latest = nil
    end
  end
  report.is_done = true
  return report
end

return stages
