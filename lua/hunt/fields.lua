-- The lies that change one field, or some bytes, of a traitor's messages. m:alter and m:garble refuse what it could not
-- say.

local changes = require "experiment.changes"
local lists = require "lists"
local traitor, new_random = schedule.use "lies_traitor", schedule.use "random"
local try, get = traitor.try, require "experiment.messages".get

local fields = {}

local TRIES_MAX = 24 -- changes that are drawn for one message
local CHOICES_MAX = 50 -- messages for which that is done
local REPEATS = 16 -- of a lie to each receiver at most, which may dial again at once for each
local TYPE_CHANCES = { 0.5, 0.75 } -- that a fault without a type takes the first one that it meets, and the second
-- Names of the sender that a description may not know of.
local SENDERS = {
  sender = true,
  from = true,
  node = true,
  replica = true,
  signer = true,
  proposer = true,
  author = true,
  origin = true,
  source = true,
  validator = true,
  peer = true,
  leader = true,
  id = true,
}
local OF_CLIENTS = { request = true, reply = true }
local RARE = { view_change = true, new_view = true, checkpoint = true, sync = true }

---@param path string
---@return string name of its last field
local function get_name(path) return (path:gsub("%[%d+%]$", "[]"):match("[^.]*$")) end

---The parts of a message, in groups that differ only in the elements of lists, so that long lists do not crowd out the
---rest.
---@param c table
---@param m Message
---@return table[][] groups of the rows of m:paths()
local function group_parts(c, m)
  local may_name = traitor.is_signed(c, m)
  return (
    lists.group(m:paths(), function(part)
      local key = part.path:gsub("%[%d+%]", "[]")
      local word = get_name(part.path):lower():gsub("_", ""):gsub("(.)id$", "%1"):gsub("(.)index$", "%1")
      return (may_name or not SENDERS[word] or key:find("[", 1, true)) and key or nil
    end)
  )
end

