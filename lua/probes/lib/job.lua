-- A job is the part of the map for one type of message in one scene: which of its cells are answered, and which may be
-- tested together. `turncoat probe` passes its answers and its memory from one run to the next.
local offences, variants = probe.use "offences", probe.use "variants"

local job = {}

local PARTS = 4 -- into which a group is divided
local IS_QUIET = { refused = true, survives = true }
local IS_BRIEF = { ["+1"] = true, ["-1"] = true, wrong = true, shortened = true, repeated = true }
local IS_UNCHECKED = { accepted = true, survives = true, varies = true, crashes = true }

---@class Job
---@field c table
---@field type string
---@field expected table<string, string> by key: the answer that the map has
---@field answers table<string, string> by key; "" for a variant that cannot be made
---@field is_closed? boolean only the expected cells are asked
---@field is_alone? boolean each variant has a stall of its own
---@field is_brief? boolean another scene asks all variants of this type, so a few suffice here
---@field memory table<"session"|"stall"|"doubted", table<string, integer>> by key: how many variants may share its
---  session or its stall; whether its group had an unexpected outcome
---@field keys string[] the variants to ask
---@field cells table[] the answers that are not reported yet
---@field count? integer the genuine messages that make a subject act; nil if they do not
---@field steps? string what it then does
---@field wait number seconds that it gets for a variant
---@field disconnects? boolean connections also close after genuine messages
local Job = {}
Job.__index = Job

---@param c table
---@param planned table an entry of a plan's `jobs`
---@return Job
function job.new(c, planned)
  local self = setmetatable(planned, Job)
  self.c, self.keys, self.is_listed, self.cells, self.fields = c, {}, {}, {}, {}
  self.expected, self.answers, self.memory = self.expected or {}, self.answers or {}, self.memory or {}
  for _, name in ipairs { "session", "stall", "doubted" } do
    self.memory[name] = self.memory[name] or {}
  end
  for key in pairs(self.expected) do
    self.fields[(variants.split(key))] = true
  end
  return self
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
  return IS_BRIEF[variant] and (variant ~= "shortened" or menu.changes[key].part.type == "list")
end

---Lists the variants of the first message: those that the map has, and those of new fields.
---@param menu Menu
function Job:list(menu)
  self.menu = menu
  for _, key in ipairs(menu.keys) do
    local is_new = not self.fields[(variants.split(key))] and (not self.is_brief or is_brief(menu, key))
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
---@param scope "session"|"stall"
---@return number
function Job:get_limit(key, scope)
  if self.is_alone or scope == "session" and self.expected[key] == "blocks" then return 1 end
  return self.memory[scope][key] or math.huge
end

---@param key string
---@return "batch"|"combined"|nil mode how it is tested together with others
function Job:get_mode(key)
  if self.memory.doubted[key] or self.is_alone or self.memory.session[key] then return nil end
  if IS_QUIET[self.expected[key] or ""] then return "batch" end
  local change = self.menu.changes[key]
  return self.expected[key] == "accepted" and change and not change.how.element and "combined" or nil
end

-- The variants that leave the subject usable come first. One that ends the cluster's life comes last.
local function rank(self, key)
  local expected = self.expected[key]
  if self:get_mode(key) == "batch" then return 1 end
  if not expected or IS_QUIET[expected] or expected == "disconnects" then return 2 end
  return expected == "crashes" and 4 or 3
end

---The variants that may be sent next.
---@param s? Stall nil: all that lack an answer
---@param quiet? integer how many variants of this session await their control
---@return string[]
function Job:list_pending(s, quiet)
  local pending, best = {}, math.huge
  for _, key in ipairs(self.keys) do
    local is_free = not self.answers[key] and not (s and s.is_sent[key])
    if is_free and s then
      is_free = quiet < self:get_limit(key, "session") and #s.sent < math.min(s.limit, self:get_limit(key, "stall"))
      is_free = is_free and not (s.lacks_earlier and key:find "\tearlier")
      is_free = is_free and not (quiet > 0 and self.expected[key] == "crashes")
    end
    local own = is_free and rank(self, key)
    if own and own < best then
      pending, best = {}, own
    end
    if own == best then pending[#pending + 1] = key end
  end
  return pending
end

---@param key string
---@param answer string
---@param subject? integer
---@param sent? Sent
function Job:answer(key, answer, subject, sent)
  local cell = { key = key, answer = answer, replica = subject }
  if answer == "crashes" then cell.detail = select(2, self.c:crashes(subject)):gsub("[^ -~]", "?") end
  offences.judge(self.c, self, cell, sent)
  if cell.finding or self.is_alone or answer ~= self.expected[key] then cell.text = variants.describe(self.type, key) end
  self.answers[key], self.cells[#self.cells + 1] = answer, cell
end

---Gives up a variant that cannot be made.
---@param key string
function Job:skip(key)
  local has_field = self.menu and self.menu.fields[(variants.split(key))] ~= nil
  self.answers[key], self.cells[#self.cells + 1] = "", { key = key, answer = "", has_field = has_field }
end

---The variants of this group are to be asked one after the other.
---@param group Sent[]
function Job:doubt(group)
  for _, sent in ipairs(group) do
    self.memory.doubted[sent.key], self.has_learned = 1, true
  end
end

---One of these variants has harmed the subject or the cluster. They are to be asked again in smaller groups.
---@param group Sent[]
---@param scope "session"|"stall"
function Job:divide(group, scope)
  for _, sent in ipairs(group) do
    self.memory[scope][sent.key] = math.max(1, #group // PARTS)
  end
  self.has_learned = self.has_learned or #group > 1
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
