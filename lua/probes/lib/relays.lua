-- What scenes must know where replicas relay each other's messages, or announce them and let peers fetch them.
--
-- A scene withholds each copy that is sent to its subject, on any link. Announcements and fetches pass, because the
-- subject's own vote may cross the wire only when a peer asks for it. What the subject relays is no step of its own: a
-- gossip layer may pass a message on before the replica has checked it.
local lists, names = require "lists", probe.use "names"

local relays = {}

local NOTICE_BYTES = 200 -- a message up to this size has no room for a block with its proof
local IS_NOTICE = { ["gossipsub/ihave"] = true, ["gossipsub/iwant"] = true, ["gossipsub/idontwant"] = true }

local doubts = {} -- by label: the contents of doubtful messages, as a set

---Whether replicas relay each message as it comes. Those that track their peers send only what they have accepted and a
---peer lacks.
---@param c table
---@return boolean
function relays.is_flooding(c) return c.gossips and not c.tracks_peers end

-- Whether the protocol file says that the message holds no votes: by a row, or by `ignore` of its rules.
local function is_declared(c, m)
  if c.rules and lists.has(c.rules.ignore or {}, m:unread()) then return true end
  return m.decoded and m.type ~= "other" and not m:certificates()[1]
end

---Whether a message of the kind other may reach an isolated subject.
---@param c table
---@param m Message
---@param is_strict boolean such a message is suspected of bringing a decision
---@return boolean
function relays.is_harmless(c, m, is_strict)
  if not relays.is_flooding(c) then return not is_strict and is_declared(c, m) end
  if IS_NOTICE[m:has("path") and m.path] then return true end
  if is_strict then return m.size <= NOTICE_BYTES and is_declared(c, m) end
  return m.decoded and m.size <= NOTICE_BYTES and not m:has("path") or is_declared(c, m)
end

local function label_copy(m, node)
  return ("%d %s %s %s"):format(node, m.type, m:has("view") and m.view, m:has("sequence") and m.sequence)
end

---Records a doubtful message for relays.is_echo.
---@param m Message
---@param subject integer its receiver
function relays.note_doubt(m, subject)
  local label = label_copy(m, subject)
  doubts[label] = doubts[label] or {}
  doubts[label][names.hash_fields(m)] = true
end

---Whether a subject passes a doubtful message on. That would make subjects of the other replicas, too.
---@param m Message
---@return boolean
function relays.is_echo(m)
  local contents = next(doubts) and m.decoded and doubts[label_copy(m, m.from)]
  return contents and contents[names.hash_fields(m)] or false
end

return relays
