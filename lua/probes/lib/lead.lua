-- The scene for doubtful view changes: the subject is the next leader, and has one view change too few.
--
-- With q.prepared, only the "traitor" or the old "leader" has prepared the slot. With q.is_step, not every new view is
-- a step. q.proves_slot: the question is about the proof in the traitor's report, which q.remake makes for the twin.
local ballots, change, scene, trial = probe.use "ballots", probe.use "change", probe.use "scene", probe.use "trial"

local lead = {}

local function open(c, q)
  local after_next = c:leader(c.view + 2)
  local traitor = scene.betray(c, { after_next, c:traitor(after_next) })
  if not traitor then return nil end
  local has_stable_leader = not c.rules.rounds and not c.rules.blocks
  if has_stable_leader and c:leader(c.view + 1) == traitor then change.pass_view(c) end
  if has_stable_leader and q.proves_slot and c:leader() == traitor then change.pass_view(c) end
  local needs_correct_leader = q.prepared == "leader" or q.proves_slot or c.rules.blocks
  local s = change.open(c, function(s)
    s.subject, s.misses_slot = s.next_leader, q.proves_slot
    return s.subject ~= traitor and s.subject ~= s.leader and not (needs_correct_leader and s.leader == traitor)
  end, q.prepared)
  -- A replica that hears a quorum before its timer expires may follow without a view change of its own. In a chain
  -- that is the old leader, and with rounds any replica that began the slot late.
  local function route(m)
    local is_subjects = c.rules.rounds and m.kind == "view_change" and scene.author(m) == s.subject
    return (is_subjects or c.rules.blocks and m.to == s.leader) and s:concerns(m) and "hold" or nil
  end
  if s then change.provoke(s, q.prepared and { [q.prepared == "leader" and s.leader or traitor] = true }, route) end
  return s, traitor
end

local function is_from(node, type)
  return function(m) return m.kind == "view_change" and scene.author(m) == node and (not type or m.type == type) end
end

-- Waits for the view changes of all others. Where they come in steps, such as a complaint and then the data for the
-- leader, the subject gets all steps but the last. Gives the type of that.
-- In a chain, the old leader may have no timer.
local function collect(c, s, traitor)
  for _, node in ipairs(scene.members(c, s.height)) do
    local is_optional = c.rules.blocks and node == s.leader
    local seconds = is_optional and 2 * c.view_timeout or nil
    if node ~= s.subject and not s:await(is_from(node), seconds) and not is_optional then return nil end
  end
  c:await(c.view_timeout / 16)
  local last
  for _, m in ipairs(s.inbox) do
    last = is_from(traitor)(m) and m.type or last
  end
  s:give_all(function(m) return m.kind == "view_change" and m.type ~= last end)
  return last
end

