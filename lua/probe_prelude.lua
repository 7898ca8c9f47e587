-- The frame of probes: makes an attack of `probe "name" { … }`, which asks one question after the other.
--
-- proxy/runner/sources/probe/answers.c reads two tables from the run: "probe.question" before a question,
-- and "probe.answer" after it. probes/lib/experiment.lua adds "probe.experiment" when an experiment begins, and
-- "probe.doubt" at the moment of the invalid message. The tables are attached to notes in observations.jsonl. The texts
-- of these notes are only shown.
--
-- After each answer the frame calls c:intercept(nil) and c:release(). The probe itself waits for its replica to
-- catch up. The time limits of questions grow (`slowness`) with a view timer above 2 s, or a time to start above
-- 10 s.

local mesh, traffic = probe.use "mesh", probe.use "traffic"

local QUESTIONS_MAX, EVIDENCE_MAX, TEXT_MAX = 1000, 32, 1000
local LIMIT_MAX = 86400 -- seconds
local PAUSE = 0.001 -- seconds that end a call of the script: an error in the next one does not take its notes along

local answers = { refused = true, accepted = true, stuck = true, inconclusive = true, skipped = true }
local reasons = { turncoat = true, description = true, replica = true }

-- A question applies, but could not be asked, if it is skipped because a message could not be signed or forged. These
-- are the patterns of such errors, each with the entry of `untested` that explains it (lua/host/config/gaps.c).
local obstacles = {
  { "cannot sign .*: key missing$", gap = "key" },
  { "has no function 'second'$", gap = "second" },
  { "needs `second`$", gap = "second" },
  { "cannot sign a " },
  { "^perturb: " },
}

-- The keys that a probe shares with attacks.
local shared = {
  "summary",
  "source",
  "tags",
  "kinds",
  "protocols",
  "needs",
  "punishable",
  "on_start",
  "on_message",
  "on_hear",
  "on_decide",
  "on_transfer",
  "on_view",
  "on_timer",
  "on_phase",
  "on_end",
}

local function fail(where, format, ...) error(where .. ": " .. format:format(...), 0) end

local function check_type(where, what, value, wanted, is_optional)
  if type(value) == wanted or is_optional and value == nil then return end
  fail(where, "%s: expected a %s, found %s", what, wanted, value == nil and "nothing" or "a " .. type(value))
end

-- Names are made of the protocol's words, which may contain anything.
local function clean_name(name) return (name:gsub("[^%w._-]", "-")) end

local function describe_question(where, given, numbers)
  check_type(where, "a question", given, "table")
  check_type(where, "the name of a question", given.name, "string")
  local name = clean_name(given.name)
  if #name > 63 or not name:find("%a") then
    fail(where, "expected a question's name of at most 63 bytes with a letter, found '%s'", given.name)
  end
  if numbers[name] then fail(where, "two questions have the name '%s'", name) end
  for key, wanted in pairs { text = "string", unless = "string", group = "string", limit = "number" } do
    check_type(where, key .. " of question " .. name, given[key], wanted, true)
  end
  return {
    name = name,
    text = given.text or name,
    group = given.group,
    alone = not not given.alone,
    restarts = not not given.restarts,
    unless = given.unless and numbers[clean_name(given.unless)],
    given = given,
  }
end

-- The factor for limits of time. Those of the library suffice for view timers of 2 s, and for starts of 10 s.
local function get_slowness(c) return math.max(1, c.view_timeout / 2, c.start_time / 10) end

-- The questions as tc_script_questions reads them, and their numbers by name.
local function list_questions(where, probe, c)
  local given = probe.questions {
    n = c.n,
    f = c.f,
    quorum = c.quorum,
    replicas = c.replicas,
    protocol = c.protocol,
    gossips = c.gossips,
    types = c.types,
    rules = c.rules,
    judged = c.judged,
    slowness = get_slowness(c),
    carries = function(_, outer, inner) return c:carries(outer, inner) end,
  }
  check_type(where, "the result of questions", given, "table")
  if #given > QUESTIONS_MAX then fail(where, "expected at most %d questions, found %d", QUESTIONS_MAX, #given) end
  if #given == 0 and next(given) then fail(where, "questions: expected a list of tables, found one table") end
  local list, numbers = {}, {}
  for i = 1, #given do
    list[i] = describe_question(where, given[i], numbers)
    numbers[list[i].name] = i
  end
  return list, numbers
end

