-- Makes one experiment after the other on the same cluster, because a start costs more than most experiments do.
--
--   local batch = Batch.new(c, tries, { selects = function(cell) return true end })
--   batch:run()                          -- in the attack's `run`
--   tries:report(c, batch:report())      -- in `on_end`
--
-- At each new proposal it begins an open cell with roles that suit that slot. If a leader stays and no cell suits it, a
-- lost proposal brings the next one.
--
-- The cells are those that the arguments name, or else the surveys. A survey is a state alone, which shows its steps.
-- The cells of these steps are offered to the runner, or made here if this run is the only one.
--
-- The batch ends early if the cluster is spent: a replica has not recovered, or the traitor no longer takes part.
local History, lists = require "experiment.history", require "lists"
local Refusals, Stage = require "experiment.refusals", require "experiment.stage"
local cells, lies, messages = require "experiment.cells", require "experiment.lies", require "experiment.messages"
local moments = require "experiment.moments"
local shape, states, steps = require "probes.lib.shape", require "experiment.states", require "experiment.steps"

---@class experiment.Options
---@field is_whole? boolean each cell is tried, and not only each pair of rows
---@field only_offers? boolean other runs make the cells that a survey shows
---@field selects fun(cell: experiment.Rows): any which cells belong to this walk
---@field has_traitor? boolean without one, there are no lies
---@field votes_once? boolean the traitor signs no vote but its genuine one

---@class experiment.Batch
---@field private c turncoat.Context
---@field private tries experiment.Tries
---@field private options experiment.Options
---@field private open experiment.Cell[] neither tried nor given up
---@field private coverage experiment.Coverage
---@field private history experiment.History
---@field private traitor? turncoat.Node
---@field private details table<string, experiment.Detail[]> by the name of a lie
---@field private offered? experiment.Cell[] the cells that may begin with the next slot
---@field private leaders turncoat.Node[] of the slots that did not suit them
---@field private stage? experiment.Stage
---@field private latest? experiment.Cell the last one that has begun
---@field private lie? experiment.Lie that of the last cell with one
---@field private survey? experiment.Survey with a stage that has no disturbance
---@field private traitor_crashes integer
---@field private refused table<string, integer> by state: how often it was staged, from a refused proposal on
---@field private is_over? boolean `run` has returned
---@field tried_count integer
---@field offered_count integer cells with a disturbance
---@field has_disturbed? boolean one of the tried cells had a disturbance
---@field is_spent? boolean
local Batch = { find_obstacle = states.find_obstacle }
Batch.__index = Batch

---@class experiment.Coverage `experiments` in result.json
---@field states table<string, { listed: integer, tried: integer }>
---@field pairs table<string, boolean> whether each is covered
---@field left? string[] the points of the argument `point` that the run did not get to

---@class experiment.Survey
---@field began number
---@field steps experiment.Step[]
---@field refusals? experiment.Refusals
---@field proposal? turncoat.Message of the traitor

local MISSES_MAX = 2 -- tries of a step that does not come, unless its senders have more roles
local REPEATED_MAX = 2 -- aims
local RARE_SLOTS = 64 -- that pass until a rare state which has come once is given up
local ABSENCE_SLOTS = 8 -- for which the traitor may be no member, since the members of some chains take turns
local SECONDS_MAX = 3000 -- after which no experiment begins, since c:prolong adds at most an hour
local ALONE, GIVEN, LIED = 0, 1, 2 -- the weights of a batch for the premise of its walk
local FILLER = cells.make_survey(assert(states.find "lost"))

---@param cell experiment.Cell
---@return boolean?
local function needs_second_vote(cell)
  if cell.state.needs_traitor or cell.is_pressing then return true end
  return cell.lie and cell.lie.source == "own" and cell.step.kind == "vote"
end

---@package
---@param cell experiment.Cell
---@return boolean
function Batch:is_possible(cell)
  local restarts = cell.incident and cell.incident.restarts or cell.moment and cell.moment.restarts
  if (restarts or cell.state.restarts) and not self.c:can "restart" then return false end
  local row = cell.incident or cell.moment
  if row and row.needs_stored_votes and not self.c.stores_votes then return false end
  if cell.state.is_alone and not states.has_stable_leader(self.c) then return false end
  if self.options.votes_once and needs_second_vote(cell) then return false end
  return self.traitor ~= nil or not cell.lie and cell.source ~= "own" and not cell.state.needs_traitor
end

