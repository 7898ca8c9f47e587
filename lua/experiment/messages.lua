-- Reads and makes messages, for all tables of the library.
local lists = require "lists"

---@class experiment.Messages
---@field PLACES ("view"|"sequence"|"epoch")[] the numbers that say where a statement belongs
---@field IS_STATEMENT table<string, boolean> the kinds of message that are steps of the protocol
local messages = {
  PLACES = { "view", "sequence", "epoch" },
  IS_STATEMENT = { propose = true, vote = true, certificate = true, view_change = true, new_view = true },
}

-- One call of the script can change only so many bytes. Signing a carried statement again counts as some of them.
local CALL_BYTES, STATEMENT_BYTES = 600000, 1000
local LUA_MISTAKES = { "attempt to ", "bad argument " } -- Lua's own errors have no kind, only these words

---@param m turncoat.Message
---@param name string
---@return any property nil if the message lacks it
function messages.get(m, name) return m:has(name) and m[name] or nil end

---The replica that a message speaks for.
---@param m turncoat.Message
---@return turncoat.Node
function messages.get_author(m) return messages.get(m, "signer") or m.from end

---@param m turncoat.Message
---@return string name the same for all inputs of one step
function messages.name_step(m)
  local sequence = m.kind ~= "view_change" and messages.get(m, "sequence") -- each of their senders reports its own
  return ("%s %s %s"):format(m.type, messages.get(m, "view"), sequence)
end

---@param m turncoat.Message
---@return boolean is_help it may bring its receiver closer to a decision, unlike a heartbeat or a handshake
function messages.is_help(m)
  if m.kind ~= "other" or not m.decoded then return messages.IS_STATEMENT[m.kind] or m.kind == "sync" end
  return lists.find(m.statements, function(carried) return messages.IS_STATEMENT[carried.kind] end) ~= nil
end

---@param m turncoat.Message
---@param other turncoat.Message
---@return boolean is_same both have the same view and sequence number
function messages.is_in_slot(m, other)
  return messages.get(other, "view") == messages.get(m, "view")
    and messages.get(other, "sequence") == messages.get(m, "sequence")
end

---@param m turncoat.Message
---@param lie turncoat.Message
---@return boolean is_same it is still a statement of the same type and replica for the same slot
function messages.is_for_same_slot(m, lie)
  if not lie.decoded or lie.type ~= m.type or messages.get_author(lie) ~= messages.get_author(m) then return false end
  return messages.is_in_slot(m, lie)
end

---@param m turncoat.Message
---@return integer count how often one call of the script may change it
function messages.count_affordable(m) return 1 + CALL_BYTES // (m.size + STATEMENT_BYTES * #m.statements) end

---Calls a function that makes a message. A key that is not held, or a field that a function computes, is a reason here
---and no error. A mistake of the script stays an error.
---@param make function
---@param ... unknown its arguments
---@return turncoat.Message? m
---@return any why or the function's second result
function messages.try(make, ...)
  local is_made, m, why = pcall(make, ...)
  if is_made then return m or nil, why end
  ---@diagnostic disable-next-line: undefined-field -- it is not for users, so the API does not list it
  if probe.is_mistake(m) then error(m, 0) end
  for _, words in ipairs(LUA_MISTAKES) do
    if m:find(words, 1, true) then error(m, 0) end
  end
  return nil, (m:gsub("^[^\n]-%.lua:%d+: ", ""):gsub("\n.*", ""))
end

---@param m turncoat.Message?
---@param traitor turncoat.Node
---@return turncoat.Message? signed nil if there is no message, or no key
function messages.sign(m, traitor) return m and (messages.try(m.sign, m, traitor)) end

---Makes another valid proposal for the same slot. The function `second` of a protocol file may fail on a proposal whose
---fields were changed, which is no mistake.
---@param m turncoat.Message
---@return turncoat.Message? second unsigned
function messages.perturb(m)
  local is_made, second = pcall(m.perturb, m)
  return is_made and second or nil
end

---Moves a message to another view, sequence number or epoch.
---@param m turncoat.Message
---@param key "view"|"sequence"|"epoch"
---@param distance integer
---@return turncoat.Message? moved not signed again; nil if no field holds that number, or it would be negative
function messages.move(m, key, distance)
  local number = messages.get(m, key)
  if not number or number + distance < 0 then return nil end
  local moved = messages.try(m.with, m, { [key] = number + distance })
  return moved and messages.get(moved, key) == number + distance and moved or nil
end

return messages
