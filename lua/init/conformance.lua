-- Chooses the conformance tests for the suites: those of the protocol's preset, each with what it needs.
local facts, runs, wires = require "init.facts", require "init.runs", require "init.wires"

---@class ConformanceCases
local conformance = {}

---@class ConformanceCase a case as in suite.lua
---@field [integer] string its name, and then the abilities that the cluster must have
---@field lack string? what the protocol lacks for it, which the gate sees by itself
---@field reason string? why it is only a comment

local PLACEHOLDER = "conformance" -- names the line that keeps the place of the tests while no preset is known

---@param setup Setup
---@param model Model
---@return boolean is_open the host now reads with the model's protocol
local function open_protocol(setup, model)
  local stock = model.stock
  local file = stock and stock.file or runs.draft(setup, model):gsub("cluster%.lua$", "protocol.lua")
  local schemas = stock and stock.schemas or facts.find_schemas(setup.facts)
  return wires.open(file, function() return file, schemas end) and true or false
end

---Whether the decisions of the model's protocol have times. A learned `decided` reads none.
---@param setup Setup
---@param model Model
---@return boolean
function conformance.has_times(setup, model)
  local is_stated = model.decided and setup.facts.entries.decided
  if not model.stock and not is_stated then return false end
  return open_protocol(setup, model) and host.has_times()
end

---@param setup Setup
---@param model Model
---@return ConformanceCase[] cases at least one
function conformance.list_cases(setup, model)
  local preset, cases = model.is_judged and model.report.preset, {}
  for _, test in ipairs(preset and open_protocol(setup, model) and host.conformance() or {}) do
    local case = { test.name, "decisions", "spare", "view_change" }
    case.lack = test.lacks and "it needs " .. test.lacks
    if test.signs then table.move({ "changes", "keys" }, 1, 2, #case + 1, case) end
    if test.restarts then table.move({ "disk", "votes" }, 1, 2, #case + 1, case) end
    if test.name:match("^[^-]+") == preset then table.insert(cases, case) end
  end
  if #cases > 0 then return cases end
  return { { PLACEHOLDER, reason = "these tests need a preset in `rules` of the protocol file" } }
end

---Whether `list_cases` gives a case of this name for some protocol.
---@param name string
---@return boolean
function conformance.is_case(name)
  return name == PLACEHOLDER or host.stat(("%s/conformance/%s.lua"):format(host.library, name)) ~= nil
end

return conformance
