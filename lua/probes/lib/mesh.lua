-- The connections between replicas. A cluster may decide before all replicas have dialled each other, and a replica may
-- ban a peer that has sent it an invalid message. A question that ignored this would withhold more than it means to.
local lists = require "lists"

local mesh = {
  is_complete = false, -- each two replicas had a connection when the questions began, and they do not gossip
}

local SAMPLES = 8 -- of the traitor's connections in one view timer
local REDIAL_TIMERS = 8 -- view timers for which a replica may wait before it dials a peer again

local has_lost_link = false -- the traitor has, since mesh.is_traitor_banned last looked

local function count_peers(c, node)
  local count = 0
  for _, peer in ipairs(c.replicas) do
    if peer ~= node and (c:is_connected(node, peer) or c:is_connected(peer, node)) then count = count + 1 end
  end
  return count
end

local function count_links(c)
  local ends = lists.sum(c.replicas, function(node) return count_peers(c, node) end)
  return ends // 2
end

local function has_disconnects(c)
  return lists.any(c.replicas, function(node) return c:disconnects(node) > 0 end)
end

local function lacks_link(c) return c.traitors[1] ~= nil and count_peers(c, c.traitors[1]) < c.n - 1 end

local function sample_links(c)
  has_lost_link = has_lost_link or lacks_link(c)
  c:after(c.view_timeout / SAMPLES, sample_links)
end

-- Two replicas that dial each other at once may close both connections, and a replica may close one when it has read
-- the greeting. So a new link counts only after a round trip.
local function await_lasting_links(c, all)
  local deadline = c.now + REDIAL_TIMERS * c.view_timeout
  repeat
    c:await(function() return count_links(c) == all end, deadline - c.now)
    c:await(2 * c.latency + c.view_timeout / 100)
  until count_links(c) == all or c.now >= deadline
end

---Waits while links are still being added. Call it before the first question.
---@param c table
function mesh.await(c)
  if c.gossips then return end
  local first, all = count_links(c), c.n * (c.n - 1) // 2
  local count, before = first, c.n - 2
  while count > before and count < all do
    c:await(function() return count_links(c) == all end, c.view_timeout)
    count, before = count_links(c), count
  end
  if first < all and count == all or count >= c.n and has_disconnects(c) then await_lasting_links(c, all) end
  mesh.is_complete = count_links(c) == all
  if mesh.is_complete then sample_links(c) end
end

---Waits a while for a restarted replica to have all its links again.
---@param c table
---@param node integer
function mesh.await_peers(c, node)
  c:await(function() return not mesh.is_complete or count_peers(c, node) == c.n - 1 end, c.view_timeout)
  has_lost_link = false -- the restart was no ban
end

---Whether the traitor has lost a connection that does not come back to stay. It waits only if one was lost.
---@param c table
---@return boolean
function mesh.is_traitor_banned(c)
  if not mesh.is_complete or not has_lost_link and not lacks_link(c) then return false end
  c:await(function() return not lacks_link(c) end, c.view_timeout)
  has_lost_link = false
  return c:await(function() return has_lost_link end, c.view_timeout) and true or false
end

return mesh
