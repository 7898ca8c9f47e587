-- Protocols in which every replica proposes: signed units name earlier ones as their parents, and each replica derives
-- the order from its copy of the graph. The judge has four parts: the graph of all units that crossed a link, and the
-- oracles of forks, of outputs and of the election, which read it.
--
-- Describe a unit in `says` as propose { sequence = ROUND, signer = CREATOR, value = DIGEST }. Relayed and embedded
-- units count too. Add decides = "always" to detect halts. lua/protocols/aleph-bft.lua is a complete example, and
-- `turncoat help dag` lists the settings.
--
-- If one decision orders several units, set output = "facts" and report { fact = "ordered", place = …, unit = DIGEST },
-- or a list `units`. Places count from 1. After a gap, add transferred = true. Latency runs from a unit to the decision
-- with the same value, so it is not measured for such batches. With `alerts`, report { fact = "forker", creator = … },
-- where the creator is optional.
--
-- Digests of parents are bytes or hexadecimal text. Without digests, `parents_hash` and `hash_parents` tell which side
-- of a fork is meant. A replica must not build on or output a unit that lacks a quorum of parents. Quorums use the
-- members and weights at the start of the run. The oracle election needs the run from its first round. Each batch must
-- hold the elected head and its new ancestors, in any order.

local shared = ...
local read_number, shorten = shared.read_number, shared.shorten

local CHOICES_MAX = 256 -- combinations of forks that are tried against a hash over parents
local NONE = {}
local NOT_READ = "a fact `ordered` needs a number `place`, and a digest `unit` or a list of digests `units`"
local NOT_FOUND = "the parents of no unit were found among the units: see `parents` and `hash_parents`"

---@class dag.Unit
---@field name string its digest in hexadecimal digits
---@field creator integer
---@field round integer
---@field offered table<integer, true> the replicas to which it was delivered
---@field wants { name: string?, creator: integer?, round: integer? }[] its parents as it names them
---@field parents dag.Unit[]? nil until all of them have been seen
---@field flaw string? why its parents are not valid
---@field is_proven boolean? its creator sent it; or a traitor signed it

local function describe(unit)
  return ("replica %d's unit %s of round %d"):format(unit.creator, shorten(unit.name), unit.round)
end

local function append(lists, key, value)
  if lists[key] then
    table.insert(lists[key], value)
  else
    lists[key] = { value }
  end
end

