-- Two levels. Each group of replicas orders blocks by Tendermint (Buchman, Kwon and Milosevic, arXiv:1807.04938,
-- algorithm 1), and so runs one member of the level above as a replicated state machine. There the groups publish
-- checkpoints of their logs by Bracha's reliable broadcast. What more than f replicas of a group have signed is that
-- group's word, since one of them is correct.

local order_blocks = require "models.lib.ordering"

local KEPT = 8 -- reports of one signer that wait for a block
local WINDOW = 8 -- checkpoints of one origin that may be in progress

-- ---- the level above: a group as one member ----

---Bracha's broadcast among `size` members, of which this one is `own`. `emit` gets its steps, `deliver` its results.
local function broadcast_reliably(own, size, emit, deliver)
  local f = (size - 1) // 3
  local upper = { slots = {}, next = {} } -- by origin: the slots by number; the lowest number that is not delivered
  for origin = 1, size do
    upper.slots[origin], upper.next[origin] = {}, 1
  end

  local function count_equal(values, value)
    local equal = 0
    for _, other in pairs(values) do
      equal = equal + (other == value and 1 or 0)
    end
    return equal
  end

  ---Whether this step of a member can still have an effect.
  function upper.is_new(member, step)
    local lowest, is_init = upper.next[step.origin], step.name == "init"
    if not lowest or step.number < lowest or step.number >= lowest + WINDOW then return false end
    if is_init and member ~= step.origin or not is_init and step.name ~= "echo" and step.name ~= "ready" then
      return false
    end
    local slot = upper.slots[step.origin][step.number]
    return not slot or not (slot.is_delivered or slot[step.name][member])
  end

  function upper.take(member, step)
    local slots, value = upper.slots[step.origin], step.value
    local slot = slots[step.number] or { init = {}, echo = {}, ready = {}, said = {} }
    slots[step.number] = slot
    if slot[step.name][member] then return end
    slot[step.name][member] = value
    local function say(name)
      upper.take(own, {
        name = name,
        origin = step.origin,
        number = step.number,
        value = value,
      })
    end
    if member == own then
      table.insert(slot.said, step)
      emit(step)
    end
    if step.name == "init" then say "echo" end
    if count_equal(slot.echo, value) >= (size + f + 2) // 2 or count_equal(slot.ready, value) > f then say "ready" end
    if slot.is_delivered or count_equal(slot.ready, value) <= 2 * f then return end
    slot.is_delivered = true
    deliver(step.origin, step.number, value)
    while (slots[upper.next[step.origin]] or {}).is_delivered do
      upper.next[step.origin] = upper.next[step.origin] + 1
    end
  end

  return upper
end

