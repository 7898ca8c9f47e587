-- c:flood. A traitor sends ever new messages to a victim until the attack ends, and has its connections to a second
-- victim reset. The victims differ because a reset frees what a replica keeps for a connection, and would hide its
-- growth.

local traitor = schedule.use "lies_traitor"
local try, get = traitor.try, require "experiment.messages".get

local CHECK = "flooding" -- tells the oracle `growth` when the flood began
local PAUSE = 0.05 -- seconds between two batches
local RESET_BATCHES = 10 -- between two resets
local RATE_MAX = 4000 -- messages a second; a batch must fit into one call
local BATCH_BYTES = 100000 -- after which a batch ends early
local AHEAD = 1000000 -- the cluster does not get this far during a run
local KEYS = { to = true, rate = true, vary = true, reconnect = true }
local WAYS = { "sequence", "view", "value" }

---@class Flood
---@field by integer the traitor
---@field to integer
---@field reconnect integer?
---@field rate number
---@field vary string
---@field latest table<string, Message> by type and voting phase
---@field streams { key: string, way: string }[] the messages of `latest` with each way in which they can vary
---@field first string the key of the message that is repeated if there is no stream
---@field view integer? of the first message
---@field sequence integer? likewise
---@field slot table? the view and sequence number of new values; nil: the next view
---@field lost integer messages that could not be written before the last batch
---@field made integer
---@field batches integer
local flood

---@param m Message
---@param way string
---@param number integer another one for each message
---@return Message? changed nil if the message cannot vary in this way
local function vary(m, way, number)
  if not m:has(way) then return nil end
  local changes = { [way] = way == "value" and ("%064x"):format(number) or AHEAD + number + (flood[way] or 0) }
  if way == "value" then
    local slot = flood.slot or { view = get(m, "view") and m.view + 1 }
    changes.view, changes.sequence = slot.view, slot.sequence
  end
  local changed = try(m, "with", changes)
  if changed then return try(changed, "sign", flood.by) end
  return way ~= "value" and traitor.move(flood, m, changes) or nil
end

local function make_message()
  flood.made = flood.made + 1
  local stream = flood.streams[flood.made % math.max(#flood.streams, 1) + 1]
  return stream and vary(flood.latest[stream.key], stream.way, flood.made) or flood.latest[flood.first]
end

local function send_batch(c)
  if c.phase ~= "during" then return end
  c:after(PAUSE, send_batch)
  flood.batches = flood.batches + 1
  local by, other, bytes = flood.by, flood.reconnect, 0
  if other and flood.batches % RESET_BATCHES == 0 and (c:is_connected(by, other) or c:is_connected(other, by)) then
    c:sever(by, other)
    c:heal()
  end
  local lost, waiting = c:unsent(flood.to)
  local is_blocked = waiting > 0 or lost > flood.lost and not c:is_connected(by, flood.to)
  flood.lost = lost
  for _ = 1, is_blocked and 1 or math.ceil(flood.rate * PAUSE) do
    local m = make_message()
    c:send(m, { from = by, to = flood.to })
    bytes = bytes + m.size
    if bytes > BATCH_BYTES then break end
  end
  if flood.batches % (2 * RESET_BATCHES) == 0 then
    local what = flood.streams[1] and "new" or "repeated"
    c:check(
      CHECK,
      flood.made - lost >= flood.batches or nil,
      ("replica %d sent %d %s messages to replica %d"):format(by, math.max(flood.made - lost, 0), what, flood.to)
    )
  end
end

---@return string? mistake
local function find_mistake(c, by, options)
  for key in pairs(options) do
    if not KEYS[key] then return ("expected the keys to, rate, vary or reconnect, found %s"):format(key) end
  end
  for _, key in ipairs { "to", "reconnect" } do
    local id = options[key]
    if id and (math.type(id) ~= "integer" or id < 0 or id >= c.n or id == by) then
      return ("%s: expected a replica other than the traitor %d, found %s"):format(key, by, id)
    end
  end
  local rate, way = options.rate, options.vary
  if rate and not (type(rate) == "number" and rate >= 1 / PAUSE and rate <= RATE_MAX) then
    return ("rate: expected %.0f to %d messages a second, found %s"):format(1 / PAUSE, RATE_MAX, rate)
  end
  if way and not ({ all = true, sequence = true, view = true, value = true, nothing = true })[way] then
    return ("vary: expected all, sequence, view, value or nothing, found %s"):format(way)
  end
end

local function remember(m)
  local key = m.type .. " " .. m.phase
  for _, way in ipairs(not flood.latest[key] and WAYS or {}) do
    if (flood.vary == "all" or flood.vary == way) and vary(m, way, 1) then
      flood.streams[#flood.streams + 1] = { key = key, way = way }
    end
  end
  flood.latest[key], flood.first = m:copy(), flood.first or key
end

---@param c table the context
---@param m Message
---@param options? { to: integer?, rate: number?, vary: string?, reconnect: integer? }
---@param is_control boolean the run shows what happens without the flood
return function(c, m, options, is_control)
  if not flood then
    local by = get(m, "from") or get(m, "signer")
    options = options or {}
    local mistake = not (by and c:is_traitor(by)) and "expected a message that a traitor sends"
      or find_mistake(c, by, options)
    if mistake then error("flood: " .. mistake, 3) end
    flood = {
      by = by,
      to = options.to or peer_of(c, by),
      reconnect = options.reconnect,
      rate = options.rate or 2000,
      vary = options.vary or "all",
      view = get(m, "view"),
      sequence = get(m, "sequence"),
      latest = {},
      streams = {},
      made = 0,
      batches = 0,
      lost = 0,
    }
    -- Replicas that gossip would turn each value for a near slot into evidence, and fill their blocks with it.
    if c.gossips then flood.slot = { view = flood.view, sequence = flood.sequence and flood.sequence + AHEAD } end
    c:check(CHECK, nil, "the flood has only just begun")
    if not is_control then c:after(PAUSE, send_batch) end
  end
  remember(m)
end
