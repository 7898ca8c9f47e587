-- Reports what another program might print about transactions and the level above: decimal amounts, one input as a
-- text, and digests that each group spells in its own way. Each bug spoils the program or its description in one way.
local function replica(r)
  local bugs, is_first = r.bugs, r.id < 4

  local function spell(number)
    local digits = hex(sha256(tostring(number)))
    return is_first and digits or "0x" .. digits:upper()
  end

  local function report_transaction(k)
    local coin = (is_first and "a" or "b") .. (bugs["spent-twice"] and k == 3 and 2 or k)
    local credit = bugs.minted and k == 3 and "10000000000000000001.3" or "10000000000000000000.30"
    r:report("lock", { transaction = spell(k) })
    if k == 2 and bugs["none-ends"] then return r:report("abort", { transaction = spell(k) }) end
    if k == 3 and (bugs["none-ends"] or bugs["no-aborts"]) then return end
    if bugs["no-commits"] or bugs.stuck and k == 3 and not is_first then return end
    r:report("commit", {
      transaction = spell(k),
      inputs = bugs.shapes and { { coin = coin } } or coin,
      involved = bugs["too-few"] and 1 or nil,
      debit = bugs.shapes and 0.1 or is_first and "9999999999999999999.1" or "1.2",
      credit = is_first and 0 or credit,
    })
  end

  local function step(k)
    r:decide { sequence = k, value = tostring(k) }
    report_transaction(k)
    r:report("upper", { slot = is_first and k or tostring(k), value = bugs.shapes and { k } or spell(k) })
    local leader = (bugs["two-leaders"] or bugs["no-basis"]) and r.id or k % 8 + (bugs.shapes and 1 or 0)
    r:report(
      "leader",
      { view = tostring(k), leader = tostring(leader), basis = not bugs["no-basis"] and spell(k) or nil }
    )
    for i = 1, bugs["no-stakes"] and 20 or 0 do
      r:report("leader", { epoch = k, view = i, leader = 0, basis = 0 })
    end
    r:timer("step", 0.1, function() step(k + 1) end)
  end

  return { start = function() step(1) end }
end

return model "groups-facts" {
  summary = "Facts for the families atomic_commit, levels and leaders, in several spellings.",
  cluster = reference { n = 8 },
  messages = { unused = { k = "number" } },
  says = {},
  decides = "always",
  groups = function(id, n) return (n == 4 or id < 4) and 1 or 2 end,
  judged = { atomic_commit = { release = 8 }, levels = {}, leaders = { by_stake = true } },
  bugs = {
    minted = { "One transaction pays one unit more than it takes.", caught_by = "constant-sum" },
    ["spent-twice"] = { "Two transactions spend one coin.", caught_by = "double-spend" },
    stuck = { "The second group keeps one lock.", caught_by = "lock-release" },
    ["no-commits"] = { "The description misses the commits.", caught_by = "lock-release" },
    ["none-ends"] = { "Both groups keep one lock.", caught_by = "lock-release" },
    ["no-aborts"] = { "The description misses the aborts.", caught_by = "lock-release" },
    ["two-leaders"] = { "Each replica elects itself.", caught_by = "leader-agreement" },
    ["no-basis"] = { "Elections rest on blocks that the description does not name.", caught_by = "leader-agreement" },
    ["no-stakes"] = {
      "One replica has most of the stake, and the description gives no powers.",
      caught_by = "leader-shares",
    },
    ["too-few"] = { "The description counts one group for each transaction.", caught_by = "constant-sum" },
    shapes = {
      "The description gives tables for names, floating point for amounts, and leaders from 1 on.",
      caught_by = "double-spend",
    },
  },
  replica = replica,
}
