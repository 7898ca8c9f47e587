-- For the attacks power-loss and blackout: further losses of power inside one replica's writes. At a message or a
-- decision a program has usually synced everything, so no record is torn and no commit is half done.
--
-- The calls of one decision are listed first. The losses then take those points in turn, the most promising first.
local lists, points = require "lists", schedule.use "crash_points"

local RESTED = 2 -- decisions of the replica between a start and its next loss of power
local TRIES = 3 -- decisions in which a chosen point may come
local REPEATS_MAX = 4
-- Between two programs that share a commit, such as an engine and its application; a write that can be torn; the rest.
local HAND_OVER, TEAR, OTHER = 1, 2, 3

---@class WriteCuts
---@field node integer whose calls count
---@field victims integer[] that lose power
---@field tries experiment.Tries
---@field takes_any boolean it chooses among all points, and not only among the named ones
---@field left integer losses
---@field is_free fun(): boolean whether the rest of the attack allows a loss now
---@field decided integer the replica's latest sequence number
---@field top integer the highest of any replica
---@field decisions integer since its start, or since the target was chosen
---@field round Round?
---@field listed table<integer, string[]>? the untried points of each rank; nil: the list has not begun
---@field targets string[] all so far
---@field is_listing boolean?
---@field program string? of the latest call
---@field target string?
---@field is_tear boolean? of the target
---@field is_down boolean?
---@field has_turn boolean? the rest of the attack waits for the next loss and its restart
local Cuts = {}
Cuts.__index = Cuts

local function prolong(c, seconds) c:prolong(math.min((seconds or 0) + c.start_time + c.recovery_bound, 3600)) end

---The attack has the arguments down, lose and times.
---@param c table the context
---@param node integer
---@param victims integer[]
---@param is_free fun(): boolean
---@param tries experiment.Tries
---@param takes_any boolean
---@return WriteCuts
function Cuts.start(c, node, victims, is_free, tries, takes_any)
  local cuts = { node = node, victims = victims, left = c.args.times, is_free = is_free, decisions = 0 }
  cuts.decided, cuts.top = c:decided(node) or 0, 0
  cuts.tries, cuts.takes_any, cuts.targets = tries, takes_any, {}
  if not takes_any then cuts.left = (tries.is_aimed and tries.ROUNDS or 1) * #tries.names end
  c:watch_writes(node)
  return setmetatable(cuts, Cuts)
end

---Call it after each loss of power of the rest of the attack. The next loss is then one inside a write.
---@param c table the context
---@param seconds number for which the rest of the attack may still keep the cluster from deciding
function Cuts:take_turn(c, seconds)
  if self.left == 0 then return end
  self.has_turn, self.round, self.decisions = true, nil, 0
  if self.is_listing then
    self.listed, self.is_listing = nil, false
  end
  prolong(c, seconds)
end

function Cuts:finish(c)
  self.left, self.round, self.has_turn = 0, nil, false
  c:watch_writes(self.node, false)
  c:prolong(0)
end

-- Removes the next point from the list, and returns whether there was one.
function Cuts:draw_target(c)
  for rank = HAND_OVER, OTHER do
    local list = self.listed[rank]
    if #list > 0 and self.left > 0 then
      self.target = table.remove(list, c:random("point " .. self.left, #list))
      self.is_tear, self.decisions = rank == TEAR, 0
      table.insert(self.targets, self.target)
      return true
    end
  end
  return false
end

function Cuts:choose_target(c)
  if not self:draw_target(c) then self:finish(c) end
end

---@return boolean
function Cuts:has_list() return self.listed ~= nil and not self.is_listing end

---Call it if the attack has ended early, and the points are listed.
---@param c table the context
---@return experiment.Offer[] rest those that it would still have taken
function Cuts:list_rest(c)
  if self.target then self.left = self.left - 1 end
  while self:draw_target(c) do
    self.left = self.left - 1
  end
  return lists.map(self.targets, function(name) return not self.tries:is_tried(name) and { name = name } or nil end)
end

---@param c table the context
---@param e table the event of on_decide
function Cuts:handle_decision(c, e)
  self.top = math.max(self.top, e.sequence)
  if e.node ~= self.node or self.left == 0 or self.is_down or e.sequence <= self.decided then return end
  self.decided, self.round = e.sequence, nil
  if e.sequence < self.top or not self.is_free() then return end -- a catch-up has other calls
  self.decisions, self.round = self.decisions + 1, points.begin("decision", REPEATS_MAX)
  prolong(c)
  if self.is_listing then
    self.is_listing = false
    self:choose_target(c)
  elseif self.target and self.decisions >= TRIES then
    self.left = self.left - 1
    self.tries:settle(self.target, "missed")
    self:choose_target(c)
  elseif not self.target and self.decisions >= RESTED and self.listed then
    self:choose_target(c)
  elseif not self.target and self.decisions >= RESTED then
    self.listed, self.is_listing = { {}, {}, {} }, true
  end
end

function Cuts:list_point(c, e, point)
  local rank = OTHER
  if e.when == "before" and self.program and e.program ~= self.program then
    rank = HAND_OVER
  elseif e.when == "before" then
    return
  elseif e.call == "write" and (c.args.lose == "" or c.args.lose == "torn") then
    rank = TEAR
  end
  if not self.takes_any and not self.tries:is_wanted(point) then return end
  for _ = 1, self.tries.is_aimed and self.tries.ROUNDS or 1 do
    table.insert(self.listed[rank], point)
  end
end

function Cuts:cut_power(c)
  self.tries:make(c, self.target)
  for _, id in ipairs(self.victims) do
    c:power_off(id, self.is_tear and "torn" or c.args.lose)
  end
  self.has_turn = true
  self.is_down, self.target, self.round, self.decisions, self.left = true, nil, nil, 0, self.left - 1
  c:after(c.args.down, function()
    self.is_down, self.has_turn = false, false
    for _, id in ipairs(self.victims) do
      c:restart(id)
    end
    if self.left == 0 then self:finish(c) end
  end)
end

---@param c table the context
---@param e table the event of on_write
function Cuts:handle_point(c, e)
  local point = self.round and self.round:name(e)
  if point and self.is_listing then self:list_point(c, e, point) end
  self.program = e.program
  if point and point == self.target and self.is_free() then self:cut_power(c) end
end

return Cuts
