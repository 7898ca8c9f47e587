-- A cell names one experiment: a state, one of its steps, a disturbance, and for a lie its moment.
--
--   lost                                        only the state. It shows which steps the state has
--   lost: view_change: cut-half                 an incident
--   steady: prevote: value: after               a lie
--   steady: each step: value: after             the same lie in every step
--   steady: proposal: block time far: before    a lie with one change
--
-- A name does not tell which role the step's sender has. An offer may add that, as in "…: before as lagging".
local lists = require "lists"
local incidents, lies, moments = require "experiment.incidents", require "experiment.lies", require "experiment.moments"
local messages, states, steps = require "experiment.messages", require "experiment.states", require "experiment.steps"

---@class experiment.Cells
local cells = {}

---@class experiment.Rows
---@field state experiment.StateRow
---@field incident? experiment.Incident
---@field lie? experiment.Lie
---@field moment? experiment.Moment with each lie of a cell
---@field is_pressing? boolean its moment presses a finding, so it goes on after a violation

---@class experiment.Cell: experiment.Rows
---@field name string
---@field step? experiment.Step
---@field detail? string the one change that the lie makes
---@field source? "own"|"others"|"any" whose message the disturbance begins with: the traitor's, or a correct replica's
---@field fails_as_leader? boolean the traitor leads the view that fails, so that no late proposal can save it
---@field is_first? boolean it gets a cluster of its own, whose attack begins before the first proposal
---@field is_mirrored? boolean it is staged again: as in a cast, or with the other test for a collector
---@field cast string the same for cells that need the same roles, so that a slot suits all of them or none
---@field pairs string[] the pairs of rows that it covers
---@field misses integer how often its step did not come
---@field given? string the text by which an argument has named it

local SEPARATOR = ": "
local FIRST = "first slot, " -- begins the name of an offer for the first slot of a cluster

---@param first string
---@param second string
---@return string
local function pair(first, second) return first .. " × " .. second end

---@generic T: { name: string }
---@param rows T[]
---@param name string?
---@return T?
local function find_row(rows, name)
  return lists.find(rows, function(row) return row.name == name end)
end

---@param state experiment.StateRow
---@return experiment.Cell
function cells.make_survey(state)
  return { name = state.name, state = state, cast = state.name, pairs = { state.name }, misses = 0 }
end

---@param state experiment.StateRow
---@param step experiment.Step
---@param disturbance string its name
---@param source "own"|"others"|"any"
---@return experiment.Cell
local function make_cell(state, step, disturbance, source)
  local name = table.concat({ state.name, step.name, disturbance }, SEPARATOR)
  local cast = table.concat({ state.name, step.name, source }, SEPARATOR)
  return { name = name, state = state, step = step, source = source, cast = cast, pairs = {}, misses = 0 }
end

---@param step experiment.Step
---@return string
local function name_step(step) return ("%s (%s)"):format(step.name, step.situation) end

---@param state experiment.StateRow
---@param step experiment.Step
---@param incident experiment.Incident
---@return experiment.Cell
local function make_incident(state, step, incident)
  local cell = make_cell(state, step, incident.name, incident.source or "others")
  cell.incident = incident
  cell.pairs = { pair(state.name, incident.family) }
  if step.situation == "catching up" or step.situation == "start" then
    table.insert(cell.pairs, pair("catching up", incident.name))
  elseif steps.is_usual(step) or steps.ends_view(step) and state.name ~= "lost" then
    table.insert(cell.pairs, pair(name_step(step), incident.restarts and "a restart" or "a fault of links"))
  else
    table.insert(cell.pairs, pair(name_step(step), incident.name))
  end
  if state.name == "lost" and steps.ends_view(step) and cell.source ~= "own" then
    cell.fails_as_leader, cell.cast = true, cell.cast .. " after its own view"
  end
  return cell
end

---@param step experiment.Step
---@return boolean needs a lie in each step may miss it, since the traitor must have a role, or it is no statement
local function needs_own_cell(step)
  if step.kind == "other" then return step.situation ~= "catching up" end -- the normal case has the same
  return step.roles[1] ~= "backup" or not messages.IS_STATEMENT[step.kind]
end

