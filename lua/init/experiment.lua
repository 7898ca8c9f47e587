-- The experiments of 'turncoat init' on a running cluster. They use only the kinds of messages, so they work with any
-- description.
local stages = require "init.stages"
local lists = require "lists"

local PATIENCE, STARVING_MAX = 65, 120 -- seconds: for a view change or a start; without proposals
local SLOTS = 3 -- that a step of an experiment lasts

local report = {
  values = 0,
  asked = 0,
  proposals = 0,
  misled = 0,
  votes = 0,
  unmatched = 0,
  verified = 0,
  unverified = 0,
  decisions = 0,
  strange = 0,
  certificates = {}, -- the set of the types that were sent alone
}
local voters, has_voted, is_asked = {}, {}, {} -- in order; by replica; by replica, whether a client sends to it
local proposed, decided = {}, {} -- the values that were proposed; by replica, the sequence numbers that it decided
local rule, on_decision -- the present step's action for a message; what it does with a decision
local phases = {} -- in the order of voting
local last_phase, wait -- the phase of the last votes; seconds for a few slots
local is_described, is_signed = {}, {} -- by type
local first_senders = {} -- of proposals, by their content

local function get(m, name) return m:has(name) and m[name] or nil end

-- A method that the source names becomes a need of the attack, but most experiments need neither keys nor `second`.
local function call(m, method, ...) return m[method](m, ...) end

local function is_replica(c, node) return node ~= nil and node < c.n end

-- An outline may not know the signer, or that replicas relay. So a proposal belongs to the first replica that sent it.
local function is_proposal(m)
  if m.kind ~= "propose" or not is_own(m) then return false end
  if report.gossips then return true end
  local content = m.size .. (get(m, "value") or "") .. m:text()
  first_senders[content] = first_senders[content] or m.from
  return first_senders[content] == m.from
end

-- An outline has no row for view changes yet.
local function is_complaint(c, m)
  local is_new = not is_described[m.type] and not c:is_answer(m)
  return is_replica(c, m.from) and is_replica(c, m.to) and (m.kind == "view_change" or is_new)
end

local function count(name, happens) report[name] = report[name] + (happens and 1 or 0) end

-- Compares the description with what honest replicas send.
local function observe(c, m)
  if not is_replica(c, m.from) then
    count("asked", not is_asked[m.to])
    is_asked[m.to] = true
    return
  end
  for _, statement in ipairs(m.decoded and m.statements or {}) do
    if statement.kind == "propose" and statement:has("value") then
      count("values", not proposed[statement.value])
      proposed[statement.value] = true
    end
  end
  if is_proposal(m) then
    count("proposals", true)
    count("misled", c:leader(get(m, "view") or 0) ~= m.from)
  elseif m.kind == "vote" then
    count("votes", true)
    count("unmatched", m:has("value") and m.value ~= NIL and not proposed[m.value])
  end
  if m.kind == "certificate" then report.certificates[m.type] = true end
  if m.kind == "vote" or m.kind == "propose" then has_voted[get(m, "signer") or m.from] = true end
  if is_signed[m.type] and (m.kind == "vote" or m.kind == "propose") and report.verified + report.unverified < 100 then
    count(m:verify() and "verified" or "unverified", true)
  end
end

-- Waits for the proposals of some further slots, and returns the last one. Without proposals, decisions count.
local function await_slots(c, slots)
  if not report.kinds.propose then
    local goal = report.decisions + slots * (c.n - 1)
    c:await(function() return report.decisions >= goal end, wait)
    return { from = voters[1] }
  end
  local m
  for _ = 1, slots do
    local before = m
    m = c:await {
      kind = "propose",
      timeout = wait,
      where = function(other)
        return is_proposal(other)
          and other.occurrence == 0
          and (not before or other.to == before.to or other.from ~= before.from)
      end,
    }
    if not m then return nil end
  end
  return m
end