-- Gives the subject as many view changes as fall short by the traitor's.
local function divide(c, s, q, b, type)
  local voters, counted = {}, { s.subject, q.prepared == "leader" and s.leader or nil }
  for _, node in ipairs(c.replicas) do
    if node ~= b.traitor and node ~= counted[2] and s:find(is_from(node, type)) then voters[#voters + 1] = node end
  end
  local function is_quorum(nodes) return c:is_quorum(nodes, "view_change", s.height) end
  local chosen = ballots.fall_short(c, is_quorum, counted, voters, b.traitor)
  if not chosen then return false end
  b.vote, b.absent = s:find(is_from(b.traitor, type)), voters[#voters]
  if not s:find(is_from(s.leader)) then b.absent = s.leader end
  for _, node in ipairs(ballots.join(chosen, { counted[2] })) do
    b.counted = s:find(is_from(node, type))
    if b.counted then s:give(b.counted) end
  end
  return true
end

local sample -- the ballot of an earlier view: what cannot be made of it is not worth a view change

-- A leader that takes its oldest request proposes the prepared value again, even if no replica has reported it.
-- "suspected": the next scene leaves out the doubtful report, to find out whether the leaders do that.
local repetition = "unknown" ---@type "unknown"|"suspected"|"yes"|"no"
local COINCIDENCE = { reason = "turncoat", text = "the new leader may have chosen the reported value by itself" }

-- Whether a new view leaves it to the leader's next proposal to show what it adopts. The twin finds that out.
local adopts_later = false

local function carries_change_of(m, node)
  for _, part in ipairs(m.statements) do
    if part.kind == "view_change" and part:has("signer") and part.signer == node then return true end
  end
  return false
end

-- Judges a scene in which the subject began its view only once it had a quorum of valid view changes.
local function judge_late_opening(s)
  if repetition == "suspected" then
    repetition = s.step and "yes" or "no"
    return "again", s, COINCIDENCE
  end
  if not s.step then return "prompt", s end
  if repetition == "yes" then
    return "skipped", s, "the new leader proposes the same value again, even if no view change names it"
  end
  if repetition == "no" then return "early", s end
  repetition = "suspected"
  return "again", s, COINCIDENCE
end

---Plays the scene, as trial.ask needs it.
---@param c table
---@param q Question
---@param doubt? fun(c: table, b: Ballot): Message?, any
---@return Outcome
---@return Scene?
---@return string|table|nil why
function lead.attempt(c, q, doubt)
  doubt = doubt or q.make
  local has_proofs = q.proves_slot or c:carries("view_change", "certificate")
  if q.is_step and not has_proofs then
    return "skipped",
      nil,
      c:carries("view_change", "vote") and "view changes carry single votes, which the probe contents asks about"
        or "view changes carry no certificates"
  end
  if doubt and sample and not q.is_step then
    local m, why = trial.make(doubt, c, sample)
    if not m then return "skipped", nil, why end
  end
  local s, traitor = open(c, q)
  if not s then return traitor and "unasked" or "skipped", nil, "no view came whose next leader suits the question" end
  local b, own, opening, proposal = { traitor = traitor, subject = s.subject, s = s }, {}, nil, nil
  s.watch = function(m)
    if is_from(s.subject)(m) and s:concerns(m) then own[m.type] = own[m.type] or m:copy() end
    if opening and scene.is_proposal(c, m) and s:concerns(m) then proposal = proposal or m:copy() end
    if opening or not change.is_opening(s, m) then return end
    opening = m:copy()
    if not q.is_step or q.is_step(s, m) then s.step = opening end
  end
  local type = collect(c, s, traitor)
  if not type then
    return "unasked", s, ("not all replicas asked replica %d for view %d"):format(s.subject, s.next_view)
  end
  if
    #s.given > 0
    and s.given[#s.given].kind == "view_change"
    and c:await(function() return opening end, trial.wait(c, q))
  then
    return "skipped", s, "another type of view change is enough"
  end
  -- If only the traitor has prepared the slot, its genuine view change would make the subject adopt the value rightly.
  -- So the control leaves it out, unless the old leader has sent none. `divide` may take that one out of the inbox.
  local withholds_proof = q.prepared == "traitor" and s:find(is_from(s.leader))
  if not divide(c, s, q, b, type) then
    return "skipped", s, "the traitor's view change cannot be the one that is missing"
  end
  c:await(function() return next(own) end, c.view_timeout / 4)
  b.own, sample = own[type], b

  function s.has_stepped() return opening ~= nil end
  local may_coincide = doubt and q.prepared == "traitor" and not q.is_control_run
  local is_left_out = may_coincide and repetition == "suspected"
  local why = doubt and not is_left_out and ballots.give_doubtful(s, q, b, doubt)
  if why then return "skipped", s, why end
  local outcome = trial.observe(s, q, function()
    if doubt then
      local needs_traitor = not withholds_proof and not s:find(is_from(s.leader))
      return s:give_all(
        function(m) return m.kind == "view_change" and (needs_traitor or scene.author(m) ~= traitor) end
      )
    end
    s:discard(b.vote)
    s:give(q.proves_slot and trial.make(q.remake, c, b) or trial.make(b.vote.sign, b.vote, traitor) or b.vote, traitor)
  end)
  if not q.is_step or outcome == "never" then return outcome, s end
  local may_adopt_later = q.is_step == change.find_adopted
    and opening.kind == "new_view"
    and (adopts_later or not doubt)
  if may_adopt_later and not s.step and c:await(function() return proposal end, c.view_timeout / 8) then
    s.step = change.find_adopted(s, proposal) and proposal or nil
    adopts_later = adopts_later or s.step ~= nil
  end
  -- A new view that lists its view changes shows by itself that the doubtful one did not count.
  local has_list = adopts_later and carries_change_of(opening, s.subject)
  if doubt and has_list and outcome ~= "early" and not carries_change_of(opening, traitor) then return "prompt", s end
  if is_left_out or may_coincide and outcome ~= "early" then return judge_late_opening(s) end
  if doubt then return s.step and "early" or "prompt", s end
  return s.step and outcome or "skipped", s, not s.step and "its new view does not show what it adopts" or nil
end

return lead