---A lie in each step covers the pairs of the tables. One in a single step covers what that may miss: the fields of a
---message that only some replicas send, each certificate, the leader's other value, and each change of a block.
---@param state experiment.StateRow
---@param step experiment.Step
---@param lie experiment.Lie
---@param moment experiment.Moment
---@param detail? experiment.Detail
---@return experiment.Cell
local function make_lie(state, step, lie, moment, detail)
  local disturbance = lie.name .. (detail and " " .. detail.name or "")
  local is_own = moment.replaces or moment.presses or lie.moment and step.name ~= steps.EACH
  local cell = make_cell(state, step, disturbance .. SEPARATOR .. moment.name, is_own and "own" or lie.source)
  local is_first = moment == moments[1]
  cell.lie, cell.moment, cell.detail = lie, moment, detail and detail.name
  cell.is_pressing = moment.presses ~= nil
  if moment.name == "split" then
    step.roles, cell.cast = { "leader" }, cell.cast .. " as the leader"
  end
  if step.name == steps.EACH then
    local is_left_out = state.is_slow and lie ~= lies[1]
    cell.pairs = is_left_out and {} or { pair(state.name, lie.name), pair(lie.name, moment.name) }
    local is_in_product = moment.distance == -1 -- the lie `product` has the previous slots in each state
    if not (state.is_slow or moment.restarts or is_in_product) then
      table.insert(cell.pairs, pair(state.name, moment.name))
    end
    if state.name == "steady" and moment.replaces then -- other states may lose the lie, or decide without it
      table.insert(cell.pairs, pair(state.name, lie.name .. " " .. moment.name))
    end
  elseif detail then
    cell.pairs = { is_first and detail.is_brief and state.name == "steady" and disturbance or nil }
  elseif lie == lies[1] and is_first and needs_own_cell(step) or lie.needs_quorum and moment.replaces then
    cell.pairs = { pair(name_step(step), lie.name) }
  elseif lie.moment and step.has_proof and needs_own_cell(step) and not state.is_slow then
    cell.pairs = { pair(state.name, "false proofs in " .. step.name) }
  elseif lie.name == "value" and step.kind == "propose" and moment.replaces and step.situation == "view change" then
    cell.pairs = { pair(state.name, "the leader's other value") }
  end
  return cell
end

---@param step experiment.Step
---@param lie experiment.Lie
---@param moment experiment.Moment
---@return boolean
local function can_combine(step, lie, moment)
  if moment.presses then return false end
  if moment.replaces and lie.source == "others" or moment.distance and lie.name == "replay" then return false end
  if lie.moment and lie.moment ~= moment.name or moment.prepare and lie.list_details then return false end
  if step.name == steps.EACH then return not lie.list_details and not lie.needs_quorum end
  if lie.kinds and not lie.kinds[step.kind] or lie.needs_quorum and not step.has_quorum then return false end
  if lie.needs_quorum and moment.distance then return false end
  if steps.is_lost(step) then return moment.distance == 1 and not lie.list_details end
  return not moment.distance or messages.IS_STATEMENT[step.kind] == true
end

