-- What every script may use beside the functions made in C.

-- How long things take: tables that name their model, read by scenario_links.c.
function uniform(least, most)
  return { model = "uniform", least = least, most = most }
end

function constant(seconds)
  return { model = "constant", seconds = seconds }
end

function log_normal(median, sigma, most)
  return { model = "log_normal", median = median, sigma = sigma, most = most }
end

function regions(map)
  return { model = "regions", map = map }
end

-- For attacks that stop a leader until something has happened: c:pause(id), and a function that resumes it, once; it does
-- so by itself when the seconds have passed.
function pause_for(c, id, seconds)
  local paused = true
  local function resume(c)
    if paused then c:resume(id) end
    paused = false
  end
  c:pause(id)
  c:after(seconds, resume)
  return resume
end

local is_shown = false -- the premise of an attack is open until it is shown, and then stays so
local premise, is_doubted = nil, false -- the attack's latest text; whether premise_doubt overrides it

---Says what is still missing for the attack to show anything.
---@param c table the context
---@param format string with the rest, as for string.format
function premise_open(c, format, ...)
  if is_shown then return end
  premise = format:format(...)
  if not is_doubted then c:check("premise", nil, premise) end
end

---Says that the attack did what it is about. Only the first call counts.
---@param c table the context
---@param format string with the rest, as for string.format
function premise_shown(c, format, ...)
  if is_shown then return end
  is_shown, premise = true, format:format(...)
  if not is_doubted then c:check("premise", true, premise) end
end

---Keeps the premise open, even if it was shown.
---@param c table the context
---@param format? string with the rest, as for string.format; nil lifts the doubt
function premise_doubt(c, format, ...)
  if format then
    c:check("premise", nil, format:format(...))
  elseif is_doubted then
    c:check("premise", is_shown or not premise or nil, premise or "the attack had its effect")
  end
  is_doubted = format ~= nil
end

local function find_highest(c)
  local highest = 0
  for _, id in ipairs(c.replicas) do highest = math.max(highest, c:decided(id) or 0) end
  return highest
end

---Waits in `run` until the replicas run the given program, have made new decisions with it, and have caught up.
---@param c table the context
---@param replicas integer[]
---@param is_second boolean
function await_program(c, replicas, is_second)
  local name = is_second and "second" or "first"
  c:prolong(10 + c.start_time + 2 * c.recovery_bound) -- a replica has 10 s to exit
  for _, id in ipairs(replicas) do
    premise_open(c, "replica %d was not started with the %s program", id, name)
    c:await(function() return c:is_upgraded(id) == is_second end)
  end
  local before = find_highest(c)
  for _, id in ipairs(replicas) do
    premise_open(c, "replica %d did not catch up and decide with the %s program", id, name)
    c:await(function() return (c:decided(id) or 0) >= math.max(before + 2, find_highest(c) - 1) end)
  end
end

---A default victim: a replica that has a link to the given one, also if that stands behind sentries.
---@param c table the context
---@param replica integer
---@param places? integer which of its peers, counted on from its own number; 1 if not given
---@return integer
function peer_of(c, replica, places)
  local peers, before = c:peers(replica), 0
  for _, id in ipairs(peers) do
    if id < replica then before = before + 1 end
  end
  return peers[(before + (places or 1) - 1) % #peers + 1]
end

---Whether the sender signed the message, and does not just relay it.
---@param m table a message
---@return boolean
function is_own(m)
  return m:has("signer") and m.signer == m.from
end

---Whether the protocol has votes. One without them, such as a DAG, has only proposals to lie with, and no answer shows their effect.
---@param c table the context
---@return boolean
function has_votes(c)
  for _, row in ipairs(c.types) do
    if row.kind == "vote" then return true end
  end
  return false
end

---The leader, if it also led the two views before this one: no other replica will get a turn then.
---@param c table the context
---@return integer? leader
function fixed_leader(c)
  local leader = c:leader()
  if c.view >= 2 and c:leader(c.view - 1) == leader and c:leader(c.view - 2) == leader then return leader end
end

---The first certificate of votes in a message, as m:certificates() lists it.
---@param m table a message
---@return table? certificate nil if there is none, or its view is not known
function certificate_of(m)
  for _, quorum in ipairs(m:certificates()) do
    if quorum.kind == "certificate" then return quorum.view and quorum or nil end
  end
end

---An unsigned proposal for a slot. Where the protocol cannot build it, it is made from one that was seen, and
---NIL stands for any other value.
---@param c table the context
---@param like? table a proposal that was seen
---@param slot { view: integer, sequence: integer, value: any }
---@return table? proposal
---@return string? why there is none
function proposal_for(c, like, slot)
  for _, row in ipairs(c.types) do
    if row.kind == "propose" then
      local is_built, built = pcall(c.build, c, row.name, slot)
      if is_built then return built end
    end
  end
  if not like then return nil, "no proposal was seen" end
  if slot.value ~= NIL then return like:with(slot) end
  local second, why = like:perturb()
  return second and second:with { view = slot.view, sequence = slot.sequence }, why
end