---@private
---@param list experiment.Cell[] that are possible
---@param seconds number that their state takes
---@param is_kept boolean this run is to make them
function Batch:add(list, seconds, is_kept)
  local counts, is_covered, offers = self.coverage.states, self.coverage.pairs, {}
  for _, cell in ipairs(list) do
    local state = cell.state.name
    counts[state] = counts[state] or { listed = 0, tried = 0 }
    counts[state].listed = counts[state].listed + 1
    for _, pair in ipairs(cell.pairs) do
      is_covered[pair] = is_covered[pair] or false
    end
    local is_useful = self.options.is_whole or cell.given or cell.pairs[1]
    if is_useful and is_kept then table.insert(self.open, cell) end
    if is_useful and self.options.only_offers and not cell.given then
      offers[#offers + 1] = cells.make_offer(self.c, cell, seconds)
      offers[#offers].is_due = self.options.is_whole or nil
      self.offered_count = self.offered_count + (cell.step and 1 or 0)
    end
  end
  self.tries:offer(self.c, offers)
end

---A bug may need certain replicas in its roles, so a few aims are tried in as many slots as there are replicas.
---@param c turncoat.Context
---@param tries experiment.Tries
---@return experiment.Cell[]
local function list_named(c, tries)
  local list = {}
  for round = 1, tries.is_aimed and #tries.names <= REPEATED_MAX and c.n or 1 do
    for _, name in ipairs(tries.names) do
      local cell = cells.parse(c, name)
      if cell and (round == 1 or not cell.detail) then table.insert(list, cell) end
    end
  end
  return list
end

---@param c turncoat.Context
---@param tries experiment.Tries
---@param options experiment.Options
---@return experiment.Batch
function Batch.new(c, tries, options)
  local self = setmetatable({ c = c, tries = tries, options = options, history = History.new(c) }, Batch)
  self.open, self.coverage = {}, { states = {}, pairs = {} }
  self.details, self.leaders, self.refused = {}, {}, {}
  self.tried_count, self.offered_count, self.traitor_crashes = 0, 0, 0
  if options.has_traitor and c.f > 0 then
    local traitor = c.traitors[1] or c:traitor(c:leader())
    self.traitor = c:betray(traitor) and traitor or nil
  end
  local list = list_named(c, tries)
  if not tries.names[1] then list = lists.filter(lists.map(states.list, cells.make_survey), options.selects) end
  self:add(lists.filter(list, function(cell) return self:is_possible(cell) end), 0, true)
  if options.only_offers then tries.start_seconds = c.now end
  if tries.is_given or options.only_offers then tries.weight = list[1] and list[1].step and GIVEN or ALONE end
  return self
end

---@private
---@param cell experiment.Cell
---@return integer gain 0 if it is not worth trying
function Batch:rate(cell)
  local is_covered, gain = self.coverage.pairs, 0
  for _, pair in ipairs(cell.pairs) do
    gain = gain + (is_covered[pair] and 0 or 1)
  end
  if self.options.is_whole or cell.given then return gain + 1 end
  return cell.state.is_slow and is_covered[cell.pairs[1]] and 0 or gain
end

---Ends the open cells that pass the test. Void ones do not count as listed.
---@private
---@param test fun(cell: experiment.Cell): any
---@param outcome experiment.Outcome
function Batch:close(test, outcome)
  self.open = lists.filter(self.open, function(cell)
    if not test(cell) then return true end
    local count = self.coverage.states[cell.state.name]
    if outcome == "void" then count.listed = count.listed - 1 end
    if cell.given or not cell.step then self.tries:settle(cell.given or cell.name, outcome) end
    return false
  end)
end

-- ---- messages ----

---@private
---@param cell experiment.Cell
---@return experiment.Role? role that the traitor needs
function Batch:get_role(cell)
  if not cell.step then return cell.state.name == "steady" and self.traitor and cell.misses == 0 and "leader" or nil end
  if cell.source ~= "own" then return nil end
  return cell.step.roles[cell.misses % math.max(#cell.step.roles, 1) + 1]
end

---@private
---@param cell experiment.Cell
---@param slot experiment.Slot
---@return experiment.State? state nil if the roles of this slot do not suit the cell
function Batch:begin_state(cell, slot)
  local c, traitor, step, role = self.c, self.traitor, cell.step, self:get_role(cell)
  if cell.fails_as_leader and traitor and slot.leader ~= traitor then return nil end
  local reports = step ~= nil and step.kind == "view_change"
  local tells = cell.lie ~= nil and cell.lie.source == "own" and (reports or cell.step.name == steps.EACH)
  if cell.is_pressing then
    reports, tells = true, false -- neither the traitor nor the next leader holds the prepared value
  end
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
function Batch:begin_stage(slot, proposal)
  local c = self.c
  if c.rounds and slot.view > c.first_round or slot.view >> 62 ~= 0 or slot.sequence >> 62 ~= 0 then return end
  for _, cell in ipairs(assert(self.offered)) do
    local state = self:begin_state(cell, slot)
    local stage = state and Stage.new(cell, state, self.history, self.traitor)
    if state and stage and stage:prepare_rival(proposal) then
      self.stage, self.offered = stage, nil
      self.stage.has_rare_changes = self.options.is_whole
      self.stage.votes_once = self.options.votes_once
      self.survey = not cell.step and { began = c.now, steps = {}, refusals = Refusals.new(state) } or nil
      self.latest = cell ~= FILLER and cell or self.latest
      self.lie = cell.lie or self.lie
      self.tries:mark(c, cell.name)
      return
    end
  end
  table.insert(self.leaders, slot.leader)
end

---@private
---@param m turncoat.Message
---@return turncoat.Verdict?
function Batch:route(m)
  local c = self.c
  if m.from >= c.n or m.to >= c.n or m.from == m.to then return nil end
  local is_relayed = m.decoded and messages.get_author(m) ~= m.from
  if is_relayed and m.to == self.traitor and messages.get_author(m) == m.to and c.gossips then
    return drop "the traitor's process must not receive its own lie"
  end
  local may_be_lie = is_relayed and m.kind == "propose" and messages.get_author(m) == self.traitor
  local slot, any
  if m.decoded and not may_be_lie then -- a lie's slot may be far ahead
    slot, any = states.open_slot(c, m)
  end
  if c.pace == 0 then slot = any end -- the attack has begun with the cluster, so it has missed no copy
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
function Batch:await(condition, seconds)
  self.c:prolong(seconds + 1, true)
  return self.c:await(condition, seconds)
end

---Offers cells to the coming slots. Returns once one has begun, or more slots would bring no other roles.
---@private
---@param offered experiment.Cell[]
---@return experiment.Stage?
function Batch:await_stage(offered)
  local c, is_rare = self.c, lists.any(offered, function(cell) return cell.state.is_rare and cell.step end)
  local limit = is_rare and RARE_SLOTS or 2 * c.n + 2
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
function Batch:rank(cell)
  if not cell.step then return 1 end
  return (cell.fails_as_leader or self:get_role(cell) == "leader") and 2 or 3
end

---The states take turns. A bug of any state then shows early, and each experiment meets what another state has left
---behind.
---@private
---@return experiment.Cell[] cells of those that need the same roles, only the best
function Batch:list_candidates()
  local useful = lists.filter(self.open, function(cell) return self:rate(cell) > 0 end)
  if useful[1] and useful[1].name == "steady" then return { useful[1] } end -- it lists the blocks
  local function rate(cell) return self:rate(cell) end
  local best = lists.map(lists.group(useful, "cast"), function(group) return lists.best(group, rate) end)
  best = lists.rank(best, rate)
  best = lists.rank(best, function(cell) return -self.coverage.states[cell.state.name].tried end)
  return lists.rank(best, function(cell) return -self:rank(cell) end)
end

---Finds a slot for one of the open cells. Leaders that stay are replaced until each replica has led.
---@private
---@param offered experiment.Cell[]
---@return experiment.Stage? stage nil if no slot suits
function Batch:find_stage(offered)
  local needs_roles = lists.any(offered, function(cell) return not cell.state.is_rare end)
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
  self:close(function(cell) return is_offered[cell.cast] and is_void(cell) end, "void")
  self:close(function(cell) return is_offered[cell.cast] end, "missed")
end

---Lists the cells of a state once its steps are known.
---@private
---@param stage experiment.Stage
---@param survey experiment.Survey
function Batch:list_cells(stage, survey)
  local seconds = self.c.now - survey.began
  for _, lie in ipairs(lies) do
    local is_wanted = false
    for _, moment in ipairs(moments) do
      is_wanted = is_wanted or self.options.selects { state = stage.cell.state, lie = lie, moment = moment }
    end
    if is_wanted and lie.list_details and survey.proposal and not self.details[lie.name] then
      self.details[lie.name] = lie.list_details(stage, survey.proposal)
    end
  end
  local first = self.options.only_offers and cells.list_first(stage.cell.state) or {}
  local list = lists.join { cells.list(stage.cell.state, survey.steps, self.details), first }
  list = lists.filter(list, function(cell) return self.options.selects(cell) and self:is_possible(cell) end)
  self:add(list, seconds, not self.options.only_offers)
end

---One refusal may be an accident of timing, so the state is staged again, up to once for each replica as the leader.
---@private
---@param cell experiment.Cell
---@param survey experiment.Survey
---@return boolean is_settled
function Batch:judge_refusal(cell, survey)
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

---Whether the cell stays open for another stage.
---@private
---@param stage experiment.Stage
---@param outcome experiment.Outcome
---@return boolean?
function Batch:must_repeat(stage, outcome)
  local cell = stage.cell
  if outcome == "missed" then
    local has_roles_left = cell.source == "own" and not self.tries.is_given and cell.misses + 1 < #cell.step.roles
    cell.misses = cell.misses + 1
    return cell.misses < MISSES_MAX or has_roles_left
  end
  if outcome ~= "done" then return false end
  if stage.is_too_early or self.survey and not self:judge_refusal(cell, self.survey) then return true end
  if not (cell.state.is_alone or stage.collector) or cell.is_mirrored then return false end
  cell.is_mirrored, self.refused[cell.name] = true, nil
  return true
end

---@private
---@param cell experiment.Cell
---@param outcome experiment.Outcome
function Batch:give_up(cell, outcome)
  local is_alone = self.tries.is_aimed or cell.given and outcome == "void"
  local key = not is_alone and cells.get_likeness(cell)[outcome]
  self:close(function(other) return other == cell or key and cells.get_likeness(other)[outcome] == key end, outcome)
end

---@private
---@param stage experiment.Stage
---@param outcome experiment.Outcome
function Batch:take_outcome(stage, outcome)
  local cell, count = stage.cell, self.coverage.states[stage.cell.state.name]
  if stage.lie_count > 0 and self.tries.weight then self.tries.weight = LIED end
  if self:must_repeat(stage, outcome) then return end
  if outcome == "missed" or outcome == "void" then
    self:give_up(cell, outcome)
    return
  end
  for _, pair in ipairs(cell.pairs) do
    self.coverage.pairs[pair] = true
  end
  count.tried, self.tried_count = count.tried + 1, self.tried_count + 1
  self.has_disturbed = self.has_disturbed or cell.step ~= nil or cell.state.is_alone
  if self.survey and outcome == "done" and not self.tries.is_aimed then self:list_cells(stage, self.survey) end
  self:close(function(other) return other == cell end, outcome)
end

---Lies are made of the traitor's messages, so it must take part. Its process may have failed over its own lies, or the
---chain may have expelled it for them.
---@private
---@return boolean is_back
function Batch:await_traitor()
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
function Batch:run()
  local c = self.c
  c:intercept(function(_, m) return self:route(m) end)
  local ends = c.now + SECONDS_MAX
  while not self.is_spent and c.now <= ends do
    local candidates = self:list_candidates()
    if not candidates[1] then break end
    local stage = self:find_stage(candidates)
    if stage then
      local outcome = stage:play()
      c:note(("experiment %s: %s"):format(stage.cell.name, outcome))
      self:take_outcome(stage, outcome)
      self.is_spent = outcome == "stuck" or not self:await_traitor()
    end
  end
  self.is_over = true
  c:intercept(nil)
end

---Reports what was covered. If the cluster is spent or a finding has ended the attack, the latest cell is the cause.
---@return experiment.Offer[]? rest the cells that a fresh cluster should get; nil if there are none
function Batch:report()
  local latest, coverage = self.latest, self.coverage
  if latest and (self.is_spent or not self.is_over) then
    self:close(function(cell) return cell == latest end, "stuck")
    self.tries:settle(latest.given or latest.name, "stuck")
  end
  local left = lists.filter(self.open, function(cell) return self:rate(cell) > 0 end)
  coverage.left = self.tries.is_aimed and left[1] and lists.map(left, "name") or nil
  for state, count in pairs(coverage.states) do
    coverage.states[state] = count.listed > 0 and count or nil
  end
  local presses = self.lie and cells.list_presses(self.lie) or {}
  presses = lists.filter(presses, function(cell) return self:is_possible(cell) and self.options.selects(cell) end)
  self.tries.presses = presses[1] and lists.map(presses, "name")
  self.c:report("experiments", coverage, "")
  return left[1] and lists.map(left, function(cell) return cells.make_offer(self.c, cell, 0) end)
end

return Batch
