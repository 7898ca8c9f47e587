-- Compares what the replicas print for one sequence number. A difference is no reason to read less of the line: init
-- keeps it, and asks.
local conflicts, lists, names = require "init.conflicts", require "lists", require "init.names"

---@class Divergences
local divergence = {}

---@class LineReading a line of a log, with what a pattern has captured in it
---@field line Line
---@field sequence string?
---@field value string?
---@field state string?

---@class Divergence
---@field part "value"|"state"
---@field readings LineReading[] of one sequence number

---The first sequence number for which these lines of one run differ.
---@param readings LineReading[]
---@return Divergence?
function divergence.find(readings)
  for _, same in ipairs(lists.group(readings, "sequence")) do
    for _, part in ipairs { "value", "state" } do
      if #lists.group(same, part) > 1 then return { part = part, readings = same } end
    end
  end
end

---Whether a word in which replicas differ is a digest that they should share. A replica's name or role comes back, and
---so is none. A trace id differs on all replicas, so there only the label can tell.
---@param readings LineReading[] with the word as `state`
---@param label string the word before it
---@return boolean
function divergence.is_digest(readings, label)
  local function is_fresh(same) return #lists.distinct(same, "sequence") == 1 end
  if lists.share(lists.group(readings, "state"), is_fresh) < 0.5 or names.suggests(label, "time") then return false end
  local function is_shared(same) return #lists.distinct(same, "state") < #same end
  local bare = label:lower()
  if bare:find("state$") or bare:find("root$") or bare == "app" or names.suggests(label, "value") then return true end
  return lists.share(lists.group(readings, "sequence"), is_shared) > 0.5
end

---Whether a field of proposals is the view or the leader's name. Replicas may decide one value under different leaders.
---@param model Model
---@param key { field: string, groups: Message[][] } the field, and the proposals without faults by its values
---@return boolean
function divergence.is_of_leader(model, key)
  local row = assert(model.proposal)
  if key.field == row.view or key.field == row.signer then return true end
  local by_value = lists.group(row.own, function(message) return message.values[key.field] end)
  if #key.groups > model.n or #by_value < 2 then return false end
  return lists.all(by_value, function(same) return #lists.distinct(same, "from") == 1 end)
end

---Asks about a chosen line in which the replicas differ, or which some of them never print.
---@param model Model
---@param decided Decided
function divergence.ask(model, decided)
  local found = decided.divergence
  if found then
    conflicts.add(model, {
      summary = ("the replicas logged different %ss for one decision"):format(found.part),
      evidence = ("Their lines for the number %s differ, although no message was forged"):format(
        found.readings[1].sequence
      ),
      question = "Is this a bug of your program, or may this part of the line differ between replicas?",
      answer = "If it is a bug, the gate will report it. Otherwise take that part out of `decided`",
      samples = lists.map(
        found.readings,
        function(reading) return ("replica %d: %s"):format(reading.line.node, reading.line.text) end
      ),
    })
  elseif decided.is_partial then
    conflicts.add(model, {
      summary = "a replica never logged the line of a decision",
      evidence = "The other replicas logged it for each decision of a run without faults",
      answer = "If that replica logs its decisions in another way, let `decided` read those lines too",
    })
  end
end

return divergence
