-- Gives a request to one backup alone, for the attack lone-request and the fault lone_request.
--
-- All other messages of the clients are held until the cluster is idle. A decision then shows that the request was
-- served, so requests need not be described. A first request shows whether backups forward. With a second one, the view
-- changes just before the backup would forward it.
--
-- A program may leave it to its clients to repeat a request. So a backup is accused only if it forwarded the first
-- request, never forwards the second, and the second is decided once all replicas get it.
--
-- Between these two requests, each other backup can get one. It is accused if it keeps a request that the first backup
-- would have forwarded, and which is decided once all replicas get it.
local shape = schedule.use "shape"

local lone = { CHECK = "lone-request" }

local OTHERS, VIEW_CHANGES = "other requests", "view changes" -- names of holds
local IDLE_TRIES = 4 -- waits for the cluster to stop deciding
local FORWARD_TIMEOUTS = 2 -- view timeouts within which a backup forwards, if it does so at all
local CHANGE_TIMEOUTS = 3 -- likewise, for the others to give up a silent leader, and to replace it
local HEAD_START = 0.9 -- share of its usual wait for which the backup has the request before the view changes

---@class Lone
---@field must_forward boolean? the user has stated that each request of a correct backup is served
---@field on_end fun(c: table, s: Lone)
---@field stage function? runs when the present wait is over; nil at the end
---@field waits integer counts them, so that the timer of an earlier one does nothing
---@field ends_at_decision boolean? of the present wait
---@field has_decided boolean? during the present wait
---@field held table<integer, Message> by replica: the latest message of a client
---@field backup integer?
---@field untried integer[] the other backups that are still to get a request
---@field first { backup: integer, forwarded_after: number? }? what the first request has shown
---@field is_free boolean? the clients reach all replicas, between two backups
---@field idle_tries integer waits for the cluster to stop deciding, since the clients were last free
---@field unserved integer? a backup that did not get a first request served
---@field tries_all boolean? each backup gets a request
---@field request Message? the latest that the backup got
---@field given_at number? its time
---@field forwarded_after number? seconds; nil: the backup has not forwarded it
---@field silent integer? the leader, while only the backup hears it
---@field is_postponed boolean? the messages of the view change are held
---@field is_open boolean? the clients reach the other replicas, so that these wait for the leader
---@field changed_at number? the time of the latest message of a view change
---@field verdict boolean? nil: the program has promised nothing, or turncoat cannot tell
---@field outcome string

local function wait(c, s, seconds, stage, ends_at_decision)
  local number = s.waits + 1
  s.waits, s.stage, s.ends_at_decision, s.has_decided = number, stage, ends_at_decision, false
  c:after(seconds, function()
    if s.stage and s.waits == number then stage(c, s) end
  end)
end

---Delivers what is held.
---@param c table the context
---@param s Lone
function lone.finish(c, s)
  s.stage = nil
  c:release(VIEW_CHANGES)
  c:release(OTHERS)
end

local function conclude(c, s, verdict, format, ...)
  s.verdict, s.outcome = verdict, format:format(...)
  lone.finish(c, s)
  s.on_end(c, s)
end

local function get_idle_time(c) return math.max(c.view_timeout / 2, 3 * c.pace) end
local function get_forward_time(c) return FORWARD_TIMEOUTS * c.view_timeout + 2 * c.pace end

-- Messages that were held before are not used later: they may be copies of this one.
local function give_request(c, s)
  s.request, s.held = s.held[s.backup], {}
  s.given_at, s.forwarded_after = c.now, nil
  c:release(OTHERS, s.request)
end

-- The request may be invalid, so the backup is accused only if the others serve it. Else the attack ends, or goes on
-- with `on_invalid`.
local function accuse(c, s, what, on_invalid)
  for _, id in ipairs(c.replicas) do
    if id ~= s.backup then c:send(s.request, { to = id }) end
  end
  wait(c, s, get_forward_time(c), function()
    if not s.has_decided and on_invalid then return on_invalid() end
    if not s.has_decided then
      return conclude(c, s, nil, "the request of replica %d may have been invalid", s.backup)
    end
    conclude(c, s, false, "a request that only replica %d had %s, until the others got it too", s.backup, what)
  end, true)
