-- The form of schedules: their keys, their parts, and the mistakes that a file can have.

local lists = require "lists"

local form = {}

local FAULTS_MAX, PARTS_MAX = 24, 32 -- of a part; of a schedule
local LASTS_MAX, OUTAGE_MAX = 3600, 86400 -- seconds
local MESSAGE_KINDS = {
  request = true,
  propose = true,
  vote = true,
  certificate = true,
  new_view = true,
  view_change = true,
  checkpoint = true,
  reply = true,
  sync = true,
  other = true,
}
local FILE_CALLS = { write = true, sync = true, create = true, truncate = true, rename = true, remove = true }
local TIME_KEYS = { "share", "count", "slots", "seed", "at", "wait", "lasts", "ends" }

form.KEYS = { "summary", "source", "tags", "verdict", "expect", "phases", "pace", "brief" } -- shared with attacks
form.FILTERS = { "kind", "phase", "type", "from", "to" }
form.NODE_KEYS = { "node", "from", "to", "except" }

---@param name string
---@return table? kind see faults.lua
function form.find_kind(name)
  return schedule.use "faults"[name] or schedule.use "lies"[name] or schedule.use "incidents"[name]
end

---@param c table the context
---@param kind table
---@return boolean? can the cluster can have such a fault
---@return string? why not
function form.can(c, kind)
  if kind.can then return kind.can(c) end
  local lacked = lists.find(kind.actions or {}, function(action) return not c:can(action) end)
  if lacked then return c:can(lacked) end
  return true
end

---@param value any a list, or its only element
---@return any[]
function form.as_list(value) return type(value) == "table" and value or { value } end

---@param value any a list, or its only element
---@param wanted any
---@return boolean
function form.has(value, wanted) return lists.has(form.as_list(value), wanted) end

local function is_heal(f) return type(f) == "table" and f[1] == "heal" and next(f, 1) == nil end

