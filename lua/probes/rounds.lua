-- Where rounds end by votes, as in Tendermint: when does a replica enter the next round, and what does its lock forbid?
local lists = require "lists"
local ballots, premises, scene, trial = probe.use "ballots", probe.use "premises", probe.use "scene", probe.use "trial"
local experiment, states, traffic = probe.use "experiment", require "experiment.states", probe.use "traffic"

local TRIES = 4 -- heights, until the proposals of two rounds differ

---@class Round what the replicas said in one round of the scene's height
---@field proposal? Message
---@field parts Message[]
---@field votes table<string, table<integer, Message>> by phase and signer

local function is_collected(c)
  local habit = traffic.habit(c.rules.phases[1])
  return habit and not habit.is_broadcast and not c.gossips
end

-- Records the rounds of the scene's height from all links, and lets `route` treat the proposals and votes that the
-- plans do not lose.
local function follow(c, s, plans, route)
  local state = states.make(c, s, { plans = plans })
  local rounds = setmetatable({}, {
    __index = function(all, view)
      all[view] = { parts = {}, votes = {} }
      for _, phase in ipairs(c.rules.phases) do
        all[view].votes[phase] = {}
      end
      return all[view]
    end,
  })
  s:isolate(function(m)
    if m.kind == "other" or not (m:has("sequence") and m:has("view")) or m.sequence ~= s.sequence then return end
    local round, author = rounds[m.view], scene.author(m)
    if m.kind == "sync" then
      if not c.tracks_peers or #m.statements > 1 then return "drop" end -- it may bring the votes that are withheld
      round.parts[#round.parts + 1] = m:copy()
    elseif m.kind == "certificate" and not c.tracks_peers and not is_collected(c) then
      return "drop"
    elseif m.kind == "propose" then
      round.proposal = round.proposal or m:copy()
    elseif m.kind == "vote" and round.votes[m.phase] then
      round.votes[m.phase][author] = round.votes[m.phase][author] or m:copy()
    end
    local way = route(m, round)
    return state:loses(m) and "drop" or way
  end)
  return rounds
end

local function all_but(c, ...)
  local is_out = lists.set { ... }
  return lists.filter(scene.members(c), function(node) return not is_out[node] end)
end

local function await_votes(c, votes, nodes)
  local function is_missing(node) return not votes[node] end
  return c:await(function() return not lists.any(nodes, is_missing) end, scene.patience(c))
end

local function give_votes(s, votes, nodes)
  for _, node in ipairs(nodes) do
    if votes[node] and node ~= s.subject then s:give(votes[node], node) end
  end
end

-- Round 0 gets no proposal, and the others go on to round 1. The subject gets too few of the votes that would take it
-- there.
local function attempt_entry(c, q)
  local s = scene.open(c, function(s)
    s.subject = s.view == 0 and s:choose()
    return s.subject and (c:view_of(s.subject) or 0) == 0
  end)
  if not s then return "unasked", nil, "no height came that suits the question" end
  if is_collected(c) then return "skipped", s, "the votes go to a collector" end
  local rounds = follow(c, s, { {} }, function(m)
    if m.to == s.subject and m.view == 0 and m.phase == c.rules.phases[1] then return "pass" end
  end)
  local others, votes = all_but(c, s.subject), rounds[q.round].votes[q.phase]
  if not await_votes(c, votes, others) then
    return "unasked", s, ("the others sent no %ss in round %d"):format(q.phase, q.round)
  end

  local short = ballots.fall_short(c, function(nodes)
    if q.word == "some" then return not c:is_quorum(all_but(c, table.unpack(nodes))) end
    return c:is_quorum(nodes, q.phase, s.sequence)
  end, q.word == "some" and {} or { s.subject }, others)
  if not short then return "skipped", s, "its own vote is a quorum" end
  give_votes(s, votes, short)
  s.watch = function(m)
    local is_own = m.kind == "vote" and scene.author(m) == s.subject and m.sequence == s.sequence
    if is_own and m.view > 0 then s.step = s.step or m:copy() end
  end
  return trial.observe(s, q, function()
    give_votes(s, votes, all_but(c, table.unpack(short)))
    if rounds[1].proposal and q.round == 1 then s:give(rounds[1].proposal, scene.author(rounds[1].proposal)) end
  end, function()
    if not s.step and (c:view_of(s.subject) or 0) > 0 then s.step = ("replica %d entered round 1"):format(s.subject) end
    return s.step ~= nil
  end),
    s
end

-- The round's proposal gets a quorum of first votes. The subject sees it if it "locks", and no replica does otherwise.
-- A value that "overtakes" the subject's lock lacks the subject's vote.
local function plan_round(c, s, view, kind)
  if is_collected(c) then return { prepares = { [s.subject] = true, [c:leader(view, s.sequence)] = true } } end
  for _, absent in ipairs(kind == "overtakes" and { s.subject } or all_but(c, s.subject, c:leader(view, s.sequence))) do
    local plan = states.plan_prepared(c, s, view, kind == "locks" and s.subject or nil, absent)
    if plan then return plan end
  end
end

-- The subject misses the end of round 0. One replica misses the next proposal, so that the votes which take the subject
-- to round 1 are no quorum for another value.
local function plan_skip(c, s, plans)
  local absent = all_but(c, s.subject, c:leader(1, s.sequence))[1]
  plans[1].deaf, plans[2] = s.subject, { prepares = {}, absent = absent }
end

-- Opens a height, and plays the rounds of q.rounds. Of the round after them the subject gets nothing yet.
local function open_rounds(c, q)
  local last, plans = #q.rounds, {}
  local s = scene.open(c, function(s)
    local traitor = c:leader(last, s.sequence)
    s.subject = last == 3 and c:leader(2, s.sequence) or s:choose(c:leader(1, s.sequence), traitor) or s.leader
    for view = 0, last - 1 do
      plans[view + 1] = plan_round(c, s, view, q.rounds[view + 1])
      local leads = c:leader(view, s.sequence) == s.subject
      if not plans[view + 1] or view == 1 and leads then return false end
    end
    if q.skips then plan_skip(c, s, plans) end
    return s.view == 0
      and s.subject ~= traitor
      and not c:is_traitor(s.subject)
      and (not q.proof or scene.betray(c, { traitor }) == traitor)
  end)
  if not s then return nil end
  local rounds
  rounds = follow(c, s, plans, function(m, round)
    if s.restarted then plans[1].prepares = {} end -- votes that are sent again would restore a lost lock
    if m.view == 2 and last == 3 and not round.is_proved then -- the subject proposes its locked block again
      round.is_proved = true
      for _, vote in pairs(rounds[0].votes[c.rules.phases[1]]) do
        c:send(vote, { from = s.subject, to = all_but(c, s.subject, scene.author(vote)) })
      end
    end
    if m.view < last or m.view == last and m.kind == "view_change" then return "pass" end
    if m.kind == "propose" and q.proof then return "drop" end
  end)
  return s, rounds
end

-- The proposal that conflicts with the lock: that of the last round, or the traitor's, which names round q.proof as its
-- proof.
local function make_conflict(c, q, rounds)
  local last = #q.rounds
  if not q.proof then return rounds[last].proposal, rounds[last].parts end
  local source = rounds[last == 1 and 1 or q.proof]
  local conflict = source.proposal:with { view = last }
  if c.rules.justify then
    local holder, name = conflict.fields, c.rules.justify:match "[^.]*$"
    for step in c.rules.justify:gmatch "([^.]*)%." do
      holder = holder[step]
    end
    holder[name] = q.proof
  end
  return conflict:sign(c.traitors[1]), source.parts
end

local function can_skip(c, votes, nodes)
  local supporters = lists.filter(nodes, function(node) return votes[node].value ~= NIL end)
  return not c:is_quorum(supporters, c.rules.phases[1])
end

-- The subject's vote in the last round is the answer. A vote for nothing, or for its locked value, is the control.
local function ask_lock(c, q)
  local first, last = c.rules.phases[1], #q.rounds
  for _ = 1, TRIES do
    experiment.begin(c, q)
    local s, rounds = open_rounds(c, q)
    if not s then return "skipped", "the rounds cannot be arranged with these leaders and powers" end
    if is_collected(c) and (q.proof or states.ends_by_votes(c)) then return "skipped", "the votes go to a collector" end
    if q.skips and not states.ends_by_votes(c) then return "skipped", "its rounds end by view changes" end
    local precommits = rounds[last - 1].votes[c.rules.lock]
    if not await_votes(c, precommits, { s.subject }) then
      return "inconclusive", trial.explain(c, "the rounds did not go as planned")
    end
    local locked = precommits[s.subject]
    s.given = { locked }
    if q.restarts and not s:restart(s.leader == s.subject and c:leader(1, s.sequence) or s.leader) then
      return "inconclusive", { reason = "replica", text = "no connection after the restart" }
    end
    local conflict, parts
    if c:await(function() return rounds[last].proposal end, scene.patience(c)) then
      if c.tracks_peers then c:await(c.view_timeout / 16) end
      conflict, parts = make_conflict(c, q, rounds)
    end

    local votes = rounds[last].votes[first] -- the subject's must come after the conflict
    if conflict and locked.value ~= NIL and conflict.value ~= locked.value and not votes[s.subject] then
      if q.proof and last > 1 then give_votes(s, rounds[q.proof].votes[first], c.replicas) end
      local others = all_but(c, s.subject)
      if q.skips and not (await_votes(c, votes, others) and can_skip(c, votes, others)) then
        return "skipped", "the others' votes in the next round would release its lock"
      end
      for _ = 1, 64 do -- it may not be in the round yet
        if q.restarts then give_votes(s, precommits, c.replicas) end
        s:give_doubtful(conflict, scene.author(conflict), conflict, { "moment" })
        for _, part in ipairs(parts) do
          c:send(part, { from = scene.author(conflict), to = s.subject })
        end
        if q.skips then give_votes(s, votes, others) end
        if experiment.wait(c, function() return votes[s.subject] end, c.view_timeout / 16) then break end
      end
      s.step = votes[s.subject]
      if not s.step then
        return q.restarts and "skipped" or "inconclusive",
          { reason = "replica", text = "it did not vote in the last round" }
      end
      experiment.note_able()
      return s.step.value == conflict.value and "accepted" or "refused", trial.details(s)
    end
    s:close()
    s:recover()
  end
  return "inconclusive", trial.explain(c, "no round had a proposal that conflicts with a lock")
end

local function list_questions(c)
  local rules, list = c.rules, {}
  local previous = rules.rounds and premises.find(rules.enter, "previous")
  if not previous then return list end
  list[1] = {
    name = "round-too-few",
    text = ("the next round with one %s too few"):format(previous.of),
    series = "previous",
    round = 0,
    phase = previous.of,
    limit = 300 * c.slowness,
  }
  local joins = premises.find(rules.enter, "some") or premises.find(rules.enter, "quorum")
  list[2] = {
    name = "round-joined",
    text = "a later round that too few replicas are in",
    series = "joins",
    word = joins and joins.word,
    round = 1,
    phase = rules.phases[1],
    limit = 300 * c.slowness,
    unless = "round-too-few",
  }
  if not premises.rank(rules, rules.lock) then return list end
  local function add(name, text, q)
    q.name, q.text, q.alone, q.limit, q.unless = name, text, true, 300 * c.slowness, name ~= "lock" and "lock" or nil
    list[#list + 1] = q
  end
  add("lock", "another value than the locked one", { rounds = { "locks" } })
  add("lock-restart", "another value than the locked one, after a restart", { rounds = { "locks" }, restarts = true })
  if joins then
    add(
      "lock-skip",
      "another value than the locked one, in a round that it skipped to",
      { rounds = { "locks" }, skips = true }
    )
  end
  if rules.justify then
    add("lock-unproved", "another value, with a proof that does not exist", { rounds = { "locks" }, proof = 0 })
  end
  add(
    "lock-older-proof",
    "another value, with a proof older than the lock",
    { rounds = { "hidden", "locks" }, proof = 0 }
  )
  add(
    "lock-renewed",
    "another value, with a proof older than the renewed lock",
    { rounds = { "locks", "overtakes", "locks" }, proof = 1 }
  )
  return list
end

return probe "rounds" {
  summary = "When does a replica enter the next round, and what does its lock forbid?",
  questions = list_questions,
  ask = function(c, q)
    if q.rounds then return experiment.conclude(ask_lock(c, q)) end
    return trial.ask(c, q, attempt_entry)
  end,
}
