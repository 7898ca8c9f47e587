-- The fault "brink": it keeps replicas one message short of a step, as experiment/brink.lua explains.
local brink, messages = require "experiment.brink", require "experiment.messages"
local states = require "experiment.states"

---@class BrinkFault: Fault
---@field timer? number

---@class BrinkKind
local kind = { keys = { "timer" }, is_planned = true }

---@param c turncoat.Context
---@return boolean can
---@return string? why not
function kind.can(c)
  local obstacle = states.find_obstacle(c)
  return not obstacle, obstacle
end

---@param f BrinkFault
---@return string? mistake
function kind.find_mistake(f)
  local is_time = type(f.timer) == "number" and f.timer >= 0 and f.timer <= 3600
  return f.timer ~= nil and not is_time and "timer: expected 0 to 3600 seconds" or nil
end

---@param f BrinkFault
---@return string name of its held messages
local function name_hold(f) return "fault " .. f.state.number end

---The step is that of the first statement, which is the one that has begun the fault if its event is a pattern.
---@param c turncoat.Context
---@param f BrinkFault
---@param m turncoat.Message
function kind.see(c, f, m)
  if f.memory.is_last_input or f.state.stage ~= "active" or not m.decoded or not messages.IS_STATEMENT[m.kind] then
    return
  end
  f.memory.is_last_input = brink.make_test(c, m)
  if not f.timer then return end
  local node, ends = next(f.state.to or {}) or m.to, f.state.due or math.huge
  c:after(f.timer, function()
    brink.release_at_timer(c, c, node, function() f.state.stop(c) end, ends)
  end)
end

---@param _ turncoat.Context
---@param f BrinkFault
---@param m turncoat.Message
---@return turncoat.Verdict?
function kind.message(_, f, m)
  local is_last_input = f.memory.is_last_input
  return is_last_input and is_last_input(m) and hold(name_hold(f)) or nil
end

---@param c turncoat.Context
---@param f BrinkFault
function kind.finish(c, f) c:release(name_hold(f)) end

return kind
