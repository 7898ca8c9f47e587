-- What the models with a graph of signed units share: units wait for their parents, which are fetched, and the
-- output is reported in facts of bounded size.

local FACT_MAX = 128 -- digests in one fact

---@class models.Unit
---@field digest string
---@field creator integer
---@field since? number when it began to wait

---@class models.Graph
---@field find_parents fun(unit: models.Unit): string|false|nil sets them, or returns a digest that is missing
---@field has_valid_parents fun(unit: models.Unit): any
---@field add fun(unit: models.Unit, is_mine: boolean?)
---@field heights integer[] by creator + 1, for requests
---@field patience number seconds for which a missing parent may arrive by itself

---@param r models.Replica
---@param graph models.Graph
---@return models.Intake
local function make_intake(r, graph)
  local waiting, counts, children = {}, {}, {}
  ---@class models.Intake
  local intake = {
    waiting = waiting, -- digest → a unit with missing parents
    counts = counts, -- creator → how many of them
    children = children, -- missing digest → the units that wait for it
  }
  local place, state = 1, ""
  for id = 0, r.n - 1 do
    counts[id] = 0
  end

  local function stop_waiting(unit)
    waiting[unit.digest], counts[unit.creator] = nil, counts[unit.creator] - 1
  end

  local function wait_for(digest, unit)
    children[digest] = children[digest] or {}
    table.insert(children[digest], unit)
    waiting[unit.digest], counts[unit.creator] = unit, counts[unit.creator] + 1
    unit.since = unit.since or r:now()
  end

  -- Adds the unit if its parents are there, and then the units that waited for it.
  function intake.add(first, is_mine)
    local queue = { first }
    for _, unit in ipairs(queue) do
      local missing = graph.find_parents(unit)
      if missing then
        wait_for(missing, unit)
      elseif graph.has_valid_parents(unit) then
        graph.add(unit, is_mine and unit == first)
        for _, child in ipairs(children[unit.digest] or {}) do
          stop_waiting(child)
          queue[#queue + 1] = child
        end
        children[unit.digest] = nil
      end
    end
  end

  function intake.ask(peer)
    local wanted = {}
    for digest in pairs(children) do
      if not waiting[digest] then wanted[#wanted + 1] = digest end
    end
    r:send(peer, "fetch", { heights = graph.heights, wanted = wanted })
  end

  -- Asks the sender of a unit for missing parents, unless they arrive soon by themselves.
  function intake.ask_soon(peer)
    if r:has_timer("ask " .. peer) then return end
    r:timer("ask " .. peer, graph.patience, function()
      if next(children) then intake.ask(peer) end
    end)
  end

  function intake.forget_old()
    for digest, list in pairs(children) do
      local kept = {}
      for _, unit in ipairs(list) do
        if r:now() - unit.since < 8 * r.timeout then
          kept[#kept + 1] = unit
        else
          stop_waiting(unit)
        end
      end
      children[digest] = kept[1] and kept
    end
  end

  -- Reports the names of the next units in the output, and returns a digest of all of it.
  function intake.output(names)
    for first = 1, #names, FACT_MAX do
      local units = table.move(names, first, math.min(first + FACT_MAX - 1, #names), 1, {})
      r:report("ordered", { place = place + first - 1, units = units })
    end
    place, state = place + #names, sha256(state .. table.concat(names))
    return state
  end

  return intake
end

return make_intake
