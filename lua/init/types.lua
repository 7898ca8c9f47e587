-- Finds what names the type of a message: a path, a field, or the member that is present.
local code, fields, lists, names = host.use "code", host.use "fields", host.use "lists", host.use "names"
local types = {}

local TYPES_MAX = 32

-- Whether the groups only tell which replica sends or receives.
local function follows_replica(groups, messages, side)
  return #groups > 2
    and #groups == #lists.distinct(messages, side)
    and lists.all(groups, function(group) return #lists.distinct(group, side) == 1 end)
end

-- A type has few values, and each of the usual ones occurs from the beginning of a run to its end.
local function is_like_type(messages, read)
  local groups, middle, recurring, count = lists.group(messages, read), messages[#messages // 2 + 1].time, 0, 0
  if #groups > TYPES_MAX or follows_replica(groups, messages, "from") or follows_replica(groups, messages, "to") then
    return false
  end
  for _, group in ipairs(groups) do
    if group[1].time <= middle and group[#group].time >= middle then
      recurring, count = recurring + #group, count + 1
    end
  end
  return count >= 2 and recurring >= 0.7 * #messages
end

local function list_type_fields(messages)
  return lists.rank(fields.list_common(messages, 0.7), function(field)
    local example = lists.find(messages, function(message) return message.kinds[field] end)
    local is_short = example.kinds[field] == "number"
      or (example.kinds[field] == "string" and #example.values[field] <= 64)
    return is_short
      and is_like_type(messages, fields.reader(field))
      and names.weigh(code.leaf(field), { type = 2.5 }) - code.depth(field)
  end)
end

-- The body of a function that returns the first member which not all messages have, as of a oneof or of serde's enums.
local function write_variant(messages, model)
  local conditions = lists.map(fields.list_common(messages, model.schema and 0.01 or 0.98), function(field)
    local example = lists.find(messages, function(message) return message.kinds[field] end)
    local is_optional = example.kinds[field] == "object" and lists.share(messages, fields.reader(field)) < 0.98
    return example.parents[field] == "m" and not is_optional and "name ~= " .. code.quote(code.leaf(field)) or nil
  end)
  if #conditions == 0 then return "for name in pairs(m) do return name end" end
  return ('for name in pairs(m) do if %s then return name end end return "other"'):format(
    table.concat(conditions, " and ")
  )
end

-- A field that tells apart the messages of one type which a replica sends for one slot, such as the phase of a vote.
local function find_subtype(messages)
  return #messages >= 6
    and lists.find(list_type_fields(messages), function(field)
      return lists.find(fields.list_common(messages, 0.9), function(counter)
        local read = fields.reader(counter)
        if #lists.distinct(messages, read) < 3 or is_like_type(messages, read) then return false end
        local slots = lists.group(messages, function(message) return message.from .. " " .. tostring(read(message)) end)
        return lists.share(
          slots,
          function(slot) return #slot > 1 and #lists.distinct(slot, fields.reader(field)) == #slot end
        ) > 0.7
      end)
    end)
end

---@class Typing
---@field field string? the expression, if one field or the path gives the type
---@field body string of a function that returns it
---@field written string? the body for the file, if that differs

---@param messages Message[] between replicas, of a run without faults
---@param model Model
---@return Typing?
function types.find(messages, model)
  local asked = lists.filter(messages, function(message) return not message.c.is_answer end)
  if #asked == 0 then return nil end
  local field, body = list_type_fields(asked)[1], write_variant(asked, model)
  local function classify(message) return code.run(body, message) end
  if model.wire.link ~= "websocket" and is_like_type(asked, function(message) return message.c.path end) then
    field = "c.path"
  elseif
    not (field and (names.suggests(code.leaf(field), "type") or code.depth(field) == 1))
    and is_like_type(asked, classify)
  then
    field = nil
  elseif not field then
    return nil
  end
  body = field and "return " .. field or body
  local cases = lists.map(lists.group(asked, classify), function(group)
    local subtype = find_subtype(group)
    return subtype and ('if name == %s then return name .. " " .. %s end'):format(code.quote(group.key), subtype) or nil
  end)
  if model.has_answers then table.insert(cases, 1, 'if c.is_answer then return c.path .. " answer" end') end
  if #cases == 0 then return { field = field, body = body } end
  if #cases == 1 and model.has_answers then return { body = cases[1] .. "\n" .. body } end
  table.insert(cases, model.has_answers and 2 or 1, "local name = " .. (field or "(function() " .. body .. " end)()"))
  return { body = table.concat(cases, "\n") .. "\nreturn name" }
end

return types
