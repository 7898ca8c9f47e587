-- Fast paths and speculative execution. Reads three facts:
--
--   tentative { sequence, value, view, state }   a replica has executed a value that is not decided yet
--   undone    { sequence, state }                it has taken back this execution and all later ones; `state` is that
--             afterwards
--   completed { sequence, value, view, fast }    a client has accepted a result; `view` is that of the replies which
--                                                convinced it
--
-- `view`, `state` and `fast` may be missing. A replica that restarts or fetches a state need not report what it undoes
-- by that.
--
-- `value` is the same digest as in `decided`, or its beginning. `value` and `state` are hexadecimal digits. A field in
-- another form makes the oracles inconclusive. A check that needs a missing field is not judged, and neither is a
-- rollback to the initial state. For example:
--
--   judged = { speculation = {} },
--   facts = log("(%a+) view=(%d+) seq=(%d+) digest=(%x+) ?(%a*)", function(name, view, sequence, value, path)
--     return { fact = name, view = view, sequence = sequence, value = value, fast = path == "fast" }
--   end),

local shared = ...
local read_number, shorten, bounded = shared.read_number, shared.shorten, shared.bounded

local VALUES_MAX = 16 -- different tentative values that are stored for one sequence number
local READERS = { -- the oracles that need each fact
  tentative = { "completed-stays", "rollback" },
  undone = { "rollback" },
  completed = { "completed-stays", "completed-agreement" },
}

local function name_of(node)
  return not node and "a client" or node < 128 and "replica " .. node or "client c" .. node - 128
end

local function in_view(item) return item.view and " in view " .. item.view or "" end

local function describe(done)
  local path = done.fast and " on the fast path" or ""
  return ("%s completed %s%s%s"):format(name_of(done.node), shorten(done.value), in_view(done), path)
end

