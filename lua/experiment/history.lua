-- The earlier messages of a run, from which lies are made, and what the protocol lets a traitor copy.
local messages = require "experiment.messages"

---@class experiment.History
---@field proposal? turncoat.Message the newest one
---@field waking? number seconds by which lies for a restarted replica wait, since one has slept through them
---@field private is_type_signed table<string, boolean>
---@field private has_signed_votes boolean
---@field private latest table<string, turncoat.Message> by sender and type, since the present slot began
---@field private earlier table<string, turncoat.Message> the same for the slots before
local History = {}
History.__index = History

local KEPT_BYTES_MAX = 1 << 16 -- of one message
local OTHER_VALUE = ("5a"):rep(32)

---@param c turncoat.Context
---@return experiment.History
function History.new(c)
  local self = { is_type_signed = {}, has_signed_votes = false, latest = {}, earlier = {} }
  for _, row in ipairs(c.types) do
    self.is_type_signed[row.name] = row.signed
    self.has_signed_votes = self.has_signed_votes or row.kind == "vote" and row.signed
  end
  return setmetatable(self, History)
end

---@param proposal turncoat.Message the first copy
function History:begin_slot(proposal)
  for key, m in pairs(self.latest) do
    self.earlier[key] = m
  end
  self.proposal, self.latest = proposal:copy(), {}
end

---@param m turncoat.Message that its sender does not merely relay
function History:note(m)
  local key = m.from .. " " .. m.type
  if not self.latest[key] and m.size <= KEPT_BYTES_MAX then self.latest[key] = m:copy() end
end

---@param type string
---@param sender turncoat.Node
---@return turncoat.Message? m the latest one before the present slot
function History:recall(type, sender) return self.earlier[sender .. " " .. type] end

---A vote is for the second value of the newest proposal, if the protocol file can make one.
---@param m turncoat.Message a proposal or a vote
---@return turncoat.Message? other with another value, not signed again
function History:change_value(m)
  if m.kind == "propose" then return messages.perturb(m) end
  if not m:has "value" then return nil end
  local second = self.proposal and messages.perturb(self.proposal)
  local other = second and messages.try(m.vote_for, m, second) or messages.try(m.with, m, { value = OTHER_VALUE })
  return other and messages.get(other, "value") ~= m.value and other or nil
end

---@param m turncoat.Message
---@return boolean is_signed so any replica may pass it on
function History:is_signed(m) return self.is_type_signed[m.type] == true and m:has "signer" end

---Whether a traitor may send the message for another slot, or under its own name. Votes without signatures cannot be
---told from invented ones, so a replica must believe them.
---@param m turncoat.Message
---@return boolean
function History:can_copy(m)
  if not messages.IS_STATEMENT[m.kind] then return false end
  return self.has_signed_votes or #m.statements == 1 and m.kind ~= "certificate" and m.kind ~= "new_view"
end

---@param m turncoat.Message
---@return boolean has it carries a certificate, and a replica can verify votes
function History:has_signed_quorum(m) return self.has_signed_votes and m:certificates()[1] ~= nil end

return History
