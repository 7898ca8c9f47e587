-- The disturbances that need no lie: cuts, delays, restarts and a traitor that stops. Their moment is the first message
-- of a step.
--
-- Three of four replicas can decide while the fourth is stuck, which then fetches the decision. That hides most bugs of
-- liveness. So the traitor falls silent after each incident, and the cluster needs every correct replica. A row that
-- does not silence it at once leaves that to Stage:judge_twice.
local brink, lists, messages = require "experiment.brink", require "lists", require "experiment.messages"

local CUT = 1.5 -- view timers
local REVERSED_MAX = 8 -- steps that arrive in reverse order

---@class experiment.Incident
---@field name string
---@field text string
---@field family string the pairs combine each state with one row of each family
---@field source? "own" it begins with the traitor's message, and not with that of a correct replica
---@field restarts? boolean
---@field needs_stored_votes? boolean it restarts more than f replicas
---@field begin fun(stage: experiment.Stage, m: turncoat.Message) gets that message

-- ---- cuts ----

---The half of the replicas that has the subject.
---@param stage experiment.Stage
---@return turncoat.Node[] list
---@return experiment.Nodes set
local function choose_half(stage)
  local c, list, set = stage.c, {}, {}
  for step = 1, c.n // 2 do
    list[step] = (stage.subject + step - 1) % c.n
    set[list[step]] = true
  end
  return list, set
end

---@param stage experiment.Stage
---@param fits fun(m: turncoat.Message): any
local function cut(stage, fits)
  stage:cut(fits, CUT * stage.c.view_timeout)
  stage:silence_traitor(CUT * stage.c.view_timeout)
end

---@param stage experiment.Stage
local function deafen_half(stage)
  local _, is_deaf = choose_half(stage)
  cut(stage, function(m) return is_deaf[m.to] end)
end

---@param stage experiment.Stage
local function deafen_others(stage)
  cut(stage, function(m) return m.to ~= stage.subject end)
end

---@param stage experiment.Stage
local function deafen_subject(stage)
  cut(stage, function(m) return m.to == stage.subject end)
  stage:silence_traitor(0)
end

---The others go on with the traitor's help, and then need the replica that they have left behind.
---@param stage experiment.Stage
---@param first turncoat.Message
local function isolate_sender(stage, first)
  local sender = first.from
  cut(stage, function(m) return m.from == sender or m.to == sender end)
end

---@param stage experiment.Stage
---@param first turncoat.Message
local function starve_replica(stage, first) brink.starve_replica(stage, first, CUT * stage.c.view_timeout) end

---@param stage experiment.Stage
local function split_network(stage)
  stage.c:partition { (choose_half(stage)) }
  stage:after(CUT * stage.c.view_timeout, function() stage.c:heal() end)
  stage:press_after_reset(CUT * stage.c.view_timeout)
end

-- ---- delays ----

---One replica gets the step while it can still use it, and the others only after their timers have expired.
---@param stage experiment.Stage
---@param first turncoat.Message
local function overtake_step(stage, first)
  local c, type = stage.c, first.type
  stage:delay(function(m) return m.type == type and m.to == stage.subject end, c.view_timeout / 3)
  stage:delay(function(m) return m.type == type and m.to ~= stage.subject end, CUT * c.view_timeout)
  stage:silence_traitor(CUT * c.view_timeout)
end

---@param stage experiment.Stage
local function reverse_steps(stage)
  local c, places, count = stage.c, {}, 0
  ---@param m turncoat.Message
  ---@return integer? place of its step among those since the incident began
  local function find_place(m)
    if m.to ~= stage.subject or not messages.is_help(m) then return nil end
    if m.kind == "sync" or m.kind == "certificate" then return 1 end -- these would make the other steps needless
    local key = ("%s %s %s"):format(m.type, messages.get(m, "view"), messages.get(m, "sequence"))
    count = places[key] and count or count + 1
    places[key] = places[key] or math.min(count + 1, REVERSED_MAX)
    return places[key]
  end
  local seconds = c.pace + c.view_timeout / 4
  for place = 1, REVERSED_MAX do
    local turn = (REVERSED_MAX - place) * c.view_timeout / 200
    stage:delay(function(m) return find_place(m) == place end, seconds + turn)
  end
  stage:silence_traitor(seconds)
end

-- ---- a traitor that stops ----

