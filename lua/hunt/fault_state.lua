-- What changes about a fault while a run performs it. The fault's own keys are its line in a schedule, so `state` and
-- `memory` are reached through its metatable: they are neither printed nor copied with the fault.

local new_random = schedule.use "random"

---@class FaultState how far the fault has come (course.lua)
---@field number integer its place in its part of the schedule
---@field kind table its entry in faults.lua, lies.lua or incidents.lua
---@field stage "waiting"|"due"|"active"|"over"
---@field random Random seeded by the fault's `seed`
---@field sees_copies boolean replicas flood their messages, so the fault also meets relayed copies
---@field fits function? whether a message is one of its own; set it to nil after a change of the fault's keys
---@field handler function? gives the action for a message
---@field stop fun(c: table) ends the fault
---@field announce fun(c: table, subject: integer?) makes the event "scene" happen
---@field is_alone boolean its part has no other fault, apart from the setup
---@field has_acted boolean? it had an effect
---@field refusal string? why a lie of a written schedule could not be made
---@field due number? the time at which it begins or ends, in seconds
---@field left integer? how many messages it may still affect
---@field begun integer? the decisions before it began
---@field busy integer? the decisions before it last affected a message
---@field points integer? the crash points so far that fit its event
---@field first_slot integer? the first sequence number that it met
---@field is_spent boolean? its `slots` have passed
---@field node table<integer, true>? this and the next three: the fault's keys as sets, with the leaders of its
---  beginning
---@field from table<integer, true>?
---@field to table<integer, true>?
---@field except table<integer, true>?

---@class Fault a line of a schedule
---@field state FaultState
---@field memory table what the fault's kind keeps between calls, such as messages to send again

---Gives the fault a fresh state, in which it waits for its event.
---@param f Fault
---@param number integer
---@param kind table
---@param sees_copies boolean
return function(f, number, kind, sees_copies)
  local state =
    { number = number, kind = kind, stage = "waiting", random = new_random(f.seed or 0), sees_copies = sees_copies }
  setmetatable(f, { __index = { state = state, memory = {} } })
end
