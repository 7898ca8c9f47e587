-- by_signer(handler). The handler decides once for each message and receiver, as if signers had only direct links. This
-- file applies that decision to every copy. 'turncoat help by_signer' describes the effects.
--
-- A correct relayer's copy is never dropped or changed. It is held until the attack ends, which the engine counts as a
-- slow link.

local MESSAGES_MAX = 4096 -- in each of the two generations of a memory
local FATES_MAX = 65536 -- likewise; a message has a fate for each replica, which takes about 180 bytes
local BYTES_MAX = 4 << 20 -- of the messages that a generation keeps whole
local LEAK_TIMERS = 0.5 -- view timeouts; a copy that comes later belongs to the protocol's recovery
local UNDECLARED = "%d of %d withheld or delayed messages reached their receivers through other replicas. "
  .. "Add gossips = true to "
  .. "the protocol file"
local HELD = "relayed copies are held, so their links count as slow. "
  .. "Progress is not judged while more than f replicas are faulty or "
  .. "have slow links, which may be the whole attack"

local has_held = false

---@class GossipTools from lua/host/api/gossip.c
---@field find_author fun(m: Message): integer?, boolean? of a message between replicas, and whether it is a relayed
---  forgery
---@field hash_content fun(m: Message): integer the same for all copies
---@field copy_to_link fun(m: Message, from: integer, to: integer): Message
---@field inspect fun(action: any): string?, number?, Message[]? name, delay and replacements; the action counts as
---  returned
---@field postpone fun(seconds: number, why: string): any a delay that later messages overtake
---@field hold_name string
local tools

---@class Fate what the handler has decided for one message and receiver
---@field name string of the action
---@field due number? when the message may arrive; nil: not during the attack
---@field forged table<integer, boolean>? the contents that the receiver gets in its place
---@field action any for the signer's own copy, if that is still to come
---@field is_sent boolean? the signer's own copy was seen

---@class Entry a message, with the fate of each receiver under its number
---@field author integer
---@field content integer
---@field sent number? when its signer first sent it
---@field original Message? if this is a forgery, the message that it replaces

-- ---- memory ----

local function find_entry(memory, content, author)
  local key = content ~ (author or -1) << 1
  local entry = memory.new[key]
  if entry then return entry end
  entry = memory.old[key] or { content = content, author = author }
  if memory.count >= memory.count_max or memory.bytes >= BYTES_MAX then
    memory.old, memory.new, memory.count, memory.bytes = memory.new, {}, 0, 0
  end
  memory.new[key], memory.count = entry, memory.count + 1
  return entry
end

---A proposal need not name its author, so it belongs to the replica that sent it first.
---@return Entry
local function identify(memory, m, author)
  local entry = find_entry(memory, tools.hash_content(m), m.kind ~= "propose" and author or nil)
  entry.author = entry.author or author
  return entry
end

-- ---- with gossip ----

---Asks the handler about a message on its signer's link.
---@return Fate, any action
local function decide(memory, c, entry, m, a)
  local action = memory.handler(c, m, a)
  local name, seconds, replacements = tools.inspect(action)
  local fate = { name = name or "forward" }
  if not name or name == "forward" or name == "duplicate" or name == "delay" or name == "reorder" then
    fate.due = c.now + (seconds or 0)
  end
  for _, other in ipairs(replacements or {}) do
    local forgery = other.decoded and identify(memory, other, entry.author)
    if forgery == entry then
      fate.due = #replacements > 1 and c.now or nil -- alone, it has a change that no signature covers
    elseif forgery then
      if not forgery.original then
        forgery.original, memory.bytes = m:copy(), memory.bytes + m.size
      end
      fate.forged = fate.forged or {}
      fate.forged[forgery.content] = true
    end
  end
  entry[m.to] = fate
  return fate, action
end

---The same for a copy that has overtaken the signer's own. That may never come, so the signer sends the replacements
---now.
---@return Fate
local function decide_early(memory, c, entry, m, to, a)
  local fate, action = decide(memory, c, entry, tools.copy_to_link(m, entry.author, to), a)
  local _, _, replacements = tools.inspect(action)
  fate.action = action
  fate.due = fate.due and fate.due - (c.now - (entry.sent or c.now)) -- a delay does not begin anew with each hop
  if not replacements then return fate end
  memory.bytes = memory.bytes + m.size * #replacements
  if c:is_traitor(entry.author) and c:is_connected(entry.author, to) then
    for _, other in ipairs(replacements) do
      c:send(other, { from = entry.author, to = to })
    end
    fate.action = drop("its replacement was sent already")
    tools.inspect(fate.action)
  end
  return fate
