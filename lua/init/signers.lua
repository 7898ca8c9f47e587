-- Finds what replicas are called in messages, and the field of each row that names its sender.
local code, fields, lists, names = host.use "code", host.use "fields", require "lists", host.use "names"
local signers = {}

-- The value of the field for each sender, if every sender has one of its own. A number that is left out is 0.
local function map_senders(messages, field)
  local called, is_taken = {}, {}
  local groups = lists.group(messages, "from")
  for _, sent in ipairs(groups) do
    local usual = lists.best(
      lists.group(sent, function(message) return message.values[field] or 0 end),
      function(same) return #same end
    )
    if #usual < 0.9 * #sent or is_taken[usual.key] or usual[1].kinds[field] == "object" then return nil end
    called[sent.key], is_taken[usual.key] = usual.key, true
  end
  return #groups > 1 and called or nil
end

-- A leader may send no vote. Its name is then that in its proposals, or follows from the others' numbers.
local function complete(model, called, field)
  local known = lists.keys(called)[1]
  for id = 0, model.n - 1 do
    local sent = lists.find(model.proposal.own, function(message) return message.from == id end)
    if not called[id] and type(called[known]) == "number" then called[id] = called[known] + id - known end
    called[id] = called[id]
      or sent and sent.values[field]
      or tostring(called[known]):gsub("%d?%d?%d?%d?%d$", function(digits) return tonumber(digits) + id - known end)
  end
  return #lists.distinct(lists.keys(called), function(id) return called[id] end) == model.n and called or nil
end

-- A field beside the slot stays with the statement when another message carries it.
local function score_field(row, field)
  local parents = row.own[1].parents
  local is_beside = parents[field] == parents[row.sequence or row.value or ""]
  return (is_beside and 0.5 or 0)
    + names.weigh(code.leaf(field), { signer = 2, view = -4 })
    - code.depth(field) / 4
    - (code.is_within(field, "c.frame") and 1 or 0)
end

---Sets `called` of the model, by replica, and `signer` of the rows.
---@param model Model
function signers.find(model)
  local candidates = {}
  for _, row in ipairs(model.votes) do
    for _, field in ipairs(fields.list_common(row.own, 0.5)) do
      local called = map_senders(row.own, field)
      local ids = called and lists.keys(called)
      if called and complete(model, called, field) then
        candidates[#candidates + 1] =
          { called = called, field = field, score = #ids + score_field(row, field) - #tostring(called[0]) / 16 }
      end
    end
  end
  local best = lists.best(candidates, "score")
  if not best then return end
  model.called = best.called
  for _, row in ipairs(model.rows) do
    row.signer = lists.best(fields.list_common(row.own, 0.01), function(field)
      if lists.find(row.own, function(message) return message.parts[field] end) then return nil end
      local is_alike = code.leaf(field) == code.leaf(best.field)
      local is_evident = is_alike or names.suggests(code.leaf(field), "signer") or #lists.distinct(row.own, "from") > 2
      local share = lists.share(lists.group(row.own, "from"), function(sent)
        return lists.share(sent, function(message) return (message.values[field] or 0) == model.called[sent.key] end)
          >= 0.8
      end)
      local is_own = code.depth(field) <= code.depth(best.field) + (is_alike and 0 or 1)
        and not names.suggests(code.leaf(field), "view")
      return is_evident and is_own and share >= 0.8 and score_field(row, field) + (is_alike and 1 or 0)
    end)
  end
end

return signers
