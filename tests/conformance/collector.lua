-- A Tendermint whose proposer collects the votes, and whose rounds end by a quorum of timeouts. A locked replica
-- prevotes its own value in place of another. The replicas keep nothing across a restart.
local function replica(r)
  local on, chain, round, counted, has_voted, lock = {}, {}, 0, {}, {}, nil

  local function get_leader() return (#chain + 1 + round) % r.n end
  local function is_current(m) return m.height == #chain + 1 and m.round == round end

  local function cast(type, value)
    if not has_voted[type] then r:send(get_leader(), type, { height = #chain + 1, round = round, value = value }) end
    has_voted[type] = true
  end

  local function time_out()
    cast("prevote", "")
    cast("precommit", "")
    r:broadcast("timeout", { height = #chain + 1, round = round + 1 })
    r:timer("round", r.timeout, time_out)
  end

  local function enter(number)
    round, has_voted = number, {}
    r:enter(round, r.timeout)
    r:timer("round", r.timeout, time_out)
    r:timer("propose", r.timeout / 10, function()
      local value = lock or sha256(#chain .. "/" .. round)
      if get_leader() == r.id then r:broadcast("proposal", { height = #chain + 1, round = round, value = value }) end
    end)
  end

  -- Returns the quorum that this message completes, if any.
  local function collect(m, value)
    local key = ("%s %d %d "):format(m.type, m.height, m.round) .. value
    local votes = counted[key] or {}
    for _, earlier in ipairs(votes) do
      if earlier.from == m.from then return nil end
    end
    counted[key], votes[#votes + 1] = votes, m
    return #votes == r.quorum and { height = m.height, round = m.round, value = value, votes = votes } or nil
  end

  function on.start() enter(0) end

  function on.proposal(m)
    if is_current(m) then cast("prevote", lock or m.value) end
  end

  function on.prevote(m)
    local proof = is_current(m) and m.value ~= "" and collect(m, m.value)
    if proof then r:broadcast(m.type .. "s", proof) end
  end
  on.precommit = on.prevote

  function on.prevotes(m)
    if not is_current(m) then return end
    lock = m.value
    cast("precommit", lock)
  end

  function on.precommits(m)
    if m.height ~= #chain + 1 then return end
    chain[m.height], lock = { height = m.height, round = m.round, value = m.value, votes = m.votes }, nil
    r:decide { sequence = m.height, view = m.round, value = m.value }
    enter(0)
  end

  function on.timeout(m)
    for height = m.height, #chain do
      r:send(m.from, "precommits", chain[height])
    end
    if m.height == #chain + 1 and m.round > round and collect(m, "") then enter(m.round) end
  end

  return on
end

local slot = { view = "round", sequence = "height", value = "value" }
local fields = { height = "number", round = "number", value = "bytes" }

return model "collector" {
  summary = "Tendermint with a collector and timeouts",
  cluster = reference { n = 4, view_timeout = 0.05, view_timeout_max = 0.4 },
  replica = replica,
  messages = {
    proposal = fields,
    prevote = fields,
    precommit = fields,
    prevotes = { height = "number", round = "number", value = "bytes", votes = "[prevote]" },
    precommits = { height = "number", round = "number", value = "bytes", votes = "[precommit]" },
    timeout = { height = "number", round = "number" },
  },
  says = {
    proposal = propose(slot),
    prevote = vote("prevote", slot),
    precommit = vote("precommit", slot),
    prevotes = certificate("prevote", slot),
    precommits = certificate("precommit", slot),
    timeout = view_change { view = "round", sequence = "height" },
  },
  leader = function(round, n, height) return (height + round) % n end,
  loss = "retransmitted",
  rules = tendermint { proposal_votes = true },
}
