-- The scene for contents on which no step depends by the rules. A replica may accept or refuse them, but must not
-- crash. The subject gets each false version of a message of the traitor, and then the genuine one. `turncoat probe`
-- sees a crash by itself.
local change, experiment, scene = probe.use "change", probe.use "experiment", probe.use "scene"
local traffic, trial = probe.use "traffic", probe.use "trial"

local endurance = {}

local SLOTS = 4 -- for each replica, until the traitor must have sent such a message

-- Waits for a fitting message of the traitor. It is withheld from its receiver, which becomes the subject.
local function await_message(c, s, q, traitor)
  local genuine, count = nil, traffic.count
  local function route(m)
    if genuine and m.to == s.subject then return "hold" end -- it would move on, and read no further version
    local is_fit = m.from == traitor and scene.author(m) == traitor and q.fits(m)
    if genuine or not is_fit or m ~= s.proposal and c:is_answer(m) then return "pass" end
    genuine, s.subject = m:copy(), m.to
    return "drop"
  end
  if q.ends_view then
    change.provoke(s, { [traitor] = true }, route)
  else
    s:isolate(route)
  end
  c:await(function() return genuine or traffic.count > count + SLOTS * c.n end, scene.patience(c))
  return genuine
end

local function play(c, q)
  local wanted = scene.foresee_leader(c, q.ends_view and 1 or 0)
  local traitor = scene.betray(c, { wanted, c:traitor(wanted) })
  if not traitor then return "skipped", "no replica in this role may be a traitor" end
  local s
  if q.ends_view then
    s = change.open(c, function(slot) return slot.next_leader == traitor end, true)
  else
    s = scene.open(c)
  end
  if not s then return "skipped", "no slot came that suits the question" end
  local genuine = await_message(c, s, q, traitor)
  for _, make in ipairs(genuine and q.list_makers(c, { s = s, genuine = genuine, traitor = traitor }) or {}) do
    local m = trial.make(make)
    if m then s:give_doubtful(m, traitor) end
    c:await(c.view_timeout / 1000)
  end
  if genuine then s:give(genuine) end
  s:close()
  if not s.doubtful then return "skipped", "the traitor sent no such message whose contents turncoat can change" end
  if s:recover() ~= "recovered" then
    return "skipped", "it fell behind, as it may after conflicting messages of a traitor"
  end
  experiment.note_able()
  return "refused", trial.details(s, "it kept working; the rules do not say whether it must check these contents")
end

---Asks a question that has a cluster of its own. q.fits chooses the message, which needs a view change if q.ends_view
---is set. q.list_makers gets an Offer, and gives a function for each false version.
---@param c table
---@param q Question
---@return string answer
---@return table details
function endurance.ask(c, q)
  experiment.begin(c, q)
  local answer, details = experiment.conclude(play(c, q))
  return answer, type(details) == "table" and details or { text = details, alone = true }
end

return endurance
