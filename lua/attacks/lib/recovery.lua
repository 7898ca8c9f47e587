local REDIAL, REDIAL_GOSSIP, REDIAL_FACTOR = 10, 35, 3 -- as in proxy/engine/quiet.c

---Waits in `run` until the replica works again after a fault of a side service or a move, or until its time is over.
---@param c table the context
---@param replica integer
---@param down number seconds that the fault has lasted
---@return boolean has_recovered
return function(c, replica, down)
  local seconds = math.min(c.start_time + (c.gossips and REDIAL_GOSSIP or REDIAL) + REDIAL_FACTOR * down, 3000)
  c:prolong(seconds + 0.1)
  return c:await(function() return c:has_recovered(replica) end, seconds) ~= nil
end
