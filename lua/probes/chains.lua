-- Where blocks form a chain: when does a replica decide a block, and which forks does its lock forbid?
local offer, premises, scene, trial = probe.use "offer", probe.use "premises", probe.use "scene", probe.use "trial"
local experiment, traffic = probe.use "experiment", probe.use "traffic"

---@class Block
---@field proposal Message
---@field parent? string the value that its certificate is for
---@field voters table<integer, string> by replica: the latest phase in which it voted for the block
---@field deciders table<integer, boolean> the replicas that have reported it as decided

local blocks, values = {}, {} -- the recent ones by value; their values in order

local function note_decision(_, e)
  if e.value and blocks[e.value] then blocks[e.value].deciders[e.node] = true end
end

local function record(c, m)
  if m.kind == "vote" and m:has("value") and blocks[m.value] then
    blocks[m.value].voters[scene.author(m)] = scene.phase(c, m)
  end
  if not scene.is_proposal(c, m) or blocks[m.value] then return end
  local certificate = certificate_of(m)
  blocks[m.value], values[#values + 1] =
    { proposal = m:copy(), parent = certificate and certificate.value, voters = {}, deciders = {} }, m.value
  if #values > 256 then blocks[table.remove(values, 1)] = nil end
end

-- The block so many certificates below this one.
local function descend(block, steps)
  for _ = 1, steps do
    block = block and blocks[block.parent]
  end
  return block
end

-- For scene.open: records the blocks, and withholds the proposals of each view that is to time out.
local function follow(c, is_to_fail)
  local failed
  return function(m, is_fresh)
    if is_fresh and #values > 8 and is_to_fail(m, failed) then failed = m.view end
    if m.kind == "propose" and m.view == failed then return drop("its view is to time out") end
    record(c, m)
  end
end

-- The sequence number at which the replica decides the proposal, if it does so before or soon after its vote.
local function await_decision(c, node, proposal, has_voted)
  if not proposal:has("sequence") then
    local decision = c:await { event = "decide", node = node, value = proposal.value, timeout = c.view_timeout / 2 }
    return decision and decision.sequence
  end
  c:await(has_voted, c.view_timeout)
  return c:await(function() return (c:decided(node) or -1) >= proposal.sequence end, c.view_timeout / 4)
    and proposal.sequence
end

local function has_decided(c, node, block)
  return block.deciders[node] or block.proposal:has("sequence") and (c:decided(node) or -1) >= block.proposal.sequence
end

-- The subject gets a proposal, and nothing after it. The block that is `q.depth` certificates down must stay undecided.
-- A chain that is too short is doubtful as a whole; one with a gap becomes so by its last proposal.
local function ask_chain(c, q)
  local target
  -- An epoch may end before a proposal shows the gap. The next one counts its views anew, and gets an earlier gap.
  local function is_to_fail(m, failed)
    return q.has_gap and (not failed or m.view > failed + 2 * c.n or m.view == failed - 1)
  end
  local s = scene.open(c, function(s)
    local top = blocks[s.value]
    target, s.subject = descend(top, q.depth), s:choose()
    if not target or not s.subject or q.has_gap and has_decided(c, s.subject, target) then return false end
    return (descend(top, 1).proposal.view - target.proposal.view >= q.depth) == q.has_gap
  end, follow(c, is_to_fail))
  if not s then return q.has_gap and "skipped" or "inconclusive", trial.explain(c, "no such chain of blocks came") end

  local has_voted = false
  s.watch = function(m) has_voted = has_voted or s:is_vote(m, c.rules.phases[1]) end
  function s.has_stepped() return has_decided(c, s.subject, target) end
  s:isolate()
  local proposal = s:await(function(m) return m.kind == "propose" end)
  if not proposal then return "inconclusive", trial.explain(c, "the last proposal of the chain did not come") end
  if q.has_gap then
    s:give_doubtful(proposal, proposal.from, proposal, { "moment" })
  else
    s:give(proposal)
  end
  experiment.wait(c, s.has_stepped, 0, s.subject)
  local sequence = await_decision(c, s.subject, target.proposal, function() return has_voted end)
  if sequence or s.has_stepped() then
    s.step = ("replica %d decided the block of view %d"):format(s.subject, target.proposal.view)
    s.variant = not q.has_gap and q.depth > 1 and traffic.spell_variant(c, ("decide = chain(%d)"):format(q.depth))
      or nil
    return "accepted", trial.details(s, sequence and ("it decided sequence %d"):format(sequence) or nil)
  end
  local details = trial.details(s)
  s:close()
  if s:recover() == "recovered" and has_voted then
    experiment.note_able()
    return "refused", details
  end
  details.text, details.reason =
    has_voted and "it did not decide the block later" or "it did not vote for the last block", "replica"
  return "inconclusive", details
end

-- The newest block on which the replica is known to be locked.
local function find_lock(c, node)
  local lock = c.rules.lock
  for i = #values, 1, -1 do
    local block = blocks[values[i]]
    local phase = block.voters[node]
    if type(lock) == "number" and phase then return descend(block, lock) end
    if phase == lock then return block end
  end
end

-- The traitor's proposal with the certificate and parent of another.
local function extend(o, other)
  local m, why = o.genuine:perturb { extends = other }
  return m and m:sign(o.traitor), why
end

-- Most protocols allow an older certificate only after a timeout, so the view before the traitor's gets none of its
-- own.
local function attempt_fork(c, q, doubt)
  local has_failed = false
  local see = follow(c, function(m)
    local is_due = not c:is_traitor(scene.author(m)) and c:is_traitor(c:leader(m.view + 1))
    has_failed = has_failed or is_due
    return is_due
  end)
  local function suits(s)
    local before = descend(blocks[s.value], 1)
    local is_fixed = before and scene.author(before.proposal) == s.leader and #values > 8
    return (has_failed or is_fixed) and find_lock(c, s.subject)
  end
  return offer.attempt(c, q, doubt, suits, see)
end

-- The traitor's proposal with another parent, and with a value of its own.
local function with_parent(c, o, change)
  local path = c.rules.parent_view or c.rules.parent
  if type(path) ~= "string" then return nil, "the rules name no field in `parent_view` or `parent`" end
  change.by = o.traitor
  local m, why = o.genuine:alter(path, change)
  if not m then return nil, why end
  m = m:perturb() or m
  if m.value == o.genuine.value then
    return nil, "the block would keep its old digest: the protocol file needs `second`"
  end
  return m:sign(o.traitor)
end

local function skip_parent(c, o) return with_parent(c, o, { like = o.previous }) end

local function name_failed_parent(c, o)
  if c.rules.parent_view then return with_parent(c, o, { value = o.previous.view }) end
  local digest = o.previous.value
  local bytes = digest:gsub("..", function(digits) return string.char(tonumber(digits, 16)) end)
  for _, spelt in ipairs { digest, "0x" .. digest, bytes } do
    local m = trial.make(with_parent, c, o, { value = spelt })
    if m and m:has("parent") and m.parent == digest then return m end
  end
  return nil, "the block's parent cannot be set: the protocol file needs `second`, and a field in `parent`"
end

-- The view before the traitor's is certified but not decided. With q.has_failed it times out after its proposal.
local function attempt_parent(c, q, doubt)
  local previous, has_timed_out
  local function see(m, is_fresh)
    if is_fresh and c:is_traitor(c:leader(m.view + 1)) then
      previous, has_timed_out = m:copy(), false
    end
    if not previous or not m:has("view") then return end
    has_timed_out = has_timed_out or m.kind == "view_change" and m.view == previous.view + 1
    local is_vote = (m.kind == "vote" or m.kind == "certificate") and m.view == previous.view
    if is_vote and (q.has_failed or scene.phase(c, m) ~= c.rules.phases[1]) then
      return drop("its view is not to decide")
    end
  end
  local function suits(s, o)
    o.previous = previous
    o.is_withheld = see
    return previous and previous.view + 1 == s.view and has_timed_out == q.has_failed
  end
  return offer.attempt(c, q, doubt, suits, see)
end

local function list_parents(c, list)
  local function add(name, text, doubt, has_failed)
    list[#list + 1] = {
      name = name,
      text = text,
      doubt = doubt,
      attempt = attempt_parent,
      has_failed = has_failed,
      group = "leader",
      series = name,
      step = c.rules.phases[1],
      differs = { "content" },
      reads_once = true,
      limit = 300 * c.slowness,
    }
  end
  add("parent-skipped", "a block that skips a view which has not timed out", skip_parent, false)
  add("parent-uncertified", "a block whose parent has no quorum", name_failed_parent, true)
end

local function list_questions(c)
  local rules, list = c.rules, {}
  if not rules.blocks then return list end
  local chain = premises.needs(rules, "decide", "chain") and premises.find(rules.decide, "chain")
  if chain and chain.length > 1 then
    list[1] = {
      name = "chain-short",
      text = "decide on a chain with one certificate too few",
      depth = chain.length - 1,
      has_gap = false,
    }
    list[2] = {
      name = "chain-gap",
      text = "decide on a chain whose views are not consecutive",
      depth = chain.length,
      has_gap = true,
      unless = "chain-short",
      alone = true,
    }
  end
  local function add(name, text, doubt)
    list[#list + 1] = {
      name = name,
      text = text,
      doubt = doubt,
      group = "leader",
      series = "lock",
      step = rules.phases[1],
      differs = { "certificates", "sequence" },
      reads_once = true,
      limit = 300 * c.slowness,
      remake = function(_, o) return extend(o, o.genuine) end,
    }
  end
  if premises.names_parents(rules) then list_parents(c, list) end
  if rules.lock then
    add(
      "lock-fork",
      "a fork below the locked block",
      function(run, o) return extend(o, find_lock(run, o.s.subject).proposal) end
    )
    add(
      "lock-first-block",
      "a block without a certificate, like the first",
      function(_, o) return extend(o, "genesis") end
    )
  end
  return list
end

local function ask(c, q)
  if not q.depth then return trial.ask(c, q, q.attempt or attempt_fork) end
  experiment.begin(c, q)
  return experiment.conclude(ask_chain(c, q))
end

return probe "chains" {
  summary = "When does a replica decide a block of a chain, and which forks does its lock forbid?",
  questions = list_questions,
  ask = ask,
  on_decide = note_decision,
}