end

-- ---- the second request, from the last stage to the first ----

local function judge_second(c, s)
  if s.is_open then
    return conclude(c, s, nil, "replica %d forwards requests; the view changed only under the whole load", s.backup)
  end
  if s.has_decided then
    return conclude(c, s, true, "requests that only replica %d had were served, also across a view change", s.backup)
  end
  if s.forwarded_after and not s.must_forward then
    return conclude(
      c,
      s,
      nil,
      "replica %d forwarded a request in a view change, and its client must repeat it",
      s.backup
    )
  end
  if c.now - s.changed_at < c.recovery_bound then return wait(c, s, c.view_timeout, judge_second, true) end
  accuse(c, s, "was not served after a view change")
end

local function restore_leader(c, s)
  s.silent = nil
  judge_second(c, s)
end

local function reveal_change(c, s)
  s.is_postponed = false
  c:release(VIEW_CHANGES)
  if s.has_decided then return conclude(c, s, nil, "the old leader served the request of replica %d", s.backup) end
  wait(c, s, get_forward_time(c), restore_leader, true)
end

local function give_second(c, s)
  if not s.changed_at or not s.held[s.backup] then
    local missing = s.changed_at and "no client sent it another" or "the view did not change"
    return conclude(c, s, nil, "replica %d forwarded a request, but %s", s.backup, missing)
  end
  wait(c, s, HEAD_START * (s.forwarded_after or 0), reveal_change)
  give_request(c, s)
end

-- Without heartbeats, replicas give up a leader only while requests wait.
local function open_load(c, s)
  s.is_open = true
  wait(c, s, 2 * CHANGE_TIMEOUTS * c.view_timeout, give_second)
end

local function silence_leader(c, s)
  s.silent, s.is_postponed, s.changed_at = c:leader(), true, nil
  wait(c, s, CHANGE_TIMEOUTS * c.view_timeout, open_load)
end

-- ---- the other backups ----

local give_other

-- A client may wait for more answers to the request that was served, and sends no other before it has them.
local function serve_clients(c, s, stage)
  s.is_free = true
  c:release(OTHERS)
  wait(c, s, get_idle_time(c), function()
    s.is_free, s.held, s.idle_tries = false, {}, 0
    wait(c, s, get_idle_time(c), stage)
  end)
end

local function judge_other(c, s)
  if s.has_decided or s.forwarded_after and not s.must_forward then return serve_clients(c, s, give_other) end
  if c.now - s.given_at < c.recovery_bound then return wait(c, s, c.view_timeout, judge_other, true) end
  local what = ("was not served, unlike one that only replica %d had"):format(s.first.backup)
  accuse(c, s, what, function() serve_clients(c, s, give_other) end)
end

local function return_to_first(c, s)
  s.backup, s.forwarded_after = s.first.backup, s.first.forwarded_after
  if shape.has_kind(c, "view_change") then return silence_leader(c, s) end
  conclude(c, s, true, "a request that only replica %d had was served", s.backup)
end

-- A replica that no client sends to is left out, and so is one that leads by now.
function give_other(c, s)
  s.idle_tries = s.idle_tries + 1
  if s.has_decided and s.idle_tries < IDLE_TRIES then return wait(c, s, get_idle_time(c), give_other) end
  repeat
    s.backup = table.remove(s.untried)
  until not s.backup or s.held[s.backup] and s.backup ~= c:leader()
  if not s.backup then return return_to_first(c, s) end
  give_request(c, s)
  wait(c, s, get_forward_time(c), judge_other, true)
end