---A row with details has all of them in the steady state, at the first two moments. Its first stands for it elsewhere.
---@param list experiment.Cell[]
---@param state experiment.StateRow
---@param step experiment.Step
---@param lie experiment.Lie
---@param details experiment.Detail[]
local function add_lies(list, state, step, lie, details)
  for rank, moment in ipairs(moments) do
    local count = lie.list_details and math.min(#details, state.name == "steady" and rank <= 2 and #details or 1) or 1
    for at = 1, can_combine(step, lie, moment) and count or 0 do
      list[#list + 1] = make_lie(state, step, lie, moment, lie.list_details and details[at] or nil)
    end
  end
end

---Lists the cells of a state whose steps are known.
---@param state experiment.StateRow
---@param seen experiment.Step[]
---@param details table<string, experiment.Detail[]> by the name of a lie
---@return experiment.Cell[]
function cells.list(state, seen, details)
  local list = {}
  for _, step in ipairs(state.is_alone and {} or { steps.make_each(), table.unpack(seen) }) do
    for _, lie in ipairs(lies) do
      add_lies(list, state, step, lie, details[lie.name] or {})
    end
    local is_moment = messages.IS_STATEMENT[step.kind] or step.kind == "sync" and state.name ~= "steady"
    for _, incident in ipairs(is_moment and not steps.is_lost(step) and incidents or {}) do
      list[#list + 1] = make_incident(state, step, incident)
    end
  end
  return list
end

---The first slot has no decision to build on or to report, so programs have special cases for it.
---@param state experiment.StateRow
---@return experiment.Cell[] cells that hold the steps of that slot at the brink
function cells.list_first(state)
  if state.name ~= "steady" and state.name ~= "lost" then return {} end
  local cell = make_lie(state, steps.make_each(), assert(find_row(lies, "product")), assert(find_row(moments, "brink")))
  cell.is_first, cell.pairs = true, { pair(state.name, "the first slot") }
  return { cell }
end

---@param lie experiment.Lie
---@return experiment.Cell[] cells that tell it where a replica which accepts it forks or halts the cluster
function cells.list_presses(lie)
  local list = {}
  for _, moment in ipairs(lie.list_details and {} or moments) do
    for _, name in ipairs(moment.presses or {}) do
      list[#list + 1] = make_lie(assert(states.find(name)), steps.make_each(), lie, moment)
    end
  end
  return list
end

---@param c turncoat.Context
---@param name string
---@return experiment.Cell?
local function parse_name(c, name)
  local words = {}
  for word in (name .. SEPARATOR):gmatch("(.-)" .. SEPARATOR) do
    words[#words + 1] = word
  end
  local state = states.find(words[1])
  if not state or #words == 2 or state.is_alone and #words > 1 then return nil end
  if #words == 1 then return cells.make_survey(state) end
  local step = steps.guess(c, words[2])
  if #words == 3 then
    local incident = find_row(incidents, words[3])
    return incident and make_incident(state, step, incident)
  end
  local row, detail = table.concat(words, SEPARATOR, 3, #words - 1):match "^(%S*) ?(.*)$"
  local lie, moment = find_row(lies, row), find_row(moments, words[#words])
  if not lie or not moment or lie.list_details and detail == "" then return nil end
  return make_lie(state, step, lie, moment, detail ~= "" and { name = detail, is_brief = false } or nil)
end

---Makes the cell that an argument names. It covers no pair, because only a survey knows the situation of its step.
---@param c turncoat.Context
---@param text string its name, or that of its offer
---@return experiment.Cell? cell nil if the name has another form, or a table lacks the row
function cells.parse(c, text)
  local name, role = text:match "^(.*: [%a-]+) as (%a+)$"
  local cell = parse_name(c, ((name or text):gsub("^" .. FIRST, "")))
  if not cell then return nil end
  if role and cell.step then cell.step.roles = { role } end
  cell.given, cell.pairs = text, {}
  return cell
end

---What keeps one cell from its step or its lie does the same to its like, and so does what spoils a cluster.
---@param cell experiment.Cell
---@return table<experiment.Outcome, string> keys that are equal for the cells which would have that outcome, too
function cells.get_likeness(cell)
  local step, lie = cell.step, cell.lie
  if not step then return {} end
  local disturbance = (lie or cell.incident).name .. (cell.detail and " " .. cell.detail or "")
  local sender = step.name == steps.EACH and disturbance or cell.source
  return {
    missed = table.concat({ cell.state.name, step.name, sender }, SEPARATOR),
    void = lie and table.concat({ name_step(step), disturbance, cell.moment.name }, SEPARATOR),
    stuck = disturbance,
  }
end

---@param c turncoat.Context
---@param cell experiment.Cell
---@return number seconds that its disturbance adds to its state, roughly
local function estimate_seconds(c, cell)
  local row = cell.incident or cell.moment
  local waits = row and (cell.incident or row.restarts or row.replaces)
  return 2 * c.pace + (waits and c.view_timeout or 0) + (row and row.restarts and c.start_time or 0)
end

---@param c turncoat.Context
---@param cell experiment.Cell
---@param seconds number that its state has taken alone
---@return experiment.Offer
function cells.make_offer(c, cell, seconds)
  local role = cell.step and cell.step.roles[1]
  local is_guessed = not role or role == steps.guess(c, cell.step.name).roles[1]
  return {
    name = cell.given or (cell.is_first and FIRST or "") .. cell.name .. (is_guessed and "" or " as " .. role),
    is_first = cell.is_first,
    is_survey = not cell.step or nil,
    is_spread = cell.incident and cell.incident.family == "a stop" or nil,
    pairs = cell.pairs,
    seconds = seconds + estimate_seconds(c, cell),
    group = cell.state.name,
    like = cells.get_likeness(cell),
  }
end

return cells
