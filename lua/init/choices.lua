-- Where a step of the inference has several candidates, it takes the likeliest one and keeps the others. trials.lua
-- revises such a choice by learning the model again with another pick.
local lists = require "lists"
local choices = {}

local CANDIDATES_MAX = 4

---@alias Topic "type"|"proposal"|"votes"|"sequence"|"value"|"decided"
---@alias Picks table<Topic, integer> the place of the candidate that is taken; 1 if it is not given

---@param model Model
---@param topic Topic
---@param candidates any[] the likeliest first
---@param describe Selector gives a candidate's name for people
---@return any? candidate
function choices.take(model, topic, candidates, describe)
  model.candidates[topic] = lists.map(lists.first(candidates, CANDIDATES_MAX), describe)
  return candidates[model.picks[topic] or 1] or candidates[1]
end

---The picks that differ from the model's in one of these topics. Each topic's second candidate comes before any third.
---@param model Model
---@param topics Topic[]
---@return { picks: Picks, topic: Topic, name: string }[]
function choices.list_others(model, topics)
  local others = {}
  for place = 1, CANDIDATES_MAX do
    for _, topic in ipairs(topics) do
      local name = (model.candidates[topic] or {})[place]
      if name and place ~= (model.picks[topic] or 1) then
        local picks = setmetatable({ [topic] = place }, { __index = model.picks })
        others[#others + 1] = { picks = picks, topic = topic, name = name }
      end
    end
  end
  return others
end

return choices
