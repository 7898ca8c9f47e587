-- Arranges a round of Tendermint, whether votes go to all validators or only to the proposer.
local applies = require "conformance.lib.applies"
local quorums = require "conformance.lib.quorums"

---@class conformance.Rounds
local rounds = {}

---Lists the proposer of round 0 if it sends certificates in place of its own votes. Otherwise the list is empty.
---@param c turncoat.Context
---@return integer[]
function rounds.list_collectors(c)
  return c.rules.proposal_votes and applies.has_kind(c, "certificate") and { c:leader(0) } or {}
end

---The test applies only if votes go to all validators.
---@param c turncoat.Context
function rounds.if_broadcast(c) applies.if_true(c, #rounds.list_collectors(c) == 0, "the votes go to a collector") end

---Lets only this validator and any collector see a quorum of prevotes in one round. Without a collector, exactly a
---quorum prevotes, and the validator's own prevote is kept back.
---@param c turncoat.Context
---@param id integer
---@param view integer? by default 0; no other with a collector
function rounds.lock_alone(c, id, view)
  view = view or 0
  local collector = rounds.list_collectors(c)[1]
  if collector then
    local can_decide = c:is_quorum({ collector, id }, applies.translate(c, "commit"))
    applies.if_true(c, not can_decide, "the test cannot prevent a quorum with these weights")
    c:hold { "prepare", view = 0, to = c:others(collector, id) }
  else
    c:hold { "propose", view = view, to = quorums.spare(c, c:others(c:leader(view), id), "prepare") }
    c:hold { "prepare", view = view, by = id }
  end
end

return rounds
