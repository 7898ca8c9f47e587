-- What happens to each message between replicas during a stall (map-stall.lua). First the scene loses messages, and
-- those of one type are gathered. Then the cluster is frozen, and nearly all messages wait.
local lists = require "lists"
local shape, states, traffic = probe.use "shape", require "experiment.states", probe.use "traffic"
local steps, variants = probe.use "map-steps", require "experiment.variants"

local routes = {
  HOLD = "stalled", -- these wait until the stall ends
  LATE = "late", -- these wait until it is frozen
  ---The types at which the scenes of this run could have stalled. True: one scene suffices for the type.
  ---@type table<string, boolean>
  types = {},
  lets_catch_up = false, -- a restarted replica may fetch the stalled slot's decision
}

local LOAD_MAX = 3 -- requests that a replica gets in a view that is to fail
local IS_STATEMENT = steps.IS_STATEMENT
local is_known = {} -- the types that were considered for routes.types

-- ---- gathering ----

local function concerns_lagging(state, m, slots)
  if not IS_STATEMENT[m.kind] then return m.to == state.lagging or m.from == state.lagging end
  if m.to ~= state.lagging then return false end
  if m.kind == "propose" then return slots == state.missed and state.missed <= 1 end
  return m.kind == "certificate" and slots == 0 and state.missed > 0
end

local function can_stall_at(s, m)
  local c, state, kind = s.c, s.state, m.kind
  if not m.decoded or kind == "reply" or steps.is_relay(c, m) then return false end
  if not state then return not (s.first_wave and s.first_wave[steps.identify(m)]) end
  local views, slots = state:locate(m)
  if state.missed and c.tracks_peers and kind == "sync" and slots then
    return s.has_gone_on and slots == 0 and m.to == state.lagging
  end
  if state.missed then return concerns_lagging(state, m, slots) end
  if (views or s.views) ~= s.views then return false end
  if not IS_STATEMENT[kind] then return (slots or 0) >= 0 end
  local form = shape.of(c)
  if form.rounds and (slots or 0) ~= 0 then return false end
  if kind == "view_change" or kind == "new_view" then return s.views > 0 or form.blocks end
  if s.views == 0 then return (slots or views) == 0 end
  local begins_view = form.rounds or form.blocks or not shape.has_kind(c, "new_view")
  return begins_view and traffic.is_proposal(c, m)
end

-- Whether the scene brings such messages each time. Variants and stalls provoke further ones.
local function is_typical(s, m)
  if IS_STATEMENT[m.kind] then return true end
  if s.type or (m.kind == "request" or m:unread()) and s.views > 0 then return false end
  if m.kind == "other" and s.state and s.state.restarts then return false end -- a handshake cannot wait
  return m.kind ~= "sync" or not s.state or s.state.lagging ~= nil or s.c.tracks_peers
end

local function note_type(s, m, type)
  is_known[type] = true
  if not (is_typical(s, m) and utf8.len(type) and variants.has_fields(m)) then return end
  if s.state and (s.state.missed or 0) > 1 then
    routes.types[type] = m.kind ~= "sync"
  else
    routes.types[type] = not IS_STATEMENT[m.kind]
  end
end

