-- A survey lists the types of message that replicas send, and their fields, for the field scan. A hunt makes one
-- without faults, and one with each of the settings, which bring about the messages of recoveries. Those list only what
-- the first has not seen, such as the certificate that a proposal carries after a view change.
--
-- A survey leaves out:
--
--   - the elements of a list between the first and the last
--   - names with quotes, dots, brackets or characters beyond ASCII
--   - whatever exceeds TEXT_MAX bytes of names
--   - fields that may name the sender of an unsigned message, such as `id`, since no lie changes those

local fields = schedule.use "fields"

local surveys = {}

local LOOKS = 8 -- messages of a type whose fields are listed
local KNOWN_LOOKS = 120 -- of a type that the first survey has seen, and that may have further fields now
local RECEIVERS = 3 -- of a type
local SENDERS = 8 -- likewise
local TEXT_MAX = 12000 -- bytes of a survey's list, which each later run has to read
local SLOTS_MAX = 4 -- that the last setting disturbs

surveys.SORTS = { "list", "message", "number", "bytes", "boolean", "last" }

-- The votes of the last phase are lost, so the view changes while replicas hold a certificate. Where views restart with
-- each sequence number, this is repeated until each replica has led a later one.
local function lose_commits(c, cast)
  local faults = {}
  for at = 0, not (cast.has.view_change and cast.phases[1]) and -1 or c.rounds and math.min(c.n, SLOTS_MAX) - 1 or 0 do
    faults[#faults + 1] = {
      "drop",
      kind = "vote",
      phase = cast.phases[#cast.phases],
      at = { kind = "propose", decisions = at },
      lasts = 3 * c.view_timeout,
      ends = { kind = "view_change" },
    }
  end
  return faults
end

-- Each returns its faults, and the decisions within which its messages are sent. proxy/runner/sources/draws/draws.c
-- has their number.
---@type (fun(c: table, cast: Cast): table[], integer)[]
surveys.SETTINGS = {
  function(c) return { { "drop", from = "leader", lasts = 2.5 * c.view_timeout, ends = 2 } }, 4 end,
  function(c) return { { "drop", to = c.n - 1, lasts = 1.5 * c.view_timeout, ends = 6 } }, 8 end,
  function(c) return { { "kill", node = c.n - 1, lasts = 2 * c.view_timeout, ends = 4 } }, 6 end,
  function(c, cast) return lose_commits(c, cast), c.rounds and SLOTS_MAX + 1 or 3 end,
}

---A type of message as a survey saw it. The sorts of part ("number", "list", …) are keys, too, with their paths. "last"
---has the numbers and bytes in the last element of a list.
---@class SentType
---@field type string
---@field setting integer? of SETTINGS; nil: it is sent without faults
---@field by integer? a sender that may be a traitor
---@field senders integer[] the first of all replicas that sent it
---@field to integer[] some of its receivers
---@field rotates boolean? several leaders sent it without any fault

---By type: the set of paths that the survey without faults has listed.
local function list_known(sent)
  local known = {}
  for _, entry in ipairs(sent or {}) do
    known[entry.type] = not entry.setting and {} or known[entry.type]
    for _, sort in ipairs(not entry.setting and surveys.SORTS or {}) do
      for _, path in ipairs(entry[sort] or {}) do
        known[entry.type][path] = true
      end
    end
  end
  return known
end

---@param d Draft without faults
---@param draw Draw
---@return table survey for surveys.see and surveys.list; its `faults` are those of the run
function surveys.begin(d, draw)
  local faults = draw.setting and surveys.SETTINGS[draw.setting](d.c, d.cast) or {}
  return {
    setting = draw.setting,
    fixed_powers = draw.fixed_powers,
    rows = {},
    looks = {},
    known = list_known(draw.sent),
    faults = faults[1] and d.able[faults[1][1]] and faults or {},
  }
end

---The parts of the message that are not among the known ones.
local function list_parts(c, m, known)
  local parts = {}
  for _, group in ipairs(m.decoded and m.kind ~= "request" and fields.group_parts(c, m) or {}) do
    local first, last = group[1], group[#group]
    if not known[first.path] and not first.path:find("^envelope%.") then
      table.insert(parts, first)
      parts[#parts + 1] = last ~= first
          and (last.type == "number" or last.type == "bytes")
          and { path = last.path, type = "last" }
        or nil
    end
  end
  return parts
end

---@param c table
---@param survey table
---@param m Message that the setting lets pass
function surveys.see(c, survey, m)
  survey.has_clients = survey.has_clients or m.from >= c.n
  if m.from >= c.n or m.to >= c.n or c.gossips and not c.tracks_peers and m.decoded and m.origin == "relayed" then
    return
  end
  local rows, known = survey.rows, survey.known[m.type]
  survey.looks[m.type] = (survey.looks[m.type] or 0) + 1
  local parts = survey.looks[m.type] <= (survey.setting and KNOWN_LOOKS or LOOKS) and list_parts(c, m, known or {})
    or {}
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

---A life has one traitor, so types share a sender where they can.
local function choose_sender(c, row, senders)
  for _, list in ipairs { senders, c.replicas } do
    for _, id in ipairs(list) do
      if row.links[id] and c:traitor(id) == id then
        senders[#senders + 1] = id
        return id
      end
    end
  end
end

local function describe_row(c, survey, row, senders)
  local all = {}
  for id in pairs(row.links) do
    all[#all + 1] = #all < SENDERS and id or nil
  end
  local entry = {
    type = row.type,
    setting = survey.setting,
    by = c.f > 0 and choose_sender(c, row, senders) or nil,
    to = {},
    senders = all,
    rotates = row.is_leading and #all > 1 and not survey.setting or nil,
  }
  for _, id in ipairs(entry.by and c.replicas or {}) do
    if row.links[entry.by][id] and #entry.to < RECEIVERS then table.insert(entry.to, id) end
  end
  return entry
end

---@param c table
---@param survey table
---@return SentType[] sent with as many paths as there is room for
---@return integer unlisted the number of types and paths that are left out
function surveys.list(c, survey)
  local sent, senders, room, unlisted = {}, {}, TEXT_MAX, #survey.rows
  local function fits(text, more)
    room = room - #text - more
    return room >= 0 and not text:find('[%c"\\\128-\255]')
  end
  for _, is_leading in ipairs { true, false } do -- few replicas lead
    for _, row in ipairs(survey.rows) do
      if row.is_leading == is_leading and fits(row.type, 220) then
        table.insert(sent, describe_row(c, survey, row, senders))
        unlisted = unlisted - 1 + (sent[#sent].by and #row.paths or 0)
      end
    end
  end
  for depth = 1, TEXT_MAX // 20 do
    for _, entry in ipairs(sent) do
      local part = entry.by and survey.rows[entry.type].paths[depth]
      if part and fits(part.path, 4) then
        entry[part.type] = entry[part.type] or {}
        table.insert(entry[part.type], part.path)
        unlisted = unlisted - 1
      end
    end
  end
  return sent, unlisted
end

return surveys
