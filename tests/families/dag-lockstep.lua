-- A graph for the parts of the family dag that the library's models do not use: parents without digests, one decision
-- for each unit, and forgetting. Each replica waits for all units of a round, and outputs them by their creators.
local function replica(r)
  local on, rounds, round, place = {}, {}, 0, 0

  local function create()
    local parents = {}
    for id = 0, round > 0 and r.n - 1 or -1 do
      parents[id + 1] = id
    end
    r:broadcast("unit", { body = { creator = r.id, round = round, parents = parents } })
  end

  local function output(units)
    for id = 0, r.n - 1 do
      place = place + 1
      r:decide {
        sequence = place,
        value = r:digest("body", units[r.bugs["output-twice"] and round == 30 and 0 or id].body),
      }
    end
  end

  local function step()
    local units = rounds[round]
    if units and units.count == r.n then
      output(units)
    elseif not (r.bugs["parents-assumed"] and round > 2) then
      return r:timer("step", 0.01, step)
    end
    round = round + 1
    create()
    r:timer("step", 0.01, step)
  end

  function on.start()
    r:timer("step", 0.1, function()
      create()
      step()
    end)
  end

  function on.unit(m)
    local units = rounds[m.body.round] or { count = 0 }
    if not units[m.from] then
      rounds[m.body.round], units[m.from], units.count = units, m, units.count + 1
    end
  end

  return on
end

local function parents(m)
  local list = {}
  for i = 1, #m.body.parents do
    list[i] = { creator = m.body.parents[i], round = m.body.round - 1 }
  end
  return list
end

return model "dag-lockstep" {
  summary = "A DAG whose replicas wait for each other",
  parts = { body = { creator = "number", round = "number", parents = "[number]" } },
  messages = { unit = { body = "body" } },
  says = { unit = propose { sequence = "body.round", value = "body" } },
  decides = "always",
  judged = { dag = { parents = parents, keep = 32 } },
  bugs = {
    ["parents-assumed"] = {
      "a unit names parents that have not arrived",
      caught_by = "unit-parents",
      breaks = "total-order",
    },
    ["output-twice"] = {
      "one round outputs the same unit for each creator",
      caught_by = "output-prefix",
      breaks = "total-order",
    },
  },
  replica = replica,
}
