-- Which units does a replica of a DAG take as parents?
local layer = probe.use "layer"

local function one(m, why) return m and { m }, why end

local function sign(s, m, why) return one(m and m:sign(s.traitor), why) end

local function has_parents(_, s) return s.parents ~= nil end

-- All units of the round before, so that a quorum is left without any one of them: by creator if the genuine parents
-- are in that order, else the traitor's first.
local function list_layer(c, s)
  local list, is_sorted = {}, true
  for i = 2, #s.parents do
    is_sorted = is_sorted and s.parents[i - 1].creator < s.parents[i].creator
  end
  for i = 0, c.n - 1 do
    list[#list + 1] = s.seen.at[(i + (is_sorted and 0 or s.traitor)) % c.n .. " " .. s.round - 1]
  end
  return #list == c.n and list
end

-- The traitor's unit with other parents. `change` gets each of them with its rank, where the traitor's own is the
-- first, and returns those that stand in its place.
local function with_parents(change)
  return function(c, s)
    local all, list, others = list_layer(c, s), {}, 0
    if not all then return nil, "a replica left out the round before" end
    for _, parent in ipairs(all) do
      others = others + (parent.creator == s.traitor and 0 or 1)
      for _, new in ipairs { change(c, s, parent, parent.creator == s.traitor and 1 or others + 1) } do
        list[#list + 1] = new
      end
    end
    return sign(s, s.form.write(s.unit, list))
  end
end

local function shift(s, parent, rounds) return s.seen.at[parent.creator .. " " .. parent.round + rounds] end

local PARENTS = {
  {
    "few-parents",
    "a unit with one parent too few",
    function(c, _, parent, rank) return rank < c.quorum and parent or nil end,
  },
  { "no-parents", "a unit without parents", function() return nil end },
  {
    "parent-twice",
    "a unit with too few parents, and one of them twice",
    is_of_lists = true,
    function(c, _, parent, rank)
      if rank < c.quorum then return parent, rank == c.quorum - 1 and parent or nil end
    end,
  },
  {
    "old-parents",
    "a unit with too few parents of the round before, and older ones",
    function(c, s, parent, rank) return rank < c.quorum and parent or shift(s, parent, -1) end,
  },
  {
    "no-own-parent",
    "a unit without its creator's previous one",
    function(_, _, parent, rank) return rank > 1 and parent or nil end,
  },
  {
    "level-parent",
    "a unit with a parent of its own round",
    function(_, s, parent) return parent.creator == s.subject and shift(s, parent, 1) or parent end,
  },
  -- Nothing in the unit itself is wrong, so the genuine one is a fork of it.
  {
    "unknown-parent",
    "a unit whose parents have other digests than it says",
    is_last = true,
    function(_, s, parent)
      return parent.creator == s.subject and { creator = parent.creator, round = parent.round, digest = ("Z"):rep(32) }
        or parent
    end,
  },
}

local function with_fork(_, s)
  local second, why = s.unit:perturb()
  return second and { s.unit, second:sign(s.traitor) }, why
end

local function of_other_session(_, s)
  local m = s.unit:copy()
  m.fields.unit.session = m.fields.unit.session + 1
  return sign(s, m)
end

local function list_questions(c)
  local list, is_aleph_bft = {}, probe.use "parents".are_hashed(c)
  if c.judged.dag.layered == false then return list end
  local function add(name, text, doubt, q)
    q = q or {}
    q.differs = q.differs or { "content" }
    q.name, q.text, q.doubt, q.limit, q.unless =
      "unit-" .. name, text, doubt, 300 * c.slowness, list[1] and list[1].name
    list[#list + 1] = q
  end
  add("too-few", "a unit of its own with one parent too few", function() return {} end)
  add("twice", "one unit twice", function(_, s) return { s.unit, s.unit } end, { spares = 1, differs = { "moment" } })
  add(
    "bad-signature",
    "a unit with a wrong signature",
    function(_, s) return one(s.unit:spoil()) end,
    { differs = { "signature" } }
  )
  add(
    "stranger",
    "a unit signed with a stranger's key",
    function(_, s) return one(s.unit:sign("stranger")) end,
    { differs = { "signature" } }
  )
  add(
    "other-name",
    "a unit in another replica's name",
    function(_, s) return one(s.unit:with { signer = s.helpers[#s.helpers] }) end,
    { differs = { "signer", "signature" } }
  )
  add(
    "non-member",
    "a unit of a non-member",
    function(now, s) return one(s.unit:with { signer = now.n }) end,
    { differs = { "signer", "signature" } }
  )
  if is_aleph_bft then add("other-session", "a unit of another session", of_other_session) end
  for _, row in ipairs(PARENTS) do
    if not (row.is_of_lists and is_aleph_bft) then
      add(row[1], row[2], with_parents(row[3]), { suits = has_parents, alone = row.is_last })
    end
  end
  add("fork", "two units of one creator as two parents", with_fork, { spares = 1, alone = true })
  return list
end

return probe "units" {
  summary = "Which units does a replica of a DAG take as parents?",
  tags = { "quick" },
  needs = { "family dag" },
  questions = list_questions,
  ask = layer.ask,
}
