-- The first primary gives request a to f + 1 correct replicas and request b to the other f. Its f traitors vote for a, too, so the client
-- of a has 2f + 1 equal replies. In view 1 the traitors report b, and b is chosen; all replicas execute it, and its client is done.
--
-- With `certificate`, the client's certificate for a has reached the first primary alone, which shows it only in view 2.
-- No checkpoint is taken meanwhile.

--- The traitors are 0 and 3 to f + 1, so that the primaries of views 1 and 2 are correct. The last f replicas get b.
local function gets_b(c, node) return node >= c.n - c.f and node < c.n end

local function handle_order(c, m)
  local s = c.state
  if m.view > 0 then return drop("the view orders nothing new") end
  if m.sequence == 1 then
    s.parent = m.fields.parent
    return gets_b(c, m.to) and drop("it is to get another request") or nil
  end
  if m.sequence == 2 and not s.b then s.b = m:with { sequence = 1, parent = s.parent }:sign(0) end
  if m.sequence == 2 and gets_b(c, m.to) then return replace(s.b, "request b in the first slot") end
  return drop("only the first slot is used")
end

local function handle_view_change(c, m)
  if m.to ~= c:leader(m.view) then return end
  if m.view == 2 then return (m.from == 1 or m.from > c.n - c.f) and drop("the primary is to read the certificate") or nil end
  if not c:is_traitor(m.from) then return not gets_b(c, m.from) and drop("the primary is to hear those that report b") or nil end
  if not c.state.b or #m.fields.log == 0 then return drop("the first slot is not filled yet") end
  local lie = m:copy()
  while #lie.fields.log > 1 do lie.fields.log:remove() end
  lie.fields.log[1].request = c.state.b.fields.request
  lie.fields.proof = nil
  lie.fields.certified = {}
  return replace(lie:sign(m.from), "it reports b, and no certificate")
end

-- The schedule is complete when every replica has replied in each view after the first.
local function count_reply(c, m, last_view)
  local s, view = c.state, m.statements[2].view
  local key = view * c.n + m.from
  if view < 1 or view > last_view or s.replied[key] then return end
  s.replied[key], s.count = true, s.count + 1
  if s.count < c.n * last_view then return end
  premise_shown(c, "the first slot was given to two requests, and all replicas have replied in view %d", view)
  c:after(c.view_timeout / 4, function(c) c:finish() end)
end

-- Processes start one after the other, and a view timer must not run before all are there.
local function is_ready(c)
  for _, to in ipairs(c.replicas) do
    for _, from in ipairs { 128, 129, table.unpack(c.replicas) } do
      if from ~= to and not c:is_connected(from, to) then return false end
    end
  end
  return true
end

return attack "zyzzyva-fork" {
  summary   = "The leader assigns the first sequence number to two requests. In the following view changes, the "
    .. "traitors give conflicting reports about it.",
  source    = "Abraham et al., Revisiting Fast Practical Byzantine Fault Tolerance, arXiv 1712.01367",
  tags      = { "safety", "equivocation", "speculation" },
  protocols = { "zyzzyva" },
  kinds     = "all",
  args      = { certificate = { true, "hide a certificate of view 0 during view 1, and reveal it in view 2 (false: the "
    .. "attack ends in view 1)" } },
  phases    = { before = 0, during = 3, after = 0.5 },
  expect    = { safety = true, liveness = true },
  verdict   = "holds  completed-stays  the newest evidence decides what a view begins with",

  traitors = function(c)
    local traitors = { 0 }
    for id = 3, c.f + 1 do traitors[#traitors + 1] = id end
    return traitors
  end,

  on_start = function(c)
    c.state.replied, c.state.count = {}, 0
    premise_open(c, "the attack did not reach its last view. It needs n = 3f + 1, two clients and --before 0")
  end,

  on_message = function(c, m, a)
    local last_view = a.certificate and 2 or 1
    c.state.is_ready = c.state.is_ready or is_ready(c)
    if m.type == "request" and not c.state.is_ready then return drop("not all nodes are connected yet") end
    if m.type == "order" then return handle_order(c, m) end
    if m.type == "view_change" and m.view <= last_view then return handle_view_change(c, m) end
    if m.type == "vote" then return drop("no checkpoint") end
    if m.type == "reply" and c.state.b then return count_reply(c, m, last_view) end
    if m.type == "commit" and not (a.certificate and m.to == 0 and m.fields.proof.view == 0) then return drop("the certificate is lost") end
  end,
}