-- Takes the handler's message off its link, and returns a copy and the verdict. A call stays open for its answer.
local function keep(s, m)
  local copy = m:copy()
  if s.c:is_answer(m) then
    s.is_answer = true
    return copy, hold("answer", "the probe keeps a copy")
  end
  s.waiting[#s.waiting + 1] = copy
  return copy, drop("the probe keeps a copy")
end

local function has_sender(s, m)
  return lists.any(s.inbox[m.to], function(other) return other.from == m.from end)
end

local function add_to_inbox(s, m)
  s.began, s.arrivals, s.is_frozen = s.began or s.c.now, s.arrivals + 1, s.habits.is_fetched
  table.insert(s.inbox[m.to], m)
end

-- A replica shows that it has entered a new view by voting for its first proposal.
local function is_follower(s, m)
  if s.kind ~= "new_view" or m.kind ~= "propose" or s.followers[m.to] then return false end
  return s.state:count_views(m) == s.views
end

-- Where slots overlap, a later one could decide the stalled one.
local function is_later_proposal(s, m)
  if not s.state or s.state.missed or s.views > 0 or not IS_STATEMENT[s.kind] then return false end
  return traffic.is_proposal(s.c, m) and (select(2, s.state:locate(m)) or 0) > 0
end

local function route_gathering(s, m, is_lost)
  local type = steps.get_type(m)
  local can_stall = (type == s.type or not is_known[type]) and can_stall_at(s, m)
  if can_stall and not is_known[type] and not s.is_aside then note_type(s, m, type) end
  if can_stall and type == s.type then
    if has_sender(s, m) then return hold(routes.HOLD) end
    local copy, verdict = keep(s, m)
    add_to_inbox(s, copy)
    return verdict
  end
  -- Where a proposal only names the votes that justify it, its receivers need them in the end.
  if is_lost and m.kind == "vote" and s.views > 0 and states.ends_by_votes(s.c) then return hold(routes.LATE) end
  if is_lost then return drop("the scene loses it") end
  if is_follower(s, m) then
    local copy, verdict = keep(s, m)
    s.followers[m.to] = copy
    return verdict
  end
  if is_later_proposal(s, m) then return hold(routes.HOLD) end
end

-- ---- frozen ----

-- Acknowledgements, heartbeats and the announcements of gossip keep the links working. But a subject's announcements
-- would tell the next subject of its step: CometBFT counts a sender's second vote once a peer claims a quorum for it.
local function may_pass(s, m)
  if m.kind == "sync" and s.has_restart then return IS_STATEMENT[s.kind] end -- a start may wait for them
  if m.kind ~= "other" or steps.get_type(m) == s.type then return false end
  if m.decoded and #m.statements > 1 then return false end -- it may wrap the messages that are withheld
  if s.c:is_answer(m) then return true end
  if not s.state then return not m.decoded end
  if s.c.gossips and s.is_asked[m.from] and m.decoded and m:has "sequence" then return false end
  return s.c.gossips or not s.is_silent and IS_STATEMENT[s.kind] and not s.state.missed
end

-- The subject reads such a message only on the connection on which it has asked. So its requests wait until there is
-- something to give, which then takes the place of the next answer.
local function route_fetched(s, m)
  local substitute = s.subject and s.subject.substitute
  if m.type ~= s.type then return not substitute and hold(routes.HOLD) or nil end
  if not substitute or m.to ~= s.subject.node then return drop("the probe withholds it") end
  s.subject.substitute = nil
  return replace(substitute, "the probe gives this in its place")
end

-- Returns whether the sender makes this statement for the first time.
local function note_statement(s, m)
  local statement = steps.identify(m)
  if s.said[statement] then return false end
  local views = s.state and s.state:count_views(m)
  s.said[statement] = views or s.views
  if m.kind == "view_change" and (views or 0) > s.failed then
    s.failed, s.loads = views, {}
  end
  local plan = views and s.state.plans[views + 1]
  if not (plan and plan.prepares) then return true end
  if traffic.is_proposal(s.c, m) then s.values[m.value] = s.values[m.value] or views end
  if m.kind == "vote" then
    s.voters[views + 1] = s.voters[views + 1] or {}
    s.voters[views + 1][traffic.author(m)] = true
  end
  return true
end

local function note_complaint(s, m)
  local name, is_complaint = steps.name(s, m)
  if is_complaint and name:find "later%-view" then s.complaints[m.from] = s.complaints[m.from] or name end
end

-- With such a decision, a restarted replica would leave the stalled slot whenever its timer happens to ask for one.
local function would_end_stall(s, m)
  if not (s.state and s.state.restarts and IS_STATEMENT[s.kind]) or m.to ~= s.state.lagging then return false end
  return m.kind == "sync" and m:has "value" and (select(2, s.state:locate(m)) or -1) >= 0
end

---@param s Stall
---@param m Message that of the handler
---@return table? verdict
function routes.route(s, m)
  if m.decoded and not routes.lets_catch_up and would_end_stall(s, m) then return hold(routes.HOLD) end
  local is_new = m.decoded and (not IS_STATEMENT[m.kind] or note_statement(s, m))
  if is_new and s.subject then s.subject:note(m) end
  if is_new and s.state and m.kind == "view_change" then note_complaint(s, m) end
  local is_lost = s.state and s.state:loses(m) and not s.has_gone_on
  if is_lost and m.kind == "propose" and s.failed < s.views then s.lost_count = traffic.count end
  if s.c.tracks_peers and s.state.missed and m.kind == "propose" then -- peers send the same votes to catch up with
    s.has_gone_on = s.has_gone_on or select(2, s.state:locate(m)) >= s.state.missed
  end
  if not s.is_frozen then return route_gathering(s, m, is_lost) end
  if s.habits.is_fetched and m.kind == "sync" then return route_fetched(s, m) end
  if is_lost then return drop("the scene loses it") end
  if not may_pass(s, m) then return hold(routes.HOLD) end
end

---A few requests start the timers, and give the next leader something to propose. A backlog would cost many slots.
---@param s Stall
---@param m Message that of the handler, from a client
---@return table? verdict
function routes.route_load(s, m)
  if m.kind ~= "request" or not s.type or s.began or s.failed >= s.views then return nil end
  s.loads[m.to] = (s.loads[m.to] or 0) + 1
  return s.loads[m.to] > LOAD_MAX and drop("the probe slows the load down") or nil
end

---Gathers a copy of a message that was sent before the stall began.
---@param s Stall
---@param m Message of the stall's type
---@return boolean is_taken
function routes.take_early(s, m)
  if not can_stall_at(s, m) or has_sender(s, m) then return false end
  note_statement(s, m)
  add_to_inbox(s, m)
  s.waiting[#s.waiting + 1] = m
  return true
end

return routes
