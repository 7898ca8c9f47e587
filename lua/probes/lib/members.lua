-- Certificates that are a quorum only with one false member, the pivot. All spare members are removed first, so a
-- replica that skips false members and counts the others refuses them, too. The view changes in a new view count as a
-- certificate here.
local lists = require "lists"

local ballots, heard, names = probe.use "ballots", probe.use "heard", probe.use "names"
local proofs, seals, traffic, trial = probe.use "proofs", probe.use "seals", probe.use "traffic", probe.use "trial"

local members = {}

local FAR_SIGNERS = { 127, 63 } -- the last replica that turncoat can name, and the last bit of a number
local UNHEARD = "the member did not cross the wire as a message of its own"
local join = ballots.join

---@class Proof a certificate in a message of the traitor
---@field c table the context
---@field m Message
---@field which integer its place in members.list_certificates
---@field s Scene
---@field traitor integer

---@class Split
---@field kept integer[] the signers that stay, which are no quorum
---@field unlisted integer[] the replicas that count without a member
---@field pivot integer the signer that would complete them
---@field spare integer a signer whose place the pivot can take

local function subtract(list, others)
  return lists.filter(list, function(node) return not lists.has(others, node) end)
end

---As m:certificates, and then the votes that a message carries beside its view changes, as a proposal of QBFT does.
---@param m Message
---@return table[] certificates that of these votes has their `places` in m.statements
function members.list_certificates(m)
  local list, found = m:certificates(), nil
  local has_changes = list[1] and list[1].statement == 1 and list[1].kind == "view_change"
  for place, part in ipairs(has_changes and m.statements or {}) do
    if place > 1 and part.carrier == 1 and part.kind == "vote" and part:has("signer") and part:has("value") then
      found = found
        or { kind = "certificate", phase = part.phase, value = part.value, statement = 1, signers = {}, places = {} }
      found.signers[#found.signers + 1], found.places[#found.places + 1] = part.signer, place
    end
  end
  list[#list + 1] = found
  return list
end

---What a certificate is made of: a phase, or "view_change".
---@param c table
---@param found table as m:certificates gives it
---@param m Message
---@return string
function members.name_content(c, found, m)
  local first = m.statements[found.statement + 1]
  return found.kind == "view_change" and found.kind
    or first and first.kind == "checkpoint" and first.kind
    or traffic.phase(c, found)
end

-- The place in m.statements of a signer's member, and the member.
local function find_member(m, which, signer)
  local found = members.list_certificates(m)[which]
  for place, part in ipairs(found and m.statements or {}) do
    local is_inside = place > 1
      and part.carrier == found.statement
      and (part.kind == "view_change") == (found.kind == "view_change")
    if is_inside and part:has("signer") and part.signer == signer then return place, part end
  end
end

-- The replicas that count without a vote: a leader by its proposal, and a sender that has left its own member out.
local function list_implied(p, of, signers, is_quorum)
  local implied = p.c.rules.proposal_votes and of == p.c.rules.phases[1] and { p.s.leader } or {}
  return is_quorum(join(signers, implied)) and implied or join(implied, { p.traitor })
end

-- Without a given pivot, a member that was heard comes first. The traitor and the subject come last, since the subject
-- has other grounds to believe their members.
---@return Split? split
---@return string? why
local function split_signers(p, pivot)
  local found = members.list_certificates(p.m)[p.which]
  local of = members.name_content(p.c, found, p.m)
  local function is_quorum(nodes) return p.c:is_quorum(nodes, of ~= "checkpoint" and of or nil, p.s.height) end
  local implied = list_implied(p, of, found.signers, is_quorum)
  local voters = subtract(found.signers, implied)
  local others = subtract(voters, { p.traitor, p.s.subject })
  for _, node in ipairs(others) do
    local _, member = find_member(p.m, p.which, node)
    if member and heard.find(member, node) then
      table.insert(others, 1, node)
      break
    end
  end
  for _, node in ipairs(pivot and { pivot } or join(others, subtract(voters, others))) do
    local short = ballots.fall_short(p.c, is_quorum, implied, subtract(voters, { node }), node)
    local spare = short and (lists.has(voters, node) and node or subtract(voters, short)[1])
    local kept = spare and join(subtract(found.signers, voters), short)
    if kept then return { kept = kept, unlisted = subtract(implied, kept), pivot = node, spare = spare } end
  end
  return nil, "no member of the certificate can be the one that is missing"
end

-- As m:with_signers, for any certificate of members.list_certificates.
local function select_signers(p, signers)
  local found = members.list_certificates(p.m)[p.which]
  if not found.places then return p.m:with_signers(signers, p.which) end
  local first = heard.find(p.m.statements[found.places[1]], found.signers[1])
  local votes, changes = {}, {}
  for i, node in ipairs(signers) do
    votes[i] = select(2, find_member(p.m, p.which, node)) or first and first:with { signer = node }
    if not votes[i] then return nil, "no field of a vote names its signer" end
  end
  for i, place in ipairs(found.places) do
    changes[place] = i == 1 and votes
  end
  return p.m:with_statements(changes)
end

local function set_signers(p, signers)
  local m, why = select_signers(p, signers)
  if not m or #signers == 0 then return m, why end
  return proofs.complete_name(p.c, m, p.m, members.list_certificates(p.m)[p.which].signers, signers[#signers])
end

-- Where members are only signatures in a list: changes the fields that `new` has changed in `old`, wherever the message
-- has them.
local function graft_fields(p, m, old, new)
  local changes, after, grafted = {}, names.read_fields(new), nil
  for path, value in pairs(names.read_fields(old)) do
    if type(value) == "string" and after[path] ~= value then changes[value] = after[path] end
  end
  for path, value in pairs(names.read_fields(m)) do
    if changes[value] then
      grafted = (grafted or m):alter(path, { value = changes[value], by = p.traitor }) or grafted
    end
  end
  if not grafted then return nil, "the member's signature has no field of its own" end
  return grafted.kind == "propose" and grafted:with_statements {} or grafted -- this renews a block's digest
end

-- The message with a bare quorum, and the split.
local function trim_signers(p, pivot)
  local split, why = split_signers(p, pivot)
  if not split then return nil, why end
  local m, refusal = select_signers(p, join(split.kept, { split.spare }))
  return m, refusal or split
end

-- `falsify` gets the genuine member of any replica.
local function change_signature(falsify)
  return function(p)
    local m, split = trim_signers(p)
    if not m then return nil, split end
    local place, member = find_member(m, p.which, split.pivot)
    local genuine = member and heard.find(member, split.pivot)
    if not genuine then return nil, UNHEARD end
    local changed, why = falsify(genuine, p)
    if not changed then return nil, why end
    return trial.make(m.with_statements, m, { [place] = changed }) or graft_fields(p, m, genuine, changed)
  end
end

-- A collector's own vote never crosses the wire, so it is made from that of another replica.
local function find_traitors(p, member)
  local other = heard.find(member, member.signer)
  return heard.find(member, p.traitor) or other and names.rename(other, member.signer, p.traitor, p.traitor)
end

-- `falsify` gets the traitor's own member, which it can sign.
local function change_own(falsify)
  return function(p)
    local m, split = trim_signers(p, p.traitor)
    if not m then return nil, split end
    local place, own = find_member(m, p.which, split.spare), nil
    for _, node in ipairs(join({ split.spare }, split.kept)) do
      local _, member = find_member(m, p.which, node)
      own = own or member and member.kind ~= "propose" and find_traitors(p, member)
    end
    if not own then return nil, UNHEARD end
    local changed, why = falsify(own, p)
    if not changed then return nil, why end
    return m:with_statements { [place] = changed }
  end
end

local function change_as_ballot(name)
  local make = lists.find(ballots.doubts, function(doubt) return doubt.name == name end).make
  return change_own(function(own, p) return make(p.c, { vote = own, traitor = p.traitor, proposal = p.s.proposal }) end)
end

local function spoil(m) return m:spoil() end

local function sign_as_stranger(m, p) return (trial.make(m.with, m, { signer = p.c.n }) or m):sign("stranger") end

-- The ways to falsify a statement without its signer's key.
members.forgeries = { spoil, sign_as_stranger, function(m) return m:with { signer = FAR_SIGNERS[1] } end }

-- A vote of a later phase may stand for the earlier one.
local function move_to_first_phase(own, p)
  local m, why = own:with { phase = p.c.rules.phases[1] }
  return m and m:sign(p.traitor), why
end

-- `fill` is as for proofs.change.
local function change_signers(fill)
  return function(p)
    local split, why = split_signers(p)
    if not split then return nil, why end
    local signers = fill(p.c, join(split.unlisted, split.kept), members.list_certificates(p.m)[p.which].signers)
    if not signers then return nil, "all replicas have signed" end
    return set_signers(p, subtract(signers, split.unlisted))
  end
end

local function add_signer(p, node)
  return change_signers(function(_, kept) return join(kept, { node }) end)(p)
end

local function add_far_signer(p)
  local m, why = nil, "the cluster is too large for it"
  for _, node in ipairs(FAR_SIGNERS) do
    if not m and node > p.c.n then
      m, why = add_signer(p, node)
    end
  end
  return m, why
end

-- A member stands twice, the second time with n taken off its index: the same replica where indexes wrap around.
local function add_negative_signer(p)
  local low, high = add_signer(p, p.c.n), add_signer(p, p.c.n + 1)
  local twice = change_signers(function(_, kept) return join(kept, { kept[#kept] }) end)(p)
  local m = nil
  if low and high and twice then
    local highs, repeated = names.read_fields(high), names.read_fields(twice)
    for path, value in pairs(names.read_fields(low)) do
      if math.type(value) == "integer" and highs[path] == value + 1 and math.type(repeated[path]) == "integer" then
        m = (m or twice):alter(path, { value = repeated[path] - p.c.n, by = p.traitor })
          or (m or twice):alter(path, { value = -1, by = p.traitor })
          or m
      end
    end
  end
  if not m then return nil, "no field holds the signer's index as a number" end
  return m.kind == "propose" and m:with_statements {} or m
end

-- `falsify` gets the proposal that counts as its leader's vote.
local function change_proposal(falsify)
  return function(p)
    local m, why = trim_signers(p)
    for place, part in ipairs(m and m.statements or {}) do
      if place > 1 and part.kind == "propose" and part:has("value") and part.value == p.s.value and part:verify() then
        local changed, refusal = falsify(p.s.proposal, p)
        if not changed then return nil, refusal end
        return m:with_statements { [place] = changed }
      end
    end
    return nil, m and "it carries no signed proposal" or why
  end
end

local function sign_as_traitor(m, p) return names.rename(m, p.s.leader, p.traitor, p.traitor) end

---The control: a bare quorum that is made as the doubtful ones are.
---@param p Proof
---@return Message?
function members.remake(p)
  return trial.make(change_own(function(own) return own:sign(p.traitor) end), p) or (trim_signers(p))
end

---The ways to falsify a certificate.
---@param c table
---@param of string what it is made of
---@return { name: string, text: string, make: (fun(p: Proof): Message?, string?), is_basic?: boolean, of_proposal?:
---  boolean }[] doubts
---is_basic: one of proofs.doubts
function members.list_doubts(c, of)
  local list, is_vote = {}, of ~= "view_change"
  local function add(name, text, make)
    list[#list + 1] = { name = name, text = text:gsub("%%s", is_vote and of or "view change"), make = make }
    return list[#list]
  end
  for _, doubt in ipairs(proofs.doubts) do
    add(doubt.name, doubt.text, change_signers(doubt.fill)).is_basic = true
  end
  add("bad-signature", "a %s whose signature is wrong", change_signature(spoil))
  add("foreign", "a %s that a non-member has signed", change_signature(sign_as_stranger))
  add("far-index", "a signer's index far out of range", add_far_signer)
  add("negative-index", "a signer's index below zero", add_negative_signer)
  add("mixed-view", "a %s of another view", change_as_ballot "other-view")
  if is_vote or c.rules.rounds then
    add("mixed-sequence", "a %s of another sequence number", change_as_ballot "other-sequence")
  end
  if is_vote then add("mixed-value", "a %s for another value", change_as_ballot "other-value") end
  if is_vote and of ~= c.rules.phases[1] then
    add("mixed-phase", "a vote of an earlier phase", change_own(move_to_first_phase))
  end
  if c.rules.proposal_votes and of == c.rules.phases[1] then
    local function add_proposal(name, text, falsify)
      add("proposal-" .. name, "a proposal " .. text, change_proposal(falsify)).of_proposal = true
    end
    add_proposal("bad-signature", "whose signature is wrong", spoil)
    add_proposal("foreign", "that a non-member has signed", sign_as_stranger)
    add_proposal("non-leader", "of a replica that did not lead", sign_as_traitor)
  end
  for _, row in ipairs(c.types) do
    for _, name in ipairs((row.kind == of or row.kind == "vote" and row.phase == of) and row.signatures or {}) do
      add(
        name .. "-wrong",
        "a %s with a wrong " .. name,
        change_own(function(own) return seals.falsify(seals.doubts[1], own, name) end)
      )
    end
  end
  return list
end

return members
