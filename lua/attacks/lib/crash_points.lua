-- Gives crash points names that are the same in each decision and on each replica, and says which crashes are worth
-- trying at a point.
--
-- A replica appends three records to its journal in each decision. The second is "write 2 of data/journal", whatever
-- its offset is. Numbers in paths become #, and the name of a temporary file becomes *.
local points = {}

local WRITES_MAX = 2 -- to one file between two of its syncs; further ones are no new points

---The calls of one replica since a decision, a start or the like.
---@class Round
---@field situation string
---@field ignores_folders boolean? files with one name count as one, as those of several databases of one library
---@field repeats_max integer of one call on one file; further ones are no new points
---@field counts table<string, integer> by call and file
---@field writes table<string, integer> by file, since its last sync
---@field temporary table<string, true> paths
---@field call string? the latest, whose point "after" is still to come
---@field file string? the name of its file
---@field point string? its own name
local Round = {}
Round.__index = Round

---@param situation string
---@param repeats_max integer
---@return Round
function points.begin(situation, repeats_max)
  local round = { situation = situation, repeats_max = repeats_max, counts = {}, writes = {}, temporary = {} }
  return setmetatable(round, Round)
end

function Round:name_file(e)
  if e.exclusive then self.temporary[e.file] = true end
  local folder, name = ("/" .. e.file):match("^.*/([^/]*)/([^/]*)$")
  local path = folder .. "/" .. (self.temporary[e.file] and "*" or name)
  return (path:gsub("%x%x%x%x%x%x%x%x[%x-]*", "#"):gsub("%d+", "#"))
end

function Round:count_call(e)
  local file = self:name_file(e)
  self.file = file
  if e.call == "sync" or e.call == "create" then self.writes[file] = 0 end
  if e.call == "write" then
    self.writes[file] = (self.writes[file] or 0) + 1
    if self.writes[file] > WRITES_MAX then return nil end
  end
  local key = e.call .. " " .. file
  local count = (self.counts[key] or 0) + 1
  self.counts[key] = count
  if count > self.repeats_max then return nil end
  return ("%s %d of %s"):format(e.call, count, self.ignores_folders and file:gsub("^.*/", "*/") or file)
end

---Call it for each event of the replica.
---@param e table the event of on_write
---@return string? point such as "after write 2 of data/journal"; nil if it only repeats an earlier one
function Round:name(e)
  if e.when == "before" or e.call ~= self.call then self.point = self:count_call(e) end
  self.call = e.when == "before" and e.call or nil
  return self.point and e.when .. " " .. self.point
end

---The crashes at a point that leave another state than those at the points before it. For example, a kill just after a
---sync leaves the same files as a kill just after the write. Losses that need several unsynced changes are tried only
---at the first call of its kind on a file.
---@param e table the event of on_write
---@param point string its name
---@param has_spoken boolean the replica has made a promise or a decision since its previous point
---@return string[] losses "kill", or values of `how` for c:power_off
function points.list_losses(e, point, has_spoken)
  local may_reorder = e.unsynced >= 2 and point:find("^%a+ %a+ 1 ")
  if e.when == "before" then return has_spoken and { "all" } or {} end
  if e.call == "sync" then return may_reorder and { "all", "suffix" } or { "all" } end
  local can_tear = e.call == "write" and e.bytes >= 2
  local may_overtake_data = e.call == "rename" and may_reorder
  return (can_tear or may_overtake_data) and { "kill", "torn" } or { "kill" }
end

return points
