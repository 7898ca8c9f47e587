-- All that one traitor can say in place of a step's last input. A correct replica counts the traitor at most once, so
-- one slot tests it all. No lie has an expected answer: the oracles judge what the replica does.
local brink, lists, messages = require "experiment.brink", require "lists", require "experiment.messages"
local changes, names, shape = require "experiment.changes", require "probes.lib.names", require "probes.lib.shape"

local get, sign, try = messages.get, messages.sign, messages.try

---@class experiment.Product
local product = {}

local VIEWS, SEQUENCES, EPOCHS = { 0, 1, 2, -1 }, { 0, 1, -1 }, { 1, -1 } -- distances of the nearby slots
local BITS_MIN, BITS_MAX = 2, 62 -- of the distances of the far slots
local LIES_MAX = 64 -- of one family, for one genuine message
local FAMILIES = 5 -- that share what one call of the script may change

---@param m turncoat.Message
---@return integer count how often one family of lies may change the message
local function count_changes(m) return math.min(messages.count_affordable(m) // FAMILIES, LIES_MAX) end

---@param m turncoat.Message?
---@param key "view"|"sequence"|"epoch"
---@param distance integer
---@return turncoat.Message?
local function move(m, key, distance) return m and (distance == 0 and m or messages.move(m, key, distance)) end

---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[] versions the message, and its unsigned copies for another value and for none
local function list_values(stage, m)
  local versions = { m }
  if m.kind == "propose" or m.kind == "vote" then versions[#versions + 1] = stage.history:change_value(m) end
  if m.kind == "vote" and shape.of(stage.c).rounds and get(m, "value") ~= NIL then
    versions[#versions + 1] = try(m.vote_for, m, NIL)
  end
  return versions
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[] unsigned each value in each nearby slot
local function list_nearby(stage, m)
  local lies, count = {}, count_changes(m)
  for _, epochs in ipairs(count > #EPOCHS and EPOCHS or {}) do
    lies[#lies + 1] = move(m, "epoch", epochs)
  end
  for _, version in ipairs(count > 0 and list_values(stage, m) or {}) do
    for _, views in ipairs(VIEWS) do
      for _, sequences in ipairs(SEQUENCES) do
        if #lies == count then return lies end
        local lie = move(move(version, "view", views), "sequence", sequences)
        lies[#lies + 1] = lie ~= m and lie or nil
      end
    end
  end
  return lies
end

---A number that does not decode is harmless, and so is a small one. The harm lies in between, at a size that only the
---program knows. Each receiver gets the next distances, until the type has had them all.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[] unsigned
local function list_far(stage, m)
  local keys = lists.filter(messages.PLACES, function(key) return messages.move(m, key, 1) end)
  local series, lies = "far " .. m.type, {}
  local first = stage.variant_counts[series] or 0
  stage.variant_counts[series] = math.min(first + count_changes(m), #keys * (BITS_MAX - BITS_MIN + 1))
  for at = first, stage.variant_counts[series] - 1 do
    lies[#lies + 1] = messages.move(m, keys[at % #keys + 1], 1 << (BITS_MIN + at // #keys))
  end
  return lies
end

---@param m turncoat.Message
---@param choose fun(part: experiment.Part): experiment.How? the change of a field, if it is to have one
---@return turncoat.Message? lie nil if no field was changed
local function alter_fields(m, choose)
  local lie, left = m, count_changes(m)
  for _, part in ipairs(m:paths()) do
    local how = left > 0 and part.bytes and choose(part)
    if how then
      lie, left = try(lie.alter, lie, part.path, how) or lie, left - 1
    end
  end
  return lie ~= m and lie or nil
end

---@param m turncoat.Message of the traitor
---@param genuine turncoat.Message a proposal
---@param rival turncoat.Message the same with another value
---@return turncoat.Message? lie that names the rival wherever `m` names the genuine value, also in its proofs
function product.rename_value(m, genuine, rival)
  local renamed = names.map_contents(genuine, rival)
  return alter_fields(m, function(part) return renamed[part.bytes] and { value = renamed[part.bytes] } end)
end

---@param part experiment.Part
---@return experiment.How? how if the field is the signature of an element of a list
local function garble_member(part)
  return names.is_signature(part.path) and part.path:find "%[" and changes.garble(part) or nil
end

---@param c turncoat.Context
---@param found { signers: turncoat.Node[] } a certificate
---@return turncoat.Node[] signers as many of its first ones as are no quorum
local function list_too_few(c, found)
  local signers = lists.distinct(found.signers)
  while signers[1] and c:is_quorum(signers) do
    table.remove(signers)
  end
  return signers
end

---Falsifies whatever the message carries, also if that has never crossed the wire in this form. Each of these lies has
---a valid signature of its own.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return turncoat.Message[] signed
local function list_false_proofs(stage, m)
  if not (m.statements[2] or m:certificates()[1]) or count_changes(m) == 0 then return {} end
  local rival = m.kind == "propose" and sign(stage.history:change_value(m), assert(stage.traitor))
  local lies = { rival and product.rename_value(rival, m, rival) or nil }
  lies[#lies + 1] = alter_fields(m, garble_member)
  for which, found in ipairs(lists.first(m:certificates(), count_changes(m))) do
    lies[#lies + 1] = try(m.with_signers, m, list_too_few(stage.c, found), which)
  end
  return lies
end

---What the signature of another replica does not cover, a traitor can change.
---@param stage experiment.Stage
---@param m turncoat.Message of a correct replica
---@return turncoat.Message[] lies for other phases and slots, which still verify
local function list_borrowed(stage, m)
  if m.kind ~= "vote" or not stage.history:is_signed(m) or not m:verify() then return {} end
  local lies = list_nearby(stage, m)
  for _, phase in ipairs(shape.of(stage.c).phases) do
    lies[#lies + 1] = phase ~= m.phase and try(m.relabel, m, phase) or nil
  end
  return lists.filter(lies, function(lie) return lie.decoded and lie:verify() end)
end

---@param stage experiment.Stage
---@param m turncoat.Message an input of a step
---@return turncoat.Message[] lies for its receiver
function product.make(stage, m)
  local traitor = assert(stage.traitor)
  if not stage.history:can_copy(m) then return {} end
  if messages.get_author(m) ~= traitor then return list_borrowed(stage, m) end
  if m:is_anonymous() then return stage.history:has_signed_quorum(m) and list_false_proofs(stage, m) or {} end
  if stage.votes_once and m.kind == "vote" then return {} end
  local unsigned = lists.join { list_nearby(stage, m), list_far(stage, m) }
  local others = lists.map(unsigned, function(lie) return sign(lie, traitor) end)
  local copies = { not brink.is_replaced(stage, m.to) and m.kind ~= "propose" and m:copy() or nil }
  copies[#copies + 1] = try(m.spoil, m)
  -- A replica may read only the first proposal that it finds valid, and may ban a peer for a wrong signature.
  return lists.join { list_false_proofs(stage, m), others, copies }
end

return product
