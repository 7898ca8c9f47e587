-- The tries of a walking attack. Such an attack tries named points in turn, such as experiments, crashes or fields, and
-- cannot go on once a replica has failed. It has the tag "walk", and two arguments with "; " between their names:
--
--   point   the points to try several times, because a finding may need them
--   cells   one batch of a walk: "all" that the attack finds, its "survey", or these points
--
-- proxy/runner/sources/cells/ plans the batches. It learns what there is to try from a run's offers, and what has
-- become of each point from the table `walk`.
local lists = require "lists"

local NAME_LENGTH_MAX = 160
local LISTED_MAX = 256 -- entries of a list in one table of the report
local REST_MAX = 6 * LISTED_MAX -- one call of a script may report eight tables

---@class experiment.Try
---@field name string
---@field point string the argument that repeats it
---@field node integer? its victim
---@field time_ns integer

---@class experiment.Offer a point for another run; plan.h of that source explains the fields
---@field name string
---@field is_due? boolean
---@field is_survey? boolean
---@field is_first? boolean
---@field is_spread? boolean
---@field pairs? string[]
---@field seconds? number
---@field group? string
---@field follows? string
---@field like? table<experiment.Outcome, string>

---@class experiment.Tries
---@field names string[] those of `point`, or else of `cells`. Without any, the attack tries all that it finds
---@field is_aimed boolean they are of `point`
---@field is_given boolean they are of `cells`
---@field is_survey boolean
---@field has_crash? boolean a replica has failed, so the tries since then do not count
---@field start_seconds? number what a fresh cluster costs, for an attack with a survey
---@field weight? integer if set, a batch of at least this weight may show the premise for this one
---@field presses? string[] points that get a run each if this batch has broken a rule, to reach a fork or a halt
---@field private is_batch boolean offers are wanted
---@field private is_named table<string, true>
---@field private outcomes table<string, experiment.Outcome> by name
---@field private marks experiment.Try[] the latest ones
---@field private crashes? integer of all replicas, before the first try
---@field private skipped? { pattern: string, names: string[] }[]
local Tries = {
  ROUNDS = 6, -- tries of each aim, because the victim and the place of a tear differ each time
}
Tries.__index = Tries

---Names come from the replicas' files and messages, and must fit into an argument.
---@param name string
---@return string
local function clean(name) return (name:sub(1, NAME_LENGTH_MAX):gsub('[%c;"\\\128-\255]', "?")) end
Tries.clean = clean

---Adds `point` and `cells` to the arguments of an attack.
---@param args table<string, (string|number|boolean)[]>
---@return table<string, (string|number|boolean)[]>
function Tries.add_args(args)
  args.point = { "", 'try only the point with this name, or several with "; " between them. A finding names its point' }
  args.cells = { "", "the points of one batch, which turncoat sets when it spreads the walk over several runs" }
  return args
end

---@param args? { point: string, cells: string } nil: the attack has no such arguments
---@return experiment.Tries
function Tries.new(args)
  local point, cells = args and args.point or "", args and args.cells or ""
  local self = setmetatable({ names = {}, outcomes = {}, marks = {} }, Tries)
  self.is_aimed = point:find "[^; ]" ~= nil
  self.is_batch = cells ~= "" and not self.is_aimed
  self.is_survey = self.is_batch and cells == "survey"
  self.is_given = self.is_batch and cells ~= "survey" and cells ~= "all"
  for name in (self.is_given and cells or point):gmatch "[^; ][^;]*" do
    table.insert(self.names, name)
  end
  self.is_named = lists.set(self.names)
  return self
end

---@param name string
---@return boolean is_wanted this run should try the point
function Tries:is_wanted(name) return not self.names[1] or self.is_named[clean(name)] ~= nil end

---@param name string
---@return boolean
function Tries:is_tried(name)
  local outcome = self.outcomes[clean(name)]
  return outcome == "done" or outcome == "stuck"
