-- What the kinds of lie share: the traitor's memory, the messages that it may call its own, and its second proposals.

local lists, get = require "lists", require "experiment.messages".get

---@class ScheduleTraitor
---@field refusal string? why the latest call of `try` that failed did so; fit.lua reads it
local traitor = {}

local KEPT_MAX = 24 -- messages of one type or kind
local KEPT_BYTES_MAX = 1 << 20 -- for one fault
local SLOTS_MAX = 64 -- second proposals of one fault

---Calls a method that raises an error where the description lacks a part.
---@param object Message|table
---@param method string
---@return any result nil if there is none
function traitor.try(object, method, ...)
  local is_done, result, why = pcall(object[method], object, ...)
  if not is_done then
    traitor.refusal = tostring(result)
  elseif result == nil and type(why) == "string" then
    traitor.refusal = why
  end
  return is_done and result or nil
end

local try = traitor.try

---@param c table
---@param m Message
---@return boolean is_signed the protocol file can sign messages of its type
function traitor.is_signed(c, m)
  return lists.any(c.types, function(row) return row.name == m.type and row.signed end)
end

-- ---- drawing ----

---@param c table
---@param kinds table<string, boolean>
---@return table[] rows of c.types with one of these kinds
function traitor.rows(c, kinds)
  return lists.filter(c.types, function(row) return kinds[row.kind] end)
end

---The `can` of a kind that needs messages of one of these kinds.
---@param kinds table<string, boolean>
---@param why string
---@return function
function traitor.needs(kinds, why)
  return function(c)
    if traitor.rows(c, kinds)[1] then return true end
    return nil, why
  end
end

---The receivers of a lie.
---@param c table
---@param r Random
---@param cast table
---@param all number the probability that these are all replicas
---@return integer[]? some not all of the others; nil for all
function traitor.draw_receivers(c, r, cast, all)
  local others = lists.filter(c.replicas, function(id) return id ~= cast.traitor end)
  if r:chance(all) then return nil end
  local some = r:subset(others)
  if #some == #others and #some > 1 then table.remove(some, r:int(1, #some)) end
  return some
end

---When a lie in messages of this kind begins, if they are sent only after other faults.
---@param r Random
---@param kind string
---@return table? event nil: at any time
function traitor.draw_event(r, kind)
  local is_rare = kind == "view_change" or kind == "new_view" or kind == "sync"
  return is_rare and r:chance(0.8) and { kind = kind } or nil
end

-- ---- memory ----

---Keeps a message that the traitor sends to a replica or receives from one, under a name. All its copies count once.
---@param f table the fault
---@param m Message
---@param name string
---@return boolean is_kept
function traitor.remember(f, m, name)
  local from, to = m.from, m.to
  if from ~= f.by and to ~= f.by or from >= 128 or to >= 128 or not m.decoded then return false end
  f.memory.kept = f.memory.kept or {}
  local kept, size = f.memory.kept[name] or {}, m.size
  f.memory.kept[name] = kept
  local copy = f.state.sees_copies
    and ("%s %s %s %s %d"):format(m.type, get(m, "sender"), get(m, "slot"), get(m, "value"), size)
  if copy and from == f.by and m.origin == "relayed" then return false end
  for _, entry in ipairs(copy and kept or {}) do
    if entry.copy == copy then return false end
  end
  if from == f.by then
    local slot = get(m, "slot")
    if kept.size == size and kept.slot == slot and kept.to ~= to then return false end
    kept.size, kept.slot, kept.to = size, slot, to
  end
  local bytes = (f.memory.bytes or 0) + size
  while kept[1] and (#kept >= KEPT_MAX or bytes > KEPT_BYTES_MAX) do
    bytes = bytes - table.remove(kept, 1).size
  end
  if bytes > KEPT_BYTES_MAX and bytes > size then
    f.memory.bytes = bytes - size
    return false
  end
  kept[#kept + 1], f.memory.bytes = { message = m:copy(), size = size, copy = copy }, bytes
  return true
end

---@param f table
---@param name string
---@param back integer 0 for the latest one
---@return Message?
function traitor.recall(f, name, back)
  local kept = f.memory.kept and f.memory.kept[name]
  local entry = kept and kept[#kept - back]
  return entry and entry.message
end

-- ---- its own messages ----

---Whether the traitor may send this message. One that names no sender and has no signature is taken to be the leader's.
---@param c table
---@param f table
---@param m Message?
---@return Message? m nil if it may not
function traitor.permit(c, f, m)
  if not m or m.kind ~= "propose" and m.kind ~= "new_view" or not m:has("view") or not m:is_anonymous() then
    return m
  end
  return try(c, "leader", m.view, get(m, "sequence")) == f.by and m or nil
end

---The message at another view or sequence number, signed by the traitor. A number that a function of the description
---reads is looked for among the fields.
---@param f table
---@param m Message
---@param place { view: integer?, sequence: integer? }
---@return Message?
function traitor.move(f, m, place)
  m = try(m, "sign", f.by)
  for name, number in pairs(place) do
    local old = m and get(m, name)
    if old and old ~= number then
      local moved = try(m, "with", { [name] = number })
      for _, part in ipairs(not moved and m:paths() or {}) do
        local changed = not moved and part.value == old and m:alter(part.path, { value = number, by = f.by })
        moved = moved or changed and get(changed, name) == number and changed or nil
      end
      m = moved and try(moved, "sign", f.by)
    end
  end
  return m
end

---Sends a message beside those of the traitor's process, to the fault's receivers.
---@param c table
---@param f table
---@param m Message?
function traitor.send(c, f, m)
  if not traitor.permit(c, f, m) then return end
  for _, id in ipairs(c.replicas) do
    if id ~= f.by and (not f.state.to or f.state.to[id]) and c:is_connected(f.by, id) then
      f.state.has_acted = pcall(c.send, c, m, { from = f.by, to = id }) or f.state.has_acted
    end
  end
end

---Replaces the traitor's proposals, and makes its votes follow them.
---@param c table
---@param f table
---@param m Message
---@param make fun(c: table, f: table, m: Message): Message? the second proposal; called once for each slot
---@return any verdict
function traitor.lead(c, f, m, make)
  local kind = m.kind
  if kind ~= "propose" and kind ~= "vote" or not is_own(m) or not m:has("slot") then return end
  f.memory.seconds, f.memory.slots = f.memory.seconds or {}, f.memory.slots or {}
  local second = f.memory.seconds[m.slot]
  if kind == "vote" then
    local vote = second and get(m, "value") ~= NIL and try(m, "vote_for", second)
    second = vote and try(vote, "sign", f.by)
  elseif second == nil or second and second.type ~= m.type then
    second = make(c, f, m)
    second = second and traitor.permit(c, f, try(second, "sign", f.by))
    if f.memory.seconds[m.slot] == nil then
      f.memory.seconds[m.slot], f.memory.slots[#f.memory.slots + 1] = second or false, m.slot
      if #f.memory.slots > SLOTS_MAX then f.memory.seconds[table.remove(f.memory.slots, 1)] = nil end
    end
  end
  if not second then return end
  return f.both and replace(second, m, "both")
    or replace(second, kind == "vote" and "the matching vote" or "another proposal")
end

return traitor
