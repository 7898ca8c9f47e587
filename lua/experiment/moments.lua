-- The table of moments: when the receiver of a genuine message gets the lies that are made from it.
local brink, messages, Split = require "experiment.brink", require "experiment.messages", require "experiment.split"

-- Half of the timers that a script may have. A new view can bring more votes at once, and the rest get no lie.
local TIMERS_MAX = 512

---@class experiment.Moment
---@field name string
---@field text string
---@field deliver fun(stage: experiment.Stage, m: turncoat.Message, lies: turncoat.Message[]): turncoat.Verdict?
---@field prepare? fun(stage: experiment.Stage, m: turncoat.Message): boolean gets each message of the step first, and
---  says whether lies are to be made of it
---@field replaces? boolean the genuine message does not arrive, so it must be the traitor's
---@field distance? integer the lies are moved by so many views, sequence numbers and epochs, each by itself
---@field restarts? boolean
---@field needs_stored_votes? boolean its restart would be a second fault beside the traitor
---@field presses? string[] the states in which it presses a finding to its harm. A walk has it only after that finding
---@field begin? fun(stage: experiment.Stage): experiment.Split? is called when the stage begins

---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
local function send_ahead(stage, m, lies) stage:send(lies, m.to) end

---A correct replica's message has another connection than the lie, so it is a little late. That ends with the traitor's
---silence, because a delay would excuse a halt.
---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
---@return turncoat.Verdict?
local function send_before(stage, m, lies)
  stage:send(lies, m.to)
  return m.from ~= stage.traitor and not stage:is_silent(stage.traitor) and stage:yield() or nil
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
---@return turncoat.Verdict
local function send_instead(stage, m, lies)
  local last = table.remove(lies)
  stage:send(lies, m.to)
  return replace(last, stage.cell.name)
end

---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
local function send_after(stage, m, lies)
  local to = m.to
  if stage.timer_count < TIMERS_MAX then
    stage:after(stage.c.view_timeout / 1000, function() stage:send(lies, to) end)
  end
end

---The receiver acts on the genuine message, and restarts. The slot stays open until it has the lies.
---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
local function send_after_restart(stage, m, lies)
  local c, to = stage.c, m.to
  if stage.has_restarted then return end
  local seconds = c.start_time + c.view_timeout / 2 + (stage.history.waking or 0)
  stage.has_restarted = true
  stage:after(c.latency + c.view_timeout / 50, function() stage:restart(to) end)
  stage:after(0, function()
    stage:delay(function(other) return messages.IS_STATEMENT[other.kind] end, seconds)
  end)
  stage:after(seconds - c.view_timeout / 50, function() stage:send_to_restarted(lies, to) end)
end

---A replica may log a message before it checks it, and fail when it reads that log.
---@param stage experiment.Stage
---@param m turncoat.Message
---@param lies turncoat.Message[]
---@return turncoat.Verdict?
local function send_before_restart(stage, m, lies)
  local c, to = stage.c, m.to
  if not stage.has_restarted and to == stage.subject then
    stage.has_restarted = true
    stage:after(2 * c.latency + c.view_timeout / 100, function() stage:restart(to) end)
  end
  return send_before(stage, m, lies)
end

---A delay of the correct replicas would excuse a halt. So the traitor overtakes them with lies of their own messages.
---@param stage experiment.Stage
---@param m turncoat.Message
---@return boolean
local function overtake_view_change(stage, m)
  if m.occurrence > 0 then return false end -- a halt lasts long, and lies of its repeated messages would add nothing
  if m.kind == "view_change" and m.from ~= stage.traitor then
    stage:send(stage:copy_statement(m), m.to == stage.traitor and m.from or m.to)
  end
  return true
end

---@type experiment.Moment[]
local moments = {
  { name = "before", text = "just before the genuine message", deliver = send_before },
  { name = "instead", text = "in place of the genuine message", deliver = send_instead, replaces = true },
  { name = "after", text = "just after the genuine message", deliver = send_after },
  {
    name = "brink",
    text = "while its receiver is one message short of a protocol step",
    prepare = brink.hold_for_lies,
    deliver = send_after,
  },
  { name = "early", text = "for the next view, sequence number and epoch", deliver = send_ahead, distance = 1 },
  { name = "late", text = "for the previous view, sequence number and epoch", deliver = send_ahead, distance = -1 },
  {
    name = "restart",
    text = "after its receiver has restarted",
    deliver = send_after_restart,
    restarts = true,
    needs_stored_votes = true,
  },
  { name = "restart-next", text = "just before its receiver restarts", deliver = send_before_restart, restarts = true },
  {
    name = "split",
    text = "while the traitor leads, and gives the replicas two values",
    presses = { "steady", "lone-decision", "prepared" },
    begin = Split.new,
    deliver = send_after,
  },
  {
    name = "silence",
    text = "while the traitor sends nothing else, until the next decision",
    presses = { "lost" },
    begin = function(stage) stage:silence_traitor(0) end,
    prepare = overtake_view_change,
    deliver = send_ahead,
  },
}

return moments
