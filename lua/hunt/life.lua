-- The life of a cluster in a hunt: it performs the first run that it is offered, and then further ones, one after the
-- other.
--
-- A traitor stays one, and counts as faulty from then on. So the runs without a traitor come first, and all others have
-- the same traitor. Where the leader stays, a traitor that was drawn as the leader must still lead. The hunt offers the
-- remaining runs to the next life (proxy/runner/sources/draws/blocks.c).

local lists = require "lists"

local strategies, operations, kinds = schedule.use "strategies", schedule.use "operations", schedule.use "draft".kinds
local form, roles, write = schedule.use "form", schedule.use "roles", schedule.use "text".write

local RUNS_MAX = 20 -- a finding that needs its whole life is shrunk from all of them
local TEXT_MAX = 16000 -- bytes of faults after which no further run is drawn

---One run that the hunt offers.
---@class OfferedRun
---@field strategy string
---@field seed integer
---@field run integer its number among those of its strategy
---@field is_alone boolean it needs a life of its own
---@field has_processes boolean false in the simulation
---@field has_clients boolean? the first survey saw their messages
---@field setup table[]? the faults with which its cluster must start (setups.lua)
---@field parent table[]? faults to vary

---@class Draw
---@field runs OfferedRun[]? nil: the run is a survey
---@field seed integer? the same for all lives of a hunt
---@field had integer[]? see pairs.lua
---@field sent SentType[]?
---@field setting integer? of a survey
---@field fixed_powers string? for the first survey: why turncoat cannot set the voting powers

---@class Life: Plan
---@field draw Draw
---@field able table<string, boolean>
---@field cuts_power boolean its runs do
---@field is_over boolean?
---@field draft Draft of its latest run
---@field is_done table<integer, boolean> by place in the offer
---@field ranks table<integer, integer> likewise, as last drawn
---@field bytes integer of their faults
---@field traitor integer?
---@field leaders integer[]? of the next n views, when the present run began
---@field first_leaders integer[] the same for the first run
---@field names table<integer, integer> for each replica of a fresh cluster, the one that has its role now
local Life = {}
Life.__index = Life

---The faults of a run that are known before the cluster starts.
---@param offered OfferedRun
---@return table[]
function Life.foresee(offered) return lists.join { offered.parent or {}, { operations.foresee(offered) } } end

local function cuts_power(offered)
  return lists.any(Life.foresee(offered), function(f) return kinds[f[1]] and kinds[f[1]].cuts_power end)
end

---What a life may do to processes. It can cut the power only if its first run does, because following the disks costs a
---fifth more.
---@param first OfferedRun
---@return string[] actions each optional
function Life.list_actions(first)
  local is_listed, actions = { power_off = not cuts_power(first) }, {}
  for _, kind in pairs(kinds) do
    for _, action in ipairs(kind.actions or {}) do
      if not is_listed[action] then
        is_listed[action], actions[#actions + 1] = true, action .. "?"
      end
    end
  end
  return actions
end

---An incident with an oracle of its own, or a late replica, affects the whole life.
local function is_alone(offered)
  local function affects_life(f) return f.late or kinds[f[1]] and kinds[f[1]].oracle end
  return offered.is_alone or lists.any(Life.foresee(offered), affects_life)
end

local function find_traitor(faults) return lists.map(faults, "by")[1] end

local function is_final(faults)
  return lists.any(faults, function(f) return kinds[f[1]].is_final end)
end

---Runs of a lower rank come first.
local function rank(faults) return (find_traitor(faults) and 2 or 0) + (is_final(faults) and 1 or 0) end

local function has_rotating_leader(sent) return lists.any(sent or {}, "rotates") end

function Life:fits(c, d)
  local by = find_traitor(d.faults)
  if lists.distinct(d.faults, "by")[2] or self.traitor and by ~= self.traitor then return false end
  return not by or not d.cast.is_leading or c:leader() == by or has_rotating_leader(self.draw.sent)
end

function Life:take(place, d)
  table.insert(self.parts, d.faults)
  self.is_done[place], self.draft, self.traitor = true, d, self.traitor or find_traitor(d.faults)
  self.bytes = self.bytes + #write(d.faults)
  self.is_over = #self.parts == RUNS_MAX
    or self.bytes > TEXT_MAX
    or is_final(d.faults)
    or is_alone(self.draw.runs[place])
  return place
end

---@param c table the context
---@param draw Draw with runs
---@return Life life with its first run
function Life.begin(c, draw)
  for _, offered in ipairs(draw.runs) do -- a corpus may have faults that are mistaken for this cluster
    offered.parent = lists.filter(offered.parent or {}, function(f) return not form.find_mistake(f, c.n) end)
  end
  local life = setmetatable({ draw = draw, parts = {}, is_done = {}, ranks = {}, bytes = 0, names = {} }, Life)
  life.able, life.cuts_power, life.first_leaders = strategies.list_able(c), cuts_power(draw.runs[1]), roles.list(c)
  life:take(1, strategies.draw(c, life, draw.runs[1]))
  return life
end

function Life:begin_part(c) self.leaders = roles.list(c) end

---@return integer? place of the next run in the offer; nil if the life is over
function Life:draw_next(c)
  self.names = has_rotating_leader(self.draw.sent) and {} or roles.match(self.first_leaders, roles.list(c))
  for wanted = self.traitor and 2 or 0, self.is_over and -1 or 3 do
    for place, offered in ipairs(self.draw.runs) do
      local is_open = not self.is_done[place] and (self.ranks[place] or wanted) == wanted
      local d = is_open
        and not is_alone(offered)
        and cuts_power(offered) == self.cuts_power
        and write(offered.setup) == write(self.draw.runs[1].setup)
        and strategies.draw(c, self, offered)
      if d then self.ranks[place] = rank(d.faults) end
      if d and self.ranks[place] == wanted and self:fits(c, d) then return self:take(place, d) end
    end
  end
end

---Hands over the `pairs` of a run, and the place of the `next`. `adapted` has its effective faults for a fresh cluster:
---each replica is replaced by the one that had its role when the life began.
function Life:end_part(c, handed)
  handed.pairs = schedule.use "pairs".identify(self.draft, handed.effective)
  handed.adapted = self.parts[2] and roles.rename(handed.effective, roles.match(self.leaders, self.first_leaders))
  handed.next = self:draw_next(c)
end

return Life
