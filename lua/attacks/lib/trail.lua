-- What a walking attack has tried. Such an attack tries named points in turn, such as crashes or fields, and cannot go
-- on once a replica has failed. It has two arguments for that:
--
--   done    what earlier runs have tried, so that a fresh cluster gets only the rest
--   point   the only points to try, with "; " between them. proxy/run/short_attack.c finds those that a finding needs
--
-- An argument is too short for all names. `done` is therefore "FAILED.PASSED", with a hash of four characters for each
-- point. Each run that leaves a rest adds one failed point, so a series of runs ends.
local DIGITS = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
local HASH_LENGTH = 4
local DONE_LENGTH_MAX = 1 + 250 * HASH_LENGTH -- passed points beyond it are tried again
local FAILURES_MAX = 24
local FAILURES_WITHOUT_PASS_MAX = 6
local NAME_LENGTH_MAX = 160
local LISTED_MAX = 256 -- entries of each list in the report

---@class TrailTry
---@field name string
---@field point string the argument that repeats it
---@field node integer? its victim
---@field time_ns integer

---@class Trail
---@field aims string[] the names in the argument `point`
---@field is_aimed boolean there are such names
---@field is_continued boolean an earlier run has tried a part
---@field failures_max integer the attack gives up at that failure
---@field has_crash boolean? a replica has failed, so the tries since then do not count
---@field private outcomes table<string, "failed"|"passed"> by hash
---@field private earlier table<string, "failed"|"passed"> those of the argument `done`
---@field private tries TrailTry[] the latest ones
---@field private crashes integer? of all replicas, before the first try
---@field private skipped { pattern: string, names: string[] }[]?
local Trail = {
  ROUNDS = 6, -- tries of each aim, because the victim and the place of a tear differ each time
}
Trail.__index = Trail

-- Names come from the replicas' files and messages, and must fit into an argument.
local function clean(name) return (name:sub(1, NAME_LENGTH_MAX):gsub('[%c;"\\\128-\255]', "?")) end
Trail.clean = clean