--- Digests of facts may be shorter than those of decisions, as logs often abbreviate them.
local function is_same(a, b)
  local length = math.min(#a, #b)
  return a:sub(1, length) == b:sub(1, length)
end

local function read_digest(field)
  if type(field) ~= "string" then return nil end
  local digits = field:lower():gsub("^0x", "")
  return digits ~= "" and digits or nil
end

local function is_hex(digest) return digest ~= nil and not digest:find("%X") end

local function is_decimal(digest) return not digest:find("%D") end

--- A pattern's optional capture is empty where the line has none.
local function is_given(field) return field ~= nil and field ~= "" end

--- The fields of a fact or a decision in one form.
local function read(item)
  return {
    node = item.node,
    sequence = read_number(item.sequence),
    view = read_number(item.view),
    value = read_digest(item.value),
    state = read_digest(item.state),
    fast = item.fast,
  }
end

--- Holds what clients completed against each other, and against what replicas execute and decide. Facts may come in any
--- order.
local function judge_completions(o, keep)
  local slots, set_slot = bounded(keep)
  local judge = {}
  -- by verb: a completed value was equal to such a one; the finding that waits for this
  local is_comparable, doubted = {}, {}

  local function slot_at(sequence) return slots[sequence] or set_slot(sequence, { executions = {}, decisions = {} }) end

  local function compare(slot, other, verb)
    local done = slot.completed
    if not o:is_correct(other.node) then return end
    o:count("completed-stays")
    if is_same(done.value, other.value) then
      if doubted[verb] then o:report("completed-stays", doubted[verb]) end
      is_comparable[verb], doubted[verb] = true, nil
      return
    end
    if slot.is_reported then return end
    slot.is_reported = true
    local finding = {
      text = ("sequence %d: %s, but replica %d %s %s%s"):format(
        done.sequence,
        describe(done),
        other.node,
        verb,
        shorten(other.value),
        in_view(other)
      ),
      because = "a result that a client has accepted keeps its place in every later view",
      suspects = { other.node },
      view = other.view,
      sequence = done.sequence,
    }
    if is_comparable[verb] or is_decimal(done.value) == is_decimal(other.value) then
      return o:report("completed-stays", finding)
    end
    doubted[verb] = doubted[verb] or finding
  end

  function judge.finish()
    for verb in pairs(doubted) do
      o:open(
        "completed-stays",
        ("no completed value is one that a replica %s: one of the two seems to be in decimal digits"):format(verb)
      )
    end
  end

  -- Up to the view of a completion, replicas that took no part in it may execute anything.
  local function compare_execution(slot, execution)
    local view = slot.completed and slot.completed.view
    if view and execution.view > view then compare(slot, execution, "executed") end
  end

  -- Of the replicas that executed one value, the correct one with the latest view stands for all.
  local function compare_executors(slot, executors)
    local latest
    for node, view in pairs(executors.views) do
      if o:is_correct(node) and (not latest or view > latest.view) then
        latest = { node = node, view = view, value = executors.value }
      end
    end
    if latest then compare_execution(slot, latest) end
  end

  function judge.tentative(execution)
    local slot = slot_at(execution.sequence)
    slot.phase = slot.phase or execution.phase
    if not execution.view then return end
    compare_execution(slot, execution)
    local place = #slot.executions + 1
    for i, other in ipairs(slot.executions) do
      if other.value == execution.value then place = i end
    end
    if place > VALUES_MAX then return end
    slot.executions[place] = slot.executions[place] or { value = execution.value, views = {} }
    local views = slot.executions[place].views
    views[execution.node] = math.max(views[execution.node] or execution.view, execution.view)
  end

  function judge.decided(decision)
    local slot = slot_at(decision.sequence)
    shared.add_witness(slot.decisions, decision.node, decision.value)
    if slot.completed then compare(slot, decision, "decided") end
  end

  --- Returns the phase of the run in which this sequence number was first executed, if that is known.
  function judge.completed(done)
    local slot = slot_at(done.sequence)
    local first = slot.completed
    o:count("completed-agreement")
    if first and not is_same(first.value, done.value) then
      o:report("completed-agreement", {
        text = ("sequence %d: %s, and %s"):format(done.sequence, describe(first), describe(done)),
        because = "clients have accepted the results of two different histories",
        view = done.view,
        sequence = done.sequence,
      })
    elseif not first or done.view and (not first.view or done.view < first.view) then
      slot.completed = done
      for _, executors in ipairs(slot.executions) do
        compare_executors(slot, executors)
      end
      local witness, value = shared.find_witness(o, slot.decisions)
      if witness then compare(slot, { node = witness, value = value }, "decided") end
    end
    return slot.phase
  end

  return judge
end

--- Follows the executions of one replica, from its start or its latest state transfer on.
local function judge_replica(o, node, keep)
  local executions, set_execution = bounded(keep)
  local top = nil -- the highest sequence number that it has executed
  local judge = {}

  function judge.tentative(execution)
    top = execution.sequence
    set_execution(top, execution)
  end

  -- A decision beyond its tentative executions is an execution, too.
  function judge.decided(decision)
    if not top or decision.sequence > top then judge.tentative(decision) end
  end

  --- Returns the number of executions that are taken back.
  function judge.undone(fact)
    local last, depth = fact.sequence - 1, top and math.max(top - fact.sequence + 1, 0) or 0
    local before = top and last <= top and executions[last]
    top = top and math.min(top, last)
    if not (before and before.state and fact.state) then return depth end
    o:count("rollback")
    if not is_same(before.state, fact.state) then
      local format = "replica %d is in state %s after undoing sequence %d, but was in state %s after sequence %d"
      o:report("rollback", {
        text = format:format(node, shorten(fact.state), fact.sequence, shorten(before.state), last),
        because = "what was undone must leave no trace in the state",
        suspects = { node },
        sequence = fact.sequence,
      })
    end
    return depth
  end

  return judge
end

local function judge(o, words)
  local completions, replicas = judge_completions(o, words.keep), {}
  local phase = "before"
  local seen, shares = {}, { fast_share = { 0, 0 }, fast_share_attacked = { 0, 0 } }
  local undone, depth_max = 0, 0
  local facts = {}

  local function replica(node)
    replicas[node] = replicas[node] or judge_replica(o, node, words.keep)
    return replicas[node]
  end

  local function add_share(name, is_fast)
    local share = shares[name]
    share[1], share[2] = share[1] + (is_fast and 1 or 0), share[2] + 1
  end

  function facts.tentative(execution)
    execution.phase = phase
    replica(execution.node).tentative(execution)
    completions.tentative(execution)
  end

  function facts.undone(fact)
    local depth = replica(fact.node).undone(fact)
    undone, depth_max = undone + depth, math.max(depth_max, depth)
  end

  function facts.completed(done)
    local began = completions.completed(done)
    if done.fast == nil then return end
    if type(done.fast) ~= "boolean" then
      return o:lack(
        "completed-stays",
        "the `fast` of a fact `completed` must be true or false, not a " .. type(done.fast)
      )
    end
    add_share("fast_share", done.fast)
    if phase == "during" and (began or phase) == phase then add_share("fast_share_attacked", done.fast) end
  end

  --- What a fact lacks, or nil. `f` is the fact as it was given.
  local function find_missing(f, fact)
    local name = f.fact
    if not fact.sequence then return "a whole number `sequence`" end
    if name ~= "undone" and not is_hex(fact.value) then return "a `value` in hexadecimal digits" end
    if is_given(f.view) and not fact.view then return "a whole number as its `view`" end
    if name ~= "completed" and not (fact.node and fact.node < o.n) then return "a replica as its source" end
  end

  return {
    phase = function(name) phase = name end,
    started = function(node) replicas[node] = nil end,

    fact = function(f)
      if not facts[f.fact] or f.node and not o:is_correct(f.node) then return end
      local fact = read(f)
      local missing = find_missing(f, fact)
      if missing then
        for _, oracle in ipairs(READERS[f.fact]) do
          o:lack(oracle, ("a fact `%s` lacks %s"):format(f.fact, missing))
        end
        if f.fact ~= "completed" and f.node then replicas[f.node] = nil end -- its executions are no longer known
        return
      end
      if f.fact ~= "completed" and is_given(f.state) and not is_hex(fact.state) then
        o:lack("rollback", ("the `state` of a fact `%s` is not in hexadecimal digits"):format(f.fact))
        fact.state = nil
      end
      seen[f.fact] = true
      facts[f.fact](fact)
    end,

    decided = function(d)
      if not o:is_correct(d.node) then return end
      local decision = read(d)
      decision.view = nil -- 0 may mean that it is not known
      if d.origin == "transferred" then replicas[d.node] = nil end
      if not decision.value then return end
      replica(d.node).decided(decision)
      completions.decided(decision)
    end,

    finish = function()
      completions.finish()
      for name, share in pairs(shares) do
        if share[2] > 0 then o:measure(name, share[1] / share[2]) end
      end
      if seen.tentative then
        o:measure("undone_executions", undone)
        o:measure("rollback_depth", depth_max)
      end
      if not seen.completed then
        o:skip("completed-stays", "no correct client reported a fact `completed`")
        o:skip("completed-agreement", "no correct client reported a fact `completed`")
      end
    end,
  }
end

return {
  summary = "Fast paths and speculative execution: what a client has completed stays, "
    .. "and a rollback restores the state.",
  words = {
    keep = { "for how many sequence numbers executions and completions are stored", default = 4096 },
  },
  oracles = {
    ["completed-stays"] = {
      "safety",
      "where a client has completed a value, no correct replica decides another one, or executes one in a later view",
      unit = "executions",
    },
    ["completed-agreement"] = {
      "safety",
      "clients complete the same value at each sequence number",
      unit = "completions",
    },
    rollback = {
      "safety",
      "after a rollback a replica is in the state that it had after the shorter log",
      unit = "rollbacks",
    },
  },
  replaces = { answers = "replicas answer before they decide; see completed-stays" },
  measures = {
    fast_share = "the share of completions on the fast path, 0 to 1",
    fast_share_attacked = "the same for requests that were executed and completed during the attack",
    undone_executions = "executions that correct replicas took back",
    rollback_depth = "the most executions that one rollback took back",
  },
  facts = { "tentative", "undone", "completed" },
  judge = judge,
}
