-- Hashgraph (Baird, SWIRLDS-TR-2016-01): an event names its creator's previous event and one of another replica. No
-- vote is sent: each replica computes the rounds, the fame of their witnesses and the order from its copy of the graph.
-- tests/zoo/families.md says what is left out.
local make_intake = require "models.lib.graph"

local WAITING_MAX = 64 -- events of one creator that may wait for their parents
local ANSWER_MAX = 48 -- events in one answer
local FORKED = {} -- in place of a creator's latest event, where the ancestors include a fork of it

local function count_bits(set)
  local count = 0
  while set ~= 0 do
    set, count = set & (set - 1), count + 1
  end
  return count
end

-- Rounds, fame and order. add(event) takes an event after its parents; output(round, events) is called for each round
-- in turn.
local function make_consensus(r, has_forked, output)
  local supermajority = 2 * r.n // 3 + 1
  local witnesses = {} -- by round
  local open = 1 -- the first round whose fame is not decided

  local function is_self_ancestor(x, y)
    if not has_forked[x.creator] then return x.index <= y.index end
    while y.index > x.index do
      y = y.self_parent
    end
    return x == y
  end

  -- An event sees its ancestors, except those of a creator of which it has a fork among them.
  local function sees(x, y)
    local latest = x.latest[y.creator]
    return latest and latest ~= FORKED and is_self_ancestor(y, latest)
  end

  local function later_of(a, b)
    if a == b or not (a and b) then return a or b end
    if a == FORKED or b == FORKED then return FORKED end
    if a.index > b.index then
      a, b = b, a
    end
    return is_self_ancestor(a, b) and b or FORKED
  end

  -- x.seen_by[w] is the set of creators with an ancestor of x that sees the witness w. x strongly sees w if they are a
  -- supermajority.
  local function note_seen(x, round)
    local mine, other, bit = x.self_parent.seen_by, x.other_parent.seen_by, 1 << x.creator
    local strongly = {}
    for _, w in ipairs(witnesses[round] or {}) do
      local set = (mine[w] or 0) | (other[w] or 0)
      if set & bit == 0 and sees(x, w) then set = set | bit end
      x.seen_by[w] = set
      if count_bits(set) >= supermajority then strongly[#strongly + 1] = w end
    end
    return strongly
  end

  local function divide_rounds(x)
    local mine, other = x.self_parent, x.other_parent
    x.round, x.latest, x.seen_by = 1, {}, {}
    if mine then
      for id = 0, r.n - 1 do
        x.latest[id] = later_of(mine.latest[id], other.latest[id])
      end
    end
    x.latest[x.creator] = later_of(x.latest[x.creator], x)
    if mine then
      x.round = math.max(mine.round, other.round)
      local strongly = note_seen(x, x.round)
      if #strongly >= supermajority then
        x.round = x.round + 1
      else
        strongly = note_seen(x, x.round - 1)
      end
      if x.round == mine.round then return false end
      x.strongly_sees = strongly
    end
    witnesses[x.round] = witnesses[x.round] or {}
    table.insert(witnesses[x.round], x)
    x.votes, x.seen_by[x] = {}, sees(x, x) and 1 << x.creator or 0
    return true
  end

  -- The vote of witness y on the fame of witness x, and whether it decides.
  local function vote_of(y, x)
    local distance, yes = y.round - x.round, 0
    if distance == 1 then return sees(y, x) or false, false end
    for _, w in ipairs(y.strongly_sees) do
      if x.votes[w] then yes = yes + 1 end
    end
    local no = #y.strongly_sees - yes
    local vote, is_clear = yes >= no, math.max(yes, no) >= supermajority
    if distance % settings.coin_period > 0 then return vote, is_clear or r.bugs["majority-decides"] end
    if is_clear then return vote, false end
    return y.digest:byte(16) & 1 == 1, false
  end

  local function decide_fame(x)
    for round = x.round + 1, #witnesses do
      for _, y in ipairs(witnesses[round]) do
        if x.votes[y] == nil then
          local vote, decides = vote_of(y, x)
          if decides then return vote end
          x.votes[y] = vote
        end
      end
    end
  end

  -- The famous witnesses of a round, without creators that have two; nil while a fame is open.
  local function unique_famous(round)
    local counts, unique, decided = {}, {}, 0
    for _, x in ipairs(witnesses[round]) do
      if x.is_famous == nil then x.is_famous = decide_fame(x) end
      if x.is_famous ~= nil then decided = decided + 1 end
      if x.is_famous then counts[x.creator] = (counts[x.creator] or 0) + 1 end
    end
    if decided < (r.bugs["round-closed-early"] and supermajority or #witnesses[round]) then return nil end
    for _, x in ipairs(witnesses[round]) do
      if x.is_famous and counts[x.creator] == 1 then unique[#unique + 1] = x end
    end
    return unique
  end

  -- Adds to times[x], for each ancestor x of the witness that is not ordered, when the witness's creator first had it.
  local function note_times(witness, times, found)
    local chain, is_visited = {}, {}
    while witness and not witness.is_ordered do
      chain[#chain + 1], witness = witness, witness.self_parent
    end
    for i = #chain, 1, -1 do
      local stack = { chain[i] }
      while #stack > 0 do
        local x = table.remove(stack)
        if not x.is_ordered and not is_visited[x] then
          if not times[x] then
            times[x], found[#found + 1] = {}, x
          end
          is_visited[x] = true
          table.insert(times[x], chain[i].time)
          if x.self_parent then
            stack[#stack + 1], stack[#stack + 2] = x.self_parent, x.other_parent
          end
        end
      end
    end
  end

  -- A round receives the ancestors of all its unique famous witnesses. They are ordered by their median times, then
  -- parents first, then by their digests, whitened with those of the witnesses.
  local function find_order(famous)
    local times, found, events, whitening = {}, {}, {}, 0
    for _, witness in ipairs(famous) do
      note_times(witness, times, found)
      whitening = whitening ~ ("<i8"):unpack(witness.digest)
    end
    for _, x in ipairs(found) do
      if #times[x] == #famous then
        table.sort(times[x])
        x.is_ordered, x.median, x.whitened = true, times[x][#famous // 2 + 1], ("<i8"):unpack(x.digest) ~ whitening
        events[#events + 1] = x
      end
    end
    table.sort(events, function(a, b)
      if a.median ~= b.median then return a.median < b.median end
      if a.generation ~= b.generation and not r.bugs["ties-by-digest"] then return a.generation < b.generation end
      return a.whitened < b.whitened
    end)
    return events
  end

  return function(event)
    if not divide_rounds(event) then return end
    while #witnesses >= open + 2 do
      local famous = unique_famous(open)
      if not famous then return end
      output(open, find_order(famous))
      open = open + 1
    end
  end
end

local function replica(r)
  assert(r.n <= 64, "this model has at most 64 replicas")
  local on = {}
  local events, count = {}, 0 -- the graph by digest, and its size
  -- creator → index → the first event in the graph; creator + 1 → its highest index
  local chains, heights = {}, {}
  local has_forked = {} -- by creator
  local intake -- the events that wait for their parents
  local mine, partner = nil, r.id -- this replica's latest event, and the creator of its other parent
  local round, in_round = 0, 0 -- the round of that event, and how many own events of it came before
  local is_replaying = false
  local pace = r.timeout * settings.pace
  for id = 0, r.n - 1 do
    chains[id], heights[id + 1] = {}, 0
  end

  local add_to_consensus = make_consensus(r, has_forked, function(received, ordered)
    local names = {}
    for i, event in ipairs(ordered) do
      names[i] = hex(event.digest)
    end
    local state = intake.output(names)
    r:decide { sequence = received, value = state, origin = is_replaying and "replayed" or nil }
  end)

  -- The graph

  local function has_valid_parents(event)
    local own, other = event.self_parent, event.other_parent
    if not own then return event.index == 1 end
    return own.creator == event.creator
      and other.creator ~= event.creator
      and event.index == own.index + 1
      and event.time > own.time
  end

  local function add_to_graph(event, is_mine)
    local chain = chains[event.creator]
    if chain[event.index] and not has_forked[event.creator] then
      has_forked[event.creator] = true
      r:report("forker", { creator = event.creator })
    end
    chain[event.index], count = chain[event.index] or event, count + 1
    events[event.digest], heights[event.creator + 1], event.arrival = event, #chain, count
    event.generation = event.self_parent and math.max(event.self_parent.generation, event.other_parent.generation) + 1
      or 1
    if is_mine then mine = event end
    if not is_replaying and not r.bugs["events-not-durable"] then r:save(count, { event.message, is_mine }) end
    add_to_consensus(event)
  end

  -- Sets the event's parents, or returns a digest that is missing.
  local function find_parents(event)
    local own, other = table.unpack(event.message.body.parents)
    if not own then return nil end
    event.self_parent, event.other_parent = events[own], events[other]
    return not events[own] and own or not events[other] and other
  end

  intake = make_intake(r, {
    find_parents = find_parents,
    has_valid_parents = has_valid_parents,
    add = add_to_graph,
    heights = heights,
    patience = pace,
  })
  local waiting, children, ask = intake.waiting, intake.children, intake.ask

  -- Returns the event if it is new and kept.
  local function receive(m, is_mine)
    local body, creator = m.body, m.from
    if body.creator ~= creator or creator >= r.n or (#body.parents ~= 0 and #body.parents ~= 2) then return nil end
    local digest = r:digest("body", body)
    if events[digest] or waiting[digest] then return nil end
    -- What a traitor can make without limit is kept only as another event's parent.
    local is_surplus = has_forked[creator] or intake.counts[creator] >= WAITING_MAX
    if is_surplus and not (children[digest] or is_mine or is_replaying) then return nil end
    intake.add({ message = m, digest = digest, creator = creator, index = body.index, time = body.time }, is_mine)
    return events[digest] or waiting[digest]
  end

  -- Creating events

  -- The latest event of the next replica in turn that has news.
  local function choose_other_parent()
    for step = 1, r.n do
      local id = (partner + step) % r.n
      local event = chains[id][#chains[id]]
      if id ~= r.id and not has_forked[id] and event and event ~= mine.latest[id] then
        partner = id
        return event
      end
    end
  end

  local function advance()
    if r:has_timer("pace") then return end
    local other = mine and choose_other_parent()
    if mine and not other then return end
    local time = math.max(math.floor(r:now() * 1e6), mine and mine.time + 1 or 0)
    local parents = mine and { mine.digest, other.digest } or {}
    local m = r:sign(
      "event",
      { body = { creator = r.id, index = mine and mine.index + 1 or 1, parents = parents, time = time } }
    )
    if not receive(m, true) then return end -- a twin has made the same event
    for id = 0, r.n - 1 do
      if id ~= r.id then r:send(id, m) end
    end
    -- Events of a minority add nothing to the order, so a replica slows down while its round does not rise.
    in_round = mine.round == round and in_round + 1 or 0
    round = mine.round
    local stalled = math.max(in_round - r.n, 1)
    r:timer("pace", math.min(pace * stalled * stalled, 2 * r.timeout), advance)
  end

  -- Fetching what was lost

  -- Asks the replicas that have been silent, or all if a parent is missing; at growing intervals while the graph does
  -- not grow.
  local function watch(before, pause)
    local now, is_stuck = table.move(heights, 1, r.n, 1, { count = count }), count == before.count
    intake.forget_old()
    for id = 0, r.n - 1 do
      if id ~= r.id and (heights[id + 1] == before[id + 1] or next(children)) then ask(id) end
    end
    pause = is_stuck and math.min(2 * pause, 4 * r.timeout) or r.timeout / 2
    r:timer("watch", pause, function() watch(now, pause) end)
  end

  -- Handlers

  function on.start()
    is_replaying = true
    for _, record in ipairs(r.saved) do
      receive(record[1], record[2])
    end
    is_replaying = false
    r:timer("pace", pace * (1 + r.id / r.n), advance)
    watch({})
  end

  function on.link(peer)
    if mine then r:send(peer, mine.message) end
  end

  function on.event(m, peer)
    local event = receive(m)
    if not event then return end
    if waiting[event.digest] then return intake.ask_soon(peer) end
    advance()
  end

  function on.fetch(m, peer)
    if #m.heights ~= r.n then return end
    local news, list = {}, {}
    for _, digest in ipairs(m.wanted) do
      if events[digest] and #list < ANSWER_MAX // 2 then list[#list + 1] = events[digest].message end
    end
    for creator, height in ipairs(m.heights) do
      for index = height + 1, has_forked[creator - 1] and 0 or math.min(heights[creator], height + ANSWER_MAX) do
        news[#news + 1] = chains[creator - 1][index]
      end
    end
    table.sort(news, function(a, b) return a.arrival < b.arrival end)
    for i = 1, math.min(#news, ANSWER_MAX - #list) do
      list[#list + 1] = news[i].message
    end
    if #list > 0 then r:send(peer, "answer", { events = list }) end
  end

  function on.answer(m, peer)
    local has_news = false
    for _, event in ipairs(m.events) do
      has_news = receive(event) and true or has_news
    end
    if has_news and (next(children) or #m.events == ANSWER_MAX) then ask(peer) end
    advance()
  end

  return on
end

return model "hashgraph" {
  summary = "A DAG of events with two parents, ordered by virtual voting",
  parts = { body = { creator = "number", index = "number", parents = "[bytes]", time = "number", data = "number" } },
  messages = {
    event = { body = "body" },
    fetch = { heights = "[number]", wanted = "[bytes]" },
    answer = { events = "[event]" },
  },
  says = { event = propose { sequence = "body.index", value = "body" }, fetch = sync {}, answer = sync {} },
  second = function(m) m.body.data = m.body.data ~ 1 end,
  loss = "retransmitted",
  decides = "always",
  judged = { dag = { parents = "body.parents", first_round = 1, layered = false, alerts = 0.1, output = "facts" } },
  settings = {
    pace = 0.1, -- the pause between two events of a replica, in view timers
    coin_period = 10, -- every so many rounds of an election, split votes are replaced by a coin; at least 3
  },
  cluster = reference { n = 4, view_timeout = 0.02 },
  bugs = {
    ["majority-decides"] = {
      "a simple majority of votes decides a witness's fame",
      caught_by = "agreement",
      breaks = "agreement",
    },
    ["round-closed-early"] = {
      "a round is ordered once a supermajority of its witnesses is decided",
      caught_by = "agreement",
      breaks = "agreement",
    },
    ["events-not-durable"] = {
      "a restarted replica has lost its events",
      caught_by = "unit-uniqueness",
      breaks = "equivocation",
    },
    ["ties-by-digest"] = {
      "events with one median time are ordered by their digests alone",
      caught_by = "output-causality",
      breaks = "total-order",
    },
  },
  replica = replica,
}
