-- The scene for doubtful new views: the subject gets one and a proposal of that view, and then the genuine one.
local lists = require "lists"

local change, experiment, offer, proofs =
  probe.use "change", probe.use "experiment", probe.use "offer", probe.use "proofs"
local scene, traffic, trial = probe.use "scene", probe.use "traffic", probe.use "trial"

local entry = {}

---Opens a slot after which the traitor leads, or with q.leads unset does not lead.
---@param c table
---@param q Question
---@return Scene?
---@return integer? traitor
function entry.open(c, q)
  local leader = scene.foresee_leader(c, 1)
  local traitor = q.leads and scene.betray(c, { leader, c:traitor(leader) })
    or scene.betray(c, { c:leader(), c:traitor(c:leader()) })
  for _ = 1, c.rules.rounds and 0 or c.n do
    if (c:leader(c.view + 1) == traitor) == (q.leads or false) or not change.pass_view(c) then break end
  end
  return traitor and change.open(c, function(s)
    s.subject = (s.next_leader == traitor) == (q.leads or false) and s:choose(s.next_leader)
    return s.subject
  end, q.is_prepared),
    traitor
end

-- A field of the message that no row reads, and that could prove a quorum: a list, long bytes, or a number of its own.
local function find_unread(m)
  local known = { [0] = true, [m.view] = true, [scene.author(m)] = true, [scene.author(m) + 1] = true }
  local long = (m:spoil() and 1 or 0) + (m:has("value") and 1 or 0) -- fields that the row accounts for
  if m:has("sequence") then known[m.sequence] = true end
  local parts = {}
  for _, part in ipairs(m:paths()) do
    -- a client's request holds no view changes
    if not part.path:lower():find("request") then parts[#parts + 1] = part end
  end
  for _, part in ipairs(parts) do
    if part.type == "list" and part.size > 0 then return part.path end
  end
  for _, part in ipairs(parts) do
    local is_type = part.path:lower():find("type") or part.path:lower():find("kind")
    long = long - (part.type == "bytes" and part.size > 16 and not is_type and 1 or 0)
    if long < 0 or part.value and not known[part.value] and not is_type then return part.path end
  end
end

local function is_proposal_after(opening)
  return function(m) return m.kind == "propose" and m ~= opening end
end

-- Waits for something to vote for. A round that begins with a proposal has no other.
local function await_proposal(c, s, opening)
  if c.rules.rounds and opening.kind == "propose" then return nil end
  return s:await(is_proposal_after(opening), c.view_timeout / 4)
end

-- Ends the view, and returns the message that begins the next one. The subject gets the view changes, unless
-- q.is_unasked.
local function await_opening(c, s, q)
  local everyone = lists.set(c.replicas)
  s.misses_slot = q.proves_slot
  change.provoke(s, q.is_prepared and everyone, function(m)
    if m.to == s.subject and s:concerns(m) and m.kind == "view_change" and not q.is_unasked then return "pass" end
    if traffic.has_answers and m.to ~= s.subject and (m.kind == "new_view" or m.kind == "propose") then
      s:overhear(m)
    end
  end)
  s.watch = function(m)
    s.has_moved_on = s.has_moved_on or m.kind == "view_change" and m:has("view") and m.view > s.next_view
    if not (offer.is_reply(s, m, c.rules.phases[1]) and s:concerns(m)) then return end
    s.step, s.has_adopted = s.step or m:copy(), s.has_adopted or m.value == s.value
  end
  function s.has_stepped()
    -- a round may be that of an earlier height
    local has_entered = not c.rules.rounds and c:view_of(s.subject) == s.next_view
    if not s.step and has_entered then s.step = ("replica %d entered view %d"):format(s.subject, s.next_view) end
    return s.step ~= nil
  end
  return s:await(function(m) return change.is_opening(s, m) end)
end

-- The twin, for a subject that gave up its leader after the doubtful message: whether a step shows after a genuine new
-- view.
local function shows_step(c)
  local s = change.open(c, function(s)
    s.subject = s:choose(s.next_leader)
    return s.subject
  end)
  local genuine = s and await_opening(c, s, {})
  if genuine then
    s:give(genuine)
    await_proposal(c, s, genuine)
    s:give_all(is_proposal_after(genuine))
    c:await(s.has_stepped, c.view_timeout)
  end
  local has_stepped = genuine and s.has_stepped()
  if s then s:close() end
  return has_stepped
end

-- An acceptance of the genuine message counts only if that proves nothing: it may hold what the description does not
-- read.
local function judge_genuine(c, s, genuine)
  local unread = find_unread(genuine)
  if not unread then
    s.variant = traffic.spell_variant(c, 'enter = any { quorum "view_change", proposal }')
    return "early", s
  end
  return "unasked",
    s,
    {
      reason = "description",
      gap = "new-view-proofs",
      text = (
        "the new view's field %s may hold the view changes that the replica checks: " .. "describe it with `carries`"
      ):format(unread),
    }
end

---Plays the scene, as trial.ask needs it. q.make makes the doubtful message from an Offer, and q.remake the control.
---With q.is_prepared the slot is prepared before its view ends; with q.proves_slot, by all but the subject.
---@param c table
---@param q Question
---@return Outcome
---@return Scene?
---@return string|table|nil why
function entry.attempt(c, q)
  local s, traitor = entry.open(c, q)
  if not s then return "unasked", nil, "no view came whose next leader suits the question" end
  local genuine = await_opening(c, s, q)
  if not genuine then return "unasked", s, ("replica %d did not begin view %d"):format(s.next_leader, s.next_view) end
  s.given = {}

  local o = { s = s, genuine = genuine, traitor = traitor }
  local doubtful, why = trial.make(q.make, c, o)
  if not doubtful then return "skipped", s, why end
  local is_genuine = doubtful == genuine -- it is doubtful only if it brings no view changes, and the subject has none
  local proposal = await_proposal(c, s, genuine)
  local differs = is_genuine and { "moment" } or proofs.choose_respects(c, q, genuine)
  s:give_doubtful(doubtful, is_genuine and s.next_leader or traitor, genuine, differs)
  experiment.wait(c, s.has_stepped, c.view_timeout / 64) -- the proposal takes another link, and must not overtake it
  proposal = proposal or await_proposal(c, s, genuine)
  if proposal then s:give(proposal) end
  local outcome = trial.observe(s, q, function()
    s:give_all(function(m) return m.kind == "view_change" end)
    local remade = q.remake and trial.make(q.remake, c, o) or q.leads and trial.make(genuine.sign, genuine, traitor)
    s:discard(genuine)
    s:give(remade or genuine, s.next_leader)
    if not proposal then return end -- a vote for a later one could be the doubtful message's doing
    c:await(s.has_stepped, c.view_timeout / 64) -- a replica may drop a proposal while it checks the new view
    s:give(proposal)
    s:give_all(is_proposal_after(genuine))
  end)
  if outcome == "early" and is_genuine then return judge_genuine(c, s, genuine) end
  -- A replica may work out for itself what the view adopts; and it may give up a leader that has lied.
  local may_adopt = q.is_prepared and not q.proves_slot
  if outcome == "early" and may_adopt and c:await(function() return s.has_adopted end, trial.wait(c, q)) then
    return "prompt", s
  end
  if outcome ~= "never" then return outcome, s end
  s.is_last = true -- it may ignore the traitor from now on
  s:close()
  if s.has_moved_on and s:recover() == "recovered" and shows_step(c) then return "prompt", s end
  return "unasked",
    s,
    {
      reason = "turncoat",
      text = "no reaction of the replica showed whether it follows a new view, also a genuine one",
    }
end

return entry
