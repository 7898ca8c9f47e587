-- Finds the log line of a decision: one that each replica prints once for each slot, after the votes.
local code, fields, lists, names, patterns =
  host.use "code", host.use "fields", require "lists", host.use "names", host.use "patterns"
local choices = host.use "choices"
local divergence = require "init.divergence"
local decisions = {}

local SCORE_MARGIN, LINES_MIN = 2.5, 5
local SAMPLES, GROUPS_MAX, RECENT_SLOTS, SLACK = 80, 60, 24, 0.002

---@class Decided
---@field pattern string
---@field captures string[] their names
---@field entries string[] of the table that its function returns
---@field prelude string? a statement before that
---@field agreed integer slots for which all replicas have the line
---@field has_value boolean
---@field is_counted boolean the line has neither a sequence number nor a value
---@field is_named_only boolean no slots were found to compare it with
---@field reply Row? in place of all else: its messages are the decisions
---@field is_sparse boolean? its numbers have gaps
---@field pace number? seconds between two lines, if no slots were found
---@field is_execution boolean? its words say that the decision was executed
---@field is_partial boolean? some replica never prints it
---@field skips boolean? its numbers do not always rise by one
---@field divergence Divergence?
---@field score number

-- The ways in which a line may show a slot's value. Each has the text for a slot, and the expression that reads it.
local function list_forms(model)
  if type(model.slots[1].value) == "number" then
    return { { show = function(slot) return tostring(slot.value) end, read = "tonumber(value)" } }
  end
  if type(model.slots[1].value) ~= "string" or model.slots[1].proposal.parts[model.proposal.value or ""] then
    return {}
  end
  local function read_bytes(slot) return (fields.decode_text(slot.value)) end
  local forms = {
    { show = function(slot) return hex(read_bytes(slot)) end, read = "from_hex(value)", is_hex = true },
    { show = function(slot) return hex(read_bytes(slot)):upper() end, read = "from_hex(value)", is_hex = true },
    { show = function(slot) return slot.value end, read = "value" },
    { show = function(slot) return base64(read_bytes(slot)) end, read = "from_base64(value)" },
  }
  if model.digest then
    forms[5] = {
      show = function(slot) return tostring(code.evaluate(model.digest.source, slot.proposal)) end,
      read = model.digest.hashing:format("value"),
    }
  end
  return forms
end

local function mark_value(text, form, slot)
  local shown = form.show(slot)
  local first, last = text:find(form.is_hex and shown:sub(1, 6) or shown, 1, true)
  if not first or #shown < 3 then return nil end
  local mark, following =
    { name = "value", first = first, last = last, read = form.read, key = form.key }, text:sub(last + 1, last + 1)
  if form.is_hex then
    mark.last, mark.capture = text:match("^%x+()", first) - 1, "(%x+)"
    mark.size = mark.last - first + 1
    if mark.size < #shown then
      mark.read = mark.size % 2 == 0 and "prefix(from_hex(value))" or "prefix(from_hex(value:sub(1, -2)))"
    end
  elseif following == "" then
    mark.capture = "(.+)"
  elseif shown:find(following, 1, true) and not shown:find("^%b{}$") then
    mark.capture = "(.-)"
  else
    mark.capture = shown:find("^%b{}$") and "(%b{})" or "([^" .. following:gsub("%p", "%%%0") .. "]+)"
  end
  return mark
end

-- The first pattern that matches the group's lines and no others, and the captures of each sampled line by name.
local function match_group(group, marks)
  marks = lists.rank(marks, function(mark) return -mark.first end)
  for i = 2, #marks do
    if marks[i].first <= marks[i - 1].last then return nil end
  end
  local pattern = lists.find(patterns.write(group.example.text, marks, group.is_constant, group.key), function(pattern)
    local function matches(line) return line.text:find(pattern) end
    local found = { group.example.text:match(pattern) }
    for i, mark in ipairs(marks) do
      if found[i] ~= group.example.text:sub(mark.first, mark.last) then return false end
    end
    return lists.all(group.samples, matches) and not lists.find(group.others, matches)
  end)
  return pattern,
    pattern and lists.map(group.samples, function(line)
      local found, item = { line.text:match(pattern) }, { line = line }
      for i, mark in ipairs(marks) do
        item[mark.name] = found[i]
      end
      return item
    end),
    lists.map(marks, "name")