local function list_other_backups(c, s)
  local others = {}
  for _, id in ipairs(s.tries_all and c.replicas or {}) do
    if id ~= s.backup and id ~= c:leader() and not c:is_traitor(id) then others[#others + 1] = id end
  end
  return others
end

-- ---- the first request ----

local give_first

local function conclude_unserved(c, s)
  local text = "a request that only replica %d had was not served, so clients must reach the leader"
  conclude(c, s, nil, text, s.unserved)
end

-- One backup that keeps its request does not show that all do.
local function judge_first(c, s)
  if not s.has_decided and s.must_forward then return accuse(c, s, "was not served") end
  if not s.has_decided then
    local is_first = not s.unserved
    s.unserved = s.backup
    if is_first and s.tries_all then return serve_clients(c, s, give_first) end
    return conclude_unserved(c, s)
  end
  if not (s.forwarded_after or s.must_forward) then
    return conclude(c, s, true, "a request that only replica %d had was served", s.backup)
  end
  s.first, s.untried = { backup = s.backup, forwarded_after = s.forwarded_after }, list_other_backups(c, s)
  if #s.untried > 0 then return serve_clients(c, s, give_other) end
  s.held = {}
  wait(c, s, shape.has_kind(c, "view_change") and get_idle_time(c) or 0, return_to_first)
end

-- The next leader would propose the request itself.
local function choose_backup(c, s)
  for ahead = c.n - 1, 2, -1 do
    local id = c:leader(c.view + ahead)
    if s.held[id] and id ~= s.unserved and id ~= c:leader() and not c:is_traitor(id) then return id end
  end
end

function give_first(c, s)
  s.idle_tries = s.idle_tries + 1
  s.backup = not s.has_decided and s.idle_tries > 1 and choose_backup(c, s) or nil
  if s.backup then
    give_request(c, s)
    return wait(c, s, s.must_forward and c.recovery_bound or get_forward_time(c), judge_first, true)
  end
  if s.idle_tries <= IDLE_TRIES then return wait(c, s, s.idle_tries * get_idle_time(c), give_first) end
  if s.unserved then return conclude_unserved(c, s) end
  conclude(
    c,
    s,
    nil,
    s.has_decided and "the cluster decides without requests" or "no client sent a request to a backup"
  )
end

-- ---- events ----

---@param c table the context
---@return number seconds after which the caller gives up
function lone.patience(c) return 2 * c.recovery_bound + 48 * get_idle_time(c) end

---@param c table the context
---@param must_forward boolean?
---@param on_end fun(c: table, s: Lone) gets the outcome
---@param tries_all boolean? each backup gets a request
---@return Lone
function lone.begin(c, must_forward, on_end, tries_all)
  local s = {
    must_forward = must_forward,
    on_end = on_end,
    tries_all = tries_all,
    waits = 0,
    idle_tries = 0,
    held = {},
    untried = {},
  }
  wait(c, s, get_idle_time(c), give_first)
  return s
end

local function handle_request(s, m)
  if s.is_free or s.is_open and m.to ~= s.backup then return nil end
  s.held[m.to] = m:copy()
  return hold(OTHERS)
end

local function handle_view_change(c, s, m)
  if s.is_postponed and not s.changed_at then wait(c, s, 0, give_second) end
  s.changed_at = c.now
  if s.is_postponed then return hold(VIEW_CHANGES) end
end

---@param c table the context
---@param s Lone
---@param m Message
---@return table? action
function lone.handle_message(c, s, m)
  if not s.stage or m.to >= c.n then return nil end
  if m.from >= c.n then return handle_request(s, m) end
  if m.kind == "view_change" or m.kind == "new_view" then return handle_view_change(c, s, m) end
  if m.from == s.backup and (m.kind == "request" or m.type == s.request.type) then
    s.forwarded_after = s.forwarded_after or c.now - s.given_at
  end
  if m.from == s.silent and m.to ~= s.backup then return drop() end
end

---Call it for each new decision.
---@param c table the context
---@param s Lone
function lone.handle_decision(c, s)
  s.has_decided = true
  if s.stage and s.ends_at_decision then s.stage(c, s) end
end

---Sets the attack's check, unless the protocol promises nothing about the request.
---@param c table the context
---@param s table the state
function lone.check(c, s)
  if s.verdict ~= nil then c:check(lone.CHECK, s.verdict, s.outcome) end
end

return lone
