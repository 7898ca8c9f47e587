-- Setups: the voting powers and the built-in load with which a cluster starts. Each is a fault { "cluster", set = … },
-- which turncoat passes on as --set (proxy/runner/sources/draws/schedule.h). The first survey lists the setups
-- of a hunt.

local setups = {}

local SET_MAX = 127 -- bytes
local NAMES = { powers = true, ["load.transactions"] = true, ["load.burst"] = true }
local LOADS = { "load.transactions=0.3", "load.burst=30", "load.transactions=20" } -- slow, pausing, fast

-- The power of the k-th of m voters. Errors of rounding show where one voter has about a third, or two thirds.
local POWERS = {
  function(k, m) return k == 1 and (m + 1) // 2 or 1 end, -- no quorum lacks the first
  function(k, m) return k == m and m - 1 or 2 end, -- the last has exactly a third
  function(k) return k end,
  function(k, m) return k == 2 and 50 * (m - 1) - 1 or 100 end, -- the heaviest traitor that is tolerated
  function(k, m) return k == m and 2 * m - 1 or 1 end, -- the last is a quorum by itself
}

local function write_powers(c, get_power)
  local powers, voters = {}, {}
  for place, id in ipairs(c.replicas) do
    powers[place] = c:power(id)
    if powers[place] > 0 then table.insert(voters, place) end
  end
  for k, place in ipairs(get_power and voters or {}) do
    powers[place] = math.max(get_power(k, #voters), 1)
  end
  return "powers=" .. table.concat(powers, ",")
end

---@param c table the context
---@param fixed_powers string? why turncoat cannot set the voting powers
---@param has_clients boolean? their messages pass turncoat, so faults can slow them down
---@return table[][] setups
---@return string[] lacks what cannot be varied, each with its reason
function setups.list(c, fixed_powers, has_clients)
  local list, lacks, has_load = {}, {}, c:can "burst"
  if not fixed_powers and #write_powers(c, POWERS[1]) > SET_MAX then fixed_powers = "the replicas are too many" end
  for turn, get_power in ipairs(POWERS) do
    local setup, powers = {}, write_powers(c, get_power)
    if not fixed_powers and #powers <= SET_MAX then table.insert(setup, { "cluster", set = powers }) end
    if has_load then table.insert(setup, { "cluster", set = LOADS[(turn - 1) % #LOADS + 1] }) end
    if setup[1] then table.insert(list, setup) end
  end
  if fixed_powers then table.insert(lacks, ("other voting powers (%s)"):format(fixed_powers)) end
  if not has_load and not has_clients then table.insert(lacks, "other loads (no client was seen)") end
  return list, lacks
end

setups.kind = {
  needs = { set = "string" },
  is_planned = true,
  is_setup = true,
  find_mistake = function(f)
    if NAMES[f.set:match("^([%l.]+)=[%d,.]+$") or ""] and #f.set <= SET_MAX then return nil end
    return ("set: expected powers, load.transactions or load.burst, = and numbers, in at most %d bytes"):format(SET_MAX)
  end,
  begin = function(c, f)
    local powers = write_powers(c)
    f.state.has_acted = not f.set:find("^powers=") or f.set == powers
    if not f.state.has_acted then
      c:check("powers", nil, ("the schedule needs --set %s, but the cluster has %s"):format(f.set, powers))
    end
    c:after(0, f.state.stop)
  end,
}

return setups
