-- One node of a model: its timers, its messages to itself and its durable state, around the handlers of the model's
-- file.

local RECORD, START, FRAME, TIMER = 0, 1, 2, 3 -- enum tc_replica_event_kind
local CLIENT_FIRST = 128
local LOG_SPARE = 1 << 20 -- bytes by which the log may exceed twice the state before a snapshot replaces it

---@param _ table
---@param name any
local function refuse_bug(_, name) error("the model has no bug '" .. tostring(name) .. "'", 2) end

local KNOWN_BUGS = { __index = refuse_bug }

local libraries = {} -- a sandbox serves one node after another, and a model may write into Lua's libraries
for i, library in ipairs { math, string, table, utf8 } do
  libraries[i] = { library, {} }
  for name, value in pairs(library) do
    libraries[i][2][name] = value
  end
end

local function restore_libraries()
  for _, pair in ipairs(libraries) do
    for name in pairs(pair[1]) do
      pair[1][name] = pair[2][name]
    end
    for name, value in pairs(pair[2]) do
      pair[1][name] = value
    end
  end
end

---Adds r:save and r.saved.
---@param r table
---@param host table
---@return fun(key: any, value: any, bytes: string) restore takes an entry of a record
---@return fun() flush writes what one event has saved as one record
local function add_store(r, host)
  local saved, packed, keys, is_changed = {}, {}, {}, {}
  local state_bytes, log_bytes = 0, 0
  r.saved = saved

  local function restore(key, value, bytes)
    state_bytes = state_bytes - #(packed[key] or "") + (value ~= nil and #bytes or 0)
    log_bytes = log_bytes + #bytes
    saved[key], packed[key] = value, value ~= nil and bytes or nil
  end

  function r.save(_, key, value)
    if type(key) ~= "string" and math.type(key) ~= "integer" then
      error("save: expected a string or a whole number as the key", 2)
    end
    saved[key] = value
    if not is_changed[key] then
      keys[#keys + 1], is_changed[key] = key, true
    end
  end

  local function flush()
    if #keys == 0 then return end
    local entries = {}
    for i, key in ipairs(keys) do
      entries[i] = host.pack(key, saved[key])
      restore(key, saved[key], entries[i])
      keys[i], is_changed[key] = nil, nil
    end
    local is_snapshot = state_bytes > 0 and log_bytes > 2 * state_bytes + LOG_SPARE
    if is_snapshot then
      entries, log_bytes = {}, state_bytes
      for _, bytes in pairs(packed) do
        entries[#entries + 1] = bytes
      end
    end
    host.persist(entries[2] and table.concat(entries) or entries[1], is_snapshot)
  end

  return restore, flush
end

---Adds the timers.
---@param r table
---@param clock { ns: integer }
---@return fun(): table? first the timer that is due first; of two at one time, the one that was set first
local function add_timers(r, clock)
  local list, by_name, count = {}, {}, 0
  local first -- nil: not known

  function r.cancel(_, name)
    local timer = by_name[name]
    if not timer then return end
    local last = list[#list]
    list[timer.at], last.at = last, timer.at
    list[#list], by_name[name] = nil, nil
    if first == timer then first = nil end
  end

  function r.timer(_, name, seconds, handler)
    if name == nil or type(seconds) ~= "number" or seconds < 0 or seconds ~= seconds or type(handler) ~= "function" then
      error("timer: expected a name, seconds from 0, and a function", 2)
    end
    r:cancel(name)
    count = count + 1
    local due = clock.ns + math.floor(math.min(seconds, 1e9) * 1e9 + 0.5)
    local timer = { name = name, due = due, order = count, handler = handler, at = #list + 1 }
    list[timer.at], by_name[name] = timer, timer
    if first and due < first.due then first = timer end
  end

  function r.has_timer(_, name) return by_name[name] ~= nil end

  return function()
    if first then return first end
    first = list[1]
    for i = 2, #list do
      local timer = list[i]
      if timer.due < first.due or (timer.due == first.due and timer.order < first.order) then first = timer end
    end
    return first
  end
end

---Adds r:send and r:broadcast.
---@param r table
---@param host table
---@param inbox table[] takes what the node sends itself
local function add_messages(r, host, inbox)
  local id, last, sign, send = r.id, r.n - 1, host.sign, host.send

  function r.send(_, to, m, fields)
    if math.type(to) ~= "integer" then error("send: expected the number of a node, found " .. tostring(to), 2) end
    if type(m) == "string" then m = sign(r, m, fields) end
    send(m, to, to)
    if to == id then inbox[#inbox + 1] = m end
    return m
  end

  function r.broadcast(_, m, fields)
    if type(m) == "string" then m = sign(r, m, fields) end
    send(m, 0, last)
    if id <= last then inbox[#inbox + 1] = m end
    return m
  end
end

---Adds c:call and c:done.
---@param c table
---@param host table
---@param clock { ns: integer }
local function add_requests(c, host, clock)
  local called = {}

  function c.call(_, number, value)
    host.request(number, value)
    called[number] = clock.ns
  end

  function c.done(_, number, value)
    if not called[number] then
      error("done: request " .. tostring(number) .. " was not called, or is done already", 2)
    end
    host.request(number, value, clock.ns - called[number])
    called[number] = nil
  end
end

---Makes the node's handlers, and refuses one that no event calls.
---@param model table
---@param r table
---@return table<string, function>
local function make_handlers(model, r)
  local role = r.id < CLIENT_FIRST and "replica" or "client"
  local on = model[role](r)
  if type(on) ~= "table" then error("`" .. role .. "` must return its handlers, found " .. type(on), 0) end
  for name in pairs(on) do
    if name ~= "start" and name ~= "link" and not model.messages[name] then
      error(
        "`"
          .. role
          .. "` returns the handler '"
          .. tostring(name)
          .. "': expected start, link, "
          .. "or a name in `messages`",
        0
      )
    end
  end
  return on
end

---Makes a node.
---@param host table the functions of host.c
---@param file fun(): table the model's file
---@param r table what the cluster says
---@return fun(kind: integer, ...): integer? step handles an event, and returns the time of the next timer in
---  nanoseconds
return function(host, file, r)
  restore_libraries()
  local clock, inbox, on = { ns = 0 }, {}, nil
  local restore, flush = add_store(r, host)
  local first_timer = add_timers(r, clock)
  add_messages(r, host, inbox)
  add_requests(r, host, clock)
  setmetatable(r.bugs, KNOWN_BUGS)
  r.sign, r.digest, r.draw, r.report = host.sign, host.digest, host.draw, host.report
  r.decide, r.enter, r.leave, r.set_members = host.decide, host.enter, host.leave, host.set_members
  function r.now() return clock.ns / 1e9 end

  return function(kind, now, peer, m)
    if kind == RECORD then return restore(now, peer, m) end
    clock.ns = now
    if kind == FRAME then
      local handler = on[m.type]
      if handler then handler(m, peer) end
    elseif kind == TIMER then
      local timer = first_timer()
      if timer and timer.due <= now then
        r:cancel(timer.name)
        timer.handler()
      end
    elseif kind == START then
      on = make_handlers(file(), r)
      if on.start then on.start() end
    elseif on.link then
      on.link(peer)
    end
    local done = 0
    while inbox[done + 1] do
      done = done + 1
      local handler = on[inbox[done].type]
      if handler then handler(inbox[done], r.id) end
    end
    for i = done, 1, -1 do
      inbox[i] = nil
    end
    flush()
    local timer = first_timer()
    return timer and timer.due
  end
end
