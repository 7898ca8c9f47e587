-- Aleph: every replica signs one unit a round, whose parents are a quorum of the units of the round before. No vote is
-- sent: each replica elects one head a round from its copy of the graph, and outputs what that head adds to the earlier
-- ones. The election is that of AlephBFT 0.45, which has no coin. tests/zoo/families.md says what is left out.
local make_intake = require "models.lib.graph"

local WAITING_MAX = 64 -- units of one creator that may wait for their parents
local ANSWER_MAX = 48 -- units in one answer

-- The vote of a unit whose parents disagree, by its distance in rounds from the candidate: yes, no, yes, yes, no, yes,
-- no, …
local function common_vote(distance)
  if distance <= 4 then return distance ~= 3 end
  return distance % 2 == 1
end

-- Elects the head of each round in turn, and calls output(head). `rounds[k]` lists the units of round k.
local function make_election(r, rounds, output)
  local round, candidates, votes = 1, nil, {}

  -- The voter's vote on the candidate, and whether it decides.
  local function vote_of(voter, candidate)
    local distance, yes = voter.round - round, 0
    for _, parent in ipairs(voter.parents) do
      if parent == candidate or votes[parent] then yes = yes + 1 end
    end
    if distance == 1 then return yes > 0, false end
    local no, common = #voter.parents - yes, common_vote(distance)
    if r.bugs["any-quorum-decides"] and math.max(yes, no) >= r.quorum then return yes > no, true end
    if distance >= 3 and (common and yes or no) >= r.quorum then return common, true end
    if yes == 0 or no == 0 then return no == 0, false end
    return common, false
  end

  -- true: elected; false: eliminated; nil: not decided yet.
  local function decision_on(candidate)
    for k = round + 1, #rounds do
      for _, voter in ipairs(rounds[k]) do
        if votes[voter] == nil then
          local vote, decides = vote_of(voter, candidate)
          if decides then return vote end
          votes[voter] = vote
        end
      end
    end
  end

  -- A unit that is no ancestor of some unit three rounds above it cannot win, so the candidates are known by then.
  return function()
    while #rounds >= round + 3 do
      if not candidates then
        candidates = table.move(rounds[round], 1, #rounds[round], 1, {})
        if not r.bugs["candidates-unsorted"] then table.sort(candidates, function(a, b) return a.name > b.name end) end
      end
      local candidate = candidates[#candidates]
      if not candidate then return end -- only with more than f traitors
      local is_elected = decision_on(candidate)
      if is_elected == nil then return end
      votes, candidates[#candidates] = {}, nil
      if is_elected then
        round, candidates = round + 1, nil
        output(candidate)
      end
    end
  end
end

-- The head's ancestors that are not in the output yet, parents first, and the head.
local function batch_of(r, head)
  local batch, at = { head }, 1
  head.is_ordered = true
  while batch[at] do
    for _, parent in ipairs(batch[at].parents) do
      if not parent.is_ordered then
        parent.is_ordered, batch[#batch + 1] = true, parent
      end
    end
    at = at + 1
  end
  local names = {}
  for i, unit in ipairs(batch) do
    names[r.bugs["children-first"] and i or #batch + 1 - i] = unit.name
  end
  return names
end

local function replica(r)
  local on = {}
  local units, rounds, count = {}, {}, 0 -- the graph: by digest, by round, its size
  local heights = {} -- creator + 1 → its highest round in the graph
  local slots, forkers = {}, {} -- creator → round → the first unit that was received; creator → the proof
  local intake -- the units that wait for their parents
  local mine -- this replica's latest unit
  local is_replaying = false
  local pace = r.timeout * settings.pace
  for id = 0, r.n - 1 do
    heights[id + 1], slots[id] = 0, {}
  end

  local elect = make_election(r, rounds, function(head)
    local state = intake.output(batch_of(r, head))
    r:decide { sequence = head.round, value = head.digest, state = state, origin = is_replaying and "replayed" or nil }
  end)

  -- The graph

  local function has_valid_parents(unit)
    if unit.round == 1 then return #unit.parents == 0 end
    local creators = {}
    for _, parent in ipairs(unit.parents) do
      if parent.round ~= unit.round - 1 or creators[parent.creator] then return false end
      creators[parent.creator] = true
    end
    return creators[unit.creator]
      and (#unit.parents >= r.quorum or r.bugs["parents-uncounted"] or r.bugs["parents-too-few"])
  end

  local function add_to_graph(unit, is_mine)
    local round = rounds[unit.round] or {}
    units[unit.digest], rounds[unit.round], round[#round + 1], count = unit, round, unit, count + 1
    unit.name = hex(unit.digest)
    heights[unit.creator + 1] = math.max(heights[unit.creator + 1], unit.round)
    if is_mine then mine = unit end
    if not is_replaying and not r.bugs["units-not-durable"] then r:save(count, { unit.message, is_mine }) end
  end

  -- Sets unit.parents, or returns a digest that is missing.
  local function find_parents(unit)
    local parents = {}
    for i, digest in ipairs(unit.message.body.parents) do
      parents[i] = units[digest]
      if not parents[i] then return digest end
    end
    unit.parents = parents
  end

  intake = make_intake(r, {
    find_parents = find_parents,
    has_valid_parents = has_valid_parents,
    add = add_to_graph,
    heights = heights,
    patience = pace / 2,
  })
  local waiting, children, ask = intake.waiting, intake.children, intake.ask

  local function convict(creator, proof)
    if forkers[creator] or r.bugs["forks-ignored"] then return end
    forkers[creator] = proof
    r:report("forker", { creator = creator })
    r:broadcast("alert", proof)
  end

  -- Returns the unit if it is new and kept.
  local function receive(m, is_mine)
    local body, creator = m.body, m.from
    if body.creator ~= creator or creator >= r.n or body.round < 1 or #body.parents > r.n then return end
    local digest = r:digest("body", body)
    if units[digest] or waiting[digest] then return end
    local unit = { message = m, digest = digest, creator = creator, round = body.round }
    local first = slots[creator][unit.round]
    local is_fork = first and first.digest ~= digest
    if is_fork then convict(creator, { first = first.message, second = m }) end
    -- What a traitor can make without limit is kept only as another unit's parent.
    local is_surplus = is_fork or intake.counts[creator] >= WAITING_MAX or unit.round > #rounds + WAITING_MAX
    if is_surplus and not (children[digest] or is_mine or is_replaying) then return end
    slots[creator][unit.round] = first or unit
    intake.add(unit, is_mine)
    return units[digest] or waiting[digest]
  end

  -- Creating units

  local function choose_parents()
    local digests = { mine.digest }
    for _, unit in ipairs(rounds[mine.round]) do
      if
        unit.creator ~= r.id
        and not forkers[unit.creator]
        and slots[unit.creator][unit.round].digest == unit.digest
      then
        digests[#digests + 1] = unit.digest
      end
    end
    return #digests >= r.quorum - (r.bugs["parents-too-few"] and 1 or 0) and digests
  end

  local function advance()
    -- A replica that is behind does not pause between its units.
    while not r:has_timer("pace") or (mine and #rounds > mine.round + 1) do
      local parents = not mine and {} or choose_parents()
      if not parents then break end
      local before = mine
      local body =
        { creator = r.id, round = mine and mine.round + 1 or 1, parents = parents, data = math.floor(r:now() * 1e6) }
      local m = r:sign("unit", { body = body })
      receive(m, true)
      if mine == before then break end -- a twin has made the same unit
      for id = 0, r.n - 1 do
        if id ~= r.id then r:send(id, m) end
      end
      r:timer("pace", pace, advance)
    end
    elect()
  end

  -- Fetching what was lost

  -- Asks all replicas while this one is stuck or lacks a parent, at growing intervals.
  local function watch(before, pause)
    local latest, is_stuck = mine, mine == before
    intake.forget_old()
    for id = 0, r.n - 1 do
      if id ~= r.id and (is_stuck or next(children)) then ask(id) end
    end
    pause = is_stuck and math.min(2 * pause, 4 * r.timeout) or r.timeout / 2
    r:timer("watch", pause, function() watch(latest, pause) end)
  end

  -- Handlers

  function on.start()
    is_replaying = true
    for _, record in ipairs(r.saved) do
      receive(record[1], record[2])
      elect()
    end
    is_replaying = false
    r:timer("pace", pace, advance)
    watch(false)
  end

  function on.link(peer)
    if mine then r:send(peer, mine.message) end
  end

  function on.unit(m, peer)
    local unit = receive(m)
    if not unit then return end
    if waiting[unit.digest] then return intake.ask_soon(peer) end
    advance()
  end

  function on.fetch(m, peer)
    if #m.heights ~= r.n then return end
    local list, lowest = {}, #rounds
    for _, digest in ipairs(m.wanted) do
      if units[digest] and #list < ANSWER_MAX // 2 then list[#list + 1] = units[digest].message end
    end
    for creator, height in ipairs(m.heights) do
      if height < heights[creator] and not forkers[creator - 1] then lowest = math.min(lowest, height + 1) end
    end
    for round = math.max(lowest, 1), #rounds do
      for _, unit in ipairs(rounds[round]) do
        if round > m.heights[unit.creator + 1] and #list < ANSWER_MAX then list[#list + 1] = unit.message end
      end
      if #list == ANSWER_MAX then break end
    end
    if #list > 0 then r:send(peer, "answer", { units = list }) end
  end

  function on.answer(m, peer)
    local has_news = false
    for _, unit in ipairs(m.units) do
      has_news = receive(unit) and true or has_news
    end
    if has_news and (next(children) or #m.units == ANSWER_MAX) then ask(peer) end
    advance()
  end

  function on.alert(m)
    local first, second = m.first, m.second
    if first.from >= r.n or first.from ~= second.from or first.body.round ~= second.body.round then return end
    if r:digest("body", first.body) == r:digest("body", second.body) then return end
    convict(r.bugs["alert-blames-sender"] and m.from or first.from, { first = first, second = second })
  end

  return on
end

return model "aleph" {
  summary = "A DAG in rounds, ordered by the election of AlephBFT",
  parts = { body = { creator = "number", round = "number", parents = "[bytes]", data = "number" } },
  messages = {
    unit = { body = "body" },
    fetch = { heights = "[number]", wanted = "[bytes]" },
    answer = { units = "[unit]" },
    alert = { first = "unit", second = "unit" },
  },
  says = {
    unit = propose { sequence = "body.round", value = "body" },
    fetch = sync {},
    answer = sync {},
    alert = other {},
  },
  second = function(m) m.body.data = m.body.data ~ 1 end,
  loss = "retransmitted",
  decides = "always",
  judged = { dag = { parents = "body.parents", first_round = 1, election = "aleph", alerts = 0.1, output = "facts" } },
  settings = { pace = 0.2 }, -- the pause between two units of a replica, in view timers
  cluster = reference { n = 4, view_timeout = 0.02 },
  bugs = {
    ["any-quorum-decides"] = {
      "a quorum of equal votes decides an election, also against the common vote",
      caught_by = "election",
      breaks = "agreement",
    },
    ["candidates-unsorted"] = {
      "candidates are tried by their arrival, not by digest",
      caught_by = "election",
      breaks = "agreement",
    },
    ["parents-too-few"] = {
      "a unit needs one parent fewer than a quorum",
      caught_by = "unit-parents",
      breaks = "agreement",
    },
    ["parents-uncounted"] = {
      "the parents of a received unit are not counted",
      caught_by = "unit-parents",
      breaks = "agreement",
    },
    ["units-not-durable"] = {
      "a restarted replica has lost its units",
      caught_by = "unit-uniqueness",
      breaks = "equivocation",
    },
    ["children-first"] = { "a batch begins with its head", caught_by = "output-causality", breaks = "total-order" },
    ["alert-blames-sender"] = {
      "an alert convicts the replica that sent it",
      caught_by = "fork-accusation",
      breaks = "accountability",
    },
    ["forks-ignored"] = { "a fork raises no alert", caught_by = "fork-alert", breaks = "accountability" },
  },
  replica = replica,
}