-- A digest as m.value has it. On the wire (`is_raw`), what has at most 32 bytes is no hexadecimal text.
local function spell(digest, is_raw)
  local digits = not (is_raw and #digest <= 32) and (digest:match("^0[xX](%x+)$") or digest:match("^%x+$"))
  return digits and digits:lower() .. ("0"):rep(64 - #digits) or hex(digest) .. ("00"):rep(32 - #digest)
end

-- The weight of each replica, and that of a quorum; nil if a weight is not known.
local function read_weights(o)
  local weights, total = {}, 0
  for id = 0, o.n - 1 do
    weights[id] = o:power(id)
    if not weights[id] then return nil end
    total = total + weights[id]
  end
  return weights, total == o.n and o.quorum or 2 * total // 3 + 1
end

-- What names no unit becomes a parent that is never found.
local function read_parents(list)
  local wants = {}
  for i, parent in ipairs((type(list) == "string" or type(list) == "number") and { list } or list or NONE) do
    if type(parent) ~= "table" and type(parent) ~= "userdata" then parent = { digest = parent } end
    local name, creator, round =
      type(parent.digest) == "string" and spell(parent.digest, true) or nil, parent.creator, parent.round
    wants[i] = { name = name, creator = read_number(creator), round = read_number(round) }
    if not (name or wants[i].creator and wants[i].round) then wants[i].name = "no digest" end
  end
  return wants
end

-- The graph, and the oracle unit-parents. It calls g.on_fork(first, second, message), and g.on_linked(unit) once a
-- unit's parents are known. g.top is the highest round of a correct replica; g.joined the first that was seen, if the
-- cluster began earlier. g.bare has the rounds in which correct units had no parents before any unit had some: there
-- the description is in doubt.
local function make_graph(o, words, report)
  local g = { units = {}, floors = {}, bare = {}, count = 0, top = 0 }
  local units, floors = g.units, g.floors -- by name; creator → its highest round that is forgotten
  local slots, latest, links = {}, {}, {} -- creator → round → units; by creator; receiver → the senders that were seen
  local blocked = {} -- a missing name or slot → the units that name it
  local queue, oldest, newest = {}, 1, 0 -- units in the order in which they were seen
  for id = 0, o.n - 1 do
    slots[id], floors[id], links[id] = {}, -1, { count = 0 }
  end

  function g.slot(creator, round) return slots[creator] and slots[creator][round] or NONE end

  -- Without digests of parents, or a hash over them, the first unit of a slot stands for all of its forks.
  function g.is_doubtful(parent) return g.is_guessed and #g.slot(parent.creator, parent.round) > 1 end

  local function find_flaw(unit)
    local is_bare = not unit.parents[1]
      and unit.round > words.first_round
      and unit.is_proven
      and o:is_correct(unit.creator)
    if is_bare and words.layered and not g.has_linked then g.bare[unit.round] = true end
    if not words.layered or not g.weights or not unit.parents[1] and g.bare[unit.round] then return nil end
    local weight, is_counted = 0, {}
    for _, parent in ipairs(unit.parents) do
      if parent.round >= unit.round then return ("it has a parent of round %d"):format(parent.round) end
      if parent.round == unit.round - 1 then
        if is_counted[parent.creator] then
          return ("it has two parents of replica %d in the round before"):format(parent.creator)
        end
        is_counted[parent.creator], weight = true, weight + g.weights[parent.creator]
      end
    end
    if unit.round > words.first_round and weight < g.quorum then
      return ("it needs a quorum of %d parents in round %d, and has %d"):format(g.quorum, unit.round - 1, weight)
    end
  end

  -- Whether turncoat would have seen this parent on its way to the node.
  local function is_observable(node, want)
    local parent = units[want.name] or want
    if not (parent.creator and parent.round) then
      return not g.joined and oldest == 1 and links[node].count == o.n - 1
    end
    if g.joined and parent.round <= g.joined + 2 then return false end
    return not floors[parent.creator] or (parent.round > floors[parent.creator] and links[node][parent.creator])
  end

  local function was_offered(node, want)
    local parent = units[want.name]
    if parent then return parent.offered[node] or parent.creator == node end
    for _, unit in ipairs(want.name and NONE or g.slot(want.creator, want.round)) do
      if unit.offered[node] then return true end
    end
    return want.creator == node
  end

  -- A replica's own previous unit need not have crossed a link, so one unknown digest may be that.
  local function check_offers(unit)
    local may_be_own = not slots[unit.creator][unit.round - 1]
    for _, want in ipairs(unit.wants) do
      if may_be_own and not want.creator and not units[want.name] then
        may_be_own = false
      elseif not was_offered(unit.creator, want) and is_observable(unit.creator, want) then
        if not (g.has_linked or units[want.name]) then return o:open("unit-parents", NOT_FOUND) end
        local parent = want.name and shorten(want.name)
          or ("of replica %d in round %d"):format(want.creator, want.round)
        return report(
          "unit-parents",
          unit.creator,
          ("%s: its creator never received the parent %s"):format(describe(unit), parent),
          {
            cause = "parent-unseen",
            because = "if units also travel in other messages, these need `carries` in the protocol file",
          }
        )
      end
    end
  end

  local function check_parents(unit)
    o:count("unit-parents")
    g.has_linked = g.has_linked or #unit.parents > 0
    if unit.flaw then
      return report("unit-parents", unit.creator, describe(unit) .. ": " .. unit.flaw, { cause = "flawed-unit" })
    end
    for _, parent in ipairs(unit.parents) do
      if parent.flaw and not g.is_doubtful(parent) then
        report(
          "unit-parents",
          unit.creator,
          ("%s builds on %s: %s"):format(describe(unit), describe(parent), parent.flaw),
          { cause = "flawed-parent" }
        )
      end
    end
  end

  -- The parents whose hash the unit has, out of the forks of each.
  local function match_hash(unit)
    local choices, combinations = {}, 1
    for i, want in ipairs(unit.wants) do
      choices[i] = want.name and { units[want.name] } or g.slot(want.creator, want.round)
      combinations = math.min(combinations * #choices[i], CHOICES_MAX)
    end
    for combination = 0, combinations - 1 do
      local parents, named, rest = {}, {}, combination
      for i, list in ipairs(choices) do
        parents[i], rest = list[rest % #list + 1], rest // #list
        named[i] = { creator = parents[i].creator, round = parents[i].round, digest = from_hex(parents[i].name) }
      end
      if words.hash_parents(named, o.n) == unit.parents_hash then return parents end
    end
  end

  local function block(unit, wants)
    unit.keys = unit.keys or {}
    for _, want in ipairs(wants) do
      local key = want.name or want.creator .. " " .. want.round
      if not unit.keys[key] then append(blocked, key, unit) end
      unit.keys[key], g.has_slots = true, g.has_slots or not want.name
    end
  end

  local function link(unit)
    local parents = {}
    for i, want in ipairs(unit.wants) do
      parents[i] = units[want.name] or not want.name and g.slot(want.creator, want.round)[1]
      if not parents[i] then return block(unit, { want }) end
      g.is_guessed = g.is_guessed or not (want.name or unit.parents_hash)
    end
    if unit.parents_hash then parents = match_hash(unit) end
    if not parents then return block(unit, unit.wants) end
    unit.parents = parents
    unit.flaw = find_flaw(unit)
    if unit.is_proven and o:is_correct(unit.creator) then check_parents(unit) end
    g.on_linked(unit)
  end

  local function wake(key)
    local list = blocked[key] or NONE
    blocked[key] = nil
    for _, unit in ipairs(list) do
      if unit.keys then unit.keys[key] = nil end
      if unit.wants and not unit.parents then link(unit) end
    end
  end

  -- Forgets the oldest unit. A creator's latest one stays, since others may go on naming it.
  local function prune()
    local unit = queue[oldest]
    queue[oldest], oldest = nil, oldest + 1
    if unit == latest[unit.creator] then
      queue[newest + 1], newest = unit, newest + 1
      return
    end
    for key in pairs(unit.keys or NONE) do
      blocked[key] = nil
    end
    units[unit.name], slots[unit.creator][unit.round] = nil, nil
    floors[unit.creator] = math.max(floors[unit.creator], math.min(unit.round, unit.top))
    unit.is_pruned, unit.parents, unit.wants, unit.keys, unit.child = true, nil, nil, nil, nil
  end

  local function prove(unit, m)
    unit.is_proven = true
    if o:is_correct(unit.creator) then
      g.top = math.max(g.top, unit.round)
      o:count("unit-uniqueness")
      check_offers(unit)
    end
    for _, rival in ipairs(g.slot(unit.creator, unit.round)) do
      if rival ~= unit and rival.is_proven then return g.on_fork(rival, unit, m) end
    end
  end

  local function add(s, m, is_proven)
    local creator, round = s.signer, s.sequence
    local unit = { name = s.value, creator = creator, round = round, offered = {} }
    if newest == 0 then
      g.joined, g.weights, g.quorum = round > words.first_round + 1 and round, read_weights(o)
    end
    unit.wants = read_parents(words.parents and words.parents(s.fields))
    unit.parents_hash = words.hash_parents and words.parents_hash and words.parents_hash(s.fields)
    units[unit.name], queue[newest + 1], newest, g.count = unit, unit, newest + 1, g.count + 1
    append(slots[creator], round, unit)
    if not latest[creator] or round > latest[creator].round then latest[creator] = unit end
    if is_proven then prove(unit, m) end
    unit.top = g.top
    if words.parents then link(unit) end
    wake(unit.name)
    if g.has_slots then wake(creator .. " " .. round) end
    if newest - oldest >= math.max(words.keep, 4 * o.n) then prune() end
    return unit
  end

  -- Records a statement, and returns its unit. A correct replica answers only for what it sent itself: verify() is also
  -- true of a unit without a signature, which anything on the way may have changed.
  local function see(s, m, is_sent)
    if s.kind ~= "propose" then return nil end
    if not (s:has("value") and s:has("sequence") and s:has("signer")) then
      g.has_unread = g.has_unread or (is_sent and o:is_correct(m.from))
      return nil
    end
    local unit, creator, is_own = units[s.value], s.signer, is_sent and m.from == s.signer
    if unit and unit.creator == creator then
      if is_own and not unit.is_proven then prove(unit, m) end
      return unit
    end
    -- Where digests do not cover the signer, a traitor can sign a copy of another replica's unit.
    if unit and not (is_own and o:is_correct(creator)) then return unit end
    g.has_shared_names = g.has_shared_names or (unit and unit.is_proven and o:is_correct(unit.creator))
    if s.value == NIL or not slots[creator] or s.sequence <= floors[creator] then return nil end
    if is_own then return add(s, m, true) end
    local is_valid, why = s:verify()
    if is_valid or why == "key missing" then
      return add(s, m, not o:is_correct(creator) and (is_valid or m.from == creator))
    end
  end

  -- Most messages are copies of one unit that is known already, and need no list of statements.
  local function find_copy(m)
    local unit = m.kind == "propose" and m:has("value") and units[m.value]
    return unit and unit.lone_size == m.size and unit
  end

  function g.sent(m)
    local statements = find_copy(m) and NONE or m.statements
    for _, s in ipairs(statements) do
      local unit = see(s, m, true)
      if unit and unit.is_proven and #statements == 1 then unit.lone_size = m.size end
    end
  end

  function g.delivered(m)
    local from, to, copy, heard = m.from, m.to, find_copy(m), links[m.to]
    if heard and slots[from] and not heard[from] then
      heard[from], heard.count = true, heard.count + 1
    end
    if copy then copy.offered[to] = true end
    for _, s in ipairs(copy and NONE or m.statements) do
      local unit = see(s, m, false)
      if unit then unit.offered[to] = true end
    end
  end

  return g
end

-- The oracles unit-uniqueness, forks, fork-accusation and fork-alert.
local function make_forks(o, words, report, g)
  -- has_forked by creator; both others by "REPLICA CREATOR"
  local forks, has_forked, has_alerted, debts = { count = 0 }, {}, {}, {}

  function forks.found(first, second, m)
    local creator, oracle = first.creator, o:is_correct(first.creator) and "unit-uniqueness" or "forks"
    forks.count, first.has_rival = forks.count + (first.has_rival and 0 or 1), true
    if has_forked[creator] then return end
    has_forked[creator] = true
    report(
      oracle,
      creator,
      ("replica %d made two units for round %d: %s and %s"):format(
        creator,
        first.round,
        shorten(first.name),
        shorten(second.name)
      ),
      { evidence = { "the first unit has the digest " .. first.name, o:keep(m, "the message with the second unit") } }
    )
  end

  -- A replica has the ancestors of its own units. With both units of a fork among them, it owes an alert.
  function forks.linked(own)
    if not words.alerts or forks.count == 0 or g.is_guessed or not (own.is_proven and o:is_correct(own.creator)) then
      return
    end
    local node, reached = own.creator, { own }
    for _, unit in ipairs(reached) do
      unit.holders = unit.holders or {}
      if not unit.holders[node] then
        for _, rival in ipairs(g.slot(unit.creator, unit.round)) do
          local key = rival.holders and rival.holders[node] and node .. " " .. unit.creator
          if key and not debts[key] then debts[key] = { node = node, unit = unit, due = o:now() + words.alerts } end
        end
        unit.holders[node] = true
        for _, parent in ipairs(unit.parents or NONE) do
          reached[#reached + 1] = parent
        end
      end
    end
  end

  -- An alert without a creator counts for each.
  function forks.alerted(node, creator)
    has_alerted[node .. " " .. (creator or "any")] = true
    if words.alerts then o:count("fork-alert") end
    if g.joined then return end
    o:count("fork-accusation")
    for id = creator or 0, creator or o.n - 1 do
      if has_forked[id] or not o:is_correct(id) then return end
    end
    local accused = creator and "replica " .. creator or "a replica"
    report("fork-accusation", node, ("replica %d accused %s of a fork, but none was sent"):format(node, accused))
  end

  local function is_open(key, debt)
    return not (has_alerted[key] or has_alerted[debt.node .. " any"]) and o:is_reachable(debt.node)
  end

  function forks.waits()
    for key, debt in pairs(debts) do
      if is_open(key, debt) and o:now() <= debt.due then return true end
    end
  end

  function forks.finish()
    o:measure("forks", forks.count)
    o:count("forks", g.count)
    if not words.alerts then o:skip("fork-alert", "the protocol file has no word `alerts`") end
    for key, debt in pairs(debts) do
      if is_open(key, debt) and o:now() > debt.due then
        o:count("fork-alert")
        report(
          "fork-alert",
          debt.node,
          ("replica %d built on both units of replica %d for round %d, and reported no forker within %g s"):format(
            debt.node,
            debt.unit.creator,
            debt.unit.round,
            words.alerts
          )
        )
      end
    end
  end

  return forks
end

-- The oracles output-prefix and output-causality. outputs.order[place] is what the first correct replica output there.
local function make_outputs(o, words, report, g)
  -- entries: those of order, by name; reached: each replica's last place
  local order, entries, reached = {}, {}, {}
  -- places up to floor are forgotten; none up to last was left out
  local floor, last, is_whole = 0, 0, true
  local outputs, newest_round, lag = { order = order }, nil, nil -- the latter two: of the units in the output

  local function report_early(entry, parent)
    local text = "replica %d output unit %s at place %d, before its parent, %s"
    report("output-causality", entry.node, text:format(entry.node, shorten(entry.name), entry.place, describe(parent)))
  end

  -- A replica may output a unit before it crosses a link, so whichever comes second calls this.
  function outputs.linked(unit)
    local entry = entries[unit.name]
    if not entry then return end
    unit.place, newest_round, outputs.has_unit = entry.place, math.max(newest_round or 0, unit.round), true
    if unit.child and unit.child.place < unit.place then report_early(unit.child, unit) end
    local flaw = not g.is_guessed and unit.flaw
    if flaw then
      report(
        "unit-parents",
        entry.node,
        ("replica %d output %s: %s"):format(entry.node, describe(unit), flaw),
        { cause = "flawed-output" }
      )
    end
    if not (unit.parents and words.causal) then return end
    o:count("output-causality")
    for _, parent in ipairs(unit.parents) do
      if
        (parent.place and parent.place > entry.place or not (parent.place or parent.is_pruned))
        and not g.is_doubtful(parent)
      then
        if parent.place or (is_whole and words.causal == true) then return report_early(entry, parent) end
        parent.child = parent.child or entry
      end
    end
  end

  local function add(node, place, name)
    local text = "replica %d output unit %s twice, at places %d and %d"
    if entries[name] then
      return report("output-prefix", node, text:format(node, shorten(name), entries[name].place, place))
    end
    is_whole, last = is_whole and place == last + 1, math.max(last, place)
    order[place] = { node = node, place = place, name = name }
    entries[name] = order[place]
    if newest_round then lag = math.max(lag or 0, g.top - newest_round) end
    if g.units[name] then outputs.linked(g.units[name]) end
    local old = order[place - words.keep]
    if old then
      order[old.place], entries[old.name], floor = nil, nil, math.max(floor, old.place)
    end
  end

  -- A replica has output these units from this place on.
  function outputs.output(node, from, names, may_skip)
    if from < 1 then error("the places of the output must begin at 1, found " .. from, 0) end
    local before, compared = reached[node], 0
    reached[node] = math.max(before or 0, from + #names - 1)
    local has_gap = before and from > before + 1 and not may_skip
    if has_gap then
      report("output-prefix", node, ("replica %d output place %d after place %d"):format(node, from, before))
    end
    for i, name in ipairs(names) do
      local first = order[from + i - 1]
      if first then
        compared = compared + 1
      elseif from + i - 1 > floor then
        add(node, from + i - 1, name)
      end
      if first and first.name ~= name then
        report(
          "output-prefix",
          node,
          ("the outputs diverge at place %d: replica %d has unit %s, replica %d has %s"):format(
            first.place,
            first.node,
            shorten(first.name),
            node,
            shorten(name)
          ),
          { cause = "fork", suspects = { first.node, node } }
        )
      end
    end
    o:count("output-prefix", compared)
  end

  -- The log of a process that is killed may lack its last lines.
  function outputs.started(node) reached[node] = nil end

  function outputs.finish()
    if lag then o:measure("order_lag", lag) end
    if last == 0 then
      o:skip(
        "output-prefix",
        words.output == "facts" and "no fact `ordered` was read" or "no decision with a value was read"
      )
    elseif not (words.parents and words.causal) then
      o:skip(
        "output-causality",
        words.parents and "the protocol file says causal = false" or "the protocol file has no word `parents`"
      )
    elseif not newest_round then
      o:open(
        "output-causality",
        "no unit of the outputs was seen on a link: both must name a unit by its `value` in `says`"
      )
    end
  end

  return outputs
end

-- The oracle election: AlephBFT's heads, computed from all units, and the batches that follow from them. A unit with a
-- quorum of parents decides as any other would, so it does not matter which replicas have it.
local function make_election(o, words, report, g, outputs)
  local election, is_over, why_open = {}, false, nil
  local round, batches, oldest = words.first_round, {}, words.first_round -- batches: by round, from oldest on
  local place, places = 1, 0 -- the next place to compare; the places of all batches

  local function units_of(k)
    local list = {}
    for id = 0, o.n - 1 do
      table.move(g.slot(id, k), 1, #g.slot(id, k), #list + 1, list)
    end
    return list
  end

  -- The weights of the parents' votes; nil if the voter is not valid, or a vote is not known.
  local function count_votes(voter, says, distance)
    if not voter.parents or voter.flaw or not (voter.is_proven or not o:is_correct(voter.creator)) then return nil end
    local ayes, noes = 0, 0
    for _, parent in ipairs(voter.parents) do
      if parent.round == voter.round - 1 then
        if says[parent] == nil and distance > 1 then return nil end
        if says[parent] then
          ayes = ayes + g.weights[parent.creator]
        else
          noes = noes + g.weights[parent.creator]
        end
      end
    end
    return ayes, noes
  end

  local function is_elected(candidate)
    local says = { [candidate] = true }
    for distance = 1, g.top - round do
      local default = distance == 2 or distance == 4 or (distance > 4 and distance & 1 == 1)
      for _, voter in ipairs(units_of(round + distance)) do
        local ayes, noes = count_votes(voter, says, distance)
        if ayes and distance >= 3 and (default and ayes or noes) >= g.quorum then return default end
        says[voter] = ayes and ayes > 0 and (distance == 1 or noes == 0 or default)
      end
    end
  end

  local function find_head()
    local candidates = units_of(round)
    table.sort(candidates, function(a, b) return a.name < b.name end)
    for _, candidate in ipairs(candidates) do
      local outcome = is_elected(candidate)
      if outcome ~= false then return outcome and candidate end
    end
  end

  -- Returns false while an ancestor of the head is not known.
  local function add_batch(head)
    local names, members = { [head.name] = true }, { head }
    for _, unit in ipairs(members) do
      if not unit.parents then return false end
      for _, parent in ipairs(unit.parents) do
        if g.is_doubtful(parent) then why_open = "telling forks apart needs digests in `parents`, or `hash_parents`" end
        if not parent.is_batched and not names[parent.name] then
          names[parent.name], members[#members + 1] = true, parent
        end
      end
    end
    for _, unit in ipairs(members) do
      unit.is_batched = true
    end
    places = places + #members
    batches[round], round = { head = head, names = names, last = places }, round + 1
    return true
  end

  function election.compare()
    while not (is_over or why_open) and batches[oldest] and outputs.order[place] do
      local batch, entry = batches[oldest], outputs.order[place]
      if not (outputs.has_unit or g.units[entry.name]) then
        return o:open("election", "the first output is no unit that was seen")
      end
      is_over = not batch.names[entry.name]
      if is_over or place == batch.last then
        batches[oldest], oldest = nil, oldest + 1
        o:count("election")
      end
      if is_over then
        local text = "replica %d output %s at place %d, but the graph elects %s, whose batch ends at place %d"
        report(
          "election",
          entry.node,
          text:format(entry.node, shorten(entry.name), place, describe(batch.head), batch.last)
        )
      end
      place = place + 1
    end
  end

  function election.linked(unit)
    if is_over or why_open or g.joined or not g.weights or unit.round < round + 4 then return end
    for id = 0, o.n - 1 do
      if g.floors[id] >= oldest then
        why_open = ("round %d was not elected and output within `keep` units"):format(oldest)
      end
    end
    repeat
      local head = g.top >= round + 4 and find_head()
    until not (head and add_batch(head))
    election.compare()
  end

  function election.finish()
    if g.joined then o:skip("election", "the first rounds were not seen") end
    if why_open and not is_over then o:open("election", why_open) end
  end

  return election
end

local function judge(o, words)
  assert(not words.election or words.election == "aleph", 'judged.dag.election: expected "aleph"')
  assert(words.output == "decided" or words.output == "facts", 'judged.dag.output: expected "decided" or "facts"')
  local is_reported = {}
  -- once for each oracle and replica: one wrong step is followed by many
  local function report(oracle, node, text, finding)
    if is_reported[oracle .. node] then return end
    is_reported[oracle .. node], finding = true, finding or {}
    finding.text, finding.suspects = text, finding.suspects or { node }
    o:report(oracle, finding)
  end
  local g = make_graph(o, words, report)
  local forks, outputs = make_forks(o, words, report, g), make_outputs(o, words, report, g)
  local election = words.election and words.parents and words.layered and make_election(o, words, report, g, outputs)
  local on = { sent = g.sent, delivered = g.delivered, started = outputs.started, waits = forks.waits }
  g.on_fork = forks.found

  function g.on_linked(unit)
    forks.linked(unit)
    outputs.linked(unit)
    if election then election.linked(unit) end
  end

  function on.decided(d)
    if words.output ~= "decided" or not d.value or not o:is_correct(d.node) then return end
    outputs.output(d.node, d.sequence, { d.value }, d.origin == "transferred")
    if election then election.compare() end
  end

  function on.fact(f)
    if not f.node or not o:is_correct(f.node) then return end
    if f.fact == "forker" and f.creator and not g.floors[read_number(f.creator)] then
      error("`creator` of `forker` is no replica", 0)
    end
    if f.fact == "forker" then return forks.alerted(f.node, read_number(f.creator)) end
    if f.fact ~= "ordered" or words.output ~= "facts" then return end
    local place, names = read_number(f.place), type(f.units) == "table" and f.units or { f.units or f.unit or false }
    if not place or next(names) and not names[1] then error(NOT_READ, 0) end
    for i, name in ipairs(names) do
      names[i] = type(name) == "string" and spell(name) or error(NOT_READ, 0)
    end
    outputs.output(f.node, place, names, f.transferred)
    if election then election.compare() end
  end

  function on.finish()
    forks.finish()
    outputs.finish()
    if election then
      election.finish()
    else
      o:skip("election", "it needs the words `election` and `parents`, and a layered graph")
    end
    if g.has_unread then
      o:open("unit-uniqueness", "the round, creator or digest of a unit was not read: see its entry in `says`")
    end
    if g.has_shared_names then
      o:open("unit-uniqueness", "units of two creators have one digest: `value` must cover the creator")
    end
    if not words.parents then return o:skip("unit-parents", "the protocol file has no word `parents`") end
    if g.count > 0 and not g.weights then return o:open("unit-parents", "the powers of the replicas are not known") end
    local why = next(g.bare)
        and ("units of round %d have no parents: see `parents` and `first_round`"):format((next(g.bare)))
      or g.top > (g.joined or words.first_round) + 2 and not g.has_linked and NOT_FOUND
    if why then o:open("unit-parents", why) end
    if why and words.causal then o:open("output-causality", why) end
  end

  return on
end

return {
  summary = "Every replica signs units that name earlier units as parents, and derives the order from this graph.",
  words = {
    parents = {
      "a unit's parents: a list of digests, or of tables with `digest`, or with `creator` and `round`",
      is_field = true,
    },
    parents_hash = { "where parents have no digests: the unit's one hash over them", is_field = true },
    hash_parents = { "function(parents, n): that hash, from a list of { creator, round, digest }", type = "function" },
    first_round = { "the round whose units need no parents", default = 0 },
    layered = {
      "false if a unit's sequence number only counts its creator's units, and no quorum of parents is due",
      default = true,
    },
    output = {
      '"decided": a decision is one unit and its place; "facts": the facts `ordered` have them',
      default = "decided",
    },
    causal = {
      'true: all parents are output before a unit; "sparse": or never; false: in any order',
      default = true,
      type = "boolean or string",
    },
    election = { '"aleph": the output must follow from the election of AlephBFT 0.45', type = "string" },
    alerts = { "seconds in which a replica that has both units of a fork reports the fact `forker`", type = "number" },
    keep = { "how many units and places are remembered. Older units are not checked", default = 8192 },
  },
  oracles = {
    ["unit-uniqueness"] = {
      "safety",
      "a correct replica makes one unit for each round, also after a restart",
      unit = "units",
    },
    ["unit-parents"] = {
      "safety",
      "parents were received, are valid, and form a quorum of the previous round",
      unit = "units",
    },
    ["output-prefix"] = { "safety", "outputs are prefixes of each other, and have no unit twice", unit = "places" },
    ["output-causality"] = { "safety", "a unit is output after its parents", unit = "units" },
    ["election"] = { "safety", "each batch of the output belongs to the head that the graph elects", unit = "heads" },
    ["fork-accusation"] = { "safety", "a correct replica accuses no correct one of a fork", unit = "alerts" },
    ["fork-alert"] = {
      "liveness",
      "a replica that builds on both units of a fork " .. "reports the forker",
      unit = "alerts",
    },
    ["forks"] = { "detector", "names a replica that made two units for one round", unit = "units" },
  },
  measures = {
    forks = "rounds in which a creator made two units",
    order_lag = "the most rounds by which the output lagged behind",
  },
  kinds = { "propose" },
  facts = { "ordered", "forker" },
  judge = judge,
}
