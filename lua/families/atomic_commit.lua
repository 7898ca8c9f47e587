-- Transactions that span several groups. Reads three facts of replicas:
--
--   lock   { transaction, attempt }                                    its group holds an input for the transaction
--   commit { transaction, attempt, inputs, debit, credit, involved }   it has applied its group's part
--   abort  { transaction, attempt, involved }                          it has refused the transaction, or released its
--          lock
--
-- `attempt` tells submissions of one transaction apart. `inputs` are spent by the transaction, in any group; `debit`
-- and `credit` are what this group destroys and creates; `involved` is the number of groups that take part. A fact may
-- be repeated, as after a restart.
--
-- The protocol file needs at least two `groups`. Transactions and inputs are texts or whole numbers, and digests may
-- differ in case and 0x. `inputs` is one input or a list. Amounts include fees. They are whole numbers, or decimal
-- texts of up to 100 digits. Texts are added exactly, so do not pass them through tonumber. Any other form makes the
-- oracle inconclusive.
--
-- A lock is also inconclusive if it is still held when --max-wait ends the run, or if its group never reported a
-- commit, or an abort that could have ended it. A commit that misses a group without a lock is a violation only if a
-- fact or a setting states `involved`.

local shared = ...
local read_name, bounded = shared.read_name, shared.bounded

local INPUTS = 4 -- stored for each stored attempt
local DIGITS_MAX = 100 -- of an amount
local ORACLES = { "atomicity", "double-spend", "constant-sum", "lock-release" }

