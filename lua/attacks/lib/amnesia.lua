-- The handlers of the attacks amnesia, power-loss and lost-fsync. A replica is stopped just after it has promised
-- something. After its restart, the traitor tempts it to break the promise. The attack has the arguments down and wait,
-- and may have times and after.
local amnesia = {}

local RESTED = 5 -- sequence numbers between a restart and the next kill
local WAKING = 15 -- seconds beyond the cluster's start_time that a restarted victim has to take part again
local STALL = "late messages of the others" -- under a name that begins so, a hold does not count as a loss
local IS_STEP = { propose = true, vote = true, view_change = true, new_view = true }

-- Without votes, a replica's promise is its proposal. Only the traitor receives that one, and keeps it to itself: the
-- replica has nothing but its disk to keep it from making another. After the restart the traitor sends it a second
-- proposal of its own.
local function kill_proposer(c, m, a)
  local s = c.state
  if m.from == s.traitor and m.to == s.victim and s.value then
    for _, part in ipairs(m.statements) do
      if part:has("value") and part.value == s.value then return drop("the traitor does not remind it") end
    end
  end
  if m.kind ~= "propose" or not is_own(m) or not m:has("sequence") then return end
  if s.is_restarted and m.from == s.traitor and m.to == s.victim then
    local second = s.hooks.forge(m)
    s.is_restarted = not second
    return second and replace(s.hooks.sign(second, s.traitor), "a second proposal") or nil
  end
  if m.from ~= s.victim then return end
  if s.is_down then
    return m.to ~= s.traitor and m.sequence >= s.sequence and drop("only the traitor gets it") or nil
  end
  if s.value and m.sequence >= s.sequence then
    premise_shown(
      c,
      "replica %d was restarted after its proposal for sequence %d, and proposed again",
      s.victim,
      s.sequence
    )
    s.value, s.sequence, s.is_restarted = nil, m.sequence + RESTED, true
  end
  if s.value or s.left == 0 or m.occurrence > 0 or m.sequence < (s.sequence or 0) then return end
  s.value, s.sequence, s.is_down, s.left = m.value, m.sequence, true, s.left - 1
  premise_open(c, "replica %d was killed, and made no further proposal before the attack ended", s.victim)
  s.hooks.stop(c, s.victim)
  c:after(a.down, function(c)
    s.is_down = false
    c:restart(s.victim)
  end)
  return m.to ~= s.traitor and drop("only the traitor gets it") or nil
end

---@param c table the context
---@return number seconds for which the view of the first proposal decides nothing
function amnesia.get_round_time(c) return math.max(3, 1.5 * c.view_timeout, 2 * c.start_time) end

---@class amnesia.hooks They are in the attack's own file, from which turncoat reads what the attack needs.
---@field forge fun(m: table): table?, string? a second proposal, or why there is none
---@field sign fun(m: table, traitor: integer): table
---@field stop fun(c: table, victim: integer) may set c.state.gap to the reason why the premise stays open
---@field is_busy? fun(c: table): boolean no further round may begin now
---@field may_fall_behind? boolean the victim may have to catch up before it can vote for the second proposal
---@field prepare? fun(c: table, victim: integer) called before the first proposal arrives; nothing is then signed
---  without a vote

---@param c table the context
---@param a table the arguments
---@param hooks amnesia.hooks
function amnesia.start(c, a, hooks)
  local s = c.state
  s.left, s.after, s.hooks = a.times or 1, a.after or "vote", hooks
  -- Not the one that collects the traitor's votes.
  s.traitor = c.traitors[1]
  s.victim = peer_of(c, s.traitor, 2)
  s.has_votes = has_votes(c)
  if not s.has_votes then return premise_open(c, "replica %d made no proposal with a sequence number", s.victim) end
  premise_open(c, "replica %d sent no %s in a view that replica %d led", s.victim, s.after, s.traitor)
end

local function send_offer(c)
  local s = c.state
  if not s.offer or (s.offered_at or c.now) == c.now or not c:is_connected(s.traitor, s.victim) then return end
  s.offered_at = c.now
  c:send(s.offer, { from = s.traitor, to = s.victim })
end

local function end_offer(c)
  c.state.offer = nil
  c:release(STALL)
end

-- A restarted replica may have its links long before it reads proposals. The offer therefore lasts until it takes part.
local function repeat_offer(c, offer, since)
  if c.state.offer ~= offer then return end
  if c.now > since + c.start_time + WAKING then return end_offer(c) end
  if c.now > since + 2 * c.view_timeout then c:prolong(c.start_time + c.recovery_bound, true) end
  send_offer(c)
  c:after(math.min(0.1, c.view_timeout / 4), function() repeat_offer(c, offer, since) end)
end

