-- Elected leaders. Replicas report each election: { fact = "leader", view = …, leader = …, epoch = …, basis = … }.
-- `basis` names what the election rests on beyond epoch and view, such as the digest of a committed block; a constant
-- if on nothing.
--
--   judged = { leaders = { by_stake = true, dead_rounds = 7 } },
--   facts = log("epoch (%d+) round (%d+) leader (%d+)", function(epoch, round, leader)
--     return { fact = "leader", epoch = tonumber(epoch), view = tonumber(round), leader = tonumber(leader), basis = 0 }
--   end),
--
-- - leader-agreement needs `basis`. Without it, different leaders make the oracle inconclusive.
-- - leader-shares needs `by_stake`, and `powers` even if they are equal. Four equal stakes need about 600 rounds.
-- Chance alone accuses a
--   replica in fewer than 1 of 10^8 runs.
-- - dead-leaders needs `dead_rounds`. Lost messages restart its count.

local shared = ...
local read_number = shared.read_number

local ROUNDS_KEPT = 1024
local RARITY = 20 -- a fair election exceeds the tolerance of one replica with a probability below 2 / e^20
local ORACLES = { "leader-agreement", "leader-shares", "dead-leaders" }

-- In one spelling: a digest in lower case and without 0x. nil for a table.
local function read_basis(value)
  if type(value) == "table" then return nil end
  local text = tostring(math.type(value) and math.tointeger(value) or value or "")
  local digits = text:match("^0[xX](%x+)$") or text:match("^%x+$")
  return digits and digits:lower() or text
end

local function ask(word, ...)
  if type(word) == "function" then return word(...) end
  return word
end

-- Bernstein's inequality, for a sum of independent elections with this variance.
local function tolerance(variance) return RARITY / 3 + math.sqrt(RARITY * RARITY / 9 + 2 * RARITY * variance) end

