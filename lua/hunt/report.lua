-- The table that each part of a schedule hands over at its end. proxy/runner/sources/draws/lives.c reads it.

---@class Handed
---@field faults table[]
---@field effective table[]
---@field adapted table[]? the effective ones for a fresh cluster
---@field pairs integer[]? see pairs.lua
---@field next integer? the place of the life's next run in the offer
---@field limits table<string, Limit>? this and the rest: of a survey
---@field sent SentType[]?
---@field unlisted integer?
---@field pairs_of integer?
---@field has_clients boolean?
---@field setups table[][]? see setups.lua

---Adds what cannot be varied to the limits of swarm.
local function list_setups(c, plan)
  local setups, lacks = schedule.use "setups".list(c, plan.survey.fixed_powers, plan.survey.has_clients)
  local limit = plan.limits.swarm or {}
  lacks[#lacks + 1] = limit.lacks
  limit.lacks, plan.limits.swarm = table.concat(lacks, "; "), limit
  return setups
end

---Draws the next run of a life, too.
---@return Handed data encoded
local function collect_data(c, run, plan)
  local data = { faults = run.faults, effective = {} }
  for _, f in ipairs(run.faults) do
    if f.state.has_acted then table.insert(data.effective, f) end
  end
  if plan.survey then
    data.sent, data.unlisted = schedule.use "survey".list(c, plan.survey)
    data.pairs_of = plan.survey.pairs_of
    data.has_clients, data.setups = plan.survey.has_clients, list_setups(c, plan)
  elseif plan.life then
    data.pairs = schedule.use "pairs".identify(schedule.use "pairs".list(plan.draft), data.effective)
    data.adapted = plan.at > 1 and plan.life:adapt(data.effective) or nil
    plan.draft, data.next = plan.life:go_on(c)
    plan.parts[plan.at + 1] = plan.draft and plan.draft.faults
  end
  data = schedule.use "data"(data)
  data.limits = plan.limits
  return data
end

local function describe_faults(run)
  local lines, write = { "faults of the schedule:" }, schedule.use "text"
  for _, f in ipairs(run.faults) do
    table.insert(lines, write(f) .. (f.state.has_acted and "," or ", -- no effect"))
  end
  return table.concat(lines, "\n")
end

---@param c table
---@param run PartRun
---@param plan Plan
return function(c, run, plan)
  local is_drawn = plan.life or plan.survey
  c:report(
    "schedule",
    collect_data(c, run, plan),
    is_drawn and "the faults of the schedule were drawn" or describe_faults(run)
  )
end
