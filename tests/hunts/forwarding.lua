-- A model with a stable leader and heartbeats, whose backups treat requests as the setting `backup` says:
--
--   forwards   after a timer, which a view change starts again      at once   and keeps no copy
--   forgets    the same, but a view change only stops the timer     never     its clients must reach the leader
--   expires    like "forgets", but a request is invalid after one view timeout

local function replica(r)
  local on, how = {}, settings.backup
  local view, sequence, pool, is_decided, counts = 0, 0, {}, {}, {}

  local function count(key)
    counts[key] = (counts[key] or 0) + 1
    return counts[key]
  end

  local function forward(m) r:send(view % r.n, m) end

  local function watch(m)
    pool[m.id] = m
    r:timer(m.id, r.timeout / 2, function() forward(m) end)
  end

  local function beat()
    if view % r.n == r.id then r:broadcast("heartbeat", {}) end
    r:timer("beat", r.timeout / 4, beat)
  end

  function on.heartbeat()
    r:timer("leader", r.timeout, function() r:broadcast("complaint", { view = view + 1 }) end)
  end

  function on.request(m)
    if is_decided[m.id] or how == "expires" and r:now() > m.sent_ms / 1000 + r.timeout then return end
    if view % r.n == r.id then
      is_decided[m.id], sequence = true, sequence + 1
      r:broadcast("proposal", { view = view, sequence = sequence, id = m.id })
    elseif how == "at once" then
      forward(m)
    elseif how ~= "never" then
      watch(m)
    end
  end

  function on.proposal(m) r:broadcast("commit", { view = m.view, sequence = m.sequence, id = m.id }) end

  function on.commit(m)
    if count(m.view .. " " .. m.id) ~= r.quorum then return end
    is_decided[m.id], pool[m.id], sequence = true, nil, math.max(sequence, m.sequence)
    r:cancel(m.id)
    r:decide { sequence = m.sequence, view = m.view, value = sha256(m.id) }
  end

  function on.complaint(m)
    if count(m.view) ~= r.f + 1 then return end
    view = m.view
    r:enter(view, r.timeout)
    for id, request in pairs(pool) do
      r:cancel(id)
      if how == "forwards" then watch(request) end
    end
  end

  on.start = beat
  return on
end

local function client(c)
  local number = 0
  local function send()
    number = number + 1
    c:broadcast("request", { id = c.id .. "/" .. number, sent_ms = math.floor(c:now() * 1000) })
    c:timer("next", c.timeout / 4, send)
  end
  return { start = send }
end

local function value(m) return sha256(m.id) end
local slot = { view = "view", sequence = "sequence", value = value }

return model "forwarding" {
  summary = "backups that forward requests, or do not",
  cluster = reference { n = 4, clients = 1, view_timeout = 0.1, view_timeout_max = 0.1 },
  settings = { backup = "forwards" },
  replica = replica,
  client = client,
  messages = {
    request = { id = "bytes", sent_ms = "number" },
    proposal = { view = "number", sequence = "number", id = "bytes" },
    commit = { view = "number", sequence = "number", id = "bytes" },
    complaint = { view = "number" },
    heartbeat = {},
  },
  says = {
    request = request { value = value },
    proposal = propose(slot),
    commit = vote("commit", slot),
    complaint = view_change { view = "view" },
    heartbeat = other {},
  },
  leader = function(view, n) return view % n end,
  loss = "retransmitted",
}
