-- A survey lists the types of message that replicas send, and their fields, for the field scan. A hunt makes one
-- without faults, and one with each of its settings, which bring about the messages of recoveries. Those list only what
-- the first has not seen, such as the certificate that a proposal carries after a view change.
--
-- A survey leaves out:
--
--   - the elements of a list between the first and the last
--   - names with quotes, dots, brackets or characters beyond ASCII
--   - whatever exceeds TEXT_MAX bytes of names
--   - fields that may name the sender of an unsigned message, such as `id`, since no lie changes those

local lists = require "lists"
local field_scan, fields, strategies = schedule.use "field_scan", schedule.use "fields", schedule.use "strategies"

local LOOKS = 8 -- messages of a type whose fields are listed
local KNOWN_LOOKS = 120 -- of a type that the first survey has seen, and that may have further fields now
local RECEIVERS = 3 -- of a type
local SENDERS = 8 -- likewise
local TEXT_MAX = 12000 -- bytes of a survey's list, which each later run has to read

---A type of message as a survey saw it. The sorts of part ("number", "list", …) are keys, too, with their paths. "last"
---has the numbers and bytes in the last element of a list.
---@class SentType
---@field type string
---@field setting integer? of field_scan.SETTINGS; nil: it is sent without faults
---@field by integer? a sender that may be a traitor
---@field senders integer[] the first of all replicas that sent it
---@field to integer[] some of its receivers
---@field rotates boolean? several leaders sent it without any fault

---@class Survey: Plan
local Survey = {}
Survey.__index = Survey

---@param c table the context
---@param draw Draw without runs
---@return Survey
function Survey.begin(c, draw)
  local d = schedule.use "draft".new(c, schedule.use "random"(0), (strategies.list_able(c)))
  local faults, known = draw.setting and field_scan.SETTINGS[draw.setting](c, d.cast) or {}, {}
  for _, entry in ipairs(draw.sent or {}) do
    if not entry.setting then known[entry.type] = lists.set(field_scan.list_paths(entry)) end
  end
  local parts = { faults[1] and d.able[faults[1][1]] and faults or {} }
  return setmetatable({ parts = parts, draw = draw, draft = d, known = known, rows = {}, looks = {} }, Survey)
end

---The parts of the message that are not among the known ones.
local function list_parts(c, m, known)
  local parts = {}
  for _, group in ipairs(m.decoded and m.kind ~= "request" and fields.group_parts(c, m) or {}) do
    local first, last = group[1], group[#group]
    if not known[first.path] and not first.path:find("^envelope%.") then
      table.insert(parts, first)
      local is_plain = last.type == "number" or last.type == "bytes"
      if last ~= first and is_plain then table.insert(parts, { path = last.path, type = "last" }) end
    end
  end
  return parts
end

function Survey:see(c, m)
  self.has_clients = self.has_clients or m.from >= c.n
  if m.from >= c.n or m.to >= c.n or c.gossips and not c.tracks_peers and m.decoded and m.origin == "relayed" then
    return
  end
  local rows, known, looks = self.rows, self.known[m.type], (self.looks[m.type] or 0) + 1
  self.looks[m.type] = looks
  local parts = looks <= (self.draw.setting and KNOWN_LOOKS or LOOKS) and list_parts(c, m, known or {}) or {}
  if known and not parts[1] then return end
  local row = rows[m.type]
    or { type = m.type, is_leading = m.kind == "propose" or m.kind == "new_view", links = {}, paths = {} }
  if not rows[m.type] then
    rows[m.type], rows[#rows + 1] = row, row
  end
  row.links[m.from] = row.links[m.from] or {}
  row.links[m.from][m.to] = true
  for _, part in ipairs(parts) do
    if not row.paths[part.path] then
      row.paths[part.path], row.paths[#row.paths + 1] = true, part
    end
  end
end

---A life has one traitor, so types share a sender where they can: `chosen` has those of the earlier types.
local function describe_row(c, row, setting, chosen)
  local entry = { type = row.type, setting = setting, senders = lists.first(lists.keys(row.links), SENDERS) }
  local function may_betray(id) return c.f > 0 and row.links[id] and c:traitor(id) == id end
  entry.by = lists.find(chosen, may_betray) or lists.find(c.replicas, may_betray)
  entry.to = lists.first(lists.keys(row.links[entry.by] or {}), RECEIVERS)
  entry.rotates = row.is_leading and #entry.senders > 1 and not setting or nil
  chosen[#chosen + 1] = entry.by
  return entry
end

---@return SentType[] sent with as many paths as there is room for
---@return integer unlisted the number of types and paths that are left out
function Survey:list_types(c)
  local sent, chosen, room, unlisted = {}, {}, TEXT_MAX, #self.rows
  local function fits(text, more)
    room = room - #text - more
    return room >= 0 and not text:find('[%c"\\\128-\255]')
  end
  -- Few replicas lead, so their types choose a sender first.
  for _, row in ipairs(lists.rank(self.rows, function(row) return row.is_leading and 1 or 0 end)) do
    if fits(row.type, 220) then
      table.insert(sent, describe_row(c, row, self.draw.setting, chosen))
      unlisted = unlisted - 1 + (sent[#sent].by and #row.paths or 0)
    end
  end
  for depth = 1, TEXT_MAX // 20 do
    for _, entry in ipairs(sent) do
      local part = entry.by and self.rows[entry.type].paths[depth]
      if part and fits(part.path, 4) then
        entry[part.type] = entry[part.type] or {}
        table.insert(entry[part.type], part.path)
        unlisted = unlisted - 1
      end
    end
  end
  return sent, unlisted
end

---Hands over what a hunt needs to know of the cluster. What cannot be varied is among the limits of swarm.
function Survey:end_part(c, handed)
  local limits = strategies.list_limits(c)
  local setups, lacks = schedule.use "setups".list(c, self.draw.fixed_powers, self.has_clients)
  handed.sent, handed.unlisted = self:list_types(c)
  handed.pairs_of, handed.has_clients, handed.setups = #schedule.use "pairs".list(self.draft), self.has_clients, setups
  limits.swarm = limits.swarm or {}
  lacks[#lacks + 1] = limits.swarm.lacks
  limits.swarm.lacks = table.concat(lacks, "; ")
  return limits
end

return Survey
