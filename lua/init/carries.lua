-- Finds the statements inside other messages: votes, the certificates that they make, reports of proposals, and view
-- changes.
local code, fields, lists, names = host.use "code", host.use "fields", require "lists", host.use "names"
local items, values = host.use "items", host.use "values"
local ethereum, protobuf = require "init.ethereum", require "init.protobuf"
local carries = {}

local DEPTH_MAX, SAMPLES = 4, 60
local TERMS = { "view", "sequence", "value", "computed_value", "signer" }

---@class Carried
---@field path string as a key of `carries`
---@field row Row the row that reads it: one of the protocol, or a new one without a key

-- The message and its objects around the fields that say something. Any of them may stand for it inside another
-- message.
local function list_roots(row)
  local example, main = row.own[1], (row.view or row.sequence or row.value or ""):match("%f[%w_.]m%.[%w_.]+") or "m"
  return lists.join {
    { "m" },
    lists.filter(
      example.fields,
      function(field) return example.kinds[field] == "object" and field ~= main and code.is_within(main, field) end
    ),
  }
end

local function describe_shape(object, model)
  if model.schema and not model.schema.text then return host.type_of(object) end
  if model.wire.encoding == "rlp" then return items.describe_shape(object) end
  local members = lists.map(fields.list_members(object, model.schema), "name")
  table.sort(members)
  return table.concat(members, " ")
end

-- Whether the objects have the field for a slot that the row reads from the part `root` of its messages.
local function has_slot_of(objects, row, root)
  local field = carries.rebase(row.sequence or row.value or row.view or "", root)
  return field and lists.find(objects, function(object) return fields.reader(field)(object) ~= nil end) ~= nil
end

