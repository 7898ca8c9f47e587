local function copy_signed(to, from)
  for _, name in ipairs { "slot", "index", "beacon_block_root" } do to.data[name] = from.data[name] end
  for _, name in ipairs { "source", "target" } do
    to.data[name].epoch, to.data[name].root = from.data[name].epoch, from.data[name].root
  end
  to.signature = from.signature
end

-- A message with only this vote of the list.
local function isolate(m, vote)
  local copy = m:copy()
  copy_signed(copy.fields, vote)
  for _, name in ipairs { "aggregation_bits", "committee_bits", "committee_index", "attester_index" } do
    local has_member, value = pcall(function() return vote[name] end) -- the fork decides which of them a vote has
    if has_member and value then copy.fields[name] = value end
  end
  copy.fields.validator, copy.fields.others = vote.validator, {}
  return copy
end

-- The first vote in the traitor's message that fits, and is known to be that validator's.
local function find_vote(c, m, fits)
  for _, statement in ipairs(m.kind == "vote" and c:is_traitor(m.to) and m.statements or {}) do
    if fits(statement.fields) and statement:verify() then return isolate(m, statement.fields):sign(m.to) end
  end
end

local function make_evidence(first, second)
  local evidence = first:relabel((first.type:gsub("attestations$", "attester_slashings"))):copy()
  copy_signed(evidence.fields.attestation_2, second.fields)
  return evidence
end

-- The same vote with another head: the target's block, which every node knows.
local function vote_twice(c, m)
  local s = c.state
  local first = find_vote(c, m, function(vote)
    return vote.data.beacon_block_root ~= vote.data.target.root and not s.used[vote.validator]
  end)
  if not first then return end
  local second = first:copy()
  second.fields.data.beacon_block_root = first.fields.data.target.root
  second = second:sign(m.to)
  s.used[first.fields.validator], s.wants_double = true, false
  table.insert(s.queue, second)
  if s.submits then table.insert(s.queue, make_evidence(first, second)) end
  c:note(("key %d votes twice for epoch %s"):format(first.fields.validator, first.fields.data.target.epoch))
end

-- One vote is left as it is. That key's next one gets an earlier source.
local function surround(c, m)
  local s = c.state
  if not s.inner then
    s.inner = find_vote(c, m, function(vote) return vote.data.source.epoch ~= "0" and not s.used[vote.validator] end)
    if s.inner then s.used[s.inner.fields.validator] = true end
    return
  end
  local inner = s.inner.fields
  local outer = find_vote(c, m, function(vote)
    return vote.validator == inner.validator and tonumber(vote.data.target.epoch) > tonumber(inner.data.target.epoch)
  end)
  if not outer then return end
  outer = outer:copy()
  outer.fields.data.source.epoch, outer.fields.data.source.root = "0", "0x" .. ("0"):rep(64)
  outer = outer:sign(m.to)
  s.wants_surround = false
  table.insert(s.queue, outer)
  if s.submits then table.insert(s.queue, make_evidence(outer, s.inner)) end
  c:note(("key %d votes 0->%s around %s->%s"):format(inner.validator, outer.fields.data.target.epoch, inner.data.source.epoch,
    inner.data.target.epoch))
  return replace(outer, "a vote that surrounds the last one")
end

return attack "slashable-votes" {
  summary   = "Validators of one beacon node sign a double vote and a surround vote. Another node receives the "
    .. "evidence.",
  source    = "Buterin & Griffith, Casper the Friendly Finality Gadget, arXiv 1710.09437 (the two slashing conditions)",
  tags      = { "safety", "equivocation", "accountability" },
  protocols = { "beacon" },
  kinds     = { "vote", "other" },
  args      = {
    votes   = { "both", "which votes are signed: double, surround or both" },
    traitor = { 0, "the node whose validators sign the votes", min = 0 },
    submit  = { true, "post the evidence to the next node's pool of slashings" },
  },
  traitors  = function(_, a) return { a.traitor } end,
  expect    = { safety = true, liveness = true, evidence = true },
  phases    = { before = 1, during = 1, after = 1 },
  verdict   = "caught  slashed  key 3 of replica 0 is slashed by replicas 1, 2, 3",

  on_start = function(c, a)
    assert(a.votes == "double" or a.votes == "surround" or a.votes == "both", "votes: expected double, surround or both, found " .. a.votes)
    local s = c.state
    s.wants_double, s.wants_surround, s.submits = a.votes ~= "surround", a.votes ~= "double", a.submit
    s.used, s.queue, s.witness = {}, {}, (a.traitor + 1) % c.n
    premise_open(c, "node %d received too few votes with a known signer. Check its validator client, "
      .. "and `adapter`", a.traitor)
  end,

  -- Clients may close a connection after each call, so a new call takes the place of one that the chain does not miss: an aggregate.
  on_message = function(c, m)
    local s = c.state
    local verdict = s.wants_surround and surround(c, m) or nil
    if s.wants_double and not verdict then vote_twice(c, m) end
    if #s.queue > 0 and m.to == s.witness and m.type:find("/aggregate_and_proofs$") then
      verdict = replace(table.remove(s.queue, 1), "in place of an aggregate")
    end
    if not verdict or s.wants_double or s.wants_surround then return verdict end
    if #s.queue > 0 then
      premise_open(c, "node %d received no aggregate that turncoat could replace with the evidence", s.witness)
    else
      premise_shown(c, "keys of node %d signed slashable votes", c.traitors[1])
    end
    return verdict
  end,
}