---@param declared table
---@return Fault[][] parts
function form.split_parts(declared)
  local parts = { {} }
  for _, f in ipairs(declared) do
    if is_heal(f) then
      table.insert(parts, {})
    else
      table.insert(parts[#parts], f)
    end
  end
  return parts
end

local function list_keys(set) return table.concat(lists.keys(set), ", ") end

local function is_nodes(value, n, has_clients)
  for _, id in ipairs(form.as_list(value)) do
    local is_number = math.type(id) == "integer" and id >= 0 and (id < n or has_clients and id >= 128 and id < 256)
    if not is_number and id ~= "leader" and id ~= "next" and id ~= "subject" then return false end
  end
  return value ~= nil
end

local function is_within(value, low, high)
  return value == nil or type(value) == "number" and value >= low and value <= high
end

local function make_key_set(...)
  local set = {}
  for _, keys in ipairs { ... } do
    for key, name in pairs(keys) do
      set[type(key) == "string" and key or name] = true
    end
  end
  return set
end

---What is wrong with a fault or an event as a choice of messages; nil if nothing is.
local function find_filter_mistake(filter, known, n)
  for key in pairs(filter) do
    if key ~= 1 and not known[key] then return ("unknown key '%s'; expected %s"):format(key, list_keys(known)) end
  end
  for _, kind in ipairs(form.as_list(filter.kind)) do
    if not MESSAGE_KINDS[kind] then return ("kind: expected %s, found %s"):format(list_keys(MESSAGE_KINDS), kind) end
  end
  for _, key in ipairs(form.NODE_KEYS) do
    if filter[key] ~= nil and not is_nodes(filter[key], n, key ~= "node") then
      return key .. ': expected replicas of this cluster, "leader", "next" or "subject"'
    end
  end
  for _, key in ipairs { "count", "slots", "seed", "decisions", "truth", "nth" } do
    if filter[key] ~= nil and math.type(filter[key]) ~= "integer" then return key .. ": expected a whole number" end
  end
  if filter.nth and filter.nth < 1 then return "nth: expected 1 or more" end
end

---@param event any a value of `at` or `ends`
---@return boolean
function form.is_crash_point(event) return type(event) == "table" and event.when ~= nil end

---@param f Fault
---@return table[] events those of `at` and `ends` that are patterns of messages
function form.list_message_events(f)
  return lists.map(
    { "at", "ends" },
    function(key) return type(f[key]) == "table" and not form.is_crash_point(f[key]) and f[key] or nil end
  )
end

local function find_point_mistake(event, n)
  if event.when ~= "before" and event.when ~= "after" then return 'when: expected "before" or "after"' end
  if event.call and not FILE_CALLS[event.call] then return "call: expected " .. list_keys(FILE_CALLS) end
  if event.file and type(event.file) ~= "string" then return "file: expected a part of a path" end
  return find_filter_mistake(event, make_key_set { "when", "call", "file", "nth", "from", "decisions" }, n)
end

local function find_event_mistake(event, n)
  if form.is_crash_point(event) then return find_point_mistake(event, n) end
  if type(event) == "table" then
    if event.by ~= nil and not is_nodes(event.by, n) then return "by: expected replicas of this cluster, or roles" end
    return find_filter_mistake(event, make_key_set(form.FILTERS, { "by", "decisions", "nth" }), n)
  end
  if event == nil or event == "restart" or event == "scene" or math.type(event) == "integer" then return nil end
  return 'at, ends: expected a number of decisions, "restart", "scene" or { kind = … }'
end

---What is wrong with a fault in a cluster of n replicas; nil if nothing is.
---@param f any
---@param n integer
---@return string? mistake
function form.find_mistake(f, n)
  local kind = type(f) == "table" and type(f[1]) == "string" and form.find_kind(f[1])
  if not kind then return "expected { KIND, … } with one of the kinds " .. list_keys(schedule.use "draft".kinds) end
  local known = make_key_set(
    { "by", "by_signer", kind.words and "how" },
    form.FILTERS,
    form.NODE_KEYS,
    TIME_KEYS,
    kind.keys or {},
    kind.needs or {}
  )
  local mistake = find_filter_mistake(f, known, n)
  mistake = mistake or kind.strike and f.node == nil and "expected node = nodes"
  for key, wanted in pairs(kind.needs or {}) do
    local is_given = wanted == "nodes" and is_nodes(f[key], n, key ~= "node") or type(f[key]) == wanted
    mistake = mistake or not is_given and "expected " .. key .. " = " .. wanted
  end
  mistake = mistake or kind.find_mistake and kind.find_mistake(f)
  if mistake then return mistake end
  if (kind.lies or f.by) and not (math.type(f.by) == "integer" and is_nodes(f.by, n)) then
    return "expected the traitor as by = ID"
  end
  if f.by_signer ~= nil and type(f.by_signer) ~= "boolean" then return "by_signer: expected true or false" end
  if not is_within(f.share, 0, 1) then return "share: expected 0 to 1" end
  if kind.words and f.how ~= nil and not make_key_set(kind.words)[f.how] then
    return "how: expected " .. table.concat(kind.words, ", ")
  end
  if f.late and math.type(f.node) ~= "integer" then return "late: expected the number of one replica as node" end
  local is_outage, is_clock = f[1] == "outage", f[1] == "skew" or f[1] == "wrong_time"
  if
    not is_within(f.wait, 0, LASTS_MAX)
    or not is_within(f.lasts, 0, is_outage and OUTAGE_MAX or LASTS_MAX)
    or not is_within(f.seconds, is_clock and -LASTS_MAX or 0, LASTS_MAX)
  then
    return "wait, lasts, seconds: expected 0 to 3600 seconds" .. (is_outage and ", or an outage of at most a day" or "")
  end
  if form.is_crash_point(f.ends) then return "ends: a crash point can only begin a fault" end
  return find_event_mistake(f.at, n) or find_event_mistake(f.ends, n)
end

local function check_parts(where, declared)
  local parts = form.split_parts(declared)
  if #parts > PARTS_MAX then error(("%s: expected at most %d parts, found %d"):format(where, PARTS_MAX, #parts), 0) end
  for at, part in ipairs(parts) do
    if #part > FAULTS_MAX then
      error(("%s: expected at most %d faults, found %d"):format(where, FAULTS_MAX, #part), 0)
    end
    for _, f in ipairs(at > 1 and part or {}) do
      if type(f) == "table" and f.late then error(where .. ': late: expected before the first { "heal" }', 0) end
    end
  end
end

local function find_name_mistake(c, f)
  local find = schedule.use "matching".find_mistake
  local mistake = find(c, f)
  for _, event in ipairs(form.list_message_events(f)) do
    mistake = mistake or find(c, event, event[1])
  end
  return mistake
end

---Raises an error for the first fault that is mistaken in a cluster of n replicas.
---@param where string file and line of the declaration
---@param declared table
---@param n integer
---@param c turncoat.Context? with it, the names of messages are checked too
function form.check_faults(where, declared, n, c)
  for key, f in pairs(declared) do
    local is_fault = math.type(key) == "integer" and not is_heal(f)
    local mistake = is_fault and (form.find_mistake(f, n) or c and find_name_mistake(c, f))
    if mistake then error(("%s: fault %d: %s"):format(where, key, mistake), 0) end
  end
end

---Raises an error for the first mistake that does not depend on the cluster.
---@param where string file and line of the declaration
---@param declared table
function form.check(where, declared)
  if not is_within(declared.decisions, 0, math.huge) then error(where .. ": decisions: expected a number", 0) end
  for _, name in ipairs(form.as_list(declared.signed)) do
    if type(name) ~= "string" then error(where .. ": signed: expected a list of message types", 0) end
  end
  check_parts(where, declared)
  form.check_faults(where, declared, 128)
  local known = make_key_set(form.KEYS, { "draw", "decisions", "signed" })
  for key in pairs(declared) do
    if type(key) == "string" and not known[key] then
      error(("%s: unknown key '%s' in a schedule"):format(where, key), 0)
    end
  end
end

return form