local function await_successor(c, leader, seconds)
  return c:await {
    kind = "propose",
    timeout = seconds,
    where = function(m) return is_proposal(m) and m.from ~= leader end,
  }
end

-- The voter that comes so many places after the leader; by default the last one.
local function find_backup(leader, distance)
  for place, id in ipairs(voters) do
    if id == leader then return voters[(place - 1 + (distance or -1)) % #voters + 1] end
  end
  return voters[#voters]
end

-- Whether the replica reaches the others; nil if it is not seen to be behind. A connection that has lost messages is
-- reset only after the recovery bound.
local function await_catch_up(c, victim, leader)
  local head, seconds = c:decided(leader), c.recovery_bound + 3 * wait + 8 * c.args.timer
  if not head or (c:decided(victim) or -1) >= head then return nil end
  return c:await(function() return (c:decided(victim) or -1) >= c:decided(leader) end, seconds) ~= nil
end

local experiments = {}

-- The report alone shows whether a description fits.
function experiments.watch() end

-- The leader falls silent with its next proposal. Once it is replaced, no proposal arrives for a while, so that the
-- timers grow.
function experiments.silent(c, leader)
  c:await(0.001)
  rule = function(m)
    if report.silent_at and m.from ~= report.leader and is_complaint(c, m) then
      report.complained_at = report.complained_at or c.now
    end
    if not report.silent_at and is_proposal(m) then
      report.silent_at, report.leader = c.now, m.from
    end
    if m.from == report.leader then return drop("the leader is silent") end
  end
  c:await(function() return report.silent_at end, wait)
  if not report.silent_at or not await_successor(c, report.leader, PATIENCE) then return end
  report.replaced_at = c.now
  await_slots(c, SLOTS)
  report.starved_at = c.now
  rule = function(m) return is_proposal(m) and drop("no proposal arrives") or nil end
  c:await(math.min(16 * (report.replaced_at - report.silent_at), STARVING_MAX))
  rule = nil
  await_slots(c, SLOTS)
end

-- A slot's last votes are lost and its leader falls silent, so that view changes have something to report. One backup
-- gets no votes at all, so that the new view has something to propose again.
function experiments.prepared(c, leader)
  local complaints, has_complained, is_silent = 0, {}, false
  rule = function(m)
    if not is_replica(c, m.from) or not is_replica(c, m.to) then return end
    if is_complaint(c, m) and not has_complained[m.from] then
      complaints, has_complained[m.from] = complaints + 1, true
    end
    is_silent = is_silent or m.phase == last_phase
    local is_lost = m.phase == last_phase or ((m.kind == "vote" or m.kind == "sync") and m.to == find_backup(leader))
    if (is_silent and m.from == leader) or (is_lost and complaints < #voters - 1) then
      return drop("the slot stays open")
    end
  end
  if not await_successor(c, leader, wait + 4 * c.args.timer) then return end
  report.has_left_prepared = is_silent
  rule = nil
  await_slots(c, SLOTS)
end

function experiments.deaf(c, leader)
  local victim = find_backup(leader)
  rule = function(m) return m.to == victim and is_replica(c, m.from) and drop("the replica is deaf") or nil end
  await_slots(c, 2 * SLOTS)
  rule = nil
  local head = c:decided(leader)
  report.has_caught_up = await_catch_up(c, victim, leader)
  report.has_skipped = report.has_caught_up and not (decided[victim] or {})[head]
  await_slots(c, SLOTS)
end

function experiments.restart(c, leader)
  local victim = find_backup(leader)
  c:kill(victim)
  await_slots(c, SLOTS)
  c:restart(victim)
  local since = c.now
  if c:await { from = victim, timeout = PATIENCE / 2 } then report.start_time = c.now - since end
  if report.start_time then report.has_caught_up = await_catch_up(c, victim, leader) end
end

-- Whether the witness gets through a slot that is proposed from now on.
local function completes_slot(c, witness)
  local m = await_slots(c, 2)
  if not m then return false end
  if report.decisions == 0 then
    return c:await { phase = last_phase, from = witness, slot = m.slot, timeout = wait } ~= nil
  end
  local sequence = get(m, "sequence") or (c:decided(witness) or 0) + 1
  return c:await(function() return (c:decided(witness) or -1) >= sequence end, wait) ~= nil
end

-- Returns the voters that a quorum with the leader and the traitor can do without, or nil if it needs no traitor.
local function find_spare(c, leader, traitor)
  local is_spare = {}
  local function is_quorum_without(absent)
    local rest = lists.map(voters, function(id) return id ~= absent and not is_spare[id] and id or nil end)
    return c:is_quorum(rest)
  end
  for distance = 1, #voters - 1 do
    local id = find_backup(leader, distance)
    is_spare[id] = id ~= traitor and is_quorum_without(id)
  end
  return not is_quorum_without(traitor) and is_spare or nil
end

-- So many votes are lost that the traitor's are needed. They are encoded and signed again; then, as the control, signed
-- wrongly.
function experiments.resign(c, leader)
  local traitor, is_control, has_rotated = find_backup(leader), false, false
  for distance = 1, #voters - 1 do
    local id = find_backup(leader, distance)
    if c:traitor(id) == id then traitor = id end
  end
  local is_spare = find_spare(c, leader, traitor)
  report.is_undecided = not is_spare
  if not is_spare then return end
  assert(c:betray(traitor))
  rule = function(m)
    if not is_replica(c, m.to) then return end -- a client may wait for a certificate as its receipt
    local author = m.kind == "vote" and (get(m, "signer") or m.from)
    has_rotated = has_rotated or (is_proposal(m) and m.from ~= leader)
    if
      m.kind == "sync"
      or (m.kind == "certificate" and m.from ~= leader and not has_rotated)
      or (author and is_spare[author])
    then
      return drop("the traitor's vote is needed")
    end
    if author ~= traitor or not is_signed[m.type] then return end
    if m.from ~= traitor then return drop("the traitor's vote is needed") end
    report.is_sent = true
    return replace(is_control and m:spoil() or call(m:copy(), "sign", traitor), "signed again")
  end
  report.is_accepted = completes_slot(c, leader) and report.is_sent
  is_control = true
  local goes_on = report.is_accepted and completes_slot(c, leader) and completes_slot(c, leader)
  -- Another leader may count its own vote, which crosses no link. The experiment then shows nothing.
  report.accepts_wrong, report.is_accepted = goes_on and not has_rotated, report.is_accepted and not goes_on
  report.is_undecided = has_rotated and not report.is_accepted
end

-- All backups get a second proposal in place of the next one.
function experiments.second(c, _, latest)
  local second, slot, leader
  local function is_new(m) -- an earlier proposal may be sent again, when its slot has its votes already
    if not m:has("sequence") or not latest:has("sequence") then return true end
    return m.slot ~= latest.slot and m.sequence >= latest.sequence
  end
  c:await(0.001)
  rule = function(m)
    if is_proposal(m) and not leader and is_new(m) and c:betray(m.from) then leader = m.from end
    if not is_proposal(m) or m.from ~= leader then return end
    if not second then
      second, report.why = call(m, "perturb")
      second, slot = second and call(second, "sign", leader), m.slot
    end
    return second and m.slot == slot and replace(second, "the second proposal") or nil
  end
  if not c:await(function() return second end, wait) then return end
  report.is_sent = true
  report.is_accepted = c:await {
    kind = "vote",
    timeout = wait,
    where = function(m)
      return m.from ~= leader and (m:has("value") and m.value == second.value or not m:has("value") and m.slot == slot)
    end,
  } ~= nil
end

-- Whether votes, certificates and views do what their roles say.
function experiments.roles(c, _, latest)
  local bench = {
    c = c,
    wait = wait,
    pace = math.max(c.args.pace, report.pace),
    timer = c.args.timer,
    patience = c.args.patience,
    phases = c.rules and c.rules.phases or phases,
    certificates = "," .. c.args.certificates .. ",",
    has_decisions = report.decisions > 0,
    watch = function(...)
      rule, on_decision = ...
    end,
    await_slots = function(slots) return await_slots(c, slots) end,
    find_backup = find_backup,
  }
  report.roles = stages.play(bench, latest, c.args.skipped)
end

local function describe_protocol(c)
  if report.kinds then return end
  report.kinds, report.carried, report.has_rules = {}, {}, c.rules ~= nil
  report.has_rounds = c.rounds
  report.preset = c.rules and c.rules.preset
  report.gossips, report.must_catch_up = c.gossips, c.catches_up
  report.proposal_votes = c.rules and c.rules.proposal_votes
  for _, row in ipairs(c.types) do
    is_described[row.name], is_signed[row.name], report.kinds[row.kind] = true, row.signed, true
    report.signs = report.signs or (row.signed and row.kind == "vote")
    report.has_sync_fields = report.has_sync_fields
      or row.kind == "sync" and (row.placed or c:carries("sync", "certificate"))
    for _, inner in ipairs { "propose", "vote", "certificate", "view_change" } do
      report.carried[row.kind .. " " .. inner] = c:carries(row.kind, inner) or nil
    end
  end
  report.changes_views = report.kinds.view_change or c.rules and (c.rules.rounds or c.rules.blocks) and true
end

return attack "experiment" {
  summary = "One run of 'turncoat init'.",
  kinds = "all",
  always = true,
  args = {
    name = { "silent", "the experiment" },
    pace = { 0.1, "seconds from one proposal to the next" },
    timer = { 0.5, "seconds in which a silent leader is replaced" },
    idle = { "", "the numbers of the replicas that do not vote" },
    patience = { 0.0, "for `roles`: seconds to wait for the next leader" },
    certificates = { "", "for `roles`: the types of certificates that are sent alone, with commas between them" },
    skipped = { "", "for `roles`: the stages that an earlier run has played" },
  },
  expect = { safety = true },
  processes = function(a) return a.name == "restart" and { "kill", "restart" } or {} end,

  on_message = function(c, m)
    describe_protocol(c)
    observe(c, m)
    return rule and c.phase == "during" and rule(m) or nil
  end,

  on_decide = function(c, e)
    decided[e.node] = decided[e.node] or {}
    decided[e.node][e.sequence] = true
    count("decisions", true)
    count("strange", e.reported and not proposed[e.reported])
    if on_decision then on_decision(e) end
  end,

  run = function(c, a)
    describe_protocol(c)
    wait = 2 + 8 * a.pace
    for id = 0, c.n - 1 do
      voters[#voters + 1] = not a.idle:find("%f[%d]" .. id .. "%f[%D]") and id or nil
    end
    local first, is_listed = not report.kinds.propose or c:await { kind = "propose", timeout = PATIENCE }, {}
    local since = c.now
    rule = function(m)
      local is_new_phase = report.kinds.propose
        and m.kind == "vote"
        and not is_listed[m.phase]
        and get(m, "sequence") == get(first, "sequence")
      if is_new_phase then
        last_phase, is_listed[m.phase] = m.phase, true
        table.insert(phases, m.phase)
      end
    end
    local latest = first and await_slots(c, SLOTS + 2)
    rule = nil
    report.has_begun, report.pace = latest ~= nil, (c.now - since) / (SLOTS + 2)
    if latest then experiments[a.name](c, latest.from, latest) end
    report.ended_at = c.now
    c:finish()
  end,

  on_end = function(c)
    report.voters = {}
    for id = 0, c.n - 1 do
      report.voters[#report.voters + 1] = has_voted[id] and id or nil
    end
    c:report("experiment", report)
  end,
}
