-- Finds the normal case in a run without faults. For each slot one replica sends a proposal to the others; then several
-- replicas send votes, phase by phase, that share its sequence number or its value. The run's links have a latency,
-- which separates the phases.
local code, fields, lists, names = host.use "code", host.use "fields", require "lists", host.use "names"
local choices, facts = host.use "choices", host.use "facts"
local families = require "init.families"
local ethereum = require "init.ethereum"
local slots = {}

local MOST, SLOTS_MIN, REPEATS_MAX = 0.7, 3, 3
local QUORUM_MIN, STEPS_MAX = 3, 8 -- signers of a certificate; types among which the votes are chosen
---Fewer voters tolerate no fault, so the silent replicas are more likely broken than meant not to vote.
slots.VOTERS_MIN = 4
local NO_STEP = { request = 1, reply = 1, routine = 1, view_change = 1, new_view = 1 }
local STEPS = { vote = true, certificate = true }
local PHASES = { { "prepare" }, { "prepare", "commit" }, { "prepare", "precommit", "commit" } }

-- The most messages that one replica sent to one other.
local function count_steps(group)
  local most = 0
  for _, sent in ipairs(lists.group(group, "from")) do
    most = math.max(most, #lists.best(lists.group(sent, "to"), function(list) return #list end))
  end
  return most
end

local function count_senders(group) return #lists.distinct(group, "from") end

-- If most messages have a value that several replicas send, a value of one replica is a stray vote and not a slot.
local function count_slots(row, groups)
  local shared = lists.filter(groups, function(group) return count_senders(group) > 1 end)
  return #lists.join(shared) >= MOST * #row.calm and #shared or #groups
end

-- The fields that have a new value for each slot, with the row's messages grouped by it.
local function list_keys(row)
  return lists.map(fields.list_common(row.calm, 0.6), function(field)
    local groups, by_value = lists.group(row.calm, fields.reader(field))
    if
      #groups < SLOTS_MIN or lists.share(groups, function(group) return count_steps(group) <= REPEATS_MAX end) < 0.5
    then
      return nil
    end
    local lifetime = lists.median(groups, function(group) return group[#group].time - group[1].time end)
    -- its values recur, as clients' names do
    if lifetime > (row.calm[#row.calm].time - row.calm[1].time) / 3 then return nil end
    local rises, steps = 0, 0
    for i = 2, #groups do
      local step = type(groups[i].key) == "number"
          and type(groups[i - 1].key) == "number"
          and groups[i].key - groups[i - 1].key
        or 0
      rises, steps = rises + (step > 0 and 1 or 0), steps + (step == 1 and 1 or 0)
    end
    return {
      field = field,
      leaf = code.leaf(field),
      groups = groups,
      by_value = by_value,
      kind = groups[1][1].kinds[field],
      is_counter = rises >= 0.6 * (#groups - 1),
      is_dense = steps >= 0.4 * (#groups - 1),
      senders = lists.median(groups, count_senders),
      slot_count = count_slots(row, groups),
    }
  end)
end

local function count_receivers(key)
  return lists.median(key.groups, function(group)
    local own = lists.filter(group, function(message) return message.from == group[1].from end)
    return #lists.distinct(lists.join(lists.map(own, function(message) return lists.keys(message.receivers) end)))
  end)
end

-- A link says that a key of a later message follows the proposals. `find` gives the proposal for one of the key's
-- groups.
local function make_link(source, key, find)
  local matches = lists.map(key.groups, function(group)
    local proposal = find(group)
    return proposal and proposal.time <= group[1].time + 0.002 and { proposal = proposal, group = group } or nil
  end)
  if #lists.distinct(matches, "proposal") < math.max(SLOTS_MIN, MOST * key.slot_count, MOST * #source.groups) then
    return nil
  end
  local delay = lists.median(matches, function(match)
    local firsts = lists.map(lists.group(match.group, "from"), 1)
    return lists.median(firsts, "time") - match.proposal.time
  end)
  return { key = key, matches = matches, delay = delay }
end

local function list_links(proposal, row)
  local links = {}
  for _, key in ipairs(row.keys) do
    for _, source in ipairs(proposal.keys) do
      local link = make_link(source, key, function(group) return (source.by_value[group.key] or {})[1] end)
      if link then
        link.source, links[#links + 1] = source, link
      end
    end
  end
  return links
end

-- A digest that the voters compute is in no field of the proposal. It is matched by the sequence number, else by time.
local function list_digest_links(proposal, row, counter)
  local function find_proposal(group)
    if counter then return (counter.source.by_value[fields.number(group[1], counter.key.field) or false] or {})[1] end
    return lists.best(proposal.calm, function(message) return message.time <= group[1].time and message.time end)
  end
  return lists.map(row.keys, function(key)
    local is_digest = type(key.groups[1].key) == "string" and #key.groups[1].key >= 8 and key.kind ~= "object"
    return is_digest and (key.senders > 1 or row.senders == 1) and make_link(proposal.main, key, find_proposal) or nil
  end)
end

local function score_link(link, weights)
  local score = names.weigh(link.key.leaf, weights) - code.depth(link.key.field) / 2
  if not link.source then return score - 1 end
  return score
    + names.weigh(link.source.leaf, weights)
    - code.depth(link.source.field) / 4
    + (link.source.leaf == link.key.leaf and 1 or 0)
end

local function score_counter(link)
  local weights = { sequence = 4, view = 1, time = -3, client = -3 }
  return link.key.is_counter and score_link(link, weights) + (link.key.is_dense and 3 or 0)
end

local function score_value(link)
  local example = link.key.groups[1].key
  local score = score_link(link, { value = 3, signature = -6, parent = -6, time = -3 }) + (link.source and 2 or 0)
  if type(example) ~= "string" then -- a number may be the value itself
    local is_place = link.key.is_dense
      or names.weigh(link.key.leaf, { view = 1, sequence = 1, time = 1, client = 1, signer = 1 }) > 0
    return (names.suggests(link.key.leaf, "value") or not is_place) and score - 3
  end
  if link.key.kind == "object" then return score + 1 end
  return score + (lists.set { 16, 20, 32, 64 }[#fields.decode_text(example)] and 3 or 0)
end

-- Whether the key repeats what another field of the row had a slot earlier, as the hash of a parent does.
local function is_inherited(row, key)
  return not key.is_counter
    and lists.find(row.keys, function(other)
      return lists.share(key.groups, function(group)
        local earlier = other.by_value[group.key]
        return earlier and earlier[1].time < group[1].time
      end) > 0.5
    end)
end

-- The links for the sequence number or the value, one for each field. A field that the owner has stated for one of the
-- two rows leaves no choice, and neither does the namesake of a field in another stated row.
local function rank_links(model, rows, topic, links, score)
  local function narrow(selector)
    local fitting = lists.filter(links, selector)
    if #fitting > 0 then links = fitting end
  end
  for side, row in pairs(rows) do
    local stated = facts.express((row.stated or {})[topic], model.layer and model.layer.name)
    narrow(function(link) return link[side] and link[side].field == stated end)
  end
  local is_stated = families.list_stated_names(model, topic)
  narrow(function(link) return is_stated[link.key.leaf] end)
  return lists.map(lists.group(lists.rank(links, score), "key"), 1)
end

local function holds_quorum(message)
  return lists.find(
    message.fields,
    function(field) return message.kinds[field] == "list" and #message.parts[field] >= QUORUM_MIN end
  )
end

-- How the row's messages follow the proposals; nil if they do not.
local function find_step(model, proposal, row)
  local is_step = row.stated and STEPS[row.stated.made] or not row.stated and names.weigh(row.name, NO_STEP) == 0
  if row == proposal or not is_step then return nil end
  local links, rows = list_links(proposal, row), { key = row, source = proposal }
  local counters = rank_links(model, rows, "sequence", links, score_counter)
  local counter = counters[model.picks.sequence or 1] or counters[1]
  local others = lists.filter(links, function(link) return not (counter and link.key == counter.key) end)
  local values = rank_links(
    model,
    rows,
    "value",
    lists.join { others, list_digest_links(proposal, row, counter) },
    function(link)
      local holds_counter = counter
        and link.key.leaf:find("^f%d+$")
        and code.is_within(counter.key.field, link.key.field)
      local score = not is_inherited(row, link.key) and score_value(link)
      return score and score - (holds_counter and 4 or 0)
    end
  )
  local value = values[model.picks.value or 1] or values[1]
  local main = counter or value
  if not main then return nil end
  return {
    row = row,
    links = links,
    counter = counter,
    value = value,
    delay = main.delay,
    matches = main.matches,
    has_list = lists.share(row.calm, holds_quorum) > 0.5,
    candidates = { sequence = counters, value = values },
    senders = main.key.senders,
    -- All senders have the same bytes. If those of the first vote differ, this is more likely a certificate.
    is_copied = lists.share(main.key.groups, function(group) return #lists.distinct(group, "payload") == 1 end) > 0.5,
    is_collected = count_receivers(main.key) <= model.n // 2,
  }
end

local function list_leaves(step) return lists.map(step.row.calm[#step.row.calm].fields, code.leaf) end

-- A vote speaks for one replica. Unlike the first vote, a certificate has a list of signers, or it has one signature
-- and is the same from all senders.
local function is_like_certificate(step, first)
  local is_signed = lists.find(list_leaves(step), function(leaf) return names.suggests(leaf, "signature") end)
  return step.value
    and ((step.has_list and not first.has_list) or (step.is_copied and not first.is_copied and is_signed))
end

-- Sets `likeness` of the steps that may be votes, and returns them. It is positive for those that behave like one.
local function rate_steps(steps)
  local most = (lists.best(steps, "senders") or { senders = 0 }).senders
  local possible = lists.filter(steps, function(step)
    if step.row.stated then return step.row.stated.made == "vote" end
    return step.senders > 1
  end)
  local first, has_committed = lists.find(possible, "value") or possible[1], false
  for _, step in ipairs(possible) do
    local is_named, is_shared = names.suggests(step.row.name, "commit"), lists.set(list_leaves(first))
    local is_single = not (step.is_copied and not first.is_copied)
      and (is_named or not is_like_certificate(step, first))
    local is_plain = is_single and step.senders > most // 2 and (step.value or is_named or not first.value)
    local is_vote = step.row.stated or (is_plain and not has_committed)
    step.likeness = (is_vote and 1 or -2) + lists.share(list_leaves(step), function(leaf) return is_shared[leaf] end)
    step.is_ruled_out = not is_vote and (not step.value or is_like_certificate(step, first))
    has_committed = has_committed or (is_vote and is_named)
  end
  return lists.first(lists.filter(possible, function(step) return not step.is_ruled_out end), STEPS_MAX)
end

-- All ways to choose so many of the steps from this place on, in their order.
local function list_subsets(steps, count, from)
  if count == 0 then return { {} } end
  local subsets = {}
  for place = from, #steps do
    for _, rest in ipairs(list_subsets(steps, count - 1, place + 1)) do
      subsets[#subsets + 1] = lists.join { { steps[place] }, rest }
    end
  end
  return subsets
end

-- Whether the step has a field for a proof that the vote lacks.
local function has_proof(step, vote)
  local is_shared = lists.set(list_leaves(vote))
  return step.value
    and lists.find(list_leaves(step), function(leaf) return not is_shared[leaf] and names.suggests(leaf, "proof") end)
end

-- The step that announces the quorum of each vote. A quorum needs a link's latency to form.
local function find_certificates(model, steps, votes)
  local certificates, is_vote = {}, lists.set(votes)
  for _, step in ipairs(steps) do
    local vote = lists.best(
      votes,
      function(other)
        return other.delay + (other.is_collected and 0 or (model.latency or 0) / 2) <= step.delay and other.delay
      end
    )
    local fits = vote
      and (step.row.stated or not ethereum.is_block_exchange(step.row.name))
      and (
        step.row.stated
        or is_like_certificate(step, votes[1])
        or has_proof(step, vote)
        or (vote.is_collected and not step.is_collected)
      )
    if fits and not is_vote[step] then certificates[vote] = certificates[vote] or step end
  end
  return certificates
end

local function name_votes(votes)
  return table.concat(lists.map(votes, function(step) return step.row.name end), ", ")
end

-- The candidates for the votes on a proposal, which all have the same number of phases. That is the number in the
-- owner's rules, or else the number of types that behave like votes.
local function list_votings(model, proposal, rows)
  local steps = lists.rank(
    lists.map(rows, function(row) return find_step(model, proposal, row) end),
    function(step) return -step.delay end
  )
  local possible, phases = rate_steps(steps), families.list_stated_phases(model)
  local plain = lists.filter(possible, function(step) return step.likeness > 0 end)
  local count = phases and math.min(#phases, #possible) or math.min(#plain, #PHASES)
  return lists.rank(count > 0 and list_subsets(possible, count, 1) or {}, function(votes)
    local score = 0
    for place, step in ipairs(votes) do
      local is_in_place = step.row.stated and step.row.stated[1] == (phases or PHASES[count])[place]
      score = score + step.likeness + (step.row.stated and 10 or 0) + (is_in_place and 10 or 0) - step.delay
    end
    votes.certificates = find_certificates(model, steps, votes)
    return score
  end)
end

-- The owner's rules name the phases, unless one of the owner's rows has taken that name.
local function name_phases(model, steps)
  local first, last = steps[1].row, steps[#steps].row
  local has_prevotes = (first.stated or {})[1] == "prevote" or (last.stated or {})[1] == "precommit"
  local phases = families.list_stated_phases(model)
    or #steps == 2 and has_prevotes and { "prevote", "precommit" }
    or PHASES[#steps]
  local is_taken = lists.set(lists.map(steps, function(step) return (step.row.stated or {})[1] end))
  local free = lists.filter(phases, function(phase) return not is_taken[phase] end)
  return lists.map(steps, function(step)
    local stated = (step.row.stated or {})[1]
    if type(stated) ~= "string" then return table.remove(free, 1) end
    if not lists.set(phases)[stated] then table.remove(free, 1) end
    return stated
  end)
end

local function fill_row(step, kind, phase)
  local row = step.row
  row.kind, row.phase, row.step = kind, phase, step
  row.sequence, row.value = step.counter and step.counter.key.field, step.value and step.value.key.field
end

local function fill_proposal(model)
  local proposal = model.proposal
  local counter, value = lists.map(proposal.steps, "counter")[1], lists.map(proposal.steps, "value")[1]
  local key = counter and counter.source
    or lists.best(
      proposal.keys,
      function(key) return key.is_counter and key.is_dense and score_counter { key = key } end
    )
  local is_stated = key and families.list_stated_names(model, "sequence")[key.leaf]
  -- Votes may name only the view, while the block has a height.
  if key and value and not is_stated and names.suggests(key.leaf, "view") then
    key = lists.find(
      proposal.keys,
      function(other) return other.is_dense and names.suggests(other.leaf, "sequence") end
    ) or key
  end
  proposal.kind, proposal.sequence, proposal.value =
    "propose", key and key.field, value and value.source and value.source.field
  model.is_sparse = key and not key.is_dense
  model.slots = lists.map(
    (value or counter).matches,
    function(match)
      return {
        proposal = match.proposal,
        sequence = fields.number(match.proposal, proposal.sequence),
        value = value and match.group[1].values[value.key.field],
        votes = match.group,
      }
    end
  )
  model.slots = lists.best(
    lists.group(model.slots, function(slot) return type(slot.value) end),
    function(same) return #same end
  )
  model.ancestors = lists.filter(model.slots[#model.slots].proposal.fields, function(field)
    local count = 0
    for i = 2, #model.slots do
      if value and model.slots[i].proposal.values[field] == model.slots[i - 1].value then count = count + 1 end
    end
    return count >= MOST * (#model.slots - 1)
  end)
  model.pace = (model.slots[#model.slots].proposal.time - model.slots[1].proposal.time) / math.max(#model.slots - 1, 1)
end

---@class Slot
---@field proposal Message
---@field votes Message[] of one phase
---@field sequence integer?
---@field value string|integer|nil as votes have it

---Sets `proposal`, `votes`, `voters`, `slots`, `ancestors` and `pace` of the model, and the kind, sequence number and
---value of their rows. Nothing if no type behaves like a proposal with votes.
---@param model Model
function slots.find(model)
  local rows = lists.filter(model.rows, function(row)
    row.keys = list_keys(row)
    row.main = lists.best(row.keys, function(key) return key.senders + count_receivers(key) end)
    row.senders = row.main and row.main.senders
    return row.main
  end)
  local function is_stated(row) return row.stated and row.stated.made == "propose" end
  local has_stated = lists.find(model.rows, is_stated)
  local proposals = lists.rank(rows, function(row)
    local is_broadcast = row.senders == 1 and count_receivers(row.main) >= model.n // 2
    if not is_stated(row) and (has_stated or row.stated or not is_broadcast) then return nil end
    row.votings = list_votings(model, row, rows)
    local votes = row.votings[1]
    return votes
      and #votes + names.weigh(row.name, { proposal = 1.5, request = -1.5, routine = -3 }) - votes[1].delay / 100
  end)
  model.proposal = choices.take(model, "proposal", proposals, "name")
  if not model.proposal then return end
  local steps = choices.take(model, "votes", model.proposal.votings, name_votes)
  model.proposal.steps = steps
  for topic, links in pairs(steps[1].candidates) do
    choices.take(model, topic, links, function(link) return code.leaf(link.key.field) end)
  end
  local phases = name_phases(model, steps)
  for i, step in ipairs(steps) do
    fill_row(step, "vote", phases[i])
    step.certificate = steps.certificates[step]
    if step.certificate then fill_row(step.certificate, "certificate", phases[i]) end
  end
  model.votes = lists.map(steps, "row")
  local sent = lists.join(lists.map(lists.join { model.votes, { model.proposal } }, "own"))
  local voters = lists.keys(lists.set(lists.map(sent, "from")))
  local has_crash = lists.find(
    model.runs[1].exits or {},
    function(exit) return exit.node < model.n and not exit.asked end
  )
  model.voters = #voters >= slots.VOTERS_MIN and #voters < model.n and not has_crash and voters or nil
  fill_proposal(model)
end

return slots