local function clean_all(names)
  local cleaned = {}
  for i = 1, math.min(#names, LISTED_MAX) do
    cleaned[i] = clean(names[i])
  end
  return cleaned
end

-- FNV-1a
local function hash(name)
  local number, text = 0x811c9dc5, ""
  for _, byte in ipairs { clean(name):byte(1, -1) } do
    number = (number ~ byte) * 0x01000193 & 0xffffffff
  end
  for _ = 1, HASH_LENGTH do
    local place = number % #DIGITS + 1
    text, number = text .. DIGITS:sub(place, place), number // #DIGITS
  end
  return text
end

local function read_done(done)
  local outcomes = {}
  if done == "" then return outcomes end
  local failed, passed = done:match("^(%w+)%.(%w*)$")
  local is_whole = failed and #failed % HASH_LENGTH == 0 and #passed % HASH_LENGTH == 0
  assert(is_whole, "done: expected the value that `rest` has in the result.json of an earlier run")
  for outcome, hashes in pairs { failed = failed, passed = passed } do
    for key in hashes:gmatch(("."):rep(HASH_LENGTH)) do
      outcomes[key] = outcome
    end
  end
  return outcomes
end

---Adds `point` and `done` to the arguments of an attack.
---@param args table<string, (string|number|boolean)[]>
---@return table<string, (string|number|boolean)[]>
function Trail.add_args(args)
  args.point = { "", 'try only the point with this name, or several with "; " between them. A finding names its point' }
  args.done = { "", "leave out what earlier runs have tried. Take the value from `rest` in result.json" }
  return args
end

---@param args { point: string, done: string }? nil: the attack has no such arguments
---@return Trail
function Trail.new(args)
  local aims = {}
  for name in (args and args.point or ""):gmatch("[^; ][^;]*") do
    table.insert(aims, name)
  end
  local done = args and #aims == 0 and args.done or ""
  local trail =
    { aims = aims, is_aimed = #aims > 0, is_continued = done ~= "", tries = {}, failures_max = FAILURES_MAX }
  trail.earlier, trail.outcomes = read_done(done), read_done(done)
  return setmetatable(trail, Trail)
end

---@param name string
---@return "failed"|"passed"|nil outcome in the earlier runs
function Trail:get_earlier(name) return self.is_continued and self.earlier[hash(name)] or nil end

---Whether this run should try the point.
---@param name string
---@return boolean
function Trail:is_wanted(name)
  for _, aim in ipairs(self.aims) do
    if aim == clean(name) then return true end
  end
  return not self.is_aimed and not self:get_earlier(name)
end

---@param name string
---@return boolean is_tried by this run or an earlier one
function Trail:is_tried(name) return self.outcomes[hash(name)] ~= nil end

---Says whether the next run may leave out a point, or a whole stage of the attack. A failed point stays left out.
---@param name string
---@param is_passed boolean
function Trail:set_passed(name, is_passed)
  local key = hash(name)
  if self.outcomes[key] ~= "failed" then self.outcomes[key] = is_passed and "passed" or nil end
end

---@param c turncoat.Context
---@return boolean has_crashed a replica has failed since the first try
function Trail:has_crashed(c)
  local count = 0
  for _, id in ipairs(c.replicas) do
    count = count + c:crashes(id)
  end
  self.crashes = self.crashes or count
  return count > self.crashes
end

---Call it at the fault of each try.
---@param c turncoat.Context
---@param name string
---@param node integer? the victim, if it varies between tries
---@param after string? the point without which this one does not come
function Trail:begin(c, name, node, after)
  self.has_crash = self:has_crashed(c)
  if self.has_crash then return end
  if #self.tries == LISTED_MAX then table.remove(self.tries, 1) end
  local point = (after and clean(after) .. "; " or "") .. clean(name)
  table.insert(self.tries, { name = clean(name), point = point, node = node, time_ns = math.floor(c.now * 1e9) })
  self:set_passed(name, true)
end

---@param pattern string that the user gave
---@param names string[] of the points that it has left out
function Trail:set_skipped(pattern, names) self.skipped = { { pattern = pattern, names = clean_all(names) } } end

---Counts the latest try as failed.
---@private
---@return string? done
---@return string? reason why the attack gives up instead
function Trail:write_done()
  local hashes = { failed = {}, passed = {} }
  self.outcomes[hash(self.tries[#self.tries].name)] = "failed"
  for key, outcome in pairs(self.outcomes) do
    table.insert(hashes[outcome], key)
  end
  local failures = #hashes.failed
  if failures >= self.failures_max then return nil, ("the replicas failed at %d points"):format(failures) end
  if failures >= FAILURES_WITHOUT_PASS_MAX and #hashes.passed == 0 and #self.tries == 1 then
    return nil, ("the replicas failed at each of the first %d points"):format(failures)
  end
  return (table.concat(hashes.failed) .. "." .. table.concat(hashes.passed)):sub(1, DONE_LENGTH_MAX)
end

---Call it when the attack ends. reports/record/recorder_script.c puts the table into result.json.
---@param c turncoat.Context
---@param untried string[] the points and stages that are left because the attack ended early
---@param is_spent? boolean a fresh cluster should get them, even if no oracle has a finding
function Trail:report(c, untried, is_spent)
  local result, text = { tries = self.tries, skipped = self.skipped, is_spent = is_spent }, ""
  for _, aim in ipairs(self.aims) do
    if not self:is_tried(aim) then premise_doubt(c, 'the point "%s" never came', aim) end
  end
  if #untried > 0 and #self.tries > 0 and not self.is_aimed then
    local done, reason = self:write_done()
    result.rest = done and { "done=" .. done }
    result.untried = reason and { reason = reason, names = clean_all(untried) }
    if reason then text = ("the attack gives up, because %s; result.json lists what stayed untried"):format(reason) end
  end
  if result.rest or result.untried then c:check("walk", nil, ("%d of its points were not tried"):format(#untried)) end
  c:report("trail", result, text)
end

return Trail
