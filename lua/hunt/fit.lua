-- Finds the faults of a written schedule that do not fit the protocol, such as a lie in a field that was renamed. The
-- other faults may still take effect, and the run would then pass without having tried the attack.
--
-- A fault that only met no message still fits: a fixed program may never reach the state that it waits for.

local form = require "hunt.form"
local lists, matching = require "lists", require "hunt.matching"
local traitor = require "hunt.lies_traitor"

---@class ScheduleFit
local fit = {}

---@class WrittenFault: Fault, ScheduleChoice
---@field at? integer|string|ScheduleChoice
---@field what? string the kind or type of message that a lie is made of
---@field source? string the type that a splice copies from

local HANDLERS = { "begin", "see", "message", "finish" }

---Makes a lie note why it could not be made.
---@param f Fault with a fresh state
function fit.watch(f)
  local kind = f.state.kind
  if not kind.lies then return end
  f.state.kind = setmetatable({}, { __index = kind })
  for _, name in ipairs(HANDLERS) do
    local function handle(...)
      traitor.refusal = nil
      local action = kind[name](...)
      f.state.refusal = traitor.refusal or f.state.refusal
      return action
    end
    if kind[name] then f.state.kind[name] = handle end
  end
end

---@param c turncoat.Context
---@param name string?
---@return string? mistake
local function find_missing_message(c, name)
  local function has_name(row) return row.name == name or row.kind == name end
  if not name or name == "other" or lists.any(c.types, has_name) then return nil end
  return ('the protocol has no message "%s"'):format(name)
end

---@param c turncoat.Context
---@param f WrittenFault
---@return string? reason
local function explain_idle_fault(c, f)
  local event = f.at
  local reason = matching.find_lack(c, f) or find_missing_message(c, f.what) or find_missing_message(c, f.source)
  if not reason and type(event) == "table" then reason = matching.find_lack(c, event, event[1]) end
  return reason or select(2, form.can(c, f.state.kind)) or f.state.refusal
end

---@param c turncoat.Context
---@param f WrittenFault
---@param signed string[]
---@return string? reason
local function find_lost_signature(c, f, signed)
  if not f.state.kind.lies then return nil end
  for _, row in ipairs(c.types) do
    local may_forge = not f.type or form.has(f.type, row.name)
    if may_forge and not row.signed and form.has(signed, row.name) then
      return ("the protocol has no `sign` for %s, which the schedule lists as signed"):format(row.name)
    end
  end
end

---Why the fault does not fit; nil if it does. Call it when the fault's part has ended.
---@param c turncoat.Context
---@param f WrittenFault
---@param signed string[] the types that were signed when the schedule was written
---@return string? reason
function fit.find_misfit(c, f, signed)
  local reason = find_lost_signature(c, f, signed)
  if reason then return reason end
  if not f.state.has_acted then return explain_idle_fault(c, f) end
  return matching.find_lack(c, { type = f.type, phase = f.phase }) -- one name of a list may be gone
end

return fit
