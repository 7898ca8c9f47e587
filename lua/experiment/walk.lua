-- The scheduler of experiments. It makes one after the other on the same cluster, because a start costs more than most
-- experiments do.
--
--   local walk = Walk.new(c, trail, { is_whole = false, selects = function(cell) return true end })
--   walk:run()       -- in the attack's `run`
--   walk:report()    -- in `on_end`
--
-- At each new proposal it begins the best open cell whose roles suit that slot. The first cell of a state is the state
-- alone, which shows its steps. If a leader stays and no cell suits it, a lost proposal brings the next one.
--
-- The walk ends early if the cluster is spent: a replica has not recovered, the traitor no longer takes part, or the
-- time of an attack is over. The trail then tells a gate what is left for a fresh cluster.
local Agenda, History = require "experiment.agenda", require "experiment.history"
local Refusals, Stage = require "experiment.refusals", require "experiment.stage"
local cells, lies, messages = require "experiment.cells", require "experiment.lies", require "experiment.messages"
local moments = require "experiment.moments"
local shape, states, steps = require "probes.lib.shape", require "experiment.states", require "experiment.steps"

---@class experiment.Options
---@field is_whole? boolean each cell is tried, and not only each pair of rows
---@field selects fun(cell: experiment.Rows): any which cells belong to this walk
---@field has_traitor? boolean without one, there are no lies
---@field votes_once? boolean the traitor signs no vote but its genuine one

---@class experiment.Walk
---@field private c turncoat.Context
---@field private trail Trail
---@field private options experiment.Options
---@field private agenda experiment.Agenda
---@field private history experiment.History
---@field private traitor? turncoat.Node
---@field private details table<string, experiment.Detail[]> by the name of a lie
---@field private offered? experiment.Cell[] the cells that may begin with the next slot
---@field private leaders turncoat.Node[] of the slots that did not suit them
---@field private stage? experiment.Stage
---@field private latest? experiment.Cell the last one that has begun
---@field private survey? experiment.Survey with a stage that has no disturbance
---@field private traitor_crashes integer
---@field private refused table<string, integer> by state: how often it was staged, from a refused proposal on
---@field private passed table<string, string[]> by state: the cells that were tried
---@field tried_count integer
---@field private has_lied? boolean
---@field has_disturbed? boolean one of the tried cells had a disturbance
---@field is_spent? boolean
---@field is_banned? boolean the cluster is spent only because the traitor no longer takes part
local Walk = {}
Walk.__index = Walk

---@class experiment.Survey
---@field steps experiment.Step[]
---@field refusals? experiment.Refusals
---@field proposal? turncoat.Message of the traitor

local MISSES_MAX = 2 -- tries of a step that does not come, unless its senders have more roles
local REPEATED_MAX = 2 -- aims
local RARE_SLOTS = 64 -- that pass until a rare state which has come once is given up
local ABSENCE_SLOTS = 8 -- for which the traitor may be no member, since the members of some chains take turns
local SECONDS_MAX = 3000 -- after which no experiment begins, since c:prolong adds at most an hour
local FILLER = cells.make_survey(assert(states.find "lost"))

---@param c turncoat.Context
---@return string? why no experiment can be made on this protocol
function Walk.find_obstacle(c)
  if not (shape.has_kind(c, "propose") and shape.has_kind(c, "vote")) then
    return "it needs proposals and votes in `says`"
  end
  return #c.groups > 1 and "the replicas form several groups" or nil
end

---@param cell experiment.Cell
---@return boolean?
local function needs_second_vote(cell)
  return cell.state.needs_traitor or cell.lie and cell.lie.source == "own" and cell.step.kind == "vote"
end

---@private
---@param cell experiment.Cell
---@return boolean
function Walk:is_possible(cell)
  local restarts = cell.incident and cell.incident.restarts or cell.moment and cell.moment.restarts
  if (restarts or cell.state.restarts) and not self.c:can "restart" then return false end
  if cell.state.is_alone and not states.has_stable_leader(self.c) then return false end
  if self.options.votes_once and needs_second_vote(cell) then return false end
  return self.traitor ~= nil or not cell.lie and cell.source ~= "own" and not cell.state.needs_traitor
