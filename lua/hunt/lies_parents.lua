-- The lie of a DAG's traitor about the parents of its units.

local traitor, parents = schedule.use "lies_traitor", schedule.use "parents"

-- Each gives the parents of the lie. `others` are those of the genuine unit, without the traitor's own, and in the
-- fault's order.
local CHANGES = {
  ["fewest"] = function(c, others) return table.move(others, 1, c.quorum - 1, 1, {}) end,
  ["too-few"] = function(c, others) return table.move(others, 1, c.quorum - 2, 1, {}) end,
  ["older"] = function(_, others, seen)
    others[1] = seen.at[others[1].creator .. " " .. others[1].round - 1]
    return others[1] and others
  end,
  ["unknown"] = function(_, others)
    others[1] = { creator = others[1].creator, round = others[1].round, digest = ("Z"):rep(32) }
    return others
  end,
}

local function make_unit(c, f, m)
  local form = parents.form(c)
  local list = form and form.read(m, f.memory.seen)
  if not list then return nil end
  local others, lie, by_creator = {}, {}, {}
  for i = 1, #list do
    local parent = list[(i + (f.skip or 0) - 1) % #list + 1]
    others[#others + 1] = parent.creator ~= f.by and parent or nil
  end
  local changed = others[1] and CHANGES[f.how](c, others, f.memory.seen)
  if not changed then return nil end
  for _, parent in ipairs(changed) do
    by_creator[parent.creator] = parent
  end
  for _, parent in ipairs(list) do
    lie[#lie + 1] = parent.creator == f.by and parent or by_creator[parent.creator]
  end
  local unit = traitor.try(form.write(m, lie), "sign", f.by)
  return unit and unit.value ~= m.value and unit or nil
end

return {
  lies = true,
  of_dag = true,
  weight = 3,
  needs = { how = "string" },
  keys = { "skip", "beside" },
  can = function(c)
    if parents.form(c) then return true end
    return nil, "the family dag gives no path to a list of parents"
  end,
  draw = function(c, r, cast)
    return {
      how = r:pick { "fewest", "fewest", "too-few", "older", "unknown" },
      skip = r:int(0, c.n - 1),
      to = traitor.draw_receivers(c, r, cast, 0.3),
      beside = r:pick { "before", "after", false, false } or nil,
    }
  end,
  begin = function(_, f)
    if not CHANGES[f.how] then
      error('parents: expected how = "fewest", "too-few", "older" or "unknown", found ' .. f.how, 0)
    end
  end,
  see = function(_, f, m)
    f.memory.seen = f.memory.seen or { at = {}, of = {} }
    parents.note(f.memory.seen, m)
  end,
  message = function(c, f, m)
    if not parents.is_unit(m) then return end
    if f.memory.genuine ~= m.value then
      f.memory.genuine, f.memory.unit = m.value, make_unit(c, f, m)
    end
    if not f.memory.unit then return end
    if f.beside == "before" then return replace(f.memory.unit, m, "two units") end
    return f.beside and replace(m, f.memory.unit, "two units") or replace(f.memory.unit, "other parents")
  end,
}