local function replica(r)
  local on, ledger, size = {}, {}, settings.group_size
  local function find_group(id) return id < r.n and id // size + 1 end
  local group, members, outsiders = find_group(r.id), {}, {}
  for id = 0, r.n - 1 do
    table.insert(find_group(id) == group and members or outsiders, id)
  end
  local enough = r.bugs["one-signer-suffices"] and 1 or (size - 1) // 3 + 1

  local reports = {} -- by signer: those that wait for a block
  local height, state, said, is_silent = 0, "", {}, false
  local upper = broadcast_reliably(
    group,
    r.n // size,
    function(step) table.insert(said, step) end,
    function(origin, number, value)
      state = sha256(state .. origin .. "/" .. number .. value)
      if not is_silent then
        r:report("upper", { slot = ("checkpoint %d of group %d"):format(number, origin), value = hex(value) })
      end
    end
  )

  ---The new steps of other groups that have enough signers in these reports: { group, step, reports by signer }.
  local function tally(candidates)
    local by_key, words = {}, {}
    for _, report in ipairs(candidates) do
      local from = find_group(report.from)
      for _, step in ipairs(from and from ~= group and report.steps or {}) do
        if upper.is_new(from, step) then
          local key = ("%d %s %d %d "):format(from, step.name, step.origin, step.number) .. step.value
          local word = by_key[key] or { group = from, step = step, reports = {}, signers = 0 }
          by_key[key] = word
          if word.signers < enough and not word.reports[report.from] then
            word.reports[report.from], word.signers = report, word.signers + 1
            if word.signers == enough then table.insert(words, word) end
          end
        end
      end
    end
    return words
  end

  function ledger.fill(number)
    local block, all, is_in = { height = number, nonce = r.id, reports = {} }, {}, {}
    for _, list in pairs(reports) do
      table.move(list, 1, #list, #all + 1, all)
    end
    for _, word in ipairs(tally(all)) do
      for _, report in pairs(word.reports) do
        if not is_in[report] then table.insert(block.reports, report) end
        is_in[report] = true
      end
    end
    return block
  end

  function ledger.execute(block, is_replayed)
    height, said, is_silent = height + 1, {}, is_replayed
    state = sha256(state .. block.nonce)
    for _, word in ipairs(tally(block.reports)) do
      upper.take(word.group, word.step)
    end
    if height % settings.interval == 1 then
      upper.take(group, { name = "init", origin = group, number = height // settings.interval + 1, value = state })
    end
    local report = said[1] and not is_replayed and r:sign("report", { steps = said })
    for _, id in ipairs(report and outsiders or {}) do
      r:send(id, report)
    end
    return state
  end

  -- Reports may be lost: a replica asks for them again if nothing of some origin was delivered for a while.
  local before = {}
  function ledger.start()
    local is_stalled = false
    for origin, number in ipairs(upper.next) do
      is_stalled, before[origin] = is_stalled or before[origin] == number, number
    end
    local ask = is_stalled and not r.bugs["reports-not-requested"] and r:sign("ask", { next = upper.next })
    for _, id in ipairs(ask and outsiders or {}) do
      r:send(id, ask)
    end
    r:timer("ask", 8 * r.timeout, ledger.start)
  end

  function on.ask(m)
    local steps = {}
    for origin, slots in ipairs(find_group(m.from) and upper.slots or {}) do
      for number = m.next[origin] or 1, (m.next[origin] or 1) + WINDOW - 1 do
        for _, step in ipairs(slots[number] and slots[number].said or {}) do
          table.insert(steps, step)
        end
      end
    end
    if steps[1] then r:send(m.from, "report", { steps = steps }) end
  end

  function on.report(m)
    local list = reports[m.from] or {}
    reports[m.from] = list
    table.insert(list, m)
    if #list > KEPT then table.remove(list, 1) end
  end

  order_blocks(r, on, members, ledger)
  return on
end

local slot = { view = "round", sequence = "height", value = "value" }
local vote_fields = { height = "number", round = "number", value = "bytes" }

return model "hierarchy" {
  summary = "Groups with Tendermint in each, which are the members of a reliable broadcast one level above",
  cluster = reference { n = 16, view_timeout = 0.02, view_timeout_max = 0.16 },
  -- view timers between blocks; replicas; blocks between checkpoints, from 2
  settings = { pace = 0.5, group_size = 4, interval = 6 },
  bugs = {
    ["one-signer-suffices"] = {
      "One replica's signature counts as its group's word.",
      caught_by = "upper-agreement",
      breaks = "upper-agreement",
    },
    ["reports-not-requested"] = {
      "A group does not ask again for reports that were lost.",
      caught_by = "upper-progress",
      breaks = "upper-progress",
    },
  },

  parts = {
    step = { name = "bytes", origin = "number", number = "number", value = "bytes" },
    block = { height = "number", nonce = "number", reports = "[report]" },
  },
  messages = {
    proposal = { height = "number", round = "number", block = "block", proof = "[prevote]" },
    prevote = vote_fields,
    precommit = vote_fields,
    status = { height = "number" },
    decision = { height = "number", round = "number", block = "block", votes = "[precommit]" },
    report = { steps = "[step]" },
    ask = { next = "[number]" },
  },
  says = {
    proposal = propose { view = "round", sequence = "height", value = "block" },
    prevote = vote("prevote", slot),
    precommit = vote("precommit", slot),
    decision = sync {},
  },

  groups = function(id) return id // settings.group_size + 1 end,
  leader = function(round, n, height) return (height + round) % n end,
  rounds = true,
  rules = tendermint { catch_up = {} },
  second = function(m) m.block.nonce = m.block.nonce + 1000 end,
  loss = "retransmitted",
  judged = { levels = {} },

  replica = replica,
}
