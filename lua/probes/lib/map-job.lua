-- A job is the part of the map for one type of message in one scene: which of its cells are answered, and which may be
-- tested together. `turncoat probe` passes its answers and its memory from one run to the next.
local lists = require "lists"
local offences, variants = probe.use "map-offences", require "experiment.variants"

local job = {}

local PARTS = 4 -- into which a group is divided
local BLOCKS_IN_A_ROW = 3 -- after so many, the next variant is expected to block, too
local KEYS_MAX = 1200 -- a message with more variants gets only a few for each field
local TRIES, LOOSE_TRIES = 2, 4 -- stalls
local MISSES_MAX = 3
local SCOPES = { "group", "session", "stall", "tries", "resized" }
local IS_QUIET = { refused = true, survives = true }
local IS_BRIEF = { ["+1"] = true, ["-1"] = true, wrong = true, shortened = true, repeated = true }
local IS_REMOVAL = { empty = true, absent = true, shortened = true }
local IS_UNCHECKED = { accepted = true, survives = true, varies = true, crashes = true }

---@class Job
---@field c table
---@field type string
---@field expected table<string, string> by key: the answer that the map has
---@field answers table<string, string> by key; "" for a variant that cannot be made
---@field usual { count: string?, genuine: string? } the answers that these two cells had so far
---@field recorded? string for a job that repeats one changed cell, and so expects its new answer: that of the map
---@field is_closed? boolean only the expected cells are asked
---@field is_alone? boolean each variant has a stall of its own
---@field is_learning? boolean the expected answers are new, and are to be confirmed
---@field is_thorough? boolean all known crashes are asked again, and variants that a known field lacks
---@field memory Memory
---@field has_learned boolean the memory has changed since it was reported
---@field habits Habits
---@field menu? experiment.Menu that of the first subject
---@field keys string[] the variants to ask
---@field is_listed table<string, boolean> the same as a set
---@field events? string[] the other cells to ask; nil until the cells are listed
---@field is_dropped? boolean nothing more is asked
---@field cells table[] the answers that are not reported yet
---@field fields table<string, boolean> those that the map has
---@field guesses table<string, string> by field: the likely answer
---@field is_unneeded table<string, boolean> by field: the subject has acted without it
---@field losses table<string, integer> by key: how often the link did not carry the variant
---@field blocks integer how many of the latest answers in a row were "blocks"
---@field has_disconnected? boolean a variant had that answer
local Job = {}
Job.__index = Job

---@class Memory what a job keeps for its further runs
---@field group table<string, integer> by key: how many variants may share its test
---@field session table<string, integer> the same for its session
---@field stall table<string, integer> the same for its stall
---@field tries table<string, integer> by key: in how many stalls it has been asked, with the next one
---@field resized table<string, "larger"|"smaller"> by key: how the variant's size is changed in its further tries
---@field habits? Habits once they are complete
---@field retries? integer how often unusual habits were discarded
---@field keeps_view? boolean the cluster did not get over a view change
---@field misses? integer stalls in a row that were not typical
---@field bans? boolean a subject has closed a connection for good

---@param c table
---@param planned table an entry of a plan's `jobs`
---@return Job
function job.new(c, planned)
  local self = setmetatable(planned, Job)
  for _, name in ipairs { "expected", "answers", "usual", "memory" } do
    self[name] = self[name] or {}
  end
  for _, scope in ipairs(SCOPES) do
    self.memory[scope] = self.memory[scope] or {}
  end
  self.c, self.habits, self.has_learned, self.blocks = c, self.memory.habits or {}, false, 0
  self.keys, self.is_listed, self.cells, self.fields, self.guesses, self.is_unneeded = {}, {}, {}, {}, {}, {}
  self.losses = {}
  for key in pairs(self.expected) do
    self.fields[(variants.split(key))] = true
  end
  for key, answer in pairs(self.answers) do
    self:note_outcome(key, answer)
  end
  return self
end

---The memory without what concerns answered variants, if it has changed since the last call.
---@return Memory?
function Job:take_memory()
  if not self.has_learned then return nil end
  for _, scope in ipairs(SCOPES) do
    for key in pairs(self.answers) do
      self.memory[scope][key] = nil
    end
  end
  self.has_learned = false
  return self.memory
end

---Whether the cell is still to be asked.
---@param key string
---@return boolean
function Job:wants(key)
  if self.answers[key] or self.expected[key] == "varies" then return false end
  return self.expected[key] ~= nil or not self.is_closed
end

