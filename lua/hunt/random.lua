-- A generator of random numbers (SplitMix64) that depends only on its seed: a fault draws the same in every schedule.

local lists = require "lists"

---@class Random
---@field state integer
local Random = {}
Random.__index = Random

---@return number real from 0 to below 1
function Random:real()
  self.state = self.state + 0x9e3779b97f4a7c15
  local z = self.state
  z = (z ~ (z >> 30)) * 0xbf58476d1ce4e5b9
  z = (z ~ (z >> 27)) * 0x94d049bb133111eb
  return ((z ~ (z >> 31)) >> 11) / (1 << 53)
end

---@param low integer
---@param high integer
---@return integer number from low to high, both included
function Random:int(low, high) return low + math.floor(self:real() * (high - low + 1)) end

---@param probability number
---@return boolean
function Random:chance(probability) return self:real() < probability end

---@param list any[]
---@return any element nil if the list is empty
function Random:pick(list) return list[self:int(1, #list)] end

---@param list any[]
---@return any[] subset in the same order; empty only if the list is
function Random:subset(list)
  local subset = lists.filter(list, function(element) return self:chance(0.5) end)
  return #subset > 0 and subset or { self:pick(list) }
end

---@param weights table<string, number> not empty
---@return string key with a probability in proportion to its weight
function Random:weighted(weights)
  local total, last = 0, nil
  for _, weight in pairs(weights) do
    total = total + weight
  end
  local point = self:real() * total
  for key, weight in pairs(weights) do
    point, last = point - weight, key
    if point < 0 then break end
  end
  return last
end

---@param seed integer
---@return Random
return function(seed) return setmetatable({ state = seed }, Random) end
