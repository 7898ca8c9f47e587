-- The fault "assemble": the traitor fills its certificates with other votes that it has heard, and claims another value
-- for them. Each vote has a valid signature, so only a replica that compares the votes with the claim refuses it.
local lists, messages, names = require "lists", require "experiment.messages", require "probes.lib.names"
local traitor = require "hunt.lies_traitor"

local get, try = messages.get, traitor.try

local GROUPS_MAX = 32 -- that the traitor remembers
local LIES_MAX = 6 -- in place of one message
local VOTE_BYTES_MAX = 1 << 13
local PROPOSALS_MAX = 8 -- among which the proposal of a value is looked for

---@class HeardVotes of one type and sequence number. They agree in the view, or in the value
---@field key string
---@field first turncoat.Message
---@field by table<turncoat.Node, turncoat.Message>

---@class FoundCertificate as m:certificates lists it
---@field value string|turncoat.Nil
---@field view? number

---@class AssembleFault: Fault
---@field by turncoat.Node

---@class AssembleKind
local assemble = { lies = true, lasting = true, is_planned = true }

---@param c turncoat.Context
---@return boolean? can
---@return string? why not
function assemble.can(c)
  local function carries_votes(row) return c:carries(row.kind, "vote") and not row.aggregate end
  if not lists.any(traitor.rows(c, { vote = true }), "signed") then return nil, "its votes have no signatures" end
  if not lists.any(c.types, carries_votes) then return nil, "no message is described that carries single votes" end
  return true
end

---@param groups HeardVotes[]
---@param vote turncoat.Message
---@param common? number|string|turncoat.Nil what the votes of its group agree in
local function add_vote(groups, vote, common)
  local key = ("%s %s %s"):format(vote.type, get(vote, "sequence"), common)
  local group = lists.find(groups, function(other) return other.key == key end)
  if not group then
    group = { key = key, first = vote:copy(), by = {} }
    table.insert(groups, 1, group)
    groups[GROUPS_MAX + 1] = nil
  end
  group.by[vote.signer] = group.by[vote.signer] or vote:copy()
end

---@param _ turncoat.Context
---@param f AssembleFault
---@param m turncoat.Message
function assemble.see(_, f, m)
  if not m.decoded or m.from ~= f.by and m.to ~= f.by then return end
  if m.kind == "propose" then traitor.remember(f, m, "propose") end
  if m.kind ~= "vote" or not m:has "signer" or m.size > VOTE_BYTES_MAX then return end
  f.memory.groups = f.memory.groups or {}
  add_vote(f.memory.groups, m, get(m, "view"))
  add_vote(f.memory.groups, m, get(m, "value"))
end

---@param f AssembleFault
---@param fits fun(proposal: turncoat.Message): boolean
---@return turncoat.Message? proposal the latest one that fits
local function find_proposal(f, fits)
  for back = 0, PROPOSALS_MAX - 1 do
    local proposal = traitor.recall(f, "propose", back)
    if proposal and fits(proposal) then return proposal end
  end
end

---A message repeats the fields of the proposal whose value it claims, such as its block.
---@param m turncoat.Message
---@param genuine turncoat.Message that proposal
---@param other turncoat.Message another one
---@return turncoat.Message m with the fields of the other proposal
local function claim_value(m, genuine, other)
  local renamed = names.map_contents(genuine, other)
  for path, value in pairs(names.read_fields(m)) do
    m = renamed[value] and try(m, "alter", path, { value = renamed[value] }) or m
  end
  return m
end

---@param m turncoat.Message
---@param found FoundCertificate one of its certificates
---@param group HeardVotes
---@return turncoat.Message? m with these votes in place of those of the certificate
local function replace_votes(m, found, group)
  local votes, changes = lists.map(lists.keys(group.by), function(signer) return group.by[signer] end), {}
  for place, statement in ipairs(m.statements) do
    if statement.kind == "vote" and place > 1 and get(statement, "value") == found.value then
      changes[place] = table.remove(votes) or false
    end
  end
  return next(changes) and try(m, "with_statements", changes)
end

---@param f AssembleFault
---@param m turncoat.Message
---@param found FoundCertificate one of its certificates
---@param group HeardVotes
---@return turncoat.Message? lie
local function make_lie(f, m, found, group)
  local view, lie = get(group.first, "view"), replace_votes(m, found, group)
  local genuine = find_proposal(f, function(proposal) return get(proposal, "value") == found.value end)
  if not (lie and genuine) then return nil end
  local other = find_proposal(
    f,
    function(proposal) return messages.is_in_slot(proposal, group.first) and get(proposal, "value") ~= found.value end
  ) or messages.perturb(genuine)
  if not other then return nil end
  lie = claim_value(lie, genuine, other)
  local is_its_view = view and get(m, "view") == found.view
  return messages.sign(is_its_view and try(lie, "with", { view = view }) or lie, f.by)
end

---@param c turncoat.Context
---@param f AssembleFault
---@param m turncoat.Message
---@return turncoat.Verdict?
function assemble.message(c, f, m)
  local is_free = m.decoded and (is_own(m) or not m:has "signer")
  local found, lies = is_free and lists.find(m:certificates(), function(one) return one.kind == "certificate" end), {}
  for _, group in ipairs(found and f.memory.groups or {}) do
    local fits = get(group.first, "sequence") == found.sequence and try(c, "is_quorum", lists.keys(group.by))
    if fits and #lies < math.min(LIES_MAX, messages.count_affordable(m) // 16) then
      lies[#lies + 1] = make_lie(f, m, found, group) or nil
    end
  end
  if not lies[1] then return nil end
  lies[#lies + 1] = "votes for something else"
  return replace(table.unpack(lies))
end

return assemble