end

---Records what has become of a point. A later miss does not undo a try.
---@param name string
---@param outcome? experiment.Outcome nil: it must be tried again
function Tries:settle(name, outcome)
  local is_miss = outcome == "missed" or outcome == "void"
  if not (is_miss and self:is_tried(name)) then self.outcomes[clean(name)] = outcome end
end

---@param c turncoat.Context
---@return boolean has_crashed a replica has failed since the first try
function Tries:has_crashed(c)
  local count = 0
  for _, id in ipairs(c.replicas) do
    count = count + c:crashes(id)
  end
  self.crashes = self.crashes or count
  return count > self.crashes
end

---Marks the beginning of a try, so that triage can tell which ones preceded a finding.
---@param c turncoat.Context
---@param name string
---@param node? integer the victim, if it varies between tries
---@param after? string the point without which this one does not come
function Tries:mark(c, name, node, after)
  if #self.marks == LISTED_MAX then table.remove(self.marks, 1) end
  local point = (after and clean(after) .. "; " or "") .. clean(name)
  table.insert(self.marks, { name = clean(name), point = point, node = node, time_ns = math.floor(c.now * 1e9) })
end

---The same for a try that consists of one fault, and so is done at once.
---@param c turncoat.Context
---@param name string
---@param node? integer
---@param after? string
function Tries:make(c, name, node, after)
  self.has_crash = self:has_crashed(c)
  if self.has_crash then return end
  self:mark(c, name, node, after)
  self:settle(name, "done")
end

---Takes the latest try for the cause of a failure.
function Tries:blame_latest()
  if self.marks[1] then self:settle(self.marks[#self.marks].name, "stuck") end
end

---@param pattern string that the user gave
---@param names string[] of the points that it has left out
function Tries:set_skipped(pattern, names)
  self.skipped = { { pattern = pattern, names = lists.map(lists.first(names, LISTED_MAX), clean) } }
end

---@param c turncoat.Context
---@param offers experiment.Offer[] at most REST_MAX
function Tries:offer(c, offers)
  if not self.is_batch then return end
  for _, offer in ipairs(offers) do
    offer.name, offer.follows = clean(offer.name), offer.follows and clean(offer.follows)
  end
  for first = 1, #offers, LISTED_MAX do
    c:report("offers", { cells = table.move(offers, first, first + LISTED_MAX - 1, 1, {}) }, "")
  end
end

---@private
---@param c turncoat.Context
---@param rest experiment.Offer[]
function Tries:hand_on(c, rest)
  local left = lists.filter(self.names, function(name) return not self.outcomes[name] end)
  for _, offer in ipairs(rest) do
    offer.is_due = true
    table.insert(left, clean(offer.name))
  end
  self:offer(c, lists.first(rest, REST_MAX))
  if left[1] and (self.marks[1] or self.is_given) then
    c:check("walk", nil, ("%d of its points were not tried"):format(#lists.keys(lists.set(left))))
  end
end

---Call it when the attack ends. reports/record/recorder_script.c puts the table into result.json.
---@param c turncoat.Context
---@param rest? experiment.Offer[] if the attack has ended early: what it has left, beside the points that it was given
function Tries:report(c, rest)
  if rest and not self.is_aimed then self:hand_on(c, rest) end
  for _, name in ipairs(self.names) do
    if self.is_aimed and not self:is_tried(name) then premise_doubt(c, 'the point "%s" never came', name) end
    if not rest and not self.outcomes[name] then self:settle(name, "missed") end
  end
  local batch = { outcomes = {}, start_seconds = self.start_seconds, weight = self.weight, presses = self.presses }
  for name, outcome in pairs(self.outcomes) do
    table.insert(batch.outcomes, { name = name, outcome = outcome })
  end
  c:report("walk", { tries = self.marks, skipped = self.skipped, batch = self.is_batch and batch or nil }, "")
end

return Tries