-- The row whose messages these objects are: by their type field, by equal bytes, or else by their members.
local function recognise(model, objects, carrier)
  local encoded = lists.set(lists.map(objects, function(object) return object.c.bytes end))
  local key, candidates = model.typing.field and objects[1].values[model.typing.field], {}
  for _, row in ipairs(model.rows) do
    for _, root in ipairs((row.step or row.kind == "propose" or row.kind == "view_change") and list_roots(row) or {}) do
      local part = row.own[1].parts[root]
      local is_sent = lists.find(
        row.own,
        function(message) return encoded[root == "m" and message.c.bytes or message.values[root] or ""] end
      )
      local needs_value = row.kind == "certificate" or (row.kind == "vote" and carrier.kind == "view_change")
      local value = needs_value and row.value and carries.rebase(row.value, root)
      local function has_value(object) return (fields.reader(value)(object) or "") ~= "" end
      local is_alike = part
        and (not value or lists.find(objects, has_value)) -- not another variant of an enum, or a timeout's signature
        and host.type_of(part)
        and describe_shape(part, model) == describe_shape(objects[1].m, model)
      local expected = carrier.phase or (carrier.kind == "sync" and model.votes[#model.votes] or model.votes[1]).phase
      local is_typed = lists.find(row.own[1].fields, function(field) -- it repeats its type
        return row.own[1].parents[field] == root and row.own[1].values[field] == row.name
      end)
      if is_typed then is_alike = objects[1].values[carries.rebase(is_typed, root) or ""] == row.name end
      -- With numbered fields, many objects look like the pair of a view and a sequence number.
      local is_slot = root ~= "m"
        and model.schema
        and model.schema.text
        and #fields.list_members(part, model.schema) <= 2
        and not code.is_within(row.value or "", root)
        and not (is_sent and code.depth(row.view or root) > code.depth(root) + 1) -- a payload with its signature
      local is_part = key == row.key and has_slot_of(objects, row, root) -- a part may repeat its message's type
      if is_part or (key == row.key and root == "m") or (not key and not is_slot and (is_sent or is_alike)) then
        local score = (is_part and 4 or 0) + (is_sent and 2 or 0) + (row.phase == expected and 1 or 0)
        candidates[#candidates + 1] = { row = row, root = root, score = score }
      end
    end
  end
  return lists.best(candidates, "score")
end

-- The row for the part `root` of another row's messages, where that part stands alone.
local function rebase(row, root)
  local inner = { kind = row.kind, phase = row.phase, view_offset = row.view_offset, base = row, root = root }
  for _, term in ipairs(TERMS) do
    inner[term] = row[term] and carries.rebase(row[term], root)
  end
  return inner
end

---An expression on a message as one on its part `root`. Nil if it reads anything else.
---@param expression string
---@param root string
---@return string?
function carries.rebase(expression, root)
  local rebased, count = expression:gsub("%f[%w_.]" .. root:gsub("%p", "%%%0") .. "%f[^%w_]", "m")
  local _, all = expression:gsub('%f[%w_."][mc]%f[^%w_]', "")
  return count > 0 and count == all and rebased or nil
end

-- The names of the fields in which a block names its parent. Unlike a certificate for the parent, the object around
-- such a field has the proposal's own sequence number.
local function list_parent_names(model)
  local example = model.slots[#model.slots].proposal
  local sequence = model.proposal.sequence and fields.number(example, model.proposal.sequence)
  return lists.map(model.ancestors, function(ancestor)
    local function is_own_number(field)
      return example.parents[field] == example.parents[ancestor] and fields.number(example, field) == sequence
    end
    return sequence and lists.find(example.fields, is_own_number) and code.leaf(ancestor) or nil
  end)
end

-- Sets view, sequence number and value of a row to the fields that equal those of a proposal which was seen.
local function match_slot(model, row, objects)
  local proposal, common = model.proposal, fields.list_common(objects, 0.9)
  local function find_field(term, fits)
    return lists.best(common, function(field)
      local is_free = field ~= row.sequence
        and field ~= row.signer
        and code.depth(field) <= 2
        and not field:find("%[%d")
      return is_free
        and lists.share(objects, function(object) return fits(object, field) end) >= 0.8
        and names.weigh(code.leaf(field), { [term] = 2 }) - code.depth(field)
    end)
  end
  local voted = lists.find(model.votes, "value")
  if not voted then return end
  local _, by_value = lists.group(voted.own, fields.reader(voted.value))
  local is_parent = lists.set(list_parent_names(model))
  row.value = find_field(
    "value",
    function(object, field) return not is_parent[code.leaf(field)] and by_value[object.values[field] or false] end
  )
  for _, term in ipairs(row.value and { "sequence", "view" } or {}) do
    row[term] = proposal[term]
      and voted[term]
      and find_field(term, function(object, field)
        local number = code.depth(field) == code.depth(row.value) and fields.number(object, field)
        return lists.find(
          by_value[object.values[row.value] or false] or {},
          function(vote) return fields.number(vote, voted[term]) == number end
        )
      end)
  end
end

-- The objects in each member of these messages, as messages of their own.
local function list_parts(model, list)
  local parts = {}
  for _, message in ipairs(list) do
    for _, field in ipairs(message.fields) do
      local part, path = message.parents[field] == "m" and message.parts[field], code.path(field, "m")
      local is_list = message.kinds[field] == "list"
      for i = 1, part and path and (is_list and math.min(#part, 3) or 1) or 0 do
        local object = is_list and part[i] or part
        if host.type_of(object) then
          local inner =
            { m = object, c = { bytes = host.evaluate(encode, object) or "" }, path = path .. (is_list and "[]" or "") }
          parts[#parts + 1] = fields.flatten(inner, model)
        end
      end
    end
  end
  return lists.group(parts, "path")
end

local function find_votes(carried)
  return lists.find(carried, function(item) return item.row.kind == "vote" and item.path:find("^[^.]*%[%]$") end)
end

-- Whether the object has the type of a row that holds no statement, such as a checkpoint.
local function is_other_message(model, object)
  local key = model.typing.field and object.values[model.typing.field]
  return lists.find(model.rows, function(row) return row.key == key and row.kind == "other" end)
end

local search

-- An object that is no message may be a certificate around votes, or the report of a proposal.
local function describe_container(model, objects, carrier, depth)
  local row = { carries = search(model, objects, carrier, depth + 1) }
  local votes = find_votes(row.carries)
  local is_change = carrier.kind == "view_change" or carrier.kind == "new_view"
  if not votes and not (is_change and #row.carries == 0 and not model.votes[1].step.is_collected) then return row end
  match_slot(model, row, objects)
  local has_proposal = lists.find(row.carries, function(item) return item.row.kind == "propose" end)
  local needed = 2 * ((model.n - 1) // 3) + (has_proposal and 0 or 1)
  local is_proved = votes
    and lists.all(
      objects,
      function(object) return #(object.parts[code.member("m", votes.path:sub(1, -3))] or "") >= needed end
    )
  if is_proved and (row.value or not has_proposal) then
    row.kind, row.phase = "certificate", votes.row.phase
  elseif row.value and row.view and (row.sequence or model.has_rounds) then
    row.kind, row.is_of_carrier = "propose", not row.sequence
  end
  return row
end

-- `body` is the field of the carrier that these objects are, as long as they are its own statement.
function search(model, list, carrier, depth, body)
  local found = {}
  for _, objects in ipairs(depth <= DEPTH_MAX and list_parts(model, lists.sample(list, SAMPLES)) or {}) do
    local field = body and body .. "." .. objects.key
    local is_own_body = field and lists.set(list_roots(carrier))[field]
    local holds_type = field and code.is_within(model.typing.field or "", field) -- so it is no message of another type
    local known = not is_own_body and not holds_type and recognise(model, objects, carrier)
    if known and known.row ~= carrier then
      local is_whole = known.root == "m" and not model.layer
      found[#found + 1] = { path = objects.key, row = is_whole and known.row or rebase(known.row, known.root) }
      for _, term in ipairs(model.schema and model.schema.text and { "view", "sequence", "signer" } or {}) do
        protobuf.declare_number(model.schema, host.type_of(objects[1].m), found[#found].row[term])
      end
      if not is_whole and known.row.kind == "view_change" then
        found[#found].row.carries = search(model, objects, known.row, depth + 1, known.root)
      end
      if known.root == "m" then known.row.embedded = lists.join { known.row.embedded or {}, objects } end
    elseif is_own_body or not is_other_message(model, objects[1]) then
      local row = is_own_body and { carries = search(model, objects, carrier, depth, field) }
        or describe_container(model, objects, carrier, depth)
      if row.kind then found[#found + 1] = { path = objects.key, row = row } end
      for _, item in ipairs(row.kind and {} or row.carries) do
        found[#found + 1] = { path = objects.key .. "." .. item.path, row = item.row }
      end
    end
  end
  return found
end

-- Messages with different members may carry different things, and the rare ones carry most.
local function sample_shapes(list)
  local shapes = lists.group(list, function(message) return table.concat(message.fields) end)
  return lists.join(lists.map(shapes, function(same) return lists.sample(same, math.max(1, SAMPLES // #shapes)) end))
end

-- Catch-up that is itself a quorum of votes is a certificate. Otherwise its slot is that of the first certificate in
-- it.
local function place_transfer(model, row)
  local votes, first =
    find_votes(row.carries), lists.find(row.carries, function(item) return item.row.kind == "certificate" end)
  if votes then
    match_slot(model, row, lists.sample(row.own, SAMPLES))
    if row.value then
      row.kind, row.phase, row.is_transfer = "certificate", votes.row.phase, true
    end
  elseif first and first.row.value and first.row.sequence and first.path:find("^[%w_.%[%]]+$") then
    local part = "m." .. first.path:gsub("%[%]", "[1]")
    row.sequence, row.value = part .. first.row.sequence:sub(2), part .. first.row.value:sub(2)
  end
end

-- The list whose elements name the signers of a certificate, as a path below `root`.
local function find_signers(model, example, root)
  local is_called = lists.set(lists.map(lists.keys(model.called or {}), function(id) return model.called[id] end))
  local field = lists.find(example.fields, function(field)
    local list, rest = field:match("^([^[]*)%[1%]([%w_.]*)$")
    if not list or not code.is_within(list, root) or not example.parts[list] then return false end
    local signers = {}
    for i = 1, math.min(#example.parts[list], model.n) do
      signers[i] = code.evaluate(("%s[%d]%s"):format(list, i, rest), example) or false
    end
    return #lists.distinct(signers) >= model.n - (model.n - 1) // 3
      and lists.all(signers, function(name) return is_called[name] end)
  end)
  return field and (code.path(field, root):gsub("%[1%]", "[]"))
end

-- View changes and catch-up may hold certificates of the same form as that of a proposal.
local function spread_certificate(model, certificate, shape)
  for _, row in
    ipairs(lists.filter(model.rows, function(row) return lists.set { "view_change", "new_view", "sync" }[row.kind] end))
  do
    local example = row.own[#row.own]
    for _, field in ipairs(example.fields) do
      local path = example.kinds[field] == "object"
        and describe_shape(example.parts[field], model) == shape
        and code.path(field, "m")
      if path then table.insert(row.carries, { path = path:gsub("%[1%]", "[]"), row = certificate }) end
    end
  end
end

-- Fields of a proposal that repeat the value before it are its parent, or the certificate for that.
local function find_chain(model)
  local row, example = model.proposal, model.slots[#model.slots].proposal
  local is_possible = #model.votes ~= 2 -- with two phases, such a proof only says that the parent was decided
  local function may_be_proof(item) return item.row.kind ~= "vote" or item.path:find("%[%]") end
  for _, field in ipairs(model.ancestors) do
    local root = example.parents[field]
    local is_own = values.is_block(model, (root:gsub("%.value$", "")))
    local path = not is_own and not root:find("%[") and code.path(root, "m")
    if is_own then row.parent = row.parent or field end
    if path and not lists.find(row.carries, may_be_proof) and is_possible then
      local certificate = {
        kind = "certificate",
        phase = model.votes[1].phase,
        value = carries.rebase(field, root),
        signers = find_signers(model, example, root),
      }
      table.insert(row.carries, { path = path, row = certificate })
      spread_certificate(model, certificate, describe_shape(example.parts[root], model))
    end
  end
  model.is_chain = is_possible
    and lists.find(row.carries, function(item) return item.row.kind == "certificate" end) ~= nil
end

---Sets `carries`, `signers` and `parent` of the rows, and `is_chain` of the model.
---@param model Model
function carries.find(model)
  -- View changes come last: their copies in other messages show which of their parts may be stripped.
  for _, kind in ipairs { "propose", "certificate", "new_view", "sync", "view_change" } do
    for _, row in ipairs(lists.filter(model.rows, function(row) return row.kind == kind end)) do
      local has_no_votes = kind == "sync" and ethereum.is_block_exchange(row.name)
      row.carries = has_no_votes and {}
        or search(model, sample_shapes(lists.join { row.own, row.embedded or {} }), row, 1, "m")
      if kind == "sync" then place_transfer(model, row) end
      local is_quorum = kind == "certificate" or (kind == "new_view" and model.has_block_views)
      if is_quorum and #row.carries == 0 then row.signers = find_signers(model, row.own[#row.own], "m") end
      if row.signers then row.signer = nil end
    end
  end
  find_chain(model)
end

return carries
