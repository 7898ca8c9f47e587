-- A scene that ends its view: the slot is never decided, so the replicas ask for the next view.
local scene, traffic, trial = probe.use "scene", probe.use "traffic", probe.use "trial"
local shape, states = probe.use "shape", require "experiment.states"

local change = {}

local WITHHELD_MAX = 2000
local is_absent = false -- no replica asked for the next view, when one had to end

---Opens a slot, and names the view after it in s.next_view and its leader in s.next_leader. The inbox is for that view.
---@param c table
---@param suits fun(s: Scene): any sets s.subject
---@param is_prepared? any the proposal is to get first votes
---@return Scene?
function change.open(c, suits, is_prepared)
  local calm = 0 -- slots in a row that were proposed in view 0
  local s = not is_absent
    and scene.open(c, function(s)
      calm = s.view == c.first_round and calm + 1 or 0
      -- A failed round may shift the order of leaders, which c:leader then learns anew.
      if c.rules.rounds and traffic.has_shifted and calm < c.n then return false end
      s.next_view, s.next_leader, s.loses_proposal = s.view + 1, c:leader(s.view + 1, s.sequence), not is_prepared
      -- A guess of the next leader may date from an earlier epoch.
      if s.next_leader and c:power(s.next_leader, s.height) == 0 then return false end
      -- After a checkpoint there is nothing to report. But where leaders take turns, only those slots may suit.
      return (s.sequence % 4 ~= 1 or c.rules.blocks or c.rules.rounds and calm > c.n) and suits(s)
    end)
  if not s then return nil end
  local proposed = {} -- the values of the next view
  function s.concerns(_, m)
    if scene.is_proposal(c, m) and m.view == s.next_view then proposed[m.value] = true end
    local is_about_slot = not c.rules.rounds or m:has("sequence") and m.sequence == s.sequence
    if m.kind == "vote" and not traffic.has_view(m, { view = s.next_view }) then
      return m:has("value") and proposed[m.value] == true -- a vote without a view is known by its value
    end
    return m:has("view") and m.view == s.next_view and m.kind ~= "other" and m.kind ~= "sync" and is_about_slot
  end
  function s.is_wanted(m) return m.kind ~= "vote" and (m.kind ~= "propose" or #s.inbox < 2 * c.n + 8) end
  return s
end

---Isolates the subject, and keeps the view from deciding.
---@param s Scene
---@param prepares? table<integer, boolean> the replicas that get the slot's first votes; without it the proposal
---  reaches none
---@param route? fun(m: Message): Route for the messages of later views
function change.provoke(s, prepares, route)
  local c, withheld = s.c, {}
  local state = states.make(c, s, { plans = { { prepares = prepares } }, lagging = s.misses_slot and s.subject or nil })
  is_absent = true
  function s.on_close() return is_absent and withheld or {} end -- the view goes on, then
  s:isolate(function(m)
    is_absent = is_absent and m.kind ~= "view_change"
    if state:loses(m) and not s:concerns(m) then
      if is_absent and m.kind == "propose" then s.withheld_count = traffic.count end -- a leader may pipeline them
      if is_absent and #withheld < WITHHELD_MAX then withheld[#withheld + 1] = m:copy() end
      return "drop"
    end
    local is_old_step = (m.kind == "propose" or m.kind == "vote") and state:count_views(m) == 0 and not s:concerns(m)
    if is_old_step then return not state.has_changed and "pass" or nil end
    return route and route(m)
  end)
end

---Whether the message begins the scene's next view: a new view, or a proposal in a chain or where the protocol has
---no new views.
---@param s Scene
---@param m Message
---@return boolean
function change.is_opening(s, m)
  local may_propose = s.c.rules.blocks or not shape.has_kind(s.c, "new_view")
  if m.kind ~= "new_view" and not (m.kind == "propose" and may_propose) then return false end
  return s:concerns(m) and scene.author(m) == s.next_leader
end

---Where a new view proposes the scene's value again.
---@param s Scene
---@param m Message
---@return integer? place in m.statements
function change.find_adopted(s, m)
  for place, part in ipairs(m.statements) do
    if part.kind == "propose" and part:has("value") and part.value == s.value and part.view == s.next_view then
      return place
    end
  end
end

---Lets one view end, and waits until a replica has decided in the next.
---@param c table
---@return Message? opening the message that began it
---@return boolean? is_absent no replica asks for another view
function change.pass_view(c)
  local s = change.open(c, function(s)
    s.subject = s:choose(s.next_leader)
    return s.subject
  end)
  if not s then return nil, is_absent end
  change.provoke(s, nil, function(m) return m.kind == "view_change" and "pass" or nil end)
  local opening = s:await(function(m) return change.is_opening(s, m) end)
  s:close()
  return s:recover() == "recovered" and opening or nil, is_absent
end

---As trial.ask, but the question is skipped where replicas never change the view.
---@param c table
---@param q Question
---@param attempt function
---@return string answer
---@return table|string details
function change.ask(c, q, attempt)
  local answer, details
  if not is_absent then
    answer, details = trial.ask(c, q, attempt)
  end
  if is_absent then return "skipped", "no replica asks for another view when the leader's proposals are withheld" end
  return answer, details
end

return change
