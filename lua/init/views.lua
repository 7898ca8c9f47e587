-- Finds views from the runs with faults: the field of the view, view changes and new views, the leader's rule and the
-- timers. The types that remain are requests, replies, catch-up or of no concern.
local code, fields, lists, names = host.use "code", host.use "fields", require "lists", host.use "names"
local messages, protobuf = host.use "messages", host.use "protobuf"
local facts, families = require "init.facts", require "init.families"
local views = {}

-- The sums that may give the leader, each with its factors of the view and of the sequence number.
local LEADER_RULES =
  { { "view", 1, 0 }, { "view + sequence", 1, 1 }, { "sequence", 0, 1 }, { "sequence - view", -1, 1 }, { nil, 0, 0 } }
local STATED_KINDS = lists.set { "view_change", "new_view", "sync" } -- of other stated rows, nothing more is learned
local TERM_MAX = 100 -- views of one leader in a row

local function select_silent(list)
  return lists.filter(list, function(message) return message.run.name == "silent" end)
end

local function read_view(row, message) return fields.number(message, row.view) or 0 end

-- Whether the field counts the slots of the run without faults.
local function is_counter(row, field)
  return lists.find(row.keys, function(key) return key.field == field and key.is_counter and key.is_dense end) ~= nil
end

-- A counter of views leaves out that of a silent leader. A height does not, since the next leader proposes it again.
local function has_gap(silent, field)
  local numbers = lists.keys(lists.set(lists.map(silent, function(message)
    local report = message.run.report
    local is_lost = message.from == report.leader and message.time >= report.silent_at - 0.002
    return not is_lost and fields.number(message, field) or nil
  end)))
  return #numbers > 0 and numbers[#numbers] - numbers[1] >= #numbers
end

