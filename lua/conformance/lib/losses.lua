---@class conformance.Losses
local losses = {}

local REDIAL = 45 -- seconds; nodes that gossip may look for peers only twice a minute

---Ends the loss of a replica's messages. A stream loses messages only with its connection, so this also resets the
---replica's connections and waits for new ones, unless the protocol retransmits.
---@param c turncoat.Context
---@param replica turncoat.Node
function losses.heal(c, replica)
  c:heal()
  if c.retransmits then return end
  c:partition { { replica } }
  c:await(c.view_timeout / 100)
  c:heal()
  for _, peer in ipairs(c:others(replica)) do
    c:await(function() return c:is_connected(peer, replica) end, REDIAL)
  end
end

return losses
