-- The candidate is the unit with the lowest digest of its round, which AlephBFT's election tries first. Only its creator votes for
-- it in the next round. The round after that is split: f replicas, whose units are held from then on, see a quorum of noes; the others
-- see one yes, take the common vote, and elect the candidate among themselves.

local ROUNDS = 6 -- the others have elected the candidate by then

local function release_all(c)
  local s = c.state
  s.round, s.seen, s.count, s.candidate, s.is_released = s.top + 2, {}, 0, nil, {}
  s.attempt = s.attempt + 1
  c:release()
end

local function choose_candidate(c)
  local s = c.state
  for id, value in pairs(s.seen) do
    if not s.candidate or value < s.seen[s.candidate] then s.candidate = id end
  end
  s.is_apart = {}
  for i = 1, c.f do s.is_apart[(s.candidate + i) % c.n] = true end
  for _, id in ipairs(c.replicas) do
    if id ~= s.candidate then c:release("round", { from = id }) end
  end
end

return attack "dag-split-vote" {
  summary  = "turncoat delays one unit (a vertex of the DAG). f replicas then see a quorum against this unit, while "
    .. "the others elect it as the head of its round.",
  source   = "the election of aleph-bft 0.45 (extension/election.rs)",
  tags     = { "safety", "network", "dag" },
  needs    = { "family dag" },
  kinds    = { "propose", "sync?" },
  args     = { patience = { 2.0, "seconds after which turncoat abandons an attempt to split the vote", min = 0.001 } },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  election  the replica that saw a quorum of noes waited for the next round",

  on_start = function(c)
    c.state.top, c.state.attempt = 0, 0
    c.state.is_done = not c.judged.dag.layered
    premise_open(c, "no vote was split. The attack needs a DAG with rounds, and a round in which every replica makes a "
      .. "unit")
  end,

  on_message = function(c, m, a)
    local s = c.state
    if s.is_done then return end
    if m.kind ~= "propose" or not is_own(m) then
      return s.round and s.count > 0 and hold("fetched", "it would show the candidate") or nil
    end
    s.top = math.max(s.top, m.sequence)
    if not s.round then release_all(c) end
    local distance = m.sequence - s.round
    if distance < 0 then return end
    if not s.candidate then
      if distance == 0 and not s.seen[m.from] then
        local attempt = s.attempt
        if s.count == 0 then c:after(a.patience, function(c) return attempt == s.attempt and release_all(c) end) end
        s.seen[m.from], s.count = m.value, s.count + 1
        if s.count == c.n then c:after(0, choose_candidate) end
      end
      return hold("round", "until all units of the round are known")
    end
    if not s.is_released[m.from] and distance >= (s.is_apart[m.from] and 2 or 1) then
      s.is_released[m.from] = true
      c:release("round", { to = m.from })
    end
    if distance >= ROUNDS then
      s.is_done = true
      premise_shown(c, "the vote on replica %d's unit of round %d was split", s.candidate, s.round)
      return release_all(c)
    end
    if s.is_apart[m.from] and distance > 0 and not s.is_apart[m.to] then return hold("apart", "its votes against come too late") end
    if m.from == s.candidate and not s.is_released[m.to] then return hold("round", "the candidate comes too late") end
  end,

  on_end = function(c) c:release() end,
}
