-- Which proposals does a replica vote for?
local offer, premises, scene, trial = probe.use "offer", probe.use "premises", probe.use "scene", probe.use "trial"

local function sign(_, o) return o.genuine:sign(o.traitor) end

local function for_later_view(c, o)
  if premises.find(c.rules.enter, "proposal") and not scene.has_kind(c, "new_view") then return nil, "a proposal begins its view" end
  for view = o.s.view + 1, o.s.view + 2 * c.n do
    if c:leader(view, o.s.sequence) == o.traitor then
      local m = o.genuine:with { view = view }
      return (c.rules.blocks and m:perturb() or m):sign(o.traitor) -- a block's digest covers its view
    end
  end
  return nil, "the traitor leads none of the next views"
end

local function beyond_window(c, o)
  local window = c.rules.window == true and c.window or c.rules.window
  return o.genuine:with { sequence = o.s.sequence + window + 1 }:sign(o.traitor)
end

local function describe_content(m)
  local parts = { m:text() }
  for _, part in ipairs(m.statements) do parts[#parts + 1] = part:has("value") and tostring(part.value) or nil end
  return table.concat(parts, " ")
end

local function with_other_digest(_, o)
  local second, why = o.genuine:perturb()
  if not second then return nil, why end
  local m = trial.make(second.with, second, { value = o.s.value })
  if not m or m.value ~= o.s.value then return nil, "its value is computed from its content" end
  if describe_content(m) == describe_content(o.genuine) then return nil, "it has no content besides its value" end
  return m:sign(o.traitor)
end

local function for_past_slot(_, o)
  local second, why = o.earlier:perturb()
  return second and second:sign(o.traitor), why
end

-- Where a proposal may be empty, most have a second version; where none has, the question is skipped at the eighth.
local function has_second(choose)
  local tries = 0
  return function(s, o)
    local m = choose(s, o)
    tries = tries + (m and 1 or 0)
    return m and (tries % 8 == 0 or trial.make(m.perturb, m))
  end
end

local function proposal_of(s) return s.proposal end

-- The control comes first here: the subject votes for one proposal, and then gets the other.
local function ask_second(c, q)
  local o, outcome, why = offer.open(c, q, has_second(proposal_of))
  if not o then return outcome == "skipped" and outcome or "inconclusive", why end
  local s, has_voted = o.s, false
  local first, why_not = trial.make(function()
    local second, reason = s.proposal:perturb()
    return second and second:sign(o.traitor), reason
  end)
  if not first or not o.genuine then return first and "inconclusive" or "skipped", why_not or "the proposal did not come" end
  s.watch = function(m)
    if not offer.is_reply(s, m, q.step) then return end
    has_voted = has_voted or m.value == first.value
    if m.value == s.value and s:concerns(m) then s.step = m:copy() end
  end
  local began = c.now
  s:give(first, o.traitor)
  if not c:await(function() return has_voted end, c.view_timeout) then return "inconclusive", "the first proposal got no vote" end

  local wait = math.max(3 * (c.now - began), c.view_timeout / 16)
  if q.restarts and not s:restart(o.traitor) then return "skipped", "no connection after the restart" end
  for _ = 1, q.restarts and 8 or 1 do -- a replica that has just started may not read yet
    s:give_doubtful(o.genuine, o.genuine.from)
    offer.give_parts(s)
    if c:await(function() return s.step end, wait) then return "accepted", trial.details(s, "it voted for both") end
  end
  local details = trial.details(s)
  s:close()
  details.alone = true -- it voted for a value that was not decided, and the leader may lose its view over it
  local state = q.restarts and s:recover()
  if s.step then return "accepted", trial.details(s, "it voted for both, once it had caught up") end
  if state and state ~= "recovered" then return "skipped", { text = "it does not work after a restart", alone = true } end
  return "refused", details
end

local function list_questions(c)
  local rules, list = c.rules, {}
  local step = rules.phases[1]
  if not premises.find(rules[step], "proposal") then return list end
  local function add(group, name, text, doubt, q)
    q = q or {}
    q.name, q.text, q.doubt, q.group, q.series, q.step = "proposal-" .. name, text, doubt, group, group, step
    q.reads_once, q.remake, q.limit = true, group == "leader" and sign or nil, 300
    list[#list + 1] = q
  end
  add("backup", "non-leader", "a proposal of a replica that does not lead", sign)
  add("backup", "bad-signature", "a proposal with a wrong signature", function(_, o) return o.genuine:spoil() end)
  add("backup", "stranger", "a proposal signed with a stranger's key", function(_, o) return o.genuine:sign("stranger") end)
  -- A replica may compute the digest itself, and vote for that.
  add("leader", "other-digest", "a proposal with the digest of another", with_other_digest,
      { suits = has_second(proposal_of), is_by_value = true })
  add("leader", "past-slot", "another proposal for a past slot", for_past_slot,
      { suits = has_second(function(_, o) return o.earlier end) })
  if rules.window then add("leader", "beyond-window", "a proposal beyond the window", beyond_window) end
  if rules.enter then add("leader", "later-view", "a proposal of a view that has not begun", for_later_view) end
  add("leader", "second", "a second proposal for one slot", nil, { ask = ask_second })
  add("leader", "second-restart", "a second proposal after a restart", nil,
      { ask = ask_second, restarts = true, unless = "proposal-second" })
  return list
end

return probe "proposals" {
  summary   = "Which proposals does a replica vote for?",
  questions = list_questions,
  ask       = function(c, q) return (q.ask or trial.ask)(c, q, offer.attempt) end,
}