local function judge(o, words)
  local rounds, set_round = shared.bounded(ROUNDS_KEPT) -- the elections of each round, by its key
  local next_sequence, shares = {}, {} -- by replica
  local made, weighed, unweighed, dead_rounds = 0, 0, 0, 0
  local streak, streak_epoch = 0, 0 -- rounds of dead leaders since the election was last disturbed
  local has_stakes = o.has_powers -- else each member has the power 1, whatever its stake
  local is_reported = {} -- or left open, since the facts are in doubt
  for id = 0, o.n - 1 do
    shares[id] = { led = 0, due = 0, variance = 0 }
  end

  local function key_of(epoch, view) return epoch .. " " .. view end

  local function report(oracle, finding)
    if not is_reported[oracle] then o:report(oracle, finding) end
    is_reported[oracle] = true
  end

  local function doubt(why)
    for _, oracle in ipairs(ORACLES) do
      is_reported[oracle] = true
      o:open(oracle, why)
    end
  end

  local function weigh(leader, sequence)
    local powers, total = {}, 0
    for id = 0, o.n - 1 do
      powers[id] = o:power(id, sequence)
      total, has_stakes = total and powers[id] and total + powers[id], has_stakes or (powers[id] or 0) > 1
    end
    if not total or total == 0 then
      unweighed = unweighed + 1
      return
    end
    weighed, shares[leader].led = weighed + 1, shares[leader].led + 1
    for id, share in pairs(shares) do
      local chance = powers[id] / total
      share.due, share.variance = share.due + chance, share.variance + chance * (1 - chance)
    end
  end

  local function compare(f, round)
    local basis = f.basis
    if basis == "" then
      if not f.epoch and (round.said[f.node] or f.leader) ~= f.leader then
        return doubt(
          ("replica %d elected two leaders for view %d: the fact `leader` may lack `epoch` or `basis`"):format(
            f.node,
            f.view
          )
        )
      end
      round.said[f.node] = f.leader
    end
    round.by_basis[basis] = round.by_basis[basis] or {}
    shared.add_witness(round.by_basis[basis], f.node, f.leader)
    local witness, leader = shared.find_witness(o, round.by_basis[basis])
    if witness ~= f.node then o:count("leader-agreement") end
    if leader == f.leader then return end
    if basis == "" then
      return o:lack(
        "leader-agreement",
        ("replicas %d and %d elected different leaders for view %d, but the fact `leader` has no `basis`"):format(
          witness,
          f.node,
          f.view
        )
      )
    end
    report("leader-agreement", {
      text = ("on the same basis replica %d elected replica %d for view %d, and replica %d elected replica %d"):format(
        witness,
        leader,
        f.view,
        f.node,
        f.leader
      ),
      view = f.view,
      suspects = { witness, f.node },
    })
  end

  -- The bound is for crashes alone: a traitor can keep its reputation. nil while no replica is dead.
  local function find_bound()
    local has_dead = false
    for id = 0, o.n - 1 do
      if not o:is_correct(id) then return nil end
      has_dead = has_dead or not o:is_reachable(id)
    end
    return has_dead and ask(words.dead_rounds, o.n, o.f) or nil
  end

  local function count_dead(round, view, leader)
    if round.is_dead or o:is_reachable(leader) or not o:is_correct(leader) then return end
    round.is_dead, dead_rounds, streak = true, dead_rounds + 1, streak + 1
    local bound = find_bound()
    if bound and streak > bound then
      report("dead-leaders", {
        text = (
          "%d rounds had a leader that is down or cut off, " .. "the last one replica %d in view %d; at most %d may"
        ):format(streak, leader, view, bound),
        because = "meanwhile no further replica failed, and no round failed between two working leaders",
        view = view,
      })
    end
  end

  local function judge_shares()
    local worst, error_max, can_tell = nil, 0, false
    for id, share in pairs(shares) do
      local distance, allowed = math.abs(share.led - share.due), tolerance(share.variance)
      can_tell, error_max = can_tell or allowed < share.due / 2, math.max(error_max, distance)
      if distance > allowed and (distance == error_max or not worst) then worst = id end
    end
    if weighed > 0 then o:measure("leader_share_error", error_max / weighed) end
    if not ask(words.by_stake) then return o:skip("leader-shares", "leaders are not said to be elected by stake") end
    if weighed == 0 and unweighed > 0 then return o:skip("leader-shares", "the stakes are not known") end
    if not (worst or can_tell) then
      return o:skip("leader-shares", ("%d rounds are too few to tell a bias from chance"):format(weighed))
    end
    o:count("leader-shares", weighed)
    if not worst then return end
    if not has_stakes then
      return o:lack("leader-shares", "the leaders' shares are unequal, but no stakes are given: state `powers`")
    end
    local share = shares[worst]
    report("leader-shares", {
      text = (
        "replica %d was elected in %d of %d rounds; by its stake %.0f are due, "
        .. "and chance explains %.0f more or fewer"
      ):format(worst, share.led, weighed, share.due, tolerance(share.variance)),
    })
  end

  return {
    decided = function(d) next_sequence[d.node] = math.max(next_sequence[d.node] or 0, d.sequence + 1) end,
    faults = function() streak = 0 end,

    fact = function(f)
      if f.fact ~= "leader" or not f.node or not o:is_correct(f.node) then return end
      local epoch = read_number(f.epoch)
      f.view, f.leader, f.basis = read_number(f.view), read_number(f.leader), read_basis(f.basis)
      if not f.view or not shares[f.leader] or f.epoch and not epoch then
        return doubt(
          ("a fact `leader` needs whole numbers: `view`, `leader` from 0 to %d, and perhaps `epoch`"):format(o.n - 1)
        )
      end
      if not f.basis then return doubt("`basis` of a fact `leader` must be a text or a number") end
      f.epoch = epoch
      local key = key_of(f.epoch or 0, f.view)
      if not rounds[key] then
        made = made + 1
        set_round(key, { leader = f.leader, by_basis = {}, said = {} })
        weigh(f.leader, next_sequence[f.node] or 1)
        if find_bound() then o:count("dead-leaders") end
      end
      -- A replica that follows the rounds over faulty links is not dead, and may keep its reputation.
      if (f.epoch or 0) > streak_epoch or not o:is_reachable(f.node) then
        streak, streak_epoch = 0, math.max(streak_epoch, f.epoch or 0)
      end
      compare(f, rounds[key])
      count_dead(rounds[key], f.view, f.leader)
    end,

    -- A round that fails without a dead leader on either side shows lost or late messages, after which the election may
    -- begin anew.
    sent = function(m)
      if m.kind ~= "view_change" or not m:has("view") then return end
      local failed, asked = rounds[key_of(m.epoch, m.view - 1)], rounds[key_of(m.epoch, m.view)]
      if failed then count_dead(failed, m.view - 1, failed.leader) end -- it may have died after its election
      if not (failed and failed.is_dead or asked and asked.is_dead) then streak = 0 end
    end,

    finish = function()
      if made == 0 then
        for _, oracle in ipairs(ORACLES) do
          o:skip(oracle, "no replica reported the fact `leader`")
        end
        return
      end
      if not ask(words.dead_rounds, o.n, o.f) then o:skip("dead-leaders", "no bound is stated: give `dead_rounds`") end
      o:measure("dead_leader_rounds", dead_rounds)
      o:measure("dead_leader_share", dead_rounds / made)
      judge_shares()
    end,
  }
end

return {
  summary = "Leaders that replicas elect, by stake or by reputation.",
  words = {
    by_stake = {
      "true: a replica's chance to lead a round is its share of the power. Or a function that says so",
      type = "boolean or function",
    },
    dead_rounds = {
      "most rounds of dead leaders after a crash, in one epoch; or a function of n and f, which may return nil",
      type = "number or function",
    },
  },
  oracles = {
    ["leader-agreement"] = {
      "liveness",
      "correct replicas elect the same leader on the same basis",
      unit = "elections",
    },
    ["leader-shares"] = {
      "liveness",
      "each replica is elected as often as its stake says, within chance",
      unit = "rounds",
    },
    ["dead-leaders"] = {
      "liveness",
      "with crashes alone, a bounded number of rounds has a dead leader",
      unit = "rounds",
    },
  },
  measures = {
    dead_leader_rounds = "rounds whose leader was down or cut off",
    dead_leader_share = "their share of all rounds, 0 to 1",
    leader_share_error = "the largest difference between a replica's shares of the rounds and of the stake, 0 to 1",
  },
  kinds = { "view_change" },
  facts = { "leader" },
  judge = judge,
}
