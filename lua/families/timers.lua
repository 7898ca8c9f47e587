-- View timers that a policy sets. Replicas report { fact = "timer", sequence = …, view = …, seconds = …, leader = … }
-- when they work in a view, and { fact = "expired", sequence = …, view = … } when they give up on it by their own timer
-- or prediction. Without `sequence` views last across sequence numbers. tests/bench/timeouts.md has examples.

local shared = ...
local read_number = shared.read_number

local SEQUENCES_KEPT = 1024
local ORACLES = { "timers-return", "leader-kept" }

local function judge(o, words)
  -- by sequence number: expired[replica] is the highest view that it gave up on
  local slots, set_slot = shared.bounded(SEQUENCES_KEPT)
  -- apart from the slots, which a traitor's requests must not push out
  local asked, set_asked = shared.bounded(SEQUENCES_KEPT)
  local present, calm = {}, {} -- by replica: its view and since when; its decisions since the faults ended
  local phase, is_reported = nil, {} -- no phase: the replicas are still connecting
  local timer_longest, tolerated, deposed = nil, nil, 0

  local function slot_of(sequence) return slots[sequence] or set_slot(sequence, { expired = {}, leaders = {} }) end

  local function report(oracle, finding)
    if not is_reported[oracle] then o:report(oracle, finding) end
    is_reported[oracle] = true
  end

  local function judge_return(f)
    local since = calm[f.node]
    if not since or since.decisions < words.settle then return end
    local slowest = 0
    for _, gap in ipairs(since.gaps) do
      slowest = math.max(slowest, gap)
    end
    local allowed = math.max(o.timeout, words.slack * slowest)
    o:count("timers-return")
    if f.seconds <= allowed then return end
    report("timers-return", {
      text = ("replica %d has a timer of %.3f s, %d decisions after the last fault"):format(
        f.node,
        f.seconds,
        since.decisions
      ),
      because = ("none of the latest %d took more than %.3f s, so at most %.3f s are due"):format(
        words.settle,
        slowest,
        allowed
      ),
      suspects = { f.node },
      sequence = f.sequence,
    })
  end

  local function judge_change(f, slot)
    local count = 0
    for id = 0, o.n - 1 do
      if not o:is_correct(id) or (slot.expired[id] or -1) >= f.view - 1 then count = count + 1 end
    end
    if count > o.f then return end
    report("leader-kept", {
      text = (
        "replica %d entered view %d, though only %d of the replicas had given up on view %d " .. "or are traitors"
      ):format(f.node, f.view, count, f.view - 1),
      because = ("it takes f + 1 = %d to depose a leader"):format(o.f + 1),
      view = f.view,
      sequence = f.sequence,
    })
  end

  local function on_timer(f, slot)
    local own = present[f.node]
    if not (own and own.sequence == f.sequence and own.view == f.view) then
      present[f.node] = { sequence = f.sequence, view = f.view, since = o:now() }
    end
    timer_longest = math.max(timer_longest or 0, f.seconds)
    if f.view == 0 or not f.sequence then judge_return(f) end
    if f.view > 0 then judge_change(f, slot) end
    if slot.leaders[f.view] then return end
    slot.leaders[f.view] = read_number(f.leader) or true
    local before = slot.leaders[f.view - 1]
    if phase and math.type(before) and o:is_correct(before) and o:is_reachable(before) then deposed = deposed + 1 end
  end

  local function count_request(m)
    if not m:has("view") then return end
    local key = m.view .. " " .. (m:has("sequence") and m.sequence or 0)
    if not asked[key] then o:count("leader-kept") end
    set_asked(key, true)
  end

  return {
    delivered = count_request,
    faults = function() calm = {} end,
    started = function(node)
      present[node], calm[node] = nil, nil
    end,
    phase = function(name) phase = name end,

    fact = function(f)
      if (f.fact ~= "timer" and f.fact ~= "expired") or not f.node or not o:is_correct(f.node) then return end
      local sequence = read_number(f.sequence)
      f.view, f.seconds = read_number(f.view), tonumber(f.seconds)
      if not f.view or (f.sequence and not sequence) or (f.fact == "timer" and not f.seconds) then
        for _, oracle in ipairs(ORACLES) do
          is_reported[oracle] = true
          o:lack(
            oracle,
            "the facts `timer` and `expired` need a whole `view`, perhaps a whole `sequence`, "
              .. "and `timer` needs `seconds`"
          )
        end
        return
      end
      f.sequence = sequence
      local slot = slot_of(sequence or 0)
      if f.fact == "expired" then
        slot.expired[f.node] = math.max(slot.expired[f.node] or 0, f.view)
      else
        on_timer(f, slot)
      end
    end,

    decided = function(d)
      local own, now = present[d.node], o:now()
      if
        own
        and own.view == (d.view or own.view)
        and (own.sequence or d.sequence) == d.sequence
        and o:is_correct(d.node)
      then
        tolerated, own.since = math.max(tolerated or 0, now - own.since), now
      end
      if not (phase == "after" and o:healed() and o:is_reachable(d.node)) then
        calm[d.node] = nil
        return
      end
      local since = calm[d.node] or { decisions = 0, gaps = {}, last = now }
      if now > since.last or since.decisions == 0 then -- decisions that are fetched together count once
        since.gaps[since.decisions % words.settle + 1], since.decisions = now - since.last, since.decisions + 1
      end
      calm[d.node], since.last = since, now
    end,

    finish = function()
      if not timer_longest then
        for _, oracle in ipairs(ORACLES) do
          o:skip(oracle, "no correct replica reported the fact `timer`")
        end
        return
      end
      o:measure("timer_longest", timer_longest)
      o:measure("wait_tolerated", tolerated)
      o:measure("leaders_deposed", deposed)
    end,
  }
end

return {
  summary = "View timers that a policy sets, and view changes that replicas predict.",
  words = {
    settle = { "decisions after the last fault, after which a timer must be short again", default = 64 },
    slack = {
      "a short timer is at most the cluster's view_timeout, or this multiple of the slowest of these decisions",
      default = 8,
    },
  },
  oracles = {
    ["timers-return"] = {
      "liveness",
      "after the attack, the timers of correct replicas come down again",
      unit = "timers",
    },
    ["leader-kept"] = {
      "liveness",
      "f replicas cannot depose a leader, whether they lie or predict wrongly",
      unit = "views asked for",
    },
  },
  measures = {
    timer_longest = "the longest timer of a correct replica, seconds",
    wait_tolerated = "the longest time that a correct replica waited for a decision without a view change, seconds",
    leaders_deposed = "views that ended although their leader was correct and reachable",
  },
  kinds = { "view_change" },
  facts = { "timer", "expired" },
  judge = judge,
}