---@param is_for_subject boolean only the subject gets the traitor's last message, or all replicas but the subject do
---@return fun(stage: experiment.Stage, m: turncoat.Message)
local function stop_traitor(is_for_subject)
  return function(stage, first)
    local seconds = stage.c.view_timeout / 50
    local type, ends = first.type, stage.c.now + seconds
    stage:after(seconds, function() end) -- only a decision after that has needed each correct replica
    stage:silence_traitor(
      0,
      function(m) return m.type == type and stage.c.now < ends and (m.to == stage.subject) == is_for_subject end
    )
  end
end

-- ---- restarts ----

---The sender has made its promise. It would contradict that only while the slot is open and no message reminds it.
---@param stage experiment.Stage
---@param first turncoat.Message
local function restart_sender(stage, first)
  local c, sender = stage.c, first.from
  local seconds = c.start_time + CUT * c.view_timeout
  stage:after(c.view_timeout / 1000, function() stage:restart(sender) end)
  stage:cut(function(m) return m.from ~= sender and messages.is_help(m) end, seconds)
  stage:press_after_reset(0)
end

---The receiver has in its log all that a quorum needs but one message, and may get the same part again.
---@param stage experiment.Stage
---@param first turncoat.Message
local function restart_receiver(stage, first)
  local c, sender = stage.c, first.from
  local receiver = first.to ~= stage.traitor and first.to or c:others(sender, first.to)[1]
  local delay, counted = c.latency + c.view_timeout / 8, { receiver, sender }
  for _, node in ipairs(c:others(counted)) do
    if not c:is_quorum { node, table.unpack(counted) } then table.insert(counted, node) end
  end
  local is_heard = lists.set(counted)
  is_heard[receiver] = nil
  stage:after(delay, function() stage:restart(receiver) end)
  local function is_withheld(m) return not is_heard[m.from] and messages.is_help(m) end
  stage:cut(is_withheld, delay + c.start_time + CUT * c.view_timeout)
  stage:press_after_reset(0)
end

---Each replica has taken the step, and none has heard of the others' steps.
---@param stage experiment.Stage
local function restart_all(stage)
  local c = stage.c
  local seconds = c.latency + c.view_timeout / (c.retransmits and 4 or 100)
  if c.retransmits then stage:cut(messages.is_help, seconds) end
  stage:after(seconds, function()
    for _, node in ipairs(c.replicas) do
      stage:restart(node)
    end
  end)
  stage:press_after_reset(0)
end

---@type experiment.Incident[]
local incidents = {
  { name = "cut-half", family = "a cut", text = "half of the replicas receive nothing", begin = deafen_half },
  { name = "cut-others", family = "a cut", text = "only one replica receives", begin = deafen_others },
  { name = "cut-one", family = "a cut", text = "one replica receives nothing", begin = deafen_subject },
  { name = "cut-sender", family = "a cut", text = "its sender is cut off", begin = isolate_sender },
  { name = "cut-links", family = "a cut", text = "two halves lose their connections", begin = split_network },
  { name = "cut-brink", family = "a cut", text = "one replica stays one message short", begin = starve_replica },
  {
    name = "delay",
    family = "a delay",
    text = "later messages overtake those of the protocol step",
    begin = overtake_step,
  },
  {
    name = "delay-brink",
    family = "a delay",
    text = "the message that completes the protocol step comes at its receiver's timer",
    begin = brink.hold_until_timers,
  },
  {
    name = "reverse",
    family = "a delay",
    text = "one replica gets the protocol steps in reverse order",
    begin = reverse_steps,
  },
  {
    name = "stop-early",
    family = "a stop",
    text = "the traitor's last message reaches one replica",
    source = "own",
    begin = stop_traitor(true),
  },
  {
    name = "stop-late",
    family = "a stop",
    text = "the traitor's last message reaches all replicas but one",
    source = "own",
    begin = stop_traitor(false),
  },
  {
    name = "restart-one",
    family = "a restart",
    text = "its sender restarts, and receives nothing until its timer has expired",
    begin = restart_sender,
    restarts = true,
  },
  {
    name = "restart-receiver",
    family = "a restart",
    text = "a replica restarts when it is one message short of the protocol step",
    begin = restart_receiver,
    restarts = true,
  },
  {
    name = "restart-all",
    family = "a restart of all",
    text = "all replicas restart",
    begin = restart_all,
    needs_stored_votes = true,
    restarts = true,
  },
}

return incidents