end

local function group_by_node(items)
  return lists.group(items, function(item) return item.line.node end)
end

-- The usual time from a slot's proposal to its line; nil unless nearly all lines follow a slot of their own. Half of
-- the replicas suffice for that, since the others may have forked.
local function measure_delay(items, find_slot)
  local function is_placed(item)
    item.slot = find_slot(item)
    return item.slot and (item.line.time or math.huge) + SLACK >= item.slot.proposal.time
  end
  local function fits(own) return lists.share(own, is_placed) >= 0.85 and #lists.group(own, "slot") > 1 end
  if #items == 0 or lists.share(group_by_node(items), fits) < 0.5 then return nil end
  local placed = lists.filter(items, is_placed)
  return lists.median(
    placed,
    function(item) return (item.line.time or item.slot.proposal.time) - item.slot.proposal.time end
  )
end

local function read_label(text, first)
  return text:sub(math.max(1, first - 40), first - 1):gsub("0x$", ""):match("([%a_]+)%A*$") or ""
end

-- `slots`: those that the example may be of.
local function find_value(model, group, forms, slots)
  local example = group.example
  local recent = lists.rank(
    slots or model.slots,
    function(slot) return slot.proposal.time <= (example.time or math.huge) + SLACK and slot.proposal.time end
  )
  for _, slot in ipairs(lists.first(recent, example.time and RECENT_SLOTS or #recent)) do
    for _, form in ipairs(forms) do
      local mark = mark_value(example.text, form, slot)
      local is_own = mark and not names.suggests(read_label(example.text, mark.first), "parent")
      local items = is_own and select(2, match_group(group, { mark }))
      if items then
        local _, by_text = lists.group(model.slots, function(other) return form.show(other):sub(1, mark.size) end)
        mark.slot, mark.delay = slot, measure_delay(items, function(item) return (by_text[item.value] or {})[1] end)
        if mark.delay then return mark end
      end
    end
  end
end

-- Clients count their requests, too. Such a number equals the sequence number only until a request is lost.
local function is_content(model, slot, text, mark, label)
  return lists.find(slot.proposal.fields, function(field)
    local value = field ~= model.proposal.sequence and field ~= model.proposal.view and slot.proposal.values[field]
    if value and tostring(value) == text:sub(mark.first, mark.last) then
      return label:lower() == code.leaf(field):lower() or names.weigh(label, { request = 1, time = 1, client = 1 }) > 0
    end
    local first = type(value) == "string"
      and #value > mark.last - mark.first
      and text:find(value, math.max(1, mark.last + 1 - #value), true)
    return first and first <= mark.first
  end)
end

local function is_in_clock(text, at)
  local first, last = text:find("%d%d:%d%d:%d%d[.,]?%d*")
  return first and at >= first and at <= last
end

local function find_sequence(model, group, value)
  local _, by_sequence = lists.group(model.slots, "sequence")
  local text, marks = group.example.text, {}
  for first, digits in text:sub(1, 400):gmatch("()%f[%w](%d+)%f[%W]") do
    for _, offset in ipairs(#digits < 19 and not is_in_clock(text, first) and { 0, -1, 1 } or {}) do
      local slot = (by_sequence[tonumber(digits) + offset] or {})[1]
      local mark = {
        name = "sequence",
        first = first,
        last = first + #digits - 1,
        capture = "(%d+)",
        offset = offset,
        slot = slot,
      }
      local items = slot and (not value or value.slot == slot) and select(2, match_group(group, { mark, value }))
      mark.delay = items
        and measure_delay(items, function(item) return (by_sequence[tonumber(item.sequence) + offset] or {})[1] end)
      local label = read_label(text, first)
      local is_early = mark.delay and model.latency and mark.delay < model.latency
      local is_named = names.suggests(label, "sequence")
      local function is_from_client(other) return is_content(model, other, text, mark, label) end
      mark.score = mark.delay
        and (is_named or not lists.find(lists.first(model.slots, 2 * RECENT_SLOTS), is_from_client))
        and (is_named and 1 or 0) - math.abs(offset) - (is_early and offset ~= 0 and 9 or 0)
      marks[#marks + 1] = mark
    end
  end
  return lists.best(marks, "score")
end

-- A further digest that all replicas should print alike for a sequence number. One in which they differ comes first.
local function find_state(group, sequence, value)
  local agreed
  for _, word in ipairs(patterns.split(group.example.text)) do
    local label = read_label(group.example.text, word.first)
    local is_meant = names.suggests(label, "state")
      or not (value or names.weigh(label, { parent = 1, signature = 1 }) > 0)
    local lead = word.text:match("^0x") or ""
    local mark = is_meant
      and #word.text >= (value and 12 or 8)
      and word.text:find("^%x*[a-fA-F]%x*$", #lead + 1)
      and { name = "state", first = word.first + #lead, last = word.last, capture = "(%x+)" }
    local items = mark and select(2, match_group(group, { mark, sequence, value }))
    local slots = lists.group(items or {}, "sequence")
    if items and #slots < #items and #lists.distinct(items, "state") > 1 then
      if lists.all(slots, function(same) return #lists.distinct(same, "state") == 1 end) then
        agreed = agreed or mark
      elseif divergence.is_digest(items, label) then
        return mark
      end
    end
  end
  return agreed
end

-- A part of the proposal that the line shows. Replicas that have decided the same print it alike.
local function find_content(model, group, sequence)
  local texts = lists.filter(
    model.proposal.keys,
    function(key) return key.kind == "string" and key.field ~= model.proposal.sequence end
  )
  local mark = find_value(
    model,
    group,
    lists.map(texts, function(key)
      return { key = key, show = function(slot) return tostring(slot.proposal.values[key.field]) end }
    end)
  )
  if mark then mark.name = "state" end
  return mark and match_group(group, { mark, sequence }) and mark or nil
end

-- Lines that name no slot are counted.
local function measure_counted(model, group)
  local items = {}
  for _, own in ipairs(lists.group(group, "node")) do
    if #own > #model.slots + 1 or #own < #model.slots - 3 then return nil end
    for i, line in ipairs(own) do
      items[#items + 1] = { line = line, place = i }
    end
  end
  return measure_delay(items, function(item) return model.slots[item.place] end)
end

-- The argument of c:proposal that finds the slot of a line.
local function write_search(model, value, state)
  local row, example = model.proposal, model.slots[1].value
  local function write_test(test) return ("function(m) return %s end"):format(test) end
  if not row.value and not row.computed_value then return nil end
  if value and type(example) == "number" then return write_test(row.value .. " == tonumber(value)") end
  if value and value.read:find("prefix") then
    local form = row.value and select(2, fields.decode_text(example)) or "bytes"
    local digits = ({ hex = "%s:lower()", base64 = "hex(from_base64(%s))", bytes = "hex(%s)" })[form]
    return write_test(digits:format(row.value or row.computed_value) .. ":find(value:lower(), 1, true)")
  end
  local is_unique = state and state.key and #state.key.groups >= #model.slots and code.path(state.key.field, "m")
  return value and value.read
    or is_unique and write_test(('joined(m, "", { %s }) == state'):format(code.quote(is_unique)))
    or nil
end

local function write_entries(model, decided, sequence, value, state)
  local field, number, search = model.proposal.sequence, "c.state.count", write_search(model, value, state)
  if sequence then
    number = code.plus("tonumber(sequence)", sequence.offset)
  elseif search and field and code.path(field, "m") then
    decided.prelude, number =
      ("local m = c:proposal(%s)\nif not m then return end"):format(search), "tonumber(" .. field .. ")"
  else
    decided.prelude = ("c.state.count = (c.state.count or %d) + 1"):format(
      not model.is_sparse and (model.slots[1].sequence or 1) - 1 or 0
    )
    decided.is_counted = true
  end
  decided.entries =
    lists.join { { "sequence = " .. number, value and "value = " .. value.read }, { state and "state = state" } }
end

-- Whether the lines of all runs keep their order, and where replicas first differ in them. A program may print one line
-- when a slot is committed, in any order, and another when it is executed.
local function examine_faults(group, marks, runs)
  local pattern, _, captures = match_group(group, marks)
  local is_ordered, differing = true, nil
  for _, run in ipairs(pattern and runs or {}) do
    local latest, items = {}, {}
    for _, line in ipairs(run.name ~= "restart" and run.lines or {}) do
      local found, item = line.text:find(group.key, 1, true) and { line.text:match(pattern) }, { line = line }
      if found and found[1] then
        for i, name in ipairs(captures) do
          item[name] = found[i]
        end
        local sequence = tonumber(item.sequence)
        local step = sequence - (latest[line.node] or sequence)
        latest[line.node], items[#items + 1] = sequence, item
        is_ordered = is_ordered and (step == 0 or step == 1)
      end
    end
    differing = differing or divergence.find(items)
  end
  return is_ordered, differing
end

-- The group's example may be of a replica that has forked, so that of another replica is tried too.
local function find_marks(model, group)
  local forms, numbered = list_forms(model), nil
  for _, example in ipairs(lists.join { { group.example }, { group.other_example } }) do
    group.example = example
    numbered = find_sequence(model, group)
    local value = numbered and find_value(model, group, forms, { numbered.slot }) or find_value(model, group, forms)
    if value then return numbered, value end
  end
  return numbered, nil
end

local function examine_group(model, group, runs)
  local numbered, value = find_marks(model, group)
  local sequence = value and find_sequence(model, group, value)
  if numbered and not sequence and (not value or numbered.score > 0) then
    sequence, value = numbered, nil
  end
  local delay = (value or sequence or {}).delay or measure_counted(model, group)
  local is_repeated = #group > 1.3 * model.n * #model.slots
  local state = sequence and find_state(group, sequence, value)
    or not value and not is_repeated and find_content(model, group, sequence)
  local marks = lists.join { { sequence }, { state or nil }, { value } }
  local is_ordered, differing = examine_faults(group, marks, sequence and runs or {})
  if differing and state and state.key and divergence.is_of_leader(model, state.key) then
    state, differing = nil, nil
  end
  state = state or nil
  local pattern, _, captures = match_group(group, lists.join { { sequence }, { state }, { value } })
  if not delay or not pattern then return nil end
  local words = table.concat(lists.keys(group.is_constant), "x")
  local fewest = lists.best(lists.group(group, "node"), function(own) return -#own end)
  local last_vote, latency = model.votes[#model.votes].step.delay, model.latency or 0
  local is_late, is_named = delay >= last_vote + latency / 2, names.suggests(words, "decision")
  local is_early = model.latency and delay < model.votes[1].step.delay + latency / 2
  if is_early or not (model.latency or sequence or value) or not (is_named or is_late and not is_repeated) then
    return nil
  end
  local decided =
    { pattern = pattern, captures = captures, agreed = math.min(#fewest, #model.slots), has_value = value ~= nil }
  decided.divergence, decided.is_partial, decided.skips = differing, group.is_partial, not is_ordered
  decided.is_execution = is_late and not is_repeated and group.is_execution
  decided.score = (is_late and 4 or 0)
    + (is_repeated and -5 or 0)
    + ((value or differing) and 2 or state and 1.5 or 0)
    + (value and state and 1 or 0)
    + (sequence and 2 or 0)
    + (is_ordered and 0 or -1.9)
    + names.weigh(words, { decision = 3, commit = 0.5, reply = 1, progress = -2 })
  write_entries(model, decided, sequence, value, state)
  return decided
end

-- The kinds of lines that every replica prints at least this often. For a line about an execution, most replicas
-- suffice, since the others may have halted.
local function list_groups(model, lines, least)
  local is_variable = lists.set(lists.map(lists.keys(model.called or {}), function(id) return model.called[id] end))
  local output = table.concat(lists.map(lines, "text"), "\n")
  for _, secret in ipairs(model.project.secrets) do
    local is_printed = output:find(secret, 1, true)
    for _, word in ipairs(patterns.split(secret)) do -- a long word may be the password in a URL
      is_variable[word.text] = is_variable[word.text]
        or is_printed
        or (#word.text >= 6 and not names.suggests(word.text, "decision"))
    end
  end
  local count = model.voters and #model.voters or model.n
  local groups = lists.rank(patterns.group(lines, count * least, is_variable), function(group)
    local printers = #lists.distinct(group, "node")
    if 3 * printers <= 2 * count then return nil end
    group.is_constant, group.is_partial = patterns.list_constants(group), printers < count
    group.is_execution = names.suggests(table.concat(lists.keys(group.is_constant), "x"), "execution")
    return (group.is_execution or not group.is_partial) and -#group
  end)
  local kinds = lists.map(lists.group(lines, function(line) return table.concat(line.words, " ") end), 1)
  return lists.map(lists.first(groups, GROUPS_MAX), function(group)
    local is_member, by_node = lists.set(group), lists.group(group, "node")
    group.samples =
      lists.join(lists.map(by_node, function(own) return lists.first(own, math.max(8, SAMPLES // model.n)) end))
    local examples = lists.map(by_node, function(own) return own[math.min(12, #own * 3 // 4 + 1)] end)
    group.example = examples[1]
    group.other_example = names.suggests(group.example.text, "decision") and examples[#examples] or nil
    group.others = lists.first(lists.filter(kinds, function(line) return not is_member[line] end), 500)
    return group
  end)
end

-- Without a line, a reply that every replica sends to the client for each slot will do.
local function find_reply(model)
  local sequence, value = model.proposal.sequence, model.votes[1].value
  local _, by_sequence = lists.group(model.slots, "sequence")
  for _, row in ipairs(lists.filter(model.rows, function(row) return row.kind == "other" and sequence end)) do
    local sent = lists.filter(
      row.all,
      function(message) return message.run.name == "calm" and message.from and not message.to end
    )
    local function find_field(like)
      return like and lists.find(sent[1].fields, function(field) return code.leaf(field) == code.leaf(like) end)
    end
    local field = #sent >= 0.85 * model.n * #model.slots and find_field(sequence)
    if
      field
      and lists.share(sent, function(message) return by_sequence[fields.number(message, field) or false] end) > 0.85
    then
      row.kind, row.sequence, row.value = "reply", field, find_field(value)
      return { reply = row }
    end
  end
end

-- A line that scores far below the best is no candidate: it could pass a test only by showing less. Nor does another
-- line replace that of the execution, in which a skipped decision or a fork would show.
local function choose_line(model, candidates)
  local is_whole = lists.find(candidates, function(line) return line.is_execution and not line.is_partial end)
  candidates = lists.filter(candidates, function(line) return not (is_whole and line.is_partial) end)
  local ranked = lists.map(lists.group(lists.rank(candidates, "score"), "pattern"), 1)
  local near = lists.filter(ranked, function(line) return line.score >= ranked[1].score - SCORE_MARGIN end)
  local executions = lists.filter(near, "is_execution")
  local suspect = lists.find(executions, function(line) return line.divergence or line.is_partial or line.skips end)
  if suspect or (near[1] or {}).is_execution then near = executions end
  if suspect and suspect.divergence then near = { suspect } end
  model.decided = choices.take(model, "decided", near, function(line) return patterns.show(line.pattern) end)
  if model.decided and not model.project.facts.entries.decided then divergence.ask(model, model.decided) end
end

---Sets `decided` of the model, if a line or a reply fits.
---@param model Model with slots
---@param runs Recording[] the one without faults first
function decisions.find(model, runs)
  local until_time = model.slots[#model.slots].proposal.time + model.pace
  local lines = lists.filter(runs[1].lines, function(line) return (line.time or 0) <= until_time end)
  local candidates = lists.map(
    list_groups(model, lines, 0.7 * #model.slots),
    function(group) return examine_group(model, group, runs) end
  )
  choose_line(model, candidates)
  model.decided = model.decided or find_reply(model)
end

-- Whether the number rises on each replica, and the replicas print the same numbers. Also whether it has gaps that
-- all replicas share.
local function examine_number(items)
  local logs, has_gaps = group_by_node(items), false
  local is_printed = lists.set(lists.map(items, function(item) return tonumber(item.sequence) end))
  for _, own in ipairs(logs) do
    for i = 2, #own do
      local step = tonumber(own[i].sequence) - tonumber(own[i - 1].sequence)
      if step < 1 then return false end
      has_gaps = has_gaps or (step > 1 and not is_printed[tonumber(own[i].sequence) - 1])
    end
  end
  return lists.share(lists.group(items, "sequence"), function(same) return #same == #logs end) > 0.6, has_gaps
end

local function guess_number(group, word)
  local text = group.example.text
  if not word.text:find("^%d+$") or #word.text > 18 or is_in_clock(text, word.first) then return nil end
  local mark = { name = "sequence", first = word.first, last = word.last, capture = "(%d+)" }
  local rises, has_gaps = examine_number(select(2, match_group(group, { mark })) or {})
  local by_label = names.weigh(read_label(text, word.first), { sequence = 0.4, view = 0.2, time = -1, parent = -1 })
  if not rises or (has_gaps and by_label <= 0) then return nil end
  local state = find_state(group, mark)
  local pattern, items, captures = match_group(group, { mark, state })
  local own = lists.group(group, "node")[1]
  return {
    pattern = pattern,
    captures = captures,
    is_named_only = true,
    is_execution = group.is_execution,
    is_partial = group.is_partial,
    divergence = divergence.find(items or {}),
    has_value = state ~= nil,
    is_sparse = has_gaps or by_label == 0.2, -- a view may end without a decision
    agreed = #own,
    pace = ((own[#own].time or 0) - (own[1].time or 0)) / #own,
    score = (state and 1 or 0) + by_label,
    entries = { "sequence = tonumber(sequence)", state and "value = state" },
  }
end

---The same where no slots were found: a line that speaks of a decision, with a number that rises on all replicas. Also
---sets `lines` of the model to the kinds of lines that all replicas repeat, the likeliest first.
---@param model Model
---@param runs Recording[]
function decisions.guess(model, runs)
  model.lines = lists.rank(
    lists.map(list_groups(model, runs[1].lines, LINES_MIN), function(group)
      local by_name =
        names.weigh(table.concat(lists.keys(group.is_constant), "x"), { decision = 3, commit = 1, progress = -2 })
      local numbers = lists.map(patterns.split(group.example.text), function(word) return guess_number(group, word) end)
      local line = lists.best(numbers, "score") or { score = -1 }
      line.example, line.is_named, line.score = group.example.text, by_name > 0, line.score + by_name
      line.count = #group // model.n
      return line
    end),
    "score"
  )
  if model.proposal then return end
  choose_line(model, lists.filter(model.lines, function(line) return line.pattern and line.is_named end))
end

return decisions
