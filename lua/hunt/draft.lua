-- A draft: the faults of one run while a strategy draws them.

local lists = require "lists"

local FAULTS_MAX = 8

local kinds = {}
for _, module in ipairs { "faults", "lies", "incidents" } do
  lists.assign(kinds, schedule.use(module))
end

---What the faults of a run have in common, so that they meet: the replicas that they aim at, and the time.
---@class Cast
---@field victim integer a replica
---@field traitor integer
---@field leader integer the leader, or the next replica that may be a traitor
---@field is_leading boolean the traitor is meant to be the leader
---@field timeout number seconds of the view timer
---@field decision integer of the attack, at which most faults begin
---@field types table[] rows of c.types between replicas
---@field sent SentType[] the types that replicas send each other without faults, as far as known
---@field phases string[] of votes, in their order
---@field has table<string, boolean> the kinds of message and phases that the protocol has
---@field target fun(r: Random): integer|string a replica or a role, mostly the victim
---@field time fun(r: Random, factors: number[]): number about one of these multiples of the view timer, with two digits

---@return Cast
local function draw_cast(c, r, traitor)
  local roles = { leader = c:leader(), next = c:leader(c.view + 1), other = r:pick(c.replicas) }
  local role = r:weighted { leader = 0.5, next = 1.5, other = 2 }
  local betraying = r:weighted { leader = 3, next = 1, other = 1 }
  local cast = {
    victim = roles[role],
    traitor = traitor or c:traitor(roles[betraying]),
    is_leading = betraying == "leader",
    leader = traitor or c:traitor(roles.leader),
    timeout = c.view_timeout,
    decision = r:pick { 0, 0, 0, 1 },
    sent = {},
    types = {},
    phases = {},
    has = {},
  }
  for _, row in ipairs(c.types) do
    if row.kind ~= "request" and row.kind ~= "reply" then table.insert(cast.types, row) end
    if row.kind == "vote" and not cast.has[row.phase] then table.insert(cast.phases, row.phase) end
    cast.has[row.kind], cast.has[row.phase] = true, true
  end
  cast.phases = c.rules and c.rules.phases or cast.phases
  function cast.target(random)
    if random:chance(0.6) then return role == "other" and cast.victim or role end
    return random:pick { "leader", "leader", "next", random:pick(c.replicas) }
  end
  function cast.time(random, factors)
    return tonumber(("%.2g"):format(cast.timeout * random:pick(factors) * (0.8 + 0.4 * random:real())))
  end
  return cast
end

---@class Draft
---@field c table the context
---@field r Random
---@field cast Cast
---@field faults table[]
---@field has_clients boolean? the first survey saw their messages
---@field life Life in which the run takes place
---@field able table<string, boolean> the kinds of fault that the cluster can have
---@field add fun(self: Draft, name: string, given?: table): table?
local Draft = { kinds = kinds }
Draft.__index = Draft

---@param c table the context
---@param r Random
---@param able table<string, boolean>
---@param traitor integer? the replica that is a traitor already
---@return Draft
function Draft.new(c, r, able, traitor)
  return setmetatable({ c = c, r = r, able = able, faults = {}, cast = draw_cast(c, r, traitor) }, Draft)
end

---Begins with the faults of an earlier run, without those that the cluster cannot have.
---@param parent table[]
---@return boolean has_faults
function Draft:inherit(parent)
  local cast = self.cast
  for _, f in ipairs(parent) do
    local copy = lists.assign({}, f) -- a run may be drawn several times before a life takes it
    local is_of_start = f.late or kinds[f[1]].is_setup
    if self.able[f[1]] and not is_of_start and #self.faults < FAULTS_MAX then table.insert(self.faults, copy) end
    cast.traitor = f.by or cast.traitor
    cast.decision = math.type(f.at) == "integer" and f.at or type(f.at) == "table" and f.at.decisions or cast.decision
  end
  return #self.faults > 0
end

