-- Chooses replicas by what their votes mean for a quorum, so that a test fits any number of replicas and any weights.
-- If the cluster has no such replicas, these functions do not return, and the test does not apply.
local applies = require "conformance.lib.applies"
local lists = require "lists"

---@class conformance.Quorums
local quorums = {}

---@alias conformance.Phase "prepare"|"commit"|"view_change" each may have its own quorum

---@param c turncoat.Context
---@param replicas integer[]
---@param phase conformance.Phase? by default all voting phases and the view change
---@return boolean is_any whether the replicas are a quorum in one of these phases
---@return boolean is_all whether they are one in each
local function weigh(c, replicas, phase)
  local names = phase and { applies.translate(c, phase) } or { "view_change", table.unpack(c.rules.phases) }
  local count = #lists.filter(names, function(name) return c:is_quorum(replicas, name) end)
  return count > 0, count == #names
end

---Returns as many of the candidates as a quorum can do without. Of 3f + 1 equal replicas, these are f.
---@param c turncoat.Context
---@param candidates integer[]
---@param phase conformance.Phase? by default, the rest is a quorum in every phase
---@return integer[]
function quorums.spare(c, candidates, phase)
  local chosen = {}
  for _, id in ipairs(candidates) do
    local _, is_quorum = weigh(c, c:others(id, chosen), phase)
    if is_quorum then table.insert(chosen, id) end
  end
  applies.if_true(c, #chosen > 0, "the test must leave out a replica, but the others are no quorum")
  return chosen
end

---Returns just so many of the candidates that the rest is no quorum. Of 3f + 1 equal replicas, these are f + 1.
---@param c turncoat.Context
---@param candidates integer[]
---@param phase conformance.Phase? by default, the rest is a quorum in no phase
---@return integer[]
function quorums.blocking(c, candidates, phase)
  local chosen = {}
  for _, id in ipairs(c.replicas) do
    applies.if_true(c, not weigh(c, { id }, phase), "the test must prevent a quorum, but one replica alone is a quorum")
  end
  for _, id in ipairs(candidates) do
    if weigh(c, c:others(chosen), phase) then table.insert(chosen, id) end
  end
  applies.if_true(c, not weigh(c, c:others(chosen), phase), "the test cannot prevent a quorum with these weights")
  return chosen
end

return quorums