end

---@param c turncoat.Context
---@param trail Trail
---@param options experiment.Options
---@return experiment.Walk
function Walk.new(c, trail, options)
  local self = setmetatable({ c = c, trail = trail, options = options, history = History.new(c) }, Walk)
  self.agenda, self.details, self.leaders = Agenda.new(options.is_whole or trail.is_aimed), {}, {}
  self.refused, self.passed, self.tried_count, self.traitor_crashes = {}, {}, 0, 0
  if options.has_traitor and c.f > 0 then
    local traitor = c.traitors[1] or c:traitor(c:leader())
    self.traitor = c:betray(traitor) and traitor or nil
  end
  -- A bug may need certain replicas in its roles, so a few aims are tried in as many slots as there are replicas.
  for round = 1, #trail.aims <= REPEATED_MAX and c.n or 1 do
    for _, aim in ipairs(trail.aims) do
      local cell = cells.parse(c, aim)
      if cell and self:is_possible(cell) and (round == 1 or not cell.detail) then self.agenda:add(cell) end
    end
  end
  for _, state in ipairs(trail.is_aimed and {} or states.list) do
    local survey = cells.make_survey(state)
    local is_left = trail:get_earlier(state.name) ~= "failed" and not trail:get_earlier(state.name .. " is complete")
    if is_left and options.selects(survey) and self:is_possible(survey) then self.agenda:add(survey) end
  end
  return self
end

---A disturbance that has cost a cluster would mostly do so again, and each halt takes long to judge. So a walk over the
---pairs leaves it out from then on, and reports its pairs as open. The trail remembers that under this name.
---@param cell experiment.Cell with a disturbance
---@return string
local function name_failure(cell)
  return ("%s %s has failed"):format((cell.lie or cell.incident).name, cell.detail or "")
end

-- ---- messages ----