end

local function hold_copy(c, why)
  if not has_held then c:note(HELD) end
  has_held = true
  return hold(tools.hold_name, why)
end

local function handle_own(memory, c, entry, m, a)
  local fate, action = entry[m.to]
  if fate and not fate.is_sent and fate.name ~= "hold" then
    action, fate.action = fate.action, nil
  else -- a repeated message gets the random numbers of the first one
    fate, action = decide(memory, c, entry, m.occurrence == 0 and m or tools.copy_to_link(m, m.from, m.to), a)
  end
  fate.is_sent, entry.sent = true, entry.sent or c.now
  return action
end

local function handle_relayed(memory, c, entry, m, a)
  local fate = entry[m.to]
  if not fate or fate.name == "hold" then fate = decide_early(memory, c, entry, m, m.to, a) end -- a hold may be over
  if fate.name == "hold" then return fate.action end
  if not fate.due then return hold_copy(c, "a relayed copy of what is kept from this replica") end
  return fate.due > c.now and tools.postpone(fate.due - c.now, "a relayed copy of a delayed message") or nil
end

local function handle_forged(memory, c, forgery, m, a)
  local entry = identify(memory, forgery.original, forgery.author)
  local fate = entry[m.to] or decide_early(memory, c, entry, forgery.original, m.to, a)
  if fate.forged and fate.forged[forgery.content] then return end
  return hold_copy(c, "a relayed copy of what was forged for other replicas")
end

local function handle_copy(memory, c, entry, m, a, is_forged)
  if m.from == entry.author then return handle_own(memory, c, entry, m, a) end
  if m.to == entry.author then
    return (is_forged or entry.original)
        and c:is_traitor(m.to)
        and drop("the traitor's process must not hear its own lie")
      or nil
  end
  return (entry.original and handle_forged or handle_relayed)(memory, c, entry, m, a)
end

-- ---- without a declaration ----

local function update_premise(memory, c)
  if 2 * memory.leaked >= memory.kept then
    memory.is_doubted = true
    premise_doubt(c, UNDECLARED, memory.leaked, memory.kept)
  elseif memory.is_doubted and 4 * memory.leaked < memory.kept then
    memory.is_doubted = false
    premise_doubt(c)
  end
end

---Leaves the attack as it is, and counts the messages that it keeps back in vain.
local function count_leaks(memory, c, m, a, author)
  local action = memory.handler(c, m, a)
  local name, seconds = tools.inspect(action)
  local is_kept = name == "drop" or name == "delay" and seconds > 0
  if not is_kept and author == m.from and m.kind ~= "propose" then return action end
  local entry = identify(memory, m, author)
  local fate = entry[m.to] or {}
  entry[m.to] = fate
  if m.from ~= entry.author then
    fate.relayed = fate.relayed or not action and c.now
  elseif is_kept and not fate.due then
    fate.due, memory.kept = c.now + (name == "delay" and seconds or LEAK_TIMERS * c.view_timeout), memory.kept + 1
    if memory.is_doubted then update_premise(memory, c) end
  end
  if fate.due and fate.relayed and fate.relayed < fate.due and not fate.has_leaked then
    fate.has_leaked, memory.leaked = true, memory.leaked + 1
    update_premise(memory, c)
  end
  return action
end

---@param handler fun(c: table, m: Message, a: table): any
---@param given GossipTools
---@return fun(c: table, m: Message, a: table): any handler
return function(handler, given)
  local memory = { handler = handler, new = {}, old = {}, count = 0, bytes = 0, kept = 0, leaked = 0 }
  tools = given
  return function(c, m, a)
    local author, is_forged = tools.find_author(m)
    if not author then return handler(c, m, a) end
    memory.count_max = memory.count_max or math.min(MESSAGES_MAX, FATES_MAX // c.n)
    if not c.gossips then return count_leaks(memory, c, m, a, author) end
    return handle_copy(memory, c, identify(memory, m, author), m, a, is_forged)
  end
end
