-- The scene for a leader that only the traitor suspects. The traitor hears nothing until its timer expires, and its
-- view change is then moved to the present slot. The subject gets that, and then the slot's proposal: it must vote, and
-- not ask for the next view.
local offer, scene, traffic, trial = probe.use "offer", probe.use "scene", probe.use "traffic", probe.use "trial"

local suspicion = {}

local changes = {} -- the traitor's first view change, by its receiver

local function is_change_of(m, traitor) return m.kind == "view_change" and scene.author(m) == traitor end

-- The traitor gets a slot's proposal, which may start its timer, and nothing after it. So it has prepared nothing in
-- that slot.
local function await_changes(c, traitor)
  local slot
  scene.listen(c, function(m, is_fresh)
    slot = slot or is_fresh and traffic.newest()
    if not slot then return end
    if is_change_of(m, traitor) and m.from == traitor and m:has("view") then
      changes[m.to] = changes[m.to] or m:copy()
    end
    local order = m.kind ~= "sync" and m.kind ~= "other" and scene.compare(c, m, slot) or 1
    local is_given = order < 0 or order == 0 and m.kind == "propose"
    if m.to == traitor and m.decoded and not is_given or is_change_of(m, traitor) then
      return drop("the probe withholds it")
    end
  end, scene.throttle(c))
  if c:await(function() return next(changes) end, scene.patience(c)) then c:await(c.view_timeout / 16) end
  scene.listen(c)
end

-- The cluster has gone on since the traitor asked.
local function update_change(c, s, genuine, traitor)
  if genuine.view == s.view + 1 and not c.rules.rounds then return genuine end
  if #genuine.statements > 1 or genuine:certificates()[1] then
    return nil, "the traitor's view change has proofs of an earlier slot"
  end
  local m, why = genuine:with { view = s.view + 1, sequence = c.rules.rounds and s.sequence or nil }
  return m and m:sign(traitor), why
end

---Plays the scene, as trial.ask needs it.
---@param c table
---@param q Question
---@return Outcome
---@return Scene?
---@return string? why
function suspicion.attempt(c, q)
  local traitor = c.f > 0 and scene.betray(c, c:backups())
  if not traitor then return "skipped", nil, "the cluster tolerates no traitor among its backups" end
  scene.study(c)
  if not next(changes) then await_changes(c, traitor) end
  if not next(changes) then return "skipped", nil, "a backup that hears nothing does not ask for the next view" end
  local s = scene.open(c, function(s)
    s.subject = s.leader ~= traitor and s:choose() or nil
    return s.subject
  end, function(m) return is_change_of(m, traitor) and drop("the probe withholds it") or nil end)
  if not s then return "skipped", nil, "no slot came that suits the question" end
  s.watch = function(m)
    local is_later = m.kind == "view_change"
      and m:has("view")
      and m.view > s.view
      and (not c.rules.rounds or m.sequence == s.sequence)
    local is_vote = offer.is_reply(s, m, c.rules.phases[1]) and s:concerns(m)
    if is_vote or is_later and scene.author(m) == s.subject then s.step = s.step or m:copy() end
  end
  s:isolate(function(m) return is_change_of(m, traitor) and "drop" or nil end)
  local proposal = s:await(function(m) return m.kind == "propose" end)
  if not proposal then return "unasked", s, "the proposal did not come" end
  local genuine = changes[s.subject] or select(2, next(changes))
  local doubtful, why = trial.make(update_change, c, s, genuine, traitor)
  if not doubtful then return "skipped", s, why end
  s:give_doubtful(doubtful, traitor, genuine, { "moment", "slot" })
  local outcome = trial.observe(s, q, function() s:give(proposal) end)
  return s.step and s.step.kind == "view_change" and "early" or outcome ~= "never" and "prompt" or outcome, s
end

return suspicion