-- The others must not decide meanwhile, or the victim could fetch the slot. No statement reaches it before the offer:
-- a new view or a certificate would take a victim that has just woken out of the view.
local function guard_offer(c, m)
  local s = c.state
  local is_earlier = m.kind == "vote"
    and m:has("sequence")
    and s.first:has("sequence")
    and m.sequence < s.first.sequence
  local is_step = IS_STEP[m.kind] or m.kind == "certificate" and m.to == s.victim
  if not is_step or is_earlier then return end
  if m.from == s.victim and (is_own(m) or not m:has("signer")) then
    if not s.offered_at then return end
    end_offer(c)
    if s.gap then return premise_open(c, "%s", s.gap) end
    if s.is_late then return premise_open(c, "replica %d left the view before the second proposal", s.victim) end
    premise_shown(
      c,
      "replica %d took part again after its %s and a restart, and had a proposal for that view",
      s.victim,
      s.after
    )
  elseif m.to ~= s.victim then
    return m.kind == "vote" and hold(STALL, "until the victim takes part again") or nil
  elseif s.offered_at then
    send_offer(c)
    return delay(c.latency + c.view_timeout / 200, "the second proposal is to come first")
  end
end

local function end_round(c)
  if c.state.offer then return c:after(0.1, end_round) end
  c.state.view = nil
end

local function handle_message(c, m, a)
  local s = c.state
  if s.hooks.is_busy and s.hooks.is_busy(c) and m.kind == "propose" and s.view == nil then return end
  if not s.has_votes then return kill_proposer(c, m, a) end
  if s.deaf and m.to == s.victim then
    local is_reminder = s.hooks.may_fall_behind and m.kind == "propose" and m.from == s.traitor and m.slot == s.slot
    return is_reminder and drop("the traitor does not remind it")
      or hold("deaf", "until the traitor's second proposal has arrived")
  end
  if m.kind == "sync" or m.kind == "request" then return end
  -- Once it has given up that view by itself, it has no reason to vote in it.
  if s.deaf and s.after == "vote" and m.from == s.victim and m.kind == "view_change" then
    s.is_late = s.is_late or (m:has("view") and m.view > s.first.view)
  end
  if m.kind == "propose" then
    -- With a vote of a later view on its disk it could not vote in this one, whatever else it forgot.
    if
      s.after == "timeout"
      and s.view
      and m.view > s.view
      and m.to == s.victim
      and (s.is_restarting or not s.killed)
    then
      return drop("it is to be killed before it votes again")
    end
    if m.signer ~= s.traitor or (m.phase ~= "" and m.phase ~= "prepare") then return end
    if s.view == nil and not s.is_restarting and s.left > 0 and m.occurrence == 0 then
      local second, why = s.hooks.forge(m)
      if not second then return premise_open(c, "no second proposal: %s", why) end
      s.view, s.slot, s.value, s.killed, s.told = m.view, m.slot, m.value, false, 0
      s.second, s.left = s.hooks.prepare and second or s.hooks.sign(second, s.traitor), s.left - 1
      s.first = m:copy()
      if s.hooks.prepare then s.hooks.prepare(c, s.victim) end
      c:after(amnesia.get_round_time(c), end_round)
    end
    -- No other replica receives it, and the view decides nothing more.
    if m.view ~= s.view then return end
    if s.hooks.may_fall_behind and m:has("sequence") and m.sequence < s.first.sequence then return end
    if m.to == s.victim and m.slot == s.slot and s.after == "vote" and not s.killed then return end
    return drop("only the victim gets the proposal")
  end
  if s.view == nil or s.killed or m.from ~= s.victim then return end
  local voted = s.after == "vote" and m.kind == "vote" and m.view == s.view and m.value == s.value
  local left = s.after == "timeout" and m.kind == "view_change" and m.view > s.view
  if not voted and not left then return end
  -- Its timeout messages must be on their way to all others first.
  s.told = s.told + 1
  if left and s.told < c.n - 1 then return end
  s.killed = true
  premise_open(c, "replica %d was killed, and did not reconnect to the traitor before the attack ended", s.victim)
  local victim, second = s.victim, voted and s.second or s.first
  if s.hooks.prepare then second = s.hooks.sign(second, s.traitor) end
  local function send_second(c)
    if not c:is_connected(s.traitor, victim) then return c:after(0.01, send_second) end
    s.deaf, s.is_restarting, s.offered_at = false, false, -1
    c:after(0.02, function(c) c:release("deaf") end)
    premise_open(c, "replica %d did not take part after its restart. If it starts slowly, set `start_time`", victim)
    send_offer(c)
  end
  s.is_restarting, s.is_late, s.offer, s.offered_at = true, false, second, nil
  repeat_offer(c, second, c.now + a.down + a.wait)
  s.hooks.stop(c, victim)
  c:after(a.down, function(c)
    c:restart(victim)
    -- The traitor's message must arrive first, not those of replicas that are further.
    s.deaf = true
    c:after(a.wait, send_second)
  end)
end

local handle_by_signer = by_signer(handle_message)

---The premise does not depend on what is withheld, so relaying that is not declared casts no doubt on it.
---@param c table the context
---@param m table a message
---@param a table the arguments
---@return table? action
function amnesia.on_message(c, m, a)
  local is_offering = c.state.offer
  return (c.gossips and handle_by_signer or handle_message)(c, m, a) or is_offering and guard_offer(c, m) or nil
end

---@param c table the context
---@return boolean is_tempting a round is under way, so another stop could keep the victim from breaking its promise
function amnesia.is_tempting(c)
  local s = c.state
  return s.is_down or s.is_restarting or s.view ~= nil or not s.has_votes and s.value ~= nil
end

---@param c table the context
function amnesia.on_end(c) c:release("deaf") end

return amnesia
