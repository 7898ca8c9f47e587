-- Finds what names the type of a message: a path, a field, or the member that is present.
local code, fields, lists, names = host.use "code", host.use "fields", require "lists", host.use "names"
local facts = host.use "facts"
local types = {}

local TYPES_MAX, VARIANT_DEPTH_MAX, CANDIDATES_MAX = 32, 3, 4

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
local function write_variant(messages, model, parent)
  local conditions = lists.map(fields.list_common(messages, model.schema and 0.01 or 0.98), function(field)
    local example = lists.find(messages, function(message) return message.kinds[field] end)
    local is_optional = example.kinds[field] == "object"
      and lists.share(messages, function(message) return message.kinds[field] end) < 0.98
    return example.parents[field] == parent and not is_optional and "name ~= " .. code.quote(code.leaf(field)) or nil
  end)
  if #conditions == 0 then return ("for name in pairs(%s) do return name end"):format(parent) end
  return ("for name in pairs(%s) do if %s then return name end end"):format(parent, table.concat(conditions, " and "))
end

-- The bodies that name a message by a member, of itself or of an object in it. The other messages are named by
-- the expression `outer`, or else by their outer members.
local function list_variants(messages, model, outer)
  local bodies, guards =
    { m = outer and "return " .. outer or write_variant(messages, model, "m") .. ' return "other"' }, {}
  local inner = lists.map(fields.list_common(messages, 0.3), function(field)
    local having = lists.filter(messages, function(message) return message.kinds[field] == "object" end)
    local parent = having[1] and having[1].parents[field]
    if not bodies[parent or ""] or code.depth(field) > VARIANT_DEPTH_MAX then return nil end
    guards[field] = guards[parent] and guards[parent] .. " and " .. field or field
    local own = write_variant(having, model, field)
    bodies[field] = ("if %s then %s end\n%s"):format(guards[field], own, bodies[parent])
    return is_like_type(having, function(message) return code.run(own, message) end) and { body = bodies[field] } or nil
  end)
  local is_outer = not outer and is_like_type(messages, function(message) return code.run(bodies.m, message) end)
  return lists.join { { is_outer and { body = bodies.m } or nil }, inner }
end

-- A field that tells apart the messages of one type which a replica sends for one slot, such as the phase of a vote.
local function find_subtype(messages)
  return #messages >= 6
    and lists.find(list_type_fields(messages), function(field)
      if names.suggests(code.leaf(field), "signer") then return false end -- as of a message that is relayed in this one
      if names.suggests(code.leaf(field), "value") then return false end -- as of a few requests that are repeated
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

local function add_cases(asked, model, field, body)
  local function classify(message) return code.run(body, message) end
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

local function make_typing(field) return { field = field, body = "return " .. field } end

---@param messages Message[] between replicas, of a run without faults
---@param model Model
---@return Typing[] candidates the likeliest first
function types.list(messages, model)
  local term = model.project.facts.values.type
  local stated = facts.express(term, model.layer and model.layer.name)
  if stated then return { { field = type(term) == "string" and stated or nil, body = "return " .. stated } } end
  local asked = lists.filter(messages, function(message) return not message.c.is_answer end)
  if #asked == 0 then return {} end
  local has_paths = model.wire.link ~= "websocket" and is_like_type(asked, function(message) return message.c.path end)
  local by_field = lists.map(list_type_fields(asked), make_typing)
  local field = by_field[1] and by_field[1].field
  local named = field and names.suggests(code.leaf(field), "type") and field
  local by_member = list_variants(asked, model, has_paths and "c.path" or named)
  local is_evident = field and (named or code.depth(field) == 1)
  local ordered = lists.distinct(lists.join {
    { has_paths and make_typing("c.path") or nil },
    { is_evident and by_field[1] or nil },
    by_member,
    by_field,
  })
  return lists.map(
    lists.first(ordered, CANDIDATES_MAX),
    function(typing) return add_cases(asked, model, typing.field, typing.body) end
  )
end

return types
