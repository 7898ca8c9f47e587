-- A graph in lockstep, as another program might spell it: parents and outputs as texts in upper case behind 0x, and
-- places as texts. Each bug spoils the description in one way.
local function spell(digest) return "0x" .. hex(digest):upper() end

local function replica(r)
  local on, rounds, round, bugs = {}, {}, 0, r.bugs

  local function step()
    local units, parents = rounds[round - 1], {}
    if round > 0 and not (units and units.count == r.n) then return r:timer("step", 0.05, step) end
    for id = 0, round > 0 and r.n - 1 or -1 do
      local name, place = spell(units[id]), (round - 1) * r.n + id + 1
      if not bugs["no-parents"] then parents[id + 1] = bugs["other-digests"] and spell(sha256(name)) or name end
      r:decide { sequence = place, value = units[id] }
      r:report("ordered", { place = tostring(place), units = not bugs["no-unit"] and name or nil })
    end
    r:broadcast("unit", { body = { creator = r.id, round = round, parents = parents } })
    round = round + 1
    r:timer("step", 0.05, step)
  end

  function on.start() r:timer("step", 0.1, step) end

  function on.unit(m)
    local units = rounds[m.body.round] or { count = 0 }
    if not units[m.from] then
      rounds[m.body.round], units[m.from], units.count = units, r:digest("body", m.body), units.count + 1
    end
  end

  return on
end

return model "dag-facts" {
  summary = "A DAG whose digests and places are texts",
  parts = { body = { creator = "number", round = "number", parents = "[bytes]" } },
  messages = { unit = { body = "body" } },
  says = { unit = propose { sequence = "body.round", value = "body" } },
  decides = "always",
  judged = { dag = { parents = "body.parents", output = "facts" } },
  bugs = {
    ["no-parents"] = { "the parents are not found in the unit", caught_by = "unit-parents" },
    ["other-digests"] = { "parents are named by another digest than the row's value", caught_by = "unit-parents" },
    ["no-unit"] = { "the fact `ordered` lacks its unit", caught_by = "output-prefix" },
  },
  replica = replica,
}
