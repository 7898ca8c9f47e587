local STALL = 0.2 -- seconds beyond the usual pace from which a pause counts as a timeout

-- The premise: the silent replica led. From then on the others have to replace it.
local function has_led(c, why)
  local s = c.state
  if s.led then return end
  s.led = true
  premise_shown(c, "replica %d %s", c.traitors[1], why)
  c:check("replacement", nil, ("no other replica took over from replica %d while it was silent"):format(c.traitors[1]))
end

-- Backups suspect a leader only if they know of a request that waits. turncoat does not pass the request on: a correct backup
-- may ignore one that its client would never send there.
local function note_client(c, m)
  local s = c.state
  s.is_load_spread = s.is_load_spread or not c:is_traitor(m.to)
  s.has_load = true
end

local function explain_load(c)
  local s = c.state
  if not s.led or s.replaced or not s.has_load or s.is_load_spread then return end
  if c.now - s.began < c.view_timeout then return end -- too short for any timeout, so the client is not the cause
  c:check("replacement", nil, ("no other replica took over, but clients sent only to replica %d. Make the client in "
    .. "`load` send each request to all replicas, at once or after a timeout"):format(c.traitors[1]))
end

local function is_replaced(c, how)
  has_led(c, "was replaced while it was silent")
  c.state.replaced = true
  c:check("replacement", true, how)
end

-- Another replica proposed or decided. If that ends a stall, they had waited for the silent one, unless they have
-- the same leader as before. Without a pace from before the attack, the step after the stall gives one.
local function goes_on(c, same_leader)
  local s = c.state
  local pace, stall = c.pace, c.now - s.since
  if pace == 0 then pace, stall, s.waited = stall, s.waited or 0, stall end
  s.since = c.now
  if not s.led and not same_leader and stall >= pace + math.max(pace, STALL) then
    is_replaced(c, ("the others went on after a stall of %.1f s"):format(stall))
  end
end

-- Whether the silent replica's turn lay between the last proposal of another leader and this one. Where leaders
-- rotate, a silent replica may fall behind, and then it never makes the proposal that would show that it led.
local function has_missed_turn(c, proposer, view)
  local s = c.state
  local before = s.proposed_view
  local is_in_turn = view >= 0 and c:leader(view) == proposer
  s.proposed_view = is_in_turn and view >= s.view and view or nil
  return is_in_turn and before and view > before and c:is_traitor(c:leader(view - 1))
end

---Whether the message is its signer's own, or a copy that stands for it because the two have no link.
---@param c table the context
---@param m table a message
---@return boolean
local function shows_author(c, m)
  if is_own(m) then return true end
  return c.gossips and m:has("signer") and not c:is_traitor(m.signer) and not c:is_connected(m.signer, m.to)
end

---@param c table the context
---@param m table a proposal or a new view
local function note_proposal(c, m)
  local s = c.state
  if s.is_apart[m.signer] then return end
  local view, sequence = m:has("view") and m.view or 0, m:has("sequence") and m.sequence or nil
  local is_first_of_sequence = sequence and s.proposed and sequence > s.proposed
  s.proposed = sequence and math.max(sequence, s.proposed or 0)
  if c:is_traitor(m.signer) then
    has_led(c, "led, and its proposal was withheld")
    s.view, s.sequence = view, math.max(sequence or 0, s.sequence or 0)
  elseif s.led and (view > s.view or (sequence or 0) > s.sequence) then
    is_replaced(c, ("replica %d took over"):format(m.signer))
  elseif has_missed_turn(c, m.signer, view) then
    is_replaced(c, ("its view %d had no proposal, and replica %d took over"):format(view - 1, m.signer))
  elseif c.rounds and is_first_of_sequence and view > c.first_round then -- with weights, turns cannot be foreseen
    is_replaced(c, ("the first round of sequence %d had no proposal, and replica %d took over"):format(sequence, m.signer))
  else
    s.proposes = true
    goes_on(c, view == s.view)
  end
end

return attack "silent-leader" {
  summary  = "The current leader stops sending messages. The other replicas must replace it.",
  source   = "Castro & Liskov, Practical Byzantine Fault Tolerance, OSDI'99, section 4.4 (view changes)",
  tags     = { "liveness", "silence" },
  kinds    = "all",
  args     = {
    replies = { true, "also drop the leader's replies to clients" },
    traitor = { -1, "the replica that is silent when it leads (-1: the leader, or the next that can be a traitor)", min = -1 },
  },
  expect   = { safety = true, liveness = true },
  verdict  = "holds  bounded recovery  first decision after one view change; the silent leader is one of f",

  traitors = function(c, a) return { a.traitor >= 0 and a.traitor or c:traitor(c:leader(c.view)) } end,

  on_start = function(c)
    c.state.view, c.state.since, c.state.is_apart = c.view, c.now, {}
    c.state.began = c.now
    c.state.relays = c.gossips and c.traitors[1] ~= nil and c:is_hub(c.traitors[1])
    for _, id in ipairs(c.replicas) do c.state.is_apart[id] = true end -- other groups go on anyway
    for _, id in ipairs(c.groups[1]) do c.state.is_apart[id] = nil end
    premise_open(c, "no sign that replica %d led: turncoat saw no proposal from it, no new view and no temporary "
      .. "stall. If another replica leads, add `leader` to the protocol file, and make `decided` return "
      .. "the view", c.traitors[1])
  end,

  on_message = function(c, m, a)
    local s = c.state
    if m.from >= c.n and m.to < c.n then note_client(c, m) end
    if not s.replaced and (m.kind == "propose" or m.kind == "new_view") and shows_author(c, m) then
      note_proposal(c, m)
    end
    if not c:is_traitor(m.from) then return end
    if s.relays and not is_own(m) then return end -- a hub withholds only what it has signed, or it would silence others
    if m.kind == "reply" and not a.replies then return end
    return drop("the leader is silent")
  end,

  -- Where proposals cannot be read, decisions tell.
  on_decide = function(c, e)
    local s = c.state
    if s.replaced or s.is_apart[e.node] or c:is_traitor(e.node) or e.sequence <= (s.decided or -1) then return end
    local view = not e.view_unknown and e.view or nil
    local stays = view and view == s.last and view > s.view
    local skips = view and s.last and view > s.last + 1 and not s.led
    if stays or skips or (s.led and s.sequence > 0 and e.sequence > s.sequence) then
      is_replaced(c, ("the others decided sequence %d without it"):format(e.sequence))
    else
      goes_on(c, s.proposes or (view == s.view and view > c.first_round))
    end
    s.decided, s.last = e.sequence, view
  end,

  on_end = explain_load,
}