---The sum of two decimal texts without signs, with no zero that can be left out.
---@param a string
---@param b string
---@return string
local function add_decimals(a, b)
  local a_whole, a_part = a:match("^(%d*)%.?(%d*)$")
  local b_whole, b_part = b:match("^(%d*)%.?(%d*)$")
  local wholes, parts = math.max(#a_whole, #b_whole) + 1, math.max(#a_part, #b_part)
  local function align(whole, part) return ("0"):rep(wholes - #whole) .. whole .. part .. ("0"):rep(parts - #part) end
  local x, y, digits, carry = align(a_whole, a_part), align(b_whole, b_part), {}, 0
  for i = #x, 1, -1 do
    local sum = tonumber(x:sub(i, i)) + tonumber(y:sub(i, i)) + carry
    digits[i], carry = sum % 10, sum // 10
  end
  local whole, part =
    table.concat(digits, "", 1, wholes):match("^0*(%d+)$"), table.concat(digits, "", wholes + 1):match("^(.-)0*$")
  return part == "" and whole or whole .. "." .. part
end

---An amount as a decimal text, and whether it is negative. nil if it is none, or if floating point may have rounded it.
---@return string?, boolean?
local function read_amount(value)
  local text = type(value) == "string" and value or read_name(value) or ""
  local sign, digits = text:match("^([+-]?)(%d*%.?%d*)$")
  if digits and digits:find("%d") and #digits <= DIGITS_MAX then return digits, sign == "-" end
end

---The names of a fact's inputs; nil if they have another shape than one name or a list of names.
---@return string[]?
local function read_inputs(inputs)
  if type(inputs) ~= "table" then return inputs == nil and {} or read_name(inputs) and { read_name(inputs) } end
  local names = {}
  for key, input in pairs(inputs) do
    if math.type(key) ~= "integer" or not read_name(input) then return nil end
    names[#names + 1] = read_name(input)
  end
  return names
end

---@class Attempt
---@field name string
---@field involved integer? nil if neither a fact nor a word says it
---@field is_numbered boolean its facts have `attempt`
---@field said table<integer, string> by replica: "commit" or "abort"
---@field outcomes table<integer, table> by group: the first fact `commit` or `abort` of a correct replica
---@field ended integer the number of these
---@field commit table? the first such fact of any group
---@field abort table?
---@field locked table<integer, true> the groups that hold a lock
---@field since number seconds at its first fact

local function judge(o, words)
  if #o.groups < 2 then error("the protocol file lacks `groups`, with two or more", 0) end
  local group_of = {}
  for group, members in ipairs(o.groups) do
    for _, id in ipairs(members) do
      group_of[id] = group
    end
  end
  local attempts, set_attempt = bounded(words.keep)
  local spenders, set_spender = bounded(INPUTS * words.keep)
  local unsettled = {} -- by name: attempts with a lock, or with a commit in only some of their groups
  local bound = words.release or 40 * o.timeout
  local calm_since, attack_end, has_amounts = 0, nil, true
  local commits, aborts, seconds = 0, 0, 0
  local has_committed, has_aborted = {}, {} -- by group
  local is_numbered = {} -- by the name of a fact: one had `attempt`
  local overdue, unbalanced = {}, nil -- findings that wait until the facts prove to be complete
  local could_decide = true -- every group, since the faults last changed
  local has_unread, has_waited, is_miscounted

  local function name_of(node) return ("replica %d of group %d"):format(node, group_of[node]) end

  local function check_atomicity(attempt, f)
    attempt[f.fact] = attempt[f.fact] or {}
    shared.add_witness(attempt[f.fact], f.node, true)
    local commit, abort = shared.find_witness(o, attempt.commit), shared.find_witness(o, attempt.abort)
    if not (commit and abort) or attempt.is_split then return end
    attempt.is_split = true
    if not attempt.is_numbered and (attempt.said[f.node] or f.fact) ~= f.fact then
      return o:open(
        "atomicity",
        ("replica %d both aborted and committed transaction %s: one that is submitted again needs `attempt`"):format(
          f.node,
          attempt.name
        )
      )
    end
    o:report("atomicity", {
      text = ("transaction %s: %s committed it, %s aborted it"):format(attempt.name, name_of(commit), name_of(abort)),
      suspects = { commit, abort },
    })
  end

  local function check_inputs(attempt, f)
    local inputs = read_inputs(f.inputs)
    if not inputs then
      return o:lack("double-spend", "`inputs` of a fact `commit` must be a text, a whole number, or a list of these")
    end
    for _, input in ipairs(inputs) do
      local spent = spenders[input] or set_spender(input, {})
      local witness, name = shared.find_witness(o, spent)
      shared.add_witness(spent, f.node, attempt.name)
      if not witness then
        o:count("double-spend")
      elseif name ~= attempt.name and not spent.is_reported then
        spent.is_reported = true
        o:report("double-spend", {
          text = ("input %s is spent twice: %s committed %s, %s committed %s"):format(
            input,
            name_of(witness),
            name,
            name_of(f.node),
            attempt.name
          ),
          suspects = { witness, f.node },
        })
      end
    end
  end

  local function check_sum(attempt)
    local sums, suspects = { debit = "0", credit = "0" }, {}
    for _, f in pairs(attempt.outcomes) do
      local witness = shared.find_witness(o, f.witnesses)
      if not witness then return end
      for _, side in ipairs(f.fact == "commit" and { "debit", "credit" } or {}) do
        has_amounts = has_amounts and f[side] ~= nil
        if f[side] == nil then return end
        local amount, is_negative = read_amount(f[side])
        if not amount then
          return o:lack(
            "constant-sum",
            ("`%s` of transaction %s cannot be added exactly: give a decimal text, without tonumber"):format(
              side,
              attempt.name
            )
          )
        end
        local into = (side == "debit") ~= is_negative and "debit" or "credit"
        sums[into] = add_decimals(sums[into], amount)
      end
      table.insert(suspects, witness)
    end
    o:count("constant-sum")
    if sums.debit == sums.credit then return end
    local finding = {
      text = ("transaction %s took %s and paid %s in all its groups"):format(attempt.name, sums.debit, sums.credit),
      suspects = suspects,
    }
    if attempt.ended == #o.groups then return o:report("constant-sum", finding) end
    unbalanced = unbalanced or finding -- a further group may yet show that `involved` is too small
  end

  local function record_outcome(attempt, f)
    local group = group_of[f.node]
    check_atomicity(attempt, f)
    attempt.said[f.node] = f.fact
    if f.fact == "commit" then
      has_committed[group] = true
      check_inputs(attempt, f)
    else
      has_aborted[group] = true
    end
    local first = attempt.outcomes[group] or f
    if f.fact == first.fact and f.debit == first.debit and f.credit == first.credit then
      first.witnesses = first.witnesses or {}
      shared.add_witness(first.witnesses, f.node, true)
    end
    if attempt.outcomes[group] then return end
    if attempt.locked[group] then o:count("lock-release") end
    attempt.outcomes[group], attempt.locked[group], attempt.ended = f, nil, attempt.ended + 1
    if attempt.ended == 2 then o:count("atomicity") end
    if attempt.ended ~= (attempt.involved or #o.groups) then return end
    if not attempt.commit then
      aborts = aborts + 1
      return
    end
    commits, seconds = commits + 1, seconds + o:now() - attempt.since
    check_sum(attempt)
  end

  ---Why the facts, and not the replicas, may be at fault if this attempt is not settled; nil if nothing suggests that.
  local function find_doubt(attempt, group)
    if has_unread then return "a fact was not read" end
    if not next(has_committed) then return "no fact `commit` was seen" end
    if is_numbered.lock ~= is_numbered.commit and group then
      return "only one of the facts `lock` and `commit` has `attempt`"
    end
    for other = group or 1, group or #o.groups do
      if not has_committed[other] then return ("no fact `commit` of group %d was seen"):format(other) end
    end
    if group and not attempt.commit then -- the lock may have ended in an abort that `facts` does not match
      if not has_aborted[group] then return ("no fact `abort` of group %d was seen"):format(group) end
      if is_numbered.lock ~= is_numbered.abort then return "only one of the facts `lock` and `abort` has `attempt`" end
    end
    if not (group or attempt.involved) then return "`involved` does not say how many groups it has" end
  end

  ---Reports the overdue attempts that are beyond doubt. At the end of the run, the others leave the oracle open.
  local function report_overdue(is_end)
    for key, late in pairs(overdue) do
      local doubt = find_doubt(late.attempt, late.group)
      if not doubt then
        overdue[key] = nil
        o:report("lock-release", late.finding)
      elseif is_end then
        o:open("lock-release", ("transaction %s seems unsettled, but %s"):format(late.attempt.name, doubt))
      end
    end
  end

  ---Reports what is overdue. Returns an attempt from before the end of the attack that is still within its bound, if
  ---there is one.
  local function check_release()
    local waiting
    for name, attempt in pairs(could_decide and unsettled or {}) do
      local waited, group = o:now() - math.max(attempt.since, calm_since), next(attempt.locked)
      if attempts[name] ~= attempt then
        unsettled[name] = nil
        o:open("lock-release", "transaction " .. name .. " was not settled within `keep` transactions")
      elseif waited > bound then
        unsettled[name] = nil
        local finding = {
          text = group and ("group %d still holds its lock for transaction %s"):format(group, name)
            or ("transaction %s is committed in %d of its %d groups"):format(
              name,
              attempt.ended,
              attempt.involved or #o.groups
            ),
          because = ("every group could decide for the last %.3g s (bound %.3g s)"):format(waited, bound),
        }
        -- one for each doubt
        local key = group and (attempt.commit and group or -group) or attempt.involved and "involved" or "all"
        overdue[key] = overdue[key] or { attempt = attempt, group = group, finding = finding }
        report_overdue(false)
      elseif attack_end and attempt.since < attack_end then
        waiting = attempt
      end
    end
    return waiting
  end

  local on = {}

  function on.fact(f)
    if
      f.fact ~= "lock" and f.fact ~= "commit" and f.fact ~= "abort"
      or not group_of[f.node]
      or not o:is_correct(f.node)
    then
      return
    end
    local name, number = read_name(f.transaction), read_name(f.attempt)
    local involved = math.tointeger(tonumber(f.involved or words.involved))
    local flaw = not name and "`transaction` as a text or a whole number"
      or f.attempt ~= nil and not number and "`attempt` as a text or a whole number"
      or (f.involved or words.involved)
        and not (involved and involved >= 1 and involved <= #o.groups)
        and ("`involved` as a number from 1 to %d"):format(#o.groups)
    if flaw then
      has_unread = true
      for _, oracle in ipairs(ORACLES) do
        o:lack(oracle, ("a fact `%s` needs %s"):format(f.fact, flaw))
      end
      return
    end
    if number then
      name, is_numbered[f.fact] = ("%s (attempt %s)"):format(name, number), true
    end
    local attempt = attempts[name]
      or set_attempt(
        name,
        { name = name, is_numbered = number ~= nil, said = {}, outcomes = {}, ended = 0, locked = {}, since = o:now() }
      )
    if f.involved or not attempt.involved then attempt.involved = involved end
    if f.fact ~= "lock" then
      record_outcome(attempt, f)
    elseif not attempt.outcomes[group_of[f.node]] then
      attempt.locked[group_of[f.node]] = true
    end
    local all, is_locked = attempt.involved or #o.groups, next(attempt.locked) ~= nil
    unsettled[name] = (is_locked or attempt.commit and attempt.ended < all) and attempt or nil
    if attempt.commit and attempt.ended + (is_locked and 1 or 0) > all then
      is_miscounted = true
      o:open("constant-sum", ("transaction %s has more groups than `involved` says"):format(name))
    end
  end

  function on.faults()
    check_release()
    calm_since, could_decide = o:now(), not next((shared.find_lost_groups(o, o.is_reachable)))
  end

  function on.phase(name)
    if name == "after" then
      attack_end, calm_since = o:now(), o:now()
    end
  end

  function on.waits(phase)
    has_waited = has_waited or phase == "after"
    return phase == "after" and check_release() ~= nil
  end

  function on.finish()
    local waiting = check_release()
    report_overdue(true)
    if waiting then
      local why = "transaction " .. waiting.name .. " is not settled, and the run ended before its bound"
      -- A run that never waits, as in a hunt, does not set out to judge this.
      if has_waited or o:now() - calm_since > bound / 4 then
        o:open("lock-release", why)
      else
        o:skip("lock-release", why)
      end
    end
    if unbalanced and not is_miscounted then o:report("constant-sum", unbalanced) end
    if not has_amounts then o:skip("constant-sum", "a fact `commit` lacks `debit` or `credit`") end
    if commits > 0 then o:measure("commit_latency", 1000 * seconds / commits) end
    if commits + aborts > 0 then o:measure("abort_share", aborts / (commits + aborts)) end
  end

  return on
end

return {
  summary = "Transactions across groups: all of them commit or none, no input is spent twice, and no lock stays.",
  words = {
    involved = {
      "the number of groups in a transaction whose facts do not say it; all groups if not given",
      type = "number",
    },
    release = {
      "seconds within which a transaction is settled while every group can decide; 40 view timers if not given",
      type = "number",
    },
    keep = { "the number of latest transactions that are compared, with four inputs each", default = 4096 },
  },
  oracles = {
    ["atomicity"] = {
      "safety",
      "no transaction is committed by one correct replica and aborted by another",
      unit = "transactions",
    },
    ["double-spend"] = { "safety", "no two committed transactions have an input in common", unit = "inputs" },
    ["constant-sum"] = {
      "safety",
      "the groups of a transaction together create as much as they destroy",
      unit = "transactions",
    },
    ["lock-release"] = {
      "liveness",
      "while every group can decide, locks end and a commit reaches all its groups",
      unit = "locks",
    },
  },
  measures = {
    commit_latency = "mean milliseconds from a transaction's first fact to its commit in the last group",
    abort_share = "the share of attempts that all their groups aborted, 0 to 1",
  },
  facts = { "lock", "commit", "abort" },
  judge = judge,
}
