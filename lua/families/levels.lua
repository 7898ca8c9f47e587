-- Two levels, where each group is one member of the level above. Reads one fact of replicas:
--
--   upper { slot, value }   the level above has decided this value, as the replica's group sees it; a slot is a number
--                           or a text
--
-- A group with more than f traitors is captured: it is a traitor of the level above, and its facts say nothing.
--
-- The protocol file needs at least two `groups`. A value is a text or a whole number, and digests may differ in case
-- and 0x. Any other form makes the oracle inconclusive. A violation is beyond f once a third of the groups are
-- captured.

local shared = ...
local read_name, shorten, find_lost_groups = shared.read_name, shared.shorten, shared.find_lost_groups

local ORACLES = { "upper-agreement", "upper-progress" }

local function judge(o, words)
  if #o.groups < 2 then -- no error: a hierarchy may be compared with its flat form
    for _, oracle in ipairs(ORACLES) do
      o:skip(oracle, "there is no level above: the protocol file lacks `groups`, or has only one")
    end
    return {}
  end
  local group_of, upper_f, bound = {}, (#o.groups - 1) // 3, words.recovery or 60 * o.timeout
  for group, members in ipairs(o.groups) do
    for _, id in ipairs(members) do
      group_of[id] = group
    end
  end
  local slots, set_slot = shared.bounded(words.keep)
  local decided_at, calm_since, attack_end = {}, 0, nil -- by group: seconds at its latest new slot
  local stalled = {} -- the groups that were reported
  local has_unread, has_waited
  local is_captured, captured, is_halted, halted = {}, {}, {}, {}

  local function is_witness(_, node) return o:is_correct(node) and not is_captured[group_of[node]] end

  local function report_fork(first, f)
    o:report("upper-agreement", {
      text = ("%s: group %d decided %s, group %d decided %s"):format(
        f.slot:match("^%d+$") and "slot " .. f.slot or f.slot,
        group_of[first.node],
        shorten(first.value),
        group_of[f.node],
        shorten(f.value)
      ),
      because = ("the level above has %d members and tolerates %d; captured groups: %s"):format(
        #o.groups,
        upper_f,
        captured[1] and table.concat(captured, ", ") or "none"
      ),
      suspects = { first.node, f.node },
      is_beyond = #captured > upper_f,
    })
  end

  ---Reports the groups that are overdue. Returns one that has not decided since the attack and is within its bound, if
  ---there is one.
  local function check_progress()
    local waiting
    for group = 1, #halted <= upper_f and next(decided_at) and #o.groups or 0 do
      local last, is_due = decided_at[group] or 0, not is_halted[group] and not stalled[group]
      if is_due and o:now() - math.max(last, calm_since) > bound then
        stalled[group] = true
        if not decided_at[group] then
          o:open("upper-progress", ("no fact `upper` of group %d was seen"):format(group))
        elseif not has_unread then
          o:report("upper-progress", {
            text = ("group %d has had no decision of the level above for %.3g s (bound %.3g s)"):format(
              group,
              o:now() - last,
              bound
            ),
            is_beyond = false,
          })
        end
      elseif is_due and attack_end and last < attack_end then
        waiting = group
      end
    end
    return waiting
  end

  local on = {}

  function on.fact(f)
    if f.fact ~= "upper" or not group_of[f.node] or not is_witness(o, f.node) then return end
    f.slot, f.value = read_name(f.slot), read_name(f.value)
    if not (f.slot and f.value) then
      has_unread = true
      for _, oracle in ipairs(ORACLES) do
        o:lack(oracle, "a fact `upper` needs `slot` and `value`, each a text or a whole number")
      end
      return
    end
    local slot, group = slots[f.slot] or set_slot(f.slot, { witnesses = {}, groups = {} }), group_of[f.node]
    if not slot.groups[group] then
      slot.groups[group], decided_at[group] = true, o:now()
      o:count("upper-progress")
    end
    shared.add_witness(slot.witnesses, f.node, f.value)
    local witness, value = shared.find_witness(o, slot.witnesses, is_witness)
    if group_of[witness] ~= group and not slot.is_compared then
      slot.is_compared = true
      o:count("upper-agreement")
    end
    if value ~= f.value and not slot.is_forked then
      slot.is_forked = true
      report_fork({ node = witness, value = value }, f)
    end
  end

  function on.faults()
    check_progress()
    is_captured, captured = find_lost_groups(o, o.is_correct)
    is_halted, halted = find_lost_groups(o, o.is_reachable)
    calm_since = o:now()
  end

  function on.phase(name)
    if name == "after" then
      attack_end, calm_since = o:now(), o:now()
    end
  end

  function on.waits(phase)
    has_waited = has_waited or phase == "after"
    return phase == "after" and check_progress() ~= nil
  end

  function on.finish()
    local waiting = check_progress()
    if waiting then
      local why = "group " .. waiting .. " has not decided since the attack, and the run ended before its bound"
      -- A run that never waits, as in a hunt, does not set out to judge this.
      if has_waited or o:now() - calm_since > bound / 4 then
        o:open("upper-progress", why)
      else
        o:skip("upper-progress", why)
      end
    end
    o:measure("captured_groups", #captured)
  end

  return on
end

return {
  summary = "Two levels: the groups are the members of a protocol above them, "
    .. "which withstands less than a third of them.",
  words = {
    recovery = {
      "seconds within which each group that can decide learns a new decision of the level above; "
        .. "60 view timers if not given",
      type = "number",
    },
    keep = { "the number of latest slots that are compared", default = 4096 },
  },
  oracles = {
    ["upper-agreement"] = {
      "safety",
      "groups that are not captured decide the same in each slot of the level above",
      unit = "slots",
    },
    ["upper-progress"] = {
      "liveness",
      "the level above goes on deciding while enough groups can",
      unit = "decisions of groups",
    },
  },
  measures = { captured_groups = "the number of groups with more than f traitors" },
  facts = { "upper" },
  judge = judge,
}