-- The questions that the argument `ask` names, by name or number; all if it is empty.
local function choose_questions(where, list, numbers, wanted)
  if wanted == "" then return list end
  local chosen = {}
  for word in wanted:gmatch("[^,]+") do
    chosen[#chosen + 1] = list[numbers[word] or tonumber(word)] or fail(where, "there is no question '%s'", word)
  end
  return chosen
end

-- The beginning of a digest; all of a short value, which has zeros behind it.
local function shorten(digits)
  if #digits < 64 then return digits end
  local last = digits:find("[^0]0*$") or 64
  if last > 32 then return digits:sub(1, 8) .. "…" end
  local whole = digits:sub(1, last + last % 2)
  local text = whole:gsub("..", function(byte) return string.char(tonumber(byte, 16)) end)
  return text:find("^[ !#-~]*$") and '"' .. text .. '"' or whole
end

-- "prepare 1→2, signer 1, view 0, sequence 14, value 5a5a5a5a…". Without a link, that on which the message was seen.
local function describe_message(m, link)
  link = link or m:has("from") and m:has("to") and m
  local parts = { m.type .. (link and (" %d→%d"):format(link.from, link.to) or "") }
  for _, key in ipairs { "signer", "epoch", "view", "sequence", "value" } do
    if m:has(key) and (key ~= "epoch" or m.epoch ~= 0) then
      parts[#parts + 1] = key .. " " .. shorten(tostring(m[key]))
    end
  end
  return table.concat(parts, ", ")
end

-- The value on one line of limited length.
local function format_line(value)
  local text = tostring(value):gsub("%c", " ")
  return #text > TEXT_MAX and text:sub(1, TEXT_MAX) .. "…" or text
end

-- A reported table holds only UTF-8, but a probe may quote any bytes.
local function repair_utf8(text)
  if utf8.len(text) then return text end
  return (
    text:gsub("[\128-\255][\128-\191]*", function(bytes)
      local _, invalid = utf8.len(bytes)
      return invalid and bytes:sub(1, invalid - 1) .. utf8.char(0xFFFD):rep(#bytes - invalid + 1)
    end)
  )
end

-- Returns the line for an item of evidence, and its head: the part before the fields of a message.
local function describe_evidence(item)
  local m, link, label = item, nil, ""
  if type(item) == "table" then
    m, link, label = item[1], item.from and item, item.label and item.label .. ": " or ""
  elseif type(item) ~= "userdata" then
    local line = format_line(item)
    return line, line:match("^(.-): {") or line -- a probe's own text may quote fields, too
  end
  local head = label .. describe_message(m, link)
  return format_line(head .. ": " .. m:text()), format_line(head)
end

-- A reason makes a skipped question count as not asked. Its run can go on with the next question.
local function note_obstacle(report)
  for _, obstacle in ipairs(obstacles) do
    if report.detail:find(obstacle[1]) then
      report.reason, report.gap = "description", obstacle.gap
      return
    end
  end
end

-- Returns the table "probe.answer", whose keys but `alone` and `hopeless` are those of a question in result.json, and
-- its note. A replay compares the note with the recorded one, so the library gives `noted`: its evidence in the form
-- that recordings have.
local function describe_answer(answer, details)
  local report, lines = { answer = answer, alone = not not details.alone }, { "probe answer " .. answer }
  for _, key in ipairs { "replica", "view", "sequence", "text", "reason", "variant", "alone" } do
    if details[key] then lines[#lines + 1] = key .. " " .. format_line(details[key]) end
  end
  for _, key in ipairs { "replica", "view", "sequence" } do
    local number = details[key] and tonumber(details[key])
    if number then report[key] = math.tointeger(number) end
  end
  if details.text then report.detail = repair_utf8(format_line(details.text)) end
  if details.variant then report.variant = repair_utf8(format_line(details.variant)) end
  if answer == "inconclusive" and details.gap then report.gap = repair_utf8(format_line(details.gap)) end
  if answer == "inconclusive" then
    report.reason, report.hopeless = details.reason, not not details.hopeless
  end
  if answer == "skipped" and details.text then note_obstacle(report) end
  local evidence, heads = {}, {}
  for i, item in ipairs(details.evidence or {}) do
    if i > EVIDENCE_MAX then break end
    local line, head = describe_evidence(item)
    evidence[i], heads[i] = repair_utf8(line), #repair_utf8(head)
  end
  for i, item in ipairs(details.noted or details.evidence or {}) do
    if i <= EVIDENCE_MAX then lines[#lines + 1] = "evidence " .. describe_evidence(item) end
  end
  if #evidence > 0 then
    report.evidence, report.evidence_heads = evidence, heads
  end
  return report, table.concat(lines, "\n")
end

local IS_RESPECT = { value = true, view = true, sequence = true, epoch = true, slot = true, type = true, moment = true }

---Accepted questions with the same check become one entry of a gate (reports/findings/groups.c).
---@param q table a question, as its probe lists it
---@return string check what a replica must look at to refuse its message
local function name_check(q)
  local differs = type(q.differs) == "table" and q.differs or {}
  if differs[1] == "signature" or differs[2] == "signature" or q.name:find "bad%-signature$" then return "signature" end
  if IS_RESPECT[differs[1] or ""] then return differs[1] end
  local prefix = tostring(q.series) .. "-"
  return clean_name(q.name:sub(1, #prefix) == prefix and q.name:sub(#prefix + 1) or q.name)
end

local function report_answer(c, q, answer, details)
  local is_finding = answer == "accepted" or answer == "stuck"
  local mark = is_finding and c:unconfirmed() and c:unconfirmed(table.unpack(q.given.roles or {}))
  if mark then
    details.text = ("%s, so this may be no bug: %s"):format(mark, details.text or "the answer was " .. answer)
    answer, details.reason = "inconclusive", "description"
  end
  local report, note = describe_answer(answer, details)
  report.check = answer == "accepted" and name_check(q.given) or nil
  if answer == "accepted" and type(q.given.advice) == "string" then
    report.advice = repair_utf8(format_line(q.given.advice))
  end
  c:report("probe.answer", report, note)
  local sentence = ("%s: %s%s"):format(answer, q.text, details.text and "; " .. tostring(details.text) or "")
  if answer == "accepted" or answer == "stuck" then c:check("probe", false, sentence) end
  if answer == "inconclusive" then c:check("control", nil, sentence) end
end

-- Returns whether the cluster is fit for a further question.
local function ask_question(where, probe, c, q)
  local limit, is_open = q.given.limit or math.min(30 * get_slowness(c) + 100 * c.pace, 3600), true
  c:report("probe.question", { name = q.name }, "probe question " .. q.name)
  c:await(PAUSE)
  c:after(math.min(limit, LIMIT_MAX), function(now)
    if not is_open then return end
    is_open = false
    report_answer(now, q, "inconclusive", { text = ("no answer within %.5g s"):format(limit) })
    now:finish()
  end)
  local answer, details
  if q.restarts and not c:can "restart" then
    answer, details = "skipped", "turncoat cannot restart these replicas"
  elseif q.restarts and not c.stores_votes then
    answer, details = "skipped", "the replicas store no votes"
  else
    answer, details = probe.ask(c, q.given)
  end
  if not is_open then return false end
  is_open = false
  if answer == "again" then answer = "inconclusive" end
  if not answers[answer] then
    fail(
      where,
      'question %s: expected ask to return "refused", "accepted", "stuck", "inconclusive" or ' .. '"skipped", found %s',
      q.name,
      tostring(answer)
    )
  end
  if type(details) == "string" then details = { text = details } end
  check_type(where, "the details of an answer", details, "table", true)
  check_type(where, "the evidence of an answer", details and details.evidence, "table", true)
  details = details or {}
  if details.reason ~= nil and not reasons[details.reason] then
    fail(
      where,
      'question %s: expected "turncoat", "description" or "replica" as reason, found %s',
      q.name,
      tostring(details.reason)
    )
  end
  if not traffic.is_calm then c:intercept(nil) end -- otherwise lib/scene.lua goes on following the slots
  c:release()
  details.alone = details.alone or q.alone and answer ~= "skipped"
  if answer == "refused" and not details.alone then details.alone = mesh.is_traitor_banned(c) end
  report_answer(c, q, answer, details)
  return (answer == "refused" or answer == "skipped") and not details.alone
end

local function ask_questions(where, probe, c, a)
  local list, numbers = list_questions(where, probe, c)
  local control = list[a.control]
  mesh.await(c)
  for _, q in ipairs(choose_questions(where, list, numbers, a.ask)) do
    q.given.is_control_run = q == control
    if not ask_question(where, probe, c, q) then break end
    c:await(PAUSE)
  end
  c:finish()
end

---@param name string
---@param probe table as its file declares it
---@param where string file and line of the declaration
---@return table attack
---@return fun(c: table): table[] list the questions
return function(name, probe, where)
  local made = {
    kinds = "all",
    brief = true,
    args = {
      ask = { "", "the questions, by name or number and with commas between them; all if empty" },
      control = { 0, "the number of a question that is asked without its invalid message", min = 0 },
    },
    expect = { safety = true },
    processes = function() return {} end,
    punishable = true,
    run = function(c, a) ask_questions(where, probe, c, a) end,
  }
  local known = { questions = true, ask = true }
  for _, key in ipairs(shared) do
    known[key] = true
    if probe[key] ~= nil then made[key] = probe[key] end
  end
  for key in pairs(probe) do
    if not known[key] then
      fail(where, "unknown key '%s' in a probe; 'turncoat help questions' lists them", tostring(key))
    end
  end
  check_type(where, "questions", probe.questions, "function")
  check_type(where, "ask", probe.ask, "function")
  return attack(name)(made), function(c) return (list_questions(where, probe, c)) end
end
