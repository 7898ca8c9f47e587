-- Asks one subject of a stalled scene. It gets genuine messages until one more would make it act, and then variants in
-- place of that one. A refused variant leaves the subject as it was, so many variants share a session. They count as
-- refused only if the subject then acts on the genuine message or on a further variant.
--
-- Where the map says what to expect, variants are tested in groups: all refused ones are sent at once, and accepted
-- changes of different fields are combined in one message. A group with another outcome is asked again in parts.
local stall, variants = probe.use "stall", probe.use "variants"

local session = {}

---@class Sent a variant that a subject got
---@field key string
---@field m Message
---@field genuine Message
---@field keys table<integer, boolean> the replicas whose keys it needs
---@field subject integer

---Whether the stall may be used for a further variant.
---@param s Stall
---@return boolean
function session.has_time(s) return not s.sent[1] or s.c.now < s.deadline end

---Finds out how many genuine messages the subject needs, what it then does, and how fast. First it gets
---none of them, so that a step that it takes anyway is not taken for theirs.
---@param s Stall
---@param patience? number seconds for each message, if the step was seen to take longer than a tick
---@return integer? count nil if all of them lead to no step
---@return Reaction reaction the last one
function session.calibrate(s, patience)
  local reaction
  s.is_idle = not s.state -- without roles, the types that timers send must be learned first
  local idle = not s.is_fetched and s:observe(patience or s.is_idle and s.c.view_timeout * 0.55 or stall.get_tick(s.c))
  s.is_idle, s.acts_anyway = false, idle and idle.steps ~= nil
  if s.acts_anyway and patience then return nil, {} end
  for count, m in ipairs(s.inbox[s.subject]) do
    s:give(m)
    reaction = s:observe(patience or stall.get_tick(s.c))
    if reaction.steps or reaction.has_crashed then return count, reaction end
  end
  return nil, reaction
end

---Gives the subject all that it needs but its first message.
---@param s Stall
---@param job Job
---@return boolean is_ready
function session.prepare(s, job)
  local inbox = s.inbox[s.subject]
  if #inbox < (job.count or 1) then return false end
  while s.has_ban and #inbox > (job.count or 1) and not s.c:is_connected(inbox[1].from, s.subject) do
    inbox[1] = table.remove(inbox) -- a sender that it has neither counted nor banned
  end
  for at = 1, s.has_ban and (job.count or 1) or 0 do
    if not s.c:is_connected(inbox[at].from, s.subject) then return false end
  end
  if job.acts_anyway then s:observe(stall.get_tick(s.c)) end
  for at = 2, job.count or 1 do
    s:give(inbox[at])
  end
  return (job.count or 1) == 1 or not s:observe(job.wait).steps
end

-- A replica may keep the highest view change of each sender, and so ignore that sender for the rest of its life.
local function is_far_ahead(sent)
  local has_view = sent.m.decoded and sent.m:has "view" and sent.genuine:has "view"
  return has_view and sent.genuine.kind == "view_change" and math.ult(sent.genuine.view + 1, sent.m.view)
end

local function build(s, job, menu, key)
  local sent = { key = key, genuine = menu.genuine, keys = {}, subject = s.subject }
  sent.m = variants.build(menu, key, sent.keys)
  sent.is_far_ahead = sent.m and is_far_ahead(sent)
  if sent.m and (job.expected[key] or variants.is_distinct(menu, key, sent.m)) then return sent end
  job:skip(key)
  s.c:await(0.0001) -- a call of the script may build only so many
end