---Makes a fault begin when another one ends.
---@param f table
---@param other table
function Draft.follow(f, other)
  local at = type(other.at) == "table" and other.at.kind == "propose" and (other.at.decisions or 0) or other.at or 0
  if math.type(at) == "integer" and math.type(other.ends) == "integer" and not other.wait then
    f.at, f.wait = at + other.ends, nil
    return
  end
  f.at, f.wait = other.at, other.lasts and tonumber(("%.3g"):format((other.wait or 0) + other.lasts)) or other.wait
end

---Draws when a fault begins and ends. It waits for an event of a recovery only if other faults may bring that about.
---@param f table
---@return table f
function Draft:draw_timing(f)
  local r, cast, kind, other = self.r, self.cast, kinds[f[1]], self.r:pick(self.faults)
  local has_restart = lists.any(self.faults, function(earlier) return kinds[earlier[1]].restarts end)
  local function weigh(event, weight) return other and cast.has[event] and weight or 0 end
  local when = r:weighted {
    decision = 6,
    vote = cast.has.vote and 1 or 0,
    restart = has_restart and 2 or 0,
    after = other and 1.5 or 0,
    view_change = weigh("view_change", 2),
    new_view = weigh("new_view", 0.7),
    sync = weigh("sync", 1),
  }
  f.at, f.wait = nil, nil
  if when == "decision" then
    f.at = cast.decision + r:pick { 0, 0, 0, 1, 1, 2 }
    f.wait = r:chance(0.15) and cast.time(r, { 0.02, 0.2, 1 }) or nil
  elseif when == "vote" then
    f.at = { kind = "vote", phase = r:pick(cast.phases), decisions = cast.decision > 0 and cast.decision or nil }
  elseif when == "after" then
    Draft.follow(f, other)
  else
    f.at = when == "restart" and when or { kind = when }
  end
  if kind.lasting then return f end
  f.lasts =
    cast.time(r, kind.lies and { 1, 2, 3 } or kind.message and { 0.2, 1, 1.5, 2.5, 4 } or { 0.05, 0.3, 1, 1.5, 2.5 })
  -- little is new while the cluster just decides
  f.ends = r:chance(0.8) and r:pick(kind.lies and { 3, 5, 8 } or { 1, 2, 3, 5 }) or nil
  if cast.has.new_view and when ~= "new_view" and r:chance(0.1) then
    f.ends = { kind = r:pick { "view_change", "new_view" } }
  end
  return f
end

---Adds a fault of this kind, if the cluster can have it and there is room.
---@param name string
---@param given? table in place of what the kind would draw; times that it lacks are drawn
---@return table? fault
function Draft:add(name, given)
  if not self.able[name] or #self.faults >= FAULTS_MAX then return nil end
  local f = given or kinds[name].draw and kinds[name].draw(self.c, self.r, self.cast) or {}
  local own = { at = f.at, wait = f.wait, lasts = f.lasts, ends = f.ends }
  f[1], f.by, f.seed = name, f.by or kinds[name].lies and self.cast.traitor or nil, self.r:int(1, 999)
  self:draw_timing(f)
  if own.at or own.wait then
    f.at, f.wait = own.at, own.wait
  end
  if own.lasts then
    f.lasts, f.ends = own.lasts, own.ends
  end
  table.insert(self.faults, f)
  return f
end

---Adds faults of kinds that are drawn by their weights.
---@param names string[]
---@param count integer
function Draft:add_some(names, count)
  local weights = {}
  for _, name in ipairs(names) do
    weights[name] = self.able[name] and (kinds[name].weight or 1) or nil
  end
  for _ = 1, next(weights) and count or 0 do
    self:add(self.r:weighted(weights))
  end
end

---Removes a fault, or draws its time or the rest of it again.
function Draft:change()
  local r, faults = self.r, self.faults
  local change, at = r:weighted { retime = 2, redraw = 1.5, remove = #faults > 2 and #faults or 0 }, r:int(1, #faults)
  local f = table.remove(faults, at)
  local redrawn = change == "redraw" and self:add(f[1])
  if redrawn then
    redrawn.at, redrawn.wait = f.at, f.wait
  elseif change ~= "remove" then
    table.insert(faults, at, self:draw_timing(f))
  end
end

return Draft
