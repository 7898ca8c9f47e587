-- Which cells a run still has to try. It covers either each cell, or each pair of rows that some cell has.
--
-- Within a state, the cell that covers the most open pairs comes first. For the pairs, the states take turns: a bug of
-- any state then shows early, and each experiment meets what another state has left behind.

local lists = require "lists"

---@class experiment.Agenda
---@field private is_whole boolean each cell is tried
---@field private states string[] in their order
---@field private open table<string, experiment.Cell[]> by state: the cells that were neither tried nor given up
---@field private is_covered table<string, boolean> by pair
---@field private counts table<string, { listed: integer, tried: integer }> by state
local Agenda = {}
Agenda.__index = Agenda

---@class experiment.Coverage `experiments` in result.json
---@field states table<string, { listed: integer, tried: integer }>
---@field pairs table<string, boolean> whether each is covered
---@field left? string[] the points of the argument `point` that the run did not get to
---@field no_lies? boolean the run has continued a walk, and made no lie

---@param is_whole boolean
---@return experiment.Agenda
function Agenda.new(is_whole)
  return setmetatable({ is_whole = is_whole, states = {}, open = {}, is_covered = {}, counts = {} }, Agenda)
end

---@param cell experiment.Cell
function Agenda:add(cell)
  local state = cell.state.name
  if not self.open[state] then
    self.states[#self.states + 1], self.open[state], self.counts[state] = state, {}, { listed = 0, tried = 0 }
  end
  if self.is_whole or cell.pairs[1] then table.insert(self.open[state], cell) end
  self.counts[state].listed = self.counts[state].listed + 1
  for _, pair in ipairs(cell.pairs) do
    self.is_covered[pair] = self.is_covered[pair] or false
  end
end

---Removes the open cells that pass the test.
---@param test fun(cell: experiment.Cell): any
---@param are_impossible? boolean they do not count as listed either
function Agenda:remove(test, are_impossible)
  for state, list in pairs(self.open) do
    local kept = lists.filter(list, function(cell) return not test(cell) end)
    self.open[state] = kept
    if are_impossible then self.counts[state].listed = self.counts[state].listed - (#list - #kept) end
  end
end

---@param tried experiment.Cell
function Agenda:cover(tried)
  self.counts[tried.state.name].tried = self.counts[tried.state.name].tried + 1
  for _, pair in ipairs(tried.pairs) do
    self.is_covered[pair] = true
  end
end

---@private
---@param cell experiment.Cell
---@return integer gain the open pairs that it covers
function Agenda:rate(cell)
  local gain = 0
  for _, pair in ipairs(cell.pairs) do
    gain = gain + (self.is_covered[pair] and 0 or 1)
  end
  if self.is_whole then return gain + 1 end
  return cell.state.is_slow and self.is_covered[cell.pairs[1]] and 0 or gain
end

---@param state string
---@return experiment.Cell[] cells that are still worth trying, the best first
function Agenda:list_state(state)
  local by_gain, list = {}, {}
  for _, cell in ipairs(self.open[state] or {}) do
    local gain = self:rate(cell)
    by_gain[gain] = by_gain[gain] or {}
    table.insert(by_gain[gain], cell)
  end
  for gain, cells in pairs(by_gain) do -- in rising order
    if gain > 0 then list = table.move(list, 1, #list, #cells + 1, cells) end
  end
  return list
end

---@param test? fun(cell: experiment.Cell): any
---@return experiment.Cell[] cells of those that need the same roles, only the best
function Agenda:list(test)
  local list, order = {}, table.move(self.states, 1, #self.states, 1, {})
  if not self.is_whole then table.sort(order, function(a, b) return self.counts[a].tried < self.counts[b].tried end) end
  for _, state in ipairs(order) do
    local is_listed = {}
    for _, cell in ipairs(self:list_state(state)) do
      if not is_listed[cell.cast] and (not test or test(cell)) then
        list[#list + 1], is_listed[cell.cast] = cell, true
      end
    end
  end
  return list
end

---@return experiment.Coverage
function Agenda:report()
  local counts = {}
  for state, count in pairs(self.counts) do
    counts[state] = count.listed > 0 and count or nil
  end
  return { states = counts, pairs = self.is_covered }
end

return Agenda