local function overlaps(fields, field)
  for _, other in ipairs(fields) do
    if field:sub(1, #other) == other or other:sub(1, #field) == field then return true end
  end
  return false
end

-- Sends the first pending variant, together with those that may share its test. Returns what was sent.
local function send_group(s, job, menu, pending, room)
  local mode, group, fields, combined = job:get_mode(pending[1]), {}, {}, nil
  for _, key in ipairs(mode and pending or { pending[1] }) do
    local field = variants.split(key)
    local fits = job:get_mode(key) == mode
      and #group < math.min(room, job:get_limit(key, "group"))
      and not (mode == "combined" and overlaps(fields, field))
    local sent = fits and build(s, job, menu, key)
    if sent then room = math.min(room, job:get_limit(key, "group")) end
    if sent and mode == "combined" then
      local wider = not combined and sent.m or variants.build(menu, key, {}, combined)
      if wider then
        combined, fields[#fields + 1], group[#group + 1] = wider, field, sent
      end
      s.c:await(0.0001)
    elseif sent then
      group[#group + 1] = sent
      s:give(sent.m, true)
    end
  end
  if combined then s:give(combined, true) end
  for _, sent in ipairs(group) do
    s.sent[#s.sent + 1], s.is_sent[sent.key] = sent, true
  end
  return group, mode
end

local function name_answer(job, reaction)
  if reaction.has_crashed then return "crashes" end
  if reaction.steps then return reaction.steps == job.steps and "accepted" or "does " .. reaction.steps end
  return reaction.has_disconnected and not job.disconnects and "disconnects" or nil
end

local function await_link(s, job)
  local c, from = s.c, s.inbox[s.subject][1].from
  for doubling = 0, job.memory.bans and 0 or 6 do
    if c:is_connected(from, s.subject) then
      c:await(stall.get_gap(c) + 2 * c.latency)
      s:watch(s.subject)
      return true
    end
    c:await(stall.get_gap(c) * (1 << doubling))
  end
  s.has_ban, s.is_last, job.memory.bans = true, true, true
  if #s.inbox[s.subject] > (job.count or 1) then table.insert(s.subjects, s.subject) end
  return false
end

-- Settles the variants that had no effect, by whether the subject was still able to act after them.
local function settle_quiet(s, job, quiet, is_able)
  local far = {}
  for _, sent in ipairs(is_able and {} or quiet) do
    far[#far + 1] = sent.is_far_ahead and sent or nil
  end
  s.is_last = s.is_last or far[1] ~= nil
  if far[1] and #quiet > 1 then return job:isolate(far) end
  if not is_able and #quiet > 1 then return job:divide(quiet, "session") end
  for _, sent in ipairs(quiet) do
    job:answer(sent.key, not job.count and "survives" or is_able and "refused" or "blocks", s.subject, sent)
  end
  table.move({}, 1, #quiet, 1, quiet)
end

local function give_control(s, job, quiet)
  if not job.count or s.is_answer or s.is_fetched then return settle_quiet(s, job, quiet, true) end
  s:give(s.inbox[s.subject][1])
  local reaction = s:observe(2 * job.wait)
  if reaction.has_crashed or reaction.is_lost then return job:divide(quiet, "session") end
  settle_quiet(s, job, quiet, reaction.steps ~= nil)
end

-- Takes the outcome of a group. Returns whether the subject can be asked further.
local function settle_group(s, job, group, mode, reaction, quiet)
  local answer = name_answer(job, reaction)
  if not answer and reaction.is_lost then return false end
  local is_clear = #group == 1 or answer == (mode == "combined" and "accepted" or nil)
  if not is_clear then
    job:divide(group, "group")
    if answer == "disconnects" then await_link(s, job) end
    s.is_explained = reaction.has_crashed
    if reaction.steps and not reaction.has_crashed then settle_quiet(s, job, quiet, true) end
    return false
  end
  local is_linked = answer ~= "disconnects" or await_link(s, job)
  for _, sent in ipairs(group) do
    if answer then
      job:answer(sent.key, answer, s.subject, sent)
    else
      quiet[#quiet + 1] = sent
      job:note_outcome(sent.key, "refused")
    end
  end
  s.is_explained = reaction.has_crashed
  if reaction.steps and not reaction.has_crashed then settle_quiet(s, job, quiet, true) end
  if s.is_fetched then settle_quiet(s, job, quiet, true) end
  if answer == "disconnects" then return is_linked end
  return not answer or answer == "accepted" and job.is_stateless
end

---Asks the subject pending variants, until one has an effect or the time is over.
---@param s Stall
---@param job Job
---@param menu Menu
function session.ask(s, job, menu)
  local quiet, limit = {}, s.is_answer and 1 or math.huge
  while session.has_time(s) and #quiet < limit do
    local pending = job:list_pending(s, #quiet)
    if not pending[1] then break end
    limit, s.limit =
      math.min(limit, job:get_limit(pending[1], "session")), math.min(s.limit, job:get_limit(pending[1], "stall"))
    local group, mode = send_group(s, job, menu, pending, math.min(limit - #quiet, s.limit - #s.sent))
    if group[1] then
      local reaction = s:observe(job.is_alone and math.max(job.wait, stall.get_tick(s.c)) or job.wait)
      if not settle_group(s, job, group, mode, reaction, quiet) then return end
      if reaction.has_complained and not s.is_fetched or s.is_answer then break end
    end
  end
  if quiet[1] then give_control(s, job, quiet) end
end

local function has_statement(s)
  for name in pairs(s.seen) do
    if not s.is_sync[name] then return true end
  end
end

local function list_seen(s, with_complaints)
  local names = {}
  for name, is_step in pairs(s.seen) do
    names[#names + 1] = (is_step or with_complaints and not s.is_sync[name]) and name or nil
  end
  if s.c:crashes(s.subject) > s.crashes then return "crashes" end
  return names[1] and "does " .. table.concat(names, " ") or "nothing"
end

---For a subject that has just taken its step: what it sends first if it now hears nothing, or what it sends again after
---a restart.
---@param s Stall
---@param job Job
---@param event "silence"|"restart"
---@return string answer
function session.ask_after(s, job, event)
  local c = s.c
  c:await(math.max(job.wait, stall.get_tick(c)))
  s:watch(s.subject)
  if event == "restart" then
    s.said = {}
    s:restart(s.subject)
    c:await(function() return s.seen_at end, (c.tracks_peers and 1 or 1 / 4) * c.view_timeout)
    c:await(stall.get_tick(c))
  else
    s.is_silent = true
    c:await(function() return has_statement(s) end, 1.5 * (1 + s.views) * c.view_timeout)
    c:await(stall.get_gap(c))
  end
  s.is_explained = c:crashes(s.subject) > s.crashes
  return list_seen(s, event == "silence")
end

return session
