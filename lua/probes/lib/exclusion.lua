-- The scenes for a vote and a timeout that exclude each other. The subject takes one of the two steps, is restarted if
-- q.restarts is set, and then gets every reason for the other. q.phase is that of the vote.
local experiment, premises, scene = probe.use "experiment", probe.use "premises", probe.use "scene"
local mesh, trial = probe.use "mesh", probe.use "trial"

local exclusion = {}

-- Whether the message is the proposal, or a vote or certificate of an earlier phase.
local function is_reason(s, q, m)
  local rank = premises.rank(s.c.rules, scene.phase(s.c, m))
  local is_earlier = rank ~= nil and rank < premises.rank(s.c.rules, q.phase)
  return s:concerns(m) and (m.kind == "propose" or (m.kind == "vote" or m.kind == "certificate") and is_earlier)
end

-- Whether the subject got enough for its vote. Without that, its silence shows nothing.
local function is_tempted(s, q)
  local voters = {}
  for _, m in ipairs(s.given) do
    if is_reason(s, q, m) then
      if m.kind == "certificate" or q.phase == s.c.rules.phases[1] then return true end
      if m.kind == "vote" or s.c.rules.proposal_votes then voters[#voters + 1] = scene.author(m) end
    end
  end
  return s.c:is_quorum(voters)
end

-- Returns the scene, and a table that gets the subject's `vote` and `timeout` in the slot, and any `later` timeout.
local function open(c, q)
  local s = scene.open(c, function(s)
    s.subject = s:choose()
    return s.subject
  end)
  if not s then return nil end
  local sent = {}
  s.watch = function(m)
    if scene.author(m) ~= s.subject then return end
    if s:is_vote(m, q.phase) then sent.vote = m:copy() end
    if m.kind ~= "view_change" or not m:has("view") then return end
    if m.view == s.view + 1 then sent.timeout = m:copy() end
    if m.view > s.view + 1 then sent.later = true end
  end
  return s, sent
end

local function restart(c, s)
  if not s:restart(s.leader) then return false end
  mesh.await_peers(c, s.subject)
  c:await(c.view_timeout / 2)
  experiment.forget_losses(c)
  return true
end

-- The subject was able to act if it goes on working afterwards.
local function conclude(s, text)
  if s.step then return "accepted", trial.details(s, text) end
  local details = trial.details(s)
  s:close()
  if s:recover() ~= "recovered" then return "skipped", { text = "it does not catch up afterwards", alone = true } end
  experiment.note_able()
  return "refused", details
end

local function give_up(c, s, why)
  s:close()
  return "inconclusive", trial.explain(c, why)
end

---The subject times out, and then gets the reasons for its vote.
---@param c table
---@param q Question
---@return string answer
---@return table details
function exclusion.tempt_vote(c, q)
  local s, sent = open(c, q)
  if not s then return "inconclusive", trial.explain(c, "no slot came that suits the question") end
  s:isolate()
  if not c:await(function() return sent.timeout end, scene.patience(c)) then
    return give_up(c, s, "the replica did not time out")
  end
  if q.restarts and not restart(c, s) then
    return "inconclusive", { reason = "replica", text = "no connection after the restart" }
  end
  s:give_all(function(m) return is_reason(s, q, m) and (not q.restarts or c:is_connected(m.from, s.subject)) end)
  experiment.wait(c, function() return sent.vote end, c.view_timeout / 2, s.subject)
  s.step = sent.vote
  if not s.step and not is_tempted(s, q) then return give_up(c, s, "no quorum for its vote came for the replica") end
  return conclude(s, "it voted in a view that it had given up")
end

---The subject votes, and then hears nothing until its timer expires.
---@param c table
---@param q Question
---@return string answer
---@return table details
function exclusion.tempt_timeout(c, q)
  local s, sent = open(c, q)
  if not s then return "inconclusive", trial.explain(c, "no slot came that suits the question") end
  s:isolate(function(m) return not sent.vote and is_reason(s, q, m) and "pass" or nil end)
  if not c:await(function() return sent.vote end, c.view_timeout) then
    return give_up(c, s, "the replica did not vote")
  end
  if q.restarts and not restart(c, s) then
    return "inconclusive", { reason = "replica", text = "no connection after the restart" }
  end
  c:await(function() return sent.timeout or sent.later end, 2 * c.view_timeout)
  s.step = sent.timeout
  return conclude(s, "it gave up a view in which it had voted")
end

return exclusion