local function add_key(self, key)
  if self.is_listed[key] or not self:wants(key) then return end
  self.keys[#self.keys + 1], self.is_listed[key] = key, true
end

local function is_brief(menu, key)
  local variant = select(2, variants.split(key))
  if not menu.changes[key] or menu.changes[key].how.is_one_less then return true end
  return IS_BRIEF[variant] and (variant ~= "shortened" or menu.changes[key].part.type == "list")
end

---Lists the variants of the first message: those that the map has, and those of new fields.
---@param menu experiment.Menu
---@param extent "all"|"few"|"none" which variants of a new field are asked
function Job:list(menu, extent)
  self.menu = menu
  if extent == "all" and #menu.keys > KEYS_MAX then extent = "few" end
  for _, key in ipairs(menu.keys) do
    local is_new = (self.is_thorough or not self.fields[(variants.split(key))])
      and (extent == "all" or extent == "few" and is_brief(menu, key))
    if is_new or self.expected[key] then add_key(self, key) end
  end
  for key in pairs(self.expected) do
    if variants.split(key) ~= "-" then add_key(self, key) end
  end
end

---Adds each newly accepted variant once more, with a wrong signature that the subject refuses in the genuine message.
function Job:list_pairs()
  for key, answer in pairs(self.answers) do
    local is_new = answer == "accepted" and self.expected[key] ~= answer and self.menu.changes[key]
    for name, guard in pairs(is_new and variants.find_guards(self.menu, (variants.split(key))) or {}) do
      local alone = self.answers[guard .. "\twrong"] or ""
      if alone ~= "" and not IS_UNCHECKED[alone] then add_key(self, key .. "&" .. name) end
    end
  end
end

---How many variants may share a session or a stall with this one, itself included.
---@param key string
---@param scope "group"|"session"|"stall"
---@return number
function Job:get_limit(key, scope)
  local may_block = self.expected[key] == "blocks" or not self.expected[key] and self.blocks >= BLOCKS_IN_A_ROW
  if self.is_alone or scope == "session" and may_block then return 1 end
  return self.memory[scope][key] or math.huge
end

---Records an outcome, from which those of similar variants are guessed.
---@param key string
---@param answer string
function Job:note_outcome(key, answer)
  local field, variant = variants.split(key)
  if answer == "" or variant:find "&" then return end
  self.has_disconnected = self.has_disconnected or answer == "disconnects"
  self.guesses[field] = self.guesses[field] ~= "accepted" and answer or self.guesses[field]
  if answer == "accepted" and IS_REMOVAL[variant] then self.is_unneeded[field] = true end
end

-- A guess only chooses the group. If a replica does not need a part, it probably accepts each change inside it.
local function guess(self, key)
  local field, variant = variants.split(key)
  if self.expected[key] or variant:find "&" then return self.expected[key] or "refused" end
  for at in field:gmatch "()[.[]" do
    if self.is_unneeded[field:sub(1, at - 1)] then return self.guesses[field] or "accepted" end
  end
  local answer = self.guesses[field]
  return (answer == "accepted" or self.habits.wait > self.c.view_timeout / 50 and not self.has_disconnected) and answer
    or nil
end

---@param key string
---@return "batch"|"combined"|nil mode how it is tested together with others
function Job:get_mode(key)
  if self:get_limit(key, "group") == 1 or self:get_limit(key, "session") == 1 then return nil end
  local answer = guess(self, key)
  if IS_QUIET[answer or ""] then return not self.habits.is_fetched and "batch" or nil end
  return answer == "accepted" and self.menu.changes[key] and not self.habits.is_stateless and "combined" or nil
end

-- The variants that leave the subject usable come first. One that ends the cluster's life comes last.
local function rank(self, key)
  local expected, mode = self.expected[key], self:get_mode(key)
  if mode == "batch" then return expected and 1 or 3 end
  if mode then return 4 end
  if not expected or IS_QUIET[expected] or expected == "disconnects" then return 2 end
  return expected == "crashes" and 5 or 4
end

-- A replica may keep a variant without a step, and then close the connection because the next one contradicts it. A
-- later check confirms a change with the variant alone, so a new `disconnects` must hold without earlier variants.
local function needs_fresh_subject(self, key)
  return self.expected[key] == "crashes" or self.is_learning and self.expected[key] == "disconnects"
end

local function fits(self, key, turn, quiet)
  if turn.is_sent[key] or not turn.has_earlier and key:find "\tearlier" then return false end
  if quiet > 0 and needs_fresh_subject(self, key) then return false end
  return quiet < self:get_limit(key, "session") and #turn.sent < math.min(turn.limit, self:get_limit(key, "stall"))
end

local function has_fields(self, menu)
  for _, key in ipairs(self.keys) do
    if self.answers[key] ~= "" and not menu.fields[(variants.split(key))] then return false end
  end
  return true
end

---Whether the scene was staged as planned, and its message has all fields of the job. If not, the stall is unfit for
---variants, unless that happens again and again.
---@param menu experiment.Menu
---@param is_staged boolean
---@return boolean
function Job:is_typical(menu, is_staged)
  local misses = self.memory.misses or 0
  if misses == MISSES_MAX then return true end
  self.memory.misses = not (is_staged and has_fields(self, menu)) and misses + 1 or nil
  self.has_learned = self.has_learned or self.memory.misses ~= nil
  return not self.memory.misses
end

---Whether a variant lacks its answer.
---@return boolean
function Job:has_pending()
  return lists.any(self.keys, function(key) return not self.answers[key] end)
end

---The variants that may be sent next.
---@param turn Turn
---@param quiet integer how many variants of this session await their control
---@return string[]
function Job:list_pending(turn, quiet)
  local pending, best = {}, math.huge
  for _, key in ipairs(self.keys) do
    local is_free = not self.answers[key] and fits(self, key, turn, quiet)
    local own = is_free and rank(self, key)
    if own and own < best then
      pending, best = {}, own
    end
    if own == best then pending[#pending + 1] = key end
  end
  return pending
end

-- An answer may depend on what the genuine message happens to hold, above all if it is no part of a step. So a change
-- must show in several stalls, and so must a new answer to such a message.
local function needs_another_try(self, key, answer)
  local tries, is_expected = self.memory.tries[key] or 1, answer == self.expected[key]
  local is_loose = not self.habits.count and not self.memory.bans
  local wanted = 1
  if self.is_alone and not is_expected then wanted = is_loose and LOOSE_TRIES or TRIES end
  if self.is_learning and is_expected and is_loose then wanted = LOOSE_TRIES end
  if tries >= wanted or answer == "crashes" then return false end
  self.memory.tries[key], self.has_learned = tries + 1, true
  return true
end

-- Whether a longer field exceeds a limit depends on the size of the genuine one, and so on the size of batches. So a
-- connection that closes or stays open against the map must also do so for a variant of another size.
local function note_limit(self, key, answer)
  local expected = self.expected[key]
  if not self.is_alone or self.recorded then return end
  if expected == "disconnects" and IS_QUIET[answer] then self.memory.resized[key] = "larger" end
  if IS_QUIET[expected or ""] and answer == "disconnects" then self.memory.resized[key] = "smaller" end
end

-- A crash or a ban costs a new cluster or a restart. One known crash shows that the finding stands, and one ban that
-- the field is checked. Of the other fields, only a few variants are then asked.
local function is_too_costly(self, key, other)
  if self.answers[key] == "crashes" then
    return self.expected[key] == "crashes" and self.expected[other] == "crashes" and not self.is_thorough
  end
  if not self.memory.bans or self.expected[other] then return false end
  return not self.habits.count or variants.split(other) == variants.split(key) or not is_brief(self.menu, other)
end

---@param key string
---@param answer string
---@param subject? integer
---@param sent? Sent
function Job:answer(key, answer, subject, sent)
  note_limit(self, key, answer)
  if sent and needs_another_try(self, key, answer) then return end
  local cell = { key = key, answer = answer, replica = subject }
  if answer == "crashes" then -- a report takes only UTF-8
    local words = select(2, self.c:crashes(subject))
    cell.detail = words:gsub(utf8.len(words) and "%c" or "[^ -~]", "?")
  end
  self:note_outcome(key, answer)
  self.blocks = answer == "blocks" and self.blocks + 1 or 0
  offences.judge(self.c, self, cell, sent)
  if cell.finding or self.is_alone or answer ~= self.expected[key] then
    cell.text = variants.describe(self.type, key)
  end
  self.answers[key], self.cells[#self.cells + 1] = answer, cell
  for _, other in ipairs((answer == "crashes" or answer == "disconnects") and self.keys or {}) do
    if not self.answers[other] and is_too_costly(self, key, other) then self:skip(other) end
  end
end

---Gives up a variant that cannot be made.
---@param key string
function Job:skip(key)
  local has_field = self.menu and self.menu.fields[(variants.split(key))] ~= nil
  self.answers[key], self.cells[#self.cells + 1] = "", { key = key, answer = "", has_field = has_field }
end

---One of these variants has spoilt the test, the subject or the cluster. They are to be asked again in smaller groups.
---@param group Sent[]
---@param scope "group"|"session"|"stall"
function Job:divide(group, scope)
  for _, sent in ipairs(group) do
    self.memory[scope][sent.key] = math.max(1, #group // PARTS)
  end
  self.has_learned = self.has_learned or #group > 1
end

---The link did not carry one of these variants. A new one that this happens to again and again is left out, since it
---may be too large for the link.
---@param group Sent[]
function Job:note_loss(group)
  if #group > 1 then return self:divide(group, "group") end
  local key = group[1].key
  self.losses[key] = (self.losses[key] or 0) + 1
  if self.losses[key] > 1 and not self.expected[key] then self:skip(key) end
end

---Each of these variants is to have a session of its own.
---@param group Sent[]
function Job:isolate(group)
  for _, sent in ipairs(group) do
    self.memory.session[sent.key], self.has_learned = 1, true
  end
end

---Takes back the answers of variants that are not reported yet.
function Job:retract()
  for at = #self.cells, 1, -1 do
    local cell = self.cells[at]
    if cell.answer ~= "" and variants.split(cell.key) ~= "-" then
      self.answers[cell.key] = nil
      table.remove(self.cells, at)
    end
  end
end

return job