---@private
---@param cell experiment.Cell
---@return experiment.Role? role that the traitor needs
function Walk:get_role(cell)
  if not cell.step then return cell.state.name == "steady" and self.traitor and cell.misses == 0 and "leader" or nil end
  if cell.source ~= "own" then return nil end
  return cell.step.roles[cell.misses % math.max(#cell.step.roles, 1) + 1]
end

---@private
---@param cell experiment.Cell
---@param slot experiment.Slot
---@return experiment.State? state nil if the roles of this slot do not suit the cell
function Walk:begin_state(cell, slot)
  local c, traitor, step, role = self.c, self.traitor, cell.step, self:get_role(cell)
  if cell.fails_as_leader and traitor and slot.leader ~= traitor then return nil end
  local reports = step ~= nil and step.kind == "view_change"
  local tells = cell.lie ~= nil and cell.lie.source == "own" and (reports or cell.step.name == steps.EACH)
  local stars = role == "lagging" or tells and cell.state.name == "prepared" and shape.has_kind(c, "view_change")
  local is_for_leader = reports or c:random(cell.name) < 0.5
  local cast = { is_for_leader = is_for_leader, traitor = traitor, stars = stars, is_mirrored = cell.is_mirrored }
  local state = states.begin(c, cell.state.name, slot, cast)
  if not state or not traitor then return state end
  local actual = steps.get_role(state, step and step.name or "", traitor)
  if role then return actual == role and state or nil end
  if actual == "lagging" then return nil end
  local is_others = cell.source == "others" and assert(step).roles[1] ~= "backup"
  return not (is_others and actual == "leader") and state or nil
end

---@private
---@param slot experiment.Slot
---@param proposal turncoat.Message
function Walk:begin_stage(slot, proposal)
  local c = self.c
  if c.rounds and slot.view > c.first_round or slot.view >> 62 ~= 0 or slot.sequence >> 62 ~= 0 then return end
  for _, cell in ipairs(assert(self.offered)) do
    local state = self:begin_state(cell, slot)
    local stage = state and Stage.new(cell, state, self.history, self.traitor)
    if state and stage and stage:prepare_rival(proposal) then
      self.stage, self.offered = stage, nil
      self.stage.has_rare_changes = self.options.is_whole
      self.stage.votes_once = self.options.votes_once
      self.survey = not cell.step and { steps = {}, refusals = Refusals.new(state) } or nil
      self.latest = cell ~= FILLER and cell or self.latest
      self.trail:begin(c, cell.name)
      return
    end
  end
  table.insert(self.leaders, slot.leader)
end

---@private
---@param m turncoat.Message
---@return turncoat.Verdict?
function Walk:route(m)
  local c = self.c
  if m.from >= c.n or m.to >= c.n or m.from == m.to then return nil end
  local is_relayed = m.decoded and messages.get_author(m) ~= m.from
  if is_relayed and m.to == self.traitor and messages.get_author(m) == m.to and c.gossips then
    return drop "the traitor's process must not receive its own lie"
  end
  local slot = m.decoded and states.open_slot(c, m)
  if slot then self.history:begin_slot(m) end
  if slot and self.offered then self:begin_stage(slot, m) end
  if m.decoded and not is_relayed then self.history:note(m) end
  local stage, survey = self.stage, self.survey
  if not stage or stage.phase == "over" then return nil end
  local step = steps.name(stage.state, m)
  local verdict = stage:route(m, step)
  if survey and step then steps.note(survey.steps, stage.state, m, step) end
  if survey and step and m.kind == "propose" and m.from == self.traitor and m.size <= Stage.SOURCE_BYTES_MAX then
    survey.proposal = survey.proposal or m:copy()
  end
  if verdict or not (survey and survey.refusals) then return verdict end
  survey.refusals:note(m)
  return survey.refusals:withholds(m, self.traitor) and drop "the view is to need each correct replica" or nil
end

-- ---- one experiment after the other ----

---@private
---@param condition fun(): any
---@param seconds number
---@return any result
function Walk:await(condition, seconds)
  self.c:prolong(seconds + 1, true)
  return self.c:await(condition, seconds)
end

---Offers cells to the coming slots. Returns once one has begun, or more slots would bring no other roles.
---@private
---@param offered experiment.Cell[]
---@return experiment.Stage?
function Walk:await_stage(offered)
  local c, limit = self.c, 2 * self.c.n + 2
  for _, cell in ipairs(offered) do
    if cell.state.is_rare and cell.step then limit = RARE_SLOTS end
  end
  local is_stable = not shape.of(c).rounds and not shape.of(c).blocks and limit < RARE_SLOTS
  local function is_in_vain()
    local count = #self.leaders
    return count >= limit or is_stable and count >= 2 and self.leaders[count] == self.leaders[count - 1]
  end
  self.stage, self.offered, self.leaders = nil, offered, {}
  repeat
    local count = #self.leaders
    local has_slot = self:await(
      function() return self.stage or #self.leaders > count end,
      c.start_time + c.recovery_bound
    )
  until not has_slot or self.stage or is_in_vain()
  self.offered = nil
  return self.stage
end

---The states alone find most for their time. Then come the cells that few slots suit.
---@private
---@param cell experiment.Cell
---@return integer
function Walk:rank(cell)
  if not cell.step then return self.options.is_whole and 3 or 1 end
  return (cell.fails_as_leader or self:get_role(cell) == "leader") and 2 or 3
end

---Some programs ban a traitor for most of its lies, and each ban costs a cluster. Once a cluster was spent, the lies
---therefore come last.
---@private
---@return experiment.Cell[]
function Walk:list_offers()
  local function is_harmless(cell) return not cell.lie and not cell.state.is_rare end
  local offered = self.trail.is_continued and self.agenda:list(is_harmless) or {}
  if not offered[1] then offered = self.agenda:list() end
  if offered[1].name == "steady" then return { offered[1] } end -- it lists the blocks
  table.sort(offered, function(a, b) return self:rank(a) < self:rank(b) end)
  return offered
end

---Finds a slot for one of the open cells. Leaders that stay are replaced until each replica has led.
---@private
---@return experiment.Stage? stage nil if no slot suits
function Walk:find_stage()
  local offered, needs_roles = self:list_offers(), false
  for _, cell in ipairs(offered) do
    needs_roles = needs_roles or not cell.state.is_rare
  end
  for _ = 1, self.c.n + 1 do
    local stage = self:await_stage(offered)
    if stage then return stage end
    local is_stable = #self.leaders >= 2 and self.leaders[#self.leaders] == self.leaders[#self.leaders - 1]
    self.is_spent = #self.leaders == 0
    local filler = is_stable and needs_roles and shape.has_kind(self.c, "view_change") and self:await_stage { FILLER }
    if not filler then break end
    self.is_spent = filler:play() == "stuck"
    if self.is_spent then break end
  end
  local is_offered = {}
  for _, cell in ipairs(self.is_spent and {} or offered) do
    is_offered[cell.cast] = cell.step ~= nil or self:get_role(cell) == nil -- else the traitor need not lead next time
    cell.misses = cell.misses + 1
  end
  local function is_void(cell) return not cell.step and (cell.state.is_rare or cell.state.is_alone) end
  self.agenda:remove(function(cell) return is_offered[cell.cast] and is_void(cell) end, true)
  self.agenda:remove(function(cell) return is_offered[cell.cast] end)
end

---@private
---@param cell experiment.Cell
function Walk:cover(cell)
  local names = self.passed[cell.state.name] or {}
  self.passed[cell.state.name], names[#names + 1] = names, cell.step and cell.name
  self.agenda:cover(cell)
end

---Lists the cells of a state once its steps are known.
---@private
---@param stage experiment.Stage
---@param survey experiment.Survey
function Walk:list_cells(stage, survey)
  for _, lie in ipairs(lies) do
    local is_wanted = false
    for _, moment in ipairs(moments) do
      is_wanted = is_wanted or self.options.selects { state = stage.cell.state, lie = lie, moment = moment }
    end
    if is_wanted and lie.list_details and survey.proposal and not self.details[lie.name] then
      self.details[lie.name] = lie.list_details(stage, survey.proposal)
    end
  end
  for _, cell in ipairs(cells.list(stage.cell.state, survey.steps, self.details)) do
    if self.options.selects(cell) and self:is_possible(cell) then
      self.agenda:add(cell)
      if self.trail:get_earlier(cell.name) then self:cover(cell) end
    end
  end
  self.agenda:remove(function(cell)
    if not cell.step then return false end
    return self.trail:get_earlier(cell.name) or not self.options.is_whole and self.trail:get_earlier(name_failure(cell))
  end)
end

---One refusal may be an accident of timing, so the state is staged again, up to once for each replica as the leader.
---@private
---@param cell experiment.Cell
---@param survey experiment.Survey
---@return boolean is_settled
function Walk:judge_refusal(cell, survey)
  local refuser, has_refused = survey.refusals and survey.refusals.refuser, self.refused[cell.name] ~= nil
  if not refuser and not has_refused then return true end
  self.refused[cell.name] = (self.refused[cell.name] or 0) + 1
  if refuser and has_refused then
    local text = 'in the state "%s", replica %d twice refused the timely proposal of a correct leader'
    self.c:check("proposal-refused", false, text:format(cell.state.text, refuser))
    return true
  end
  return self.refused[cell.name] > self.c.n
end

---@private
---@param stage experiment.Stage
---@param outcome experiment.Outcome
function Walk:take_outcome(stage, outcome)
  local cell, survey = stage.cell, self.survey
  self.has_lied = self.has_lied or stage.lie_count > 0
  if outcome == "done" and stage.is_too_early then
    self.trail:set_passed(cell.name, false)
    return
  end
  if survey and outcome == "done" and not self:judge_refusal(cell, survey) then return end
  if cell.state.is_alone and outcome == "done" and not cell.is_mirrored then
    cell.is_mirrored, self.refused[cell.name] = true, nil
    return
  end
  if outcome == "missed" or outcome == "void" then self.trail:set_passed(cell.name, false) end
  if outcome == "missed" then
    cell.misses = cell.misses + 1
    if cell.misses < math.max(MISSES_MAX, cell.source == "own" and #cell.step.roles or 0) then return end
  end
  -- What keeps one cell from its step or its lie does the same to its like.
  local role = self:get_role(cell)
  self.agenda:remove(function(other)
    local is_void = outcome == "void"
      and other.lie == cell.lie
      and other.detail == cell.detail
      and other.moment == cell.moment
    return is_void and other.step.name == cell.step.name and other.step.situation == cell.step.situation
  end, true)
  self.agenda:remove(function(other)
    if outcome ~= "missed" or not cell.step or other.step ~= cell.step then return other == cell end
    if cell.step.name == steps.EACH then return other.lie == cell.lie end
    return role == nil or self:get_role(other) ~= nil
  end)
  if outcome == "done" or outcome == "stuck" then
    self:cover(cell)
    self.tried_count = self.tried_count + 1
    self.has_disturbed = self.has_disturbed or cell.step ~= nil or cell.state.is_alone
  end
  if survey and outcome == "done" and not self.trail.is_aimed then self:list_cells(stage, survey) end
end

---Lies are made of the traitor's messages, so it must take part. Its process may have failed over its own lies, or the
---chain may have expelled it for them.
---@private
---@return boolean is_back
function Walk:await_traitor()
  local c, traitor = self.c, self.traitor
  if not traitor then return true end
  local function is_member() return c:power(traitor) > 0 end
  if not self:await(is_member, ABSENCE_SLOTS * (c.view_timeout + c.pace)) then return false end
  local front = states.find_front(c)
  local function is_back() return (c:decided(traitor) or -1) >= front end
  if c:crashes(traitor) == self.traitor_crashes and self:await(is_back, 2 * (c.view_timeout + c.pace)) then
    return true
  end
  if not c:can "restart" then return false end
  self.traitor_crashes = c:crashes(traitor)
  c:kill(traitor)
  c:restart(traitor)
  return self:await(is_back, c.start_time + 4 * (c.view_timeout + c.pace)) and true or false
end

---Makes the experiments. Call it in `run`. It replaces the attack's `on_message` meanwhile.
function Walk:run()
  local c = self.c
  c:intercept(function(_, m) return self:route(m) end)
  local ends = c.now + SECONDS_MAX
  while self.agenda:list()[1] and not self.is_spent do
    if c.now > ends then
      self.latest = nil -- it has not spent the cluster
      break
    end
    local stage = self:find_stage()
    local outcome = stage and stage:play()
    if stage and outcome then
      c:note(("experiment %s: %s"):format(stage.cell.name, outcome))
      self:take_outcome(stage, outcome)
      self.is_banned = outcome ~= "stuck" and not self:await_traitor()
      self.is_spent = outcome == "stuck" or self.is_banned
    end
  end
  c:intercept(nil)
end

---The trail has no room for all cells of a night, so one point stands for those of a complete state.
---@private
---@param state string
function Walk:close_state(state)
  self.trail:set_passed(state .. " is complete", true)
  for _, name in ipairs(self.passed[state] or {}) do
    self.trail:set_passed(name, false)
  end
end

---Reports what was covered.
---@return string[] left the names of the cells that a fresh cluster should get
function Walk:report()
  local left, last = {}, self.latest
  if last and last.step then self.trail:set_passed(name_failure(last), true) end
  for _, state in ipairs(states.list) do
    local open = self.agenda:list_state(state.name)
    for _, cell in ipairs(open) do
      if cell ~= last or not self.trail.is_aimed then left[#left + 1] = cell.name end
    end
    if not open[1] and not self.trail.is_aimed and self.trail:is_tried(state.name) then self:close_state(state.name) end
  end
  local coverage = self.agenda:report()
  coverage.left = self.trail.is_aimed and left[1] and left or nil
  coverage.no_lies = self.trail.is_continued and not self.has_lied or nil
  self.c:report("experiments", coverage, "")
  return left
end

return Walk
