-- The latest statements that crossed the wire as messages of their own. Only those can be changed and signed, and then
-- be put into another message. At least the last 512 statements or 2 MiB are kept.
local traffic = probe.use "traffic"

local heard = {}

local COUNT_MAX, BYTES_MAX = 512, 2 << 20 -- of one generation
local IS_KEPT = { propose = true, vote = true, view_change = true, checkpoint = true }

local young, old, count, bytes = {}, {}, 0, 0 -- two generations of messages by key, and the size of the young one
local first = {} -- by type and author
local has_crossed = {} -- by type

-- A protocol may have several types of view change. `wanted` is the one that is meant, or "any".
local function make_key(m, author, wanted)
  local subject = m.kind == "view_change" and wanted or m:has("value") and m.value
  return ("%s %s %s %s %s %d"):format(
    m.kind,
    m.phase,
    m:has("view") and m.view,
    m:has("sequence") and m.sequence,
    subject,
    author
  )
end

---Keeps the message, unless it is known.
---@param m Message that of the handler
function heard.note(m)
  local key = IS_KEPT[m.kind] and make_key(m, traffic.author(m), m.type)
  if not key or young[key] then return end
  if count >= COUNT_MAX or bytes >= BYTES_MAX then
    young, old, count, bytes = {}, young, 0, 0
  end
  young[key], count, bytes = m:copy(), count + 1, bytes + m.size
  young[make_key(m, traffic.author(m), "any")], has_crossed[m.type] = young[key], true
  local source = m.type .. " " .. traffic.author(m)
  first[source] = first[source] or young[key]
end

---The message in which a replica says the same as this statement. A carried statement may have a type of its own, as
---the round changes in a proposal of QBFT, which lack their proofs.
---@param statement Message
---@param author integer
---@return Message?
function heard.find(statement, author)
  local key = make_key(statement, author, has_crossed[statement.type] and statement.type or "any")
  return young[key] or old[key]
end

---The first message of the run with the type and author of this one.
---@param m Message
---@return Message?
function heard.find_first(m) return first[m.type .. " " .. traffic.author(m)] end

return heard