-- The view is the number that rises when a silent leader is replaced. Otherwise it is constant, or counts the slots.
-- Until a run has shown that, a field's name decides.
local function find_view_field(model, row)
  local silent, is_stated = select_silent(row.own), families.list_stated_names(model, "view")
  local was_replaced = lists.find(
    silent,
    function(message) return message.time >= (message.run.report.replaced_at or math.huge) end
  )
  local function rises(field)
    if is_counter(row, field) then return was_replaced and has_gap(silent, field) end
    local first = fields.number(row.calm[#row.calm], field) or 0
    return lists.find(silent, function(message)
      local step = (fields.number(message, field) or 0) - first
      return step >= 1 and step <= 2
    end)
  end
  row.view = lists.best(fields.list_common(lists.join { row.calm, silent }, 0.01), function(field)
    local function read(message) return fields.number(message, field) end
    local is_named = names.suggests(code.leaf(field), "view")
    if
      field == row.signer
      or not lists.find(row.own, read)
      or (field:find("%[%d+%]%.") and not lists.all(row.calm, read))
    then
      return nil
    end
    local parent = lists.find(row.own, read).parents[field]
    if model.wire.encoding == "layout" and parent:find("^m") and not row.calm[#row.calm].parts[parent] then
      return nil
    end
    -- Replicas that connect late may lose the first view.
    local settled = table.move(row.calm, #row.calm // 4 + 1, #row.calm, 1, {})
    local is_steady = #lists.distinct(settled, function(message) return read(message) or 0 end) == 1
    local is_constant = #lists.distinct(row.own, function(message) return read(message) or 0 end) == 1
    local score = (is_named and not (was_replaced and is_constant) and 2 or 0)
      + ((is_steady or is_counter(row, field)) and rises(field) and 3 or 0)
      + (is_stated[code.leaf(field)] and 10 or 0)
    local weights = { signer = 1, parent = 1, epoch = 0.5 }
    return score > 0 and score - code.depth(field) - names.weigh(code.leaf(field), weights)
  end)
  if type((row.stated or {}).view) == "string" then
    row.view = facts.express(row.stated.view, model.layer and model.layer.name)
  end
  return row.view and rises(row.view)
end

-- Adds the fields of messages that the row's messages hold as bytes.
local function open_inner(model, row)
  for _, field in ipairs(fields.list_common(row.own, 0.9)) do
    local function find_inner(message) return messages.find_inner(model, message, field) end
    local is_inner = code.is_within(field, "m") and lists.all(row.own, find_inner)
    local name = is_inner and model.schema and protobuf.find_type(model.schema, lists.map(row.own, find_inner))
    for _, message in ipairs(is_inner and (name or not model.schema) and row.own or {}) do
      local bytes, expression = find_inner(message)
      local parent = ("decode(%s%s)"):format(name and code.quote(name) .. ", " or "", expression)
      fields.add_members(message, parent, messages.decode(name, bytes) or {}, model)
      row.has_inner = true
    end
  end
end

-- The first view changes and the first new view name the view after that of the silent leader.
local function classify_change(model, row, silenced)
  local sent = lists.filter(select_silent(row.own), function(message) return message.time >= silenced.time end)
  local is_named = names.weigh(row.name, { view_change = 1, new_view = 1 }) > 0
  local is_usual = #row.calm > 0 and row.calm[#row.calm].time > model.slots[math.min(2, #model.slots)].proposal.time
  if #sent == 0 or (not is_named and (is_usual or names.weigh(row.name, { routine = 1, transfer = 1 }) > 0)) then
    return
  end
  if (row.is_answer or not is_named) and row.is_like_vote then return end
  if not is_named and (model.has_nil_votes or sent[1].time > (silenced.run.report.replaced_at or math.huge)) then
    return
  end
  open_inner(model, row)
  local old, firsts = read_view(model.proposal, silenced), lists.map(lists.group(sent, "from"), 1)
  local field = lists.best(sent[1].fields, function(field)
    local step = field ~= row.signer
      and field ~= model.typing.field
      and not field:find("^c%.frame")
      and (fields.number(sent[1], field) or -2) - old
    local is_namesake = model.proposal.view
      and not model.proposal.view:find("%.f%d+$")
      and code.leaf(field) == code.leaf(model.proposal.view)
    local is_view = is_namesake or names.suggests(code.leaf(field), "view")
    local is_plausible = step == 1 and (is_view or is_named or #lists.distinct(sent, fields.reader(field)) > 1)
    -- A timeout names the old view, and a leader may have several views.
    local is_near = step and step >= 0 and step <= TERM_MAX and is_view and (is_named or model.has_block_views)
    local score = (is_view and 3 or 0) + (is_namesake and 3 or 0) - code.depth(field)
    -- Only the silent leader may have had the votes of the view before, so that the others time out in that view.
    if step == -1 and is_view and model.has_block_views then return score - 4 end
    return (is_plausible or is_near) and score + (step > 0 and 2 or 0)
  end)
  if not field then return end
  local view = fields.number(sent[1], field)
  local peers = lists.filter(firsts, function(message) return fields.number(message, field) == view end)
  local receivers =
    lists.distinct(lists.join(lists.map(sent, function(message) return lists.keys(message.receivers) end)))
  if #peers == 1 and #receivers == 1 and not is_named then return end
  row.kind = (#peers > 1 or names.suggests(row.name, "view_change")) and "view_change" or "new_view"
  row.view, row.view_offset = field, view <= old and not is_usual and 1 or 0
  row.first_time = sent[1].time
  local sequence = fields.number(silenced, model.proposal.sequence)
  row.sequence = row.kind == "view_change"
      and sequence
      and not model.has_block_views
      and lists.best(sent[1].fields, function(other)
        local is_beside = other ~= field
          and other ~= row.signer
          and other ~= model.typing.field
          and sent[1].parents[other] == sent[1].parents[field]
        local is_as_in_votes = model.has_rounds and other == model.votes[1].sequence
        if is_as_in_votes and (is_beside or field == model.votes[1].view) then return 2 end
        return is_beside
          and lists.all(
            peers,
            function(message) return fields.number(message, other) == sequence - (model.has_rounds and 0 or 1) end
          )
          and names.weigh(code.leaf(other), { sequence = 1 })
      end)
    or nil
end

-- A chain has one type of timeout. What replicas send after it is its certificate, even if all of them send that.
local function place_timeout_certificates(model)
  local sent = lists.rank(
    model.rows,
    function(row) return row.kind == "view_change" and row.first_time and -row.first_time end
  )
  for _, row in ipairs(sent) do
    if row.first_time - sent[1].first_time > (model.latency or 0) / 2 then row.kind = "new_view" end
  end
end

-- Votes of a slow path occur only with faults. They have the fields of the other votes, and carry nothing.
local function is_like_vote(model, row)
  local vote = model.votes[1]
  local is_value = vote.value and lists.set(lists.map(vote.own, fields.reader(vote.value)))
  return is_value
    and lists.share(
        row.own,
        function(message)
          return is_value[message.values[vote.value] or false] and #message.fields <= #vote.own[1].fields
        end
      )
      > 0.5
end

-- Where each slot has a view of its own, replicas tell the next leader so also without faults.
local function classify_handover(row)
  local key = names.weigh(row.name, { view_change = 1, new_view = 1 }) > 0
    and lists.best(
      row.keys,
      function(key)
        return key.is_counter and key.senders > 1 and names.suggests(key.leaf, "view") and -code.depth(key.field)
      end
    )
  if key then
    row.kind, row.view = "view_change", key.field
  end
end

-- Whether the row's messages hold values that were decided, as catch-up does also without faults.
local function holds_decisions(model, row)
  local is_value = lists.set(lists.map(model.slots, "value"))
  return lists.find(lists.sample(row.calm, 20), function(message)
    return lists.find(
      message.fields,
      function(field) return message.kinds[field] ~= "number" and is_value[message.values[field] or ""] end
    )
  end)
end

local function classify_rest(model, row)
  local is_asked = lists.find(row.all, function(message) return not message.from end)
  local is_routine = names.weigh(row.name, { routine = 1, request = 1, reply = 1 }) > 0
  if is_asked and not names.suggests(row.name, "routine") then
    row.kind = "request"
  elseif
    #row.own > 0
    and (names.suggests(row.name, "transfer") or not is_routine and (#row.calm == 0 or holds_decisions(model, row)))
  then
    row.kind = "sync"
    if row.is_like_vote and not names.suggests(row.name, "query") then -- it names a decision as a vote does
      local vote = model.votes[1]
      row.sequence, row.value = row.own[1].values[vote.sequence or ""] and vote.sequence, vote.value
    end
  else
    row.kind = "other"
  end
end

-- Views are rounds if they begin again with the next sequence number.
local function has_rounds(model)
  local previous
  for _, message in ipairs(select_silent(model.proposal.own)) do
    local view, sequence = read_view(model.proposal, message), fields.number(message, model.proposal.sequence) or 0
    local is_correct = message.from ~= message.run.report.leader
    if is_correct and previous and view < previous.view and sequence > previous.sequence then return true end
    if is_correct then previous = { view = view, sequence = sequence } end
  end
  return false
end

-- Nothing, the word nil, or zeros as bytes, digits or base64.
local function is_nothing(text)
  local rest = text:lower():gsub("[0\0x]", "")
  return rest == "" or rest == "nil" or text:find("^A+=*$")
end

-- Replicas may leave a round by voting for nothing.
local function find_nil_votes(model)
  local row = model.votes[1]
  if not model.has_rounds or #model.votes ~= 2 or not row.value then return end
  local groups = lists.group(select_silent(row.own), function(message) return message.values[row.value] or "" end)
  local nothing = lists.find(groups, function(same) return is_nothing(tostring(same.key)) end)
  if not nothing then return end
  model.has_nil_votes, model.null = true, nothing.key ~= "" and nothing.key or nil
end

local function find_leader(model)
  local proposal, n = model.proposal, model.n - #lists.filter(model.project.cluster, "is_follower")
  local turns = lists.map(
    proposal.own,
    function(message)
      return {
        view = read_view(proposal, message),
        sequence = fields.number(message, proposal.sequence) or 0,
        from = message.from,
      }
    end
  )
  for _, rule in ipairs(LEADER_RULES) do
    local offsets = lists.distinct(
      turns,
      function(turn) return (turn.from - rule[2] * turn.view - rule[3] * turn.sequence) % n end
    )
    if #offsets == 1 and (proposal.view or rule[2] == 0) then
      local sum = rule[1] and code.plus(rule[1], offsets[1])
      local formula = not sum and tostring(offsets[1]) or (sum:find(" ") and "(%s) %% n" or "%s %% n"):format(sum)
      return { formula = formula, proposals = #turns, leaders = #lists.distinct(turns, "from") }
    end
  end
  for term = 2, TERM_MAX do
    if lists.all(turns, function(turn) return turn.from == turn.view // term % n end) then
      return {
        formula = ("view // %d %% n"):format(term),
        proposals = #turns,
        leaders = #lists.distinct(turns, "from"),
      }
    end
  end
  return { proposals = #turns, leaders = #lists.distinct(turns, "from") }
end

-- The first timer is the wait for the first view change. While all proposals are withheld, later views show how it
-- grows.
local function find_timers(model, silenced)
  local report = silenced.run.report
  local row = lists.best(model.rows, function(row)
    local first = row.kind == "view_change" and select_silent(row.own)[1]
    return first and -first.time
  end)
  local sent = lists.filter(
    row and select_silent(row.own) or {},
    function(message) return message.time > silenced.time + 0.05 and message.from ~= report.leader end
  )
  local reaction = sent[1] and sent[1].time or report.replaced_at
  if not reaction or reaction - silenced.time < 0.05 or reaction >= (report.ended_at or math.huge) then return end
  model.timeout = reaction - silenced.time
  local starved = lists.filter(
    sent,
    function(message) return report.starved_at and message.time > report.starved_at end
  )
  local changes, waits = lists.group(starved, function(message) return read_view(row, message) end), {}
  for i = 2, #changes do
    waits[i - 1] = changes[i][1].time - changes[i - 1][1].time
  end
  if #waits >= 3 and waits[#waits] <= 1.1 * waits[#waits - 1] then
    model.timeout_max = math.max(model.timeout, table.unpack(waits))
  end
end

local function find_silenced(proposal)
  return lists.find(
    select_silent(proposal.own),
    function(message) return message.time >= (message.run.report.silent_at or math.huge) - 0.002 end
  )
end

---Sets `leader`, `timeout` and `timeout_max` of a model whose rows have their kinds.
---@param model Model
function views.find_course(model)
  local silenced = find_silenced(model.proposal)
  model.leader = find_leader(model)
  if silenced then find_timers(model, silenced) end
end

---Gives every row a kind, and sets `has_view_changed`, `has_rounds`, `has_block_views`, `leader`, `timeout` and
---`timeout_max` of the model.
---@param model Model
function views.find(model)
  for _, row in ipairs(lists.filter(model.rows, "kind")) do
    if find_view_field(model, row) then model.has_view_changed = true end
  end
  local proposal = model.proposal
  -- without faults, a view for each slot counts like a sequence number
  for _, row in ipairs(lists.filter(model.rows, "step")) do
    if row.sequence == row.view and row.value and proposal.sequence ~= proposal.view then row.sequence = nil end
  end
  model.has_rounds = (families.get_stated(model) or {}).rounds == true or has_rounds(model)
  model.has_block_views = is_counter(proposal, proposal.view)
  find_nil_votes(model)
  model.is_sparse = model.is_sparse or (proposal.view and proposal.view == proposal.sequence)
  local silenced = find_silenced(proposal)
  for _, row in ipairs(model.rows) do
    local made = not row.kind and row.stated and row.stated.made
    if made then row.kind = STATED_KINDS[made] and #row.own > 0 and made or "other" end
    row.is_like_vote = not row.kind and #row.calm == 0 and is_like_vote(model, row)
    if not row.kind then classify_handover(row) end
    if not row.kind and silenced then classify_change(model, row, silenced) end
    if not row.kind then classify_rest(model, row) end
  end
  if model.has_block_views then place_timeout_certificates(model) end
  views.find_course(model)
end

return views