---Notes the types that the traitor sends before a fault without a type begins.
local function note_type(_, f, m)
  if f.type or f.state.stage == "active" or m.from ~= f.by or m.to >= 128 or OF_CLIENTS[m.kind] then return end
  if f.state.sees_copies and m.decoded and m.origin == "relayed" then return end
  f.memory.sent = f.memory.sent or {}
  if not f.memory.sent[m.type] then
    f.memory.sent[m.type], f.memory.sent[#f.memory.sent + 1] = true, m.type
  end
end

---Whether a fault without a type takes that of this message: one of those that were noted, else one of the first three.
---A type is taken from its first message on, so a line with it repeats the run. With `share` or `slots` it would not:
---such a fault gets none.
local function takes_type(f, m, r)
  if f.type or f.share or f.slots then return true end
  f.memory.takes = f.memory.takes
    or f.memory.sent and r:chance(0.85) and { [r:pick(f.memory.sent)] = true, is_fixed = true }
    or {}
  if f.memory.takes[m.type] == nil and m.kind ~= "request" and not f.memory.takes.is_fixed then
    f.memory.asked = (f.memory.asked or 0) + 1
    f.memory.takes[m.type] = r:chance(TYPE_CHANCES[f.memory.asked] or 1)
  end
  return f.memory.takes[m.type]
end

---Makes the fault's change. If it has none yet, this tries changes until the message can have one, and writes that into
---the fault. The choice has a generator of its own: the fault's then draws the same when the line is repeated.
---@param draw fun(r: Random, part: table): table? the keys of a change
---@param apply fun(c: table, f: table, m: Message, change: table): Message?
local function make_lie(c, f, m, draw, apply)
  if f.field then return apply(c, f, m, f) end
  local r = f.memory.chooser or new_random(~(f.seed or 0))
  f.memory.chooser = r
  if not f.hide and not takes_type(f, m, r) then return end
  f.memory.choices = (f.memory.choices or 0) + 1
  local groups = f.memory.choices <= CHOICES_MAX and group_parts(c, m) or {}
  for _ = 1, groups[1] and TRIES_MAX or 0 do
    local part = r:pick(r:pick(groups))
    local change = (not part.path:find("^envelope%.") or r:chance(0.1)) and draw(r, part)
    if change then change.field = part.path end
    local lie = change and apply(c, f, m, change)
    if lie then
      lists.assign(f, change)
      f.type = f.type or not (f.share or f.slots or f.hide) and m.type or nil
      f.state.fits = nil
      return lie
    end
  end
end

---Many rows of a protocol never occur, so most faults get a type that is sent in every run, or none. One for a rare
---type waits for that.
local function draw_messages(c, r, cast)
  local f = { to = traitor.draw_receivers(c, r, cast, 0.4), count = (c.n - 1) * r:pick { 1, REPEATS } }
  local row = r:chance(0.2) and r:pick(traitor.rows(c, RARE))
  if row then
    f.type, f.at = row.name, traitor.draw_event(r, row.kind)
  else
    f.type, f.at =
      cast.sent[1] and r:chance(0.7) and r:pick(cast.sent).type or nil, r:chance(0.7) and r:int(0, 1) or nil
  end
  return f
end

local function has_fields(c)
  if #lists.filter(c.types, function(row) return not OF_CLIENTS[row.kind] end) > 1 then return true end
  return nil, "its messages are not decoded"
end

---A receiver that ignores the label of a message would act on what the oracles read as another type, and be accused for
---it.
local function is_relabelled(c, m, lie)
  return lists.any(lie and lie.type ~= m.type and c.types or {}, function(row) return row.name == lie.type end)
end

---With `rehash` a proposal gets the value of its changed content, by the description's `second`.
local function alter(c, f, m, change, how)
  local lie = try(m, "alter", change.field, how or change)
  if change.field:find("^envelope%.") and is_relabelled(c, m, lie) then return nil end
  if lie and change.rehash then
    local second = lie.kind == "propose" and get(lie, "value") == get(m, "value") and try(lie, "perturb")
    lie = second and try(second, "sign", f.by)
  end
  return traitor.permit(c, f, lie or nil)
end

local function draw_change(r, part)
  local weights = {}
  for _, row in ipairs(changes.by_type[part.type]) do
    weights[row.name] = row.weight ~= 0 and (row.weight or 1) or nil
  end
  local key, value = next(changes.by_name[r:weighted(weights)].hows[part.type])
  return { [key] = value, rehash = r:chance(0.25) or nil }
end

---The first `truth` lies of a fault are followed by the true message: a receiver may refuse a lie, and yet keep a part
---of it. An `extra` lie is sent before the message, which further faults may still change.
local function tell(c, f, m, lie, why)
  if f.extra then return pcall(c.send, c, lie, { from = f.by, to = m.to }) or nil end
  f.memory.told = (f.memory.told or 0) + 1
  if f.memory.told <= (f.truth or 0) then return replace(lie, m, why .. ", then the truth") end
  return replace(lie, why)
end

local function draw_lie(c, r, cast)
  local f = draw_messages(c, r, cast)
  f.truth = r:chance(0.35) and f.count or nil
  return f
end

fields.set = {
  lies = true,
  weight = 3,
  keys = { "field", "value", "add", "size", "times", "append", "absent", "rehash", "truth", "extra" },
  can = has_fields,
  draw = draw_lie,
  see = note_type,
  message = function(c, f, m)
    local lie = make_lie(c, f, m, draw_change, alter)
    return lie and tell(c, f, m, lie, "another " .. f.field) or nil
  end,
}

-- ---- parts of earlier messages ----

local function splice(c, f, m, change)
  local source = change.source or m.type
  local earlier = traitor.recall(f, source, (change.back or 1) - (source == m.type and 0 or 1))
  return earlier and alter(c, f, m, change, { like = earlier, path = change.part })
end

---A part of the same type: a message of the same schema, bytes of the same length, or a field of the same name.
local function is_alike(part, other)
  if part.type ~= other.type then return false end
  if part.of and other.of and part.of == other.of then return true end
  return get_name(part.path) == get_name(other.path)
    or part.type == "bytes" and part.size >= 16 and part.size == other.size
end

local function draw_source(r, part, f, m)
  local change, alike = { back = r:pick { 1, 1, 2, 3, 4, 6, 9, 14 }, rehash = r:chance(0.25) or nil }, {}
  if r:chance(0.6) then return change end
  local source = r:pick(lists.keys(f.memory.kept or {}))
  local earlier = source and traitor.recall(f, source, change.back - (source == m.type and 0 or 1))
  for _, other in ipairs(earlier and earlier:paths() or {}) do
    if is_alike(part, other) then alike[#alike + 1] = other.path end
  end
  local path = r:pick(alike)
  change.source, change.part = source ~= m.type and source or nil, path ~= part.path and path or nil
  return path and change
end

fields.splice = {
  lies = true,
  weight = 2,
  keys = { "field", "back", "source", "part", "rehash", "truth" },
  can = has_fields,
  draw = draw_lie,
  see = function(c, f, m)
    note_type(c, f, m)
    if m.kind ~= "request" then traitor.remember(f, m, m.type) end
  end,
  message = function(c, f, m)
    local lie = make_lie(c, f, m, function(r, part) return draw_source(r, part, f, m) end, splice)
    return lie and tell(c, f, m, lie, "an earlier " .. f.field) or nil
  end,
}

fields.corrupt = {
  lies = true,
  weight = 0.5,
  keys = { "variant" },
  can = has_fields,
  draw = function(c, r, cast)
    local f = draw_messages(c, r, cast)
    f.variant = r:int(1, 999)
    return f
  end,
  message = function(c, f, m)
    f.memory.garbled = (f.memory.garbled or -1) + 1
    local lie =
      traitor.permit(c, f, try(m, "garble", (tonumber(f.variant) or 0) * 1000 + f.memory.garbled // (c.n - 1)))
    return lie and not is_relabelled(c, m, lie) and replace(lie, "other bytes") or nil
  end,
}

---Empties a list or leaves out a message, in what the traitor reports; the first call chooses it, unless the fault has
---a `field`.
---@param c table
---@param f table
---@param m Message
---@return Message?
local function hide(c, f, m)
  local function empty(_, _, _, change) return alter(c, f, m, change, { absent = true }) end
  return make_lie(c, f, m, function(r, part)
    local is_report = part.type == "list" and part.size > 0 or part.type == "message" and not part.absent
    return is_report
        and not part.path:find("^envelope%.")
        and (not part.path:find("[", 1, true) or r:chance(0.2))
        and {}
      or nil
  end, empty)
end

return { kinds = fields, hide = hide, group_parts = group_parts, get_name = get_name }
