-- What the nodes of the protocol `beacon` do with evidence of slashable votes. reference/manual/systems.md is the
-- manual.

local CASES_MAX = 1024 -- keys against which evidence is followed

local function is_slashable(a, b)
  local function read(half, checkpoint) return tonumber(half.data[checkpoint].epoch) end
  if read(a, "target") == read(b, "target") then return a.root ~= b.root end
  return read(a, "source") < read(b, "source") and read(b, "target") < read(a, "target")
end

-- The key that a slashing convicts, or nil.
local function find_convicted(m)
  local a, b = m.statements[2], m.statements[3]
  if not (a and b and a.fields.validator == b.fields.validator and is_slashable(a.fields, b.fields)) then return nil end
  return a:verify() and b:verify() and a.fields.validator or nil
end

local function judge(o, words)
  -- by key: its node; the nodes that have slashed it; the evidence against it
  local holders, slashed, cases, case_count = {}, {}, {}, 0
  local handlers = {}

  local function list_nodes(key, has_slashed)
    local nodes = {}
    for node = 0, o.n - 1 do
      if
        o:is_correct(node)
        and o:is_reachable(node)
        and (slashed[key] and slashed[key][node] or false) == has_slashed
      then
        nodes[#nodes + 1] = node
      end
    end
    return nodes
  end

  function handlers.sent(m)
    for _, statement in ipairs(m.kind == "vote" and m.statements or {}) do
      local key = statement.fields.validator
      if not holders[key] and statement:verify() then holders[key] = m.to end
    end
  end

  function handlers.delivered(m)
    if not m.type:find("attester_slashings$") or not o:is_correct(m.to) or case_count == CASES_MAX then return end
    local key = find_convicted(m)
    if not key or cases[key] then return end
    cases[key], case_count =
      { node = m.to, evidence = o:keep(m, "evidence against key " .. key), heads = {} }, case_count + 1
  end

  -- A pool lives in memory, so a node that restarts may have lost the evidence.
  function handlers.started(node)
    for key, case in pairs(cases) do
      if case.node == node and not slashed[key] then cases[key] = nil end
    end
  end

  local function count_head(node)
    for key, case in pairs(cases) do
      if not (o:is_reachable(node) and o:is_reachable(case.node)) then
        case.heads[node] = 0
      elseif not case.is_late and not (slashed[key] and slashed[key][node]) then
        case.heads[node] = (case.heads[node] or 0) + 1
        case.is_late = case.heads[node] > words.blocks
        if case.is_late then
          o:count("evidence-inclusion")
          o:report("evidence-inclusion", {
            text = (
              "replica %d was given valid evidence against key %d, "
              .. "and replica %d has not slashed it %d blocks later"
            ):format(case.node, key, node, words.blocks),
            suspects = { case.node },
            evidence = { case.evidence },
          })
        end
      end
    end
  end

  function handlers.fact(f)
    if not f.node or not o:is_correct(f.node) then return end
    if f.fact == "head" then count_head(f.node) end
    if f.fact ~= "slashed" then return end
    slashed[f.key] = slashed[f.key] or {}
    slashed[f.key][f.node] = true
  end

  function handlers.waits(phase)
    for key, case in pairs(phase == "after" and cases or {}) do
      if not case.is_late and #list_nodes(key, false) > 0 then return true end
    end
    return false
  end

  local function report_slashed(key)
    local nodes, case = list_nodes(key, true), cases[key]
    if #nodes == 0 then return end
    if not holders[key] then
      return o:open("slashed", ("key %d is slashed, and no vote has shown which replica holds it"):format(key))
    end
    o:count("slashed")
    o:report("slashed", {
      text = ("key %d of replica %d is slashed by replica%s %s"):format(
        key,
        holders[key],
        #nodes > 1 and "s" or "",
        table.concat(nodes, ", ")
      ),
      because = case and ("replica %d was given the evidence"):format(case.node),
      suspects = { holders[key] },
      evidence = { case and case.evidence },
    })
  end

  function handlers.finish()
    for key in pairs(slashed) do
      report_slashed(key)
    end
    for key, case in pairs(cases) do
      local missing = list_nodes(key, false)[1]
      if not missing then
        o:count("evidence-inclusion")
      elseif not case.is_late then
        o:open("evidence-inclusion", ("the run ended before replica %d had slashed key %d"):format(missing, key))
      end
    end
    if case_count == 0 then o:skip("evidence-inclusion", "no correct node was given valid evidence") end
    if next(slashed) == nil then o:skip("slashed", "no key was slashed") end
  end

  return handlers
end

return {
  summary = "Ethereum's beacon chain: nodes slash the keys against which they get evidence, and no others.",
  words = { blocks = { "new heads of a node after which it must have slashed", default = 32 } },
  oracles = {
    ["evidence-inclusion"] = {
      "liveness",
      "valid evidence that a correct node is given leads all correct nodes to slash its key",
      unit = "keys",
    },
    ["slashed"] = { "detector", "names the replicas whose keys the correct nodes have slashed", unit = "keys" },
  },
  kinds = { "vote", "other" },
  facts = { "head", "slashed" },
  judge = judge,
}
