-- The checks that make an answer the result of an experiment. Every question of the library passes through them.
--
--   experiment.begin(c, q)
--   experiment.send(c, { m = doubtful, genuine = genuine, differs = { "view" }, from = 1, to = 3, has_stepped =
--   has_voted })
--   if experiment.wait(c, has_voted, seconds) then return experiment.conclude("accepted", details) end
--   …                                       -- the control: the subject gets the genuine message, and votes
--   experiment.note_able()
--   return experiment.conclude("refused", details)
--
-- `turncoat probe` repeats a finding with the same seed and q.is_control_run, in which experiment.send sends nothing.
--
-- An answer is kept only if all of these conditions hold:
--
--   1. The doubtful message differs from the genuine message only as the question says. Type, signer, epoch, view,
--      sequence number, value and certificates are compared. A repeated vote differs only by its moment.
--   2. It is otherwise consistent. Its signature verifies, unless that is the question, and a changed signer is changed
--      in every field that names it (names.lua).
--   3. turncoat wrote it, and everything else that the probe sent, to the replica's connection.
--   4. The replica had not taken the step when the message was sent.
--   5. The replica was able to act, which it shows by acting on the control. If it may read only one such message, it
--      must have acted in the twin question (trial.lua) and must keep working. After a restart it gets the doubtful
--      message repeatedly, until it shows that it takes part.
--
-- A question such as "one vote too few" has no doubtful message. If the replica received messages of the kind
-- `other`, the scene is played again with those messages withheld too.
--
-- This module is optional for a user's probe. Without it, the answer of `ask` is taken as it is, and has no control
-- run.
local lists, names, shape = require "lists", probe.use "names", probe.use "shape"

local experiment = {}

---@alias Respect
---  "type"|"signer"|"epoch"|"view"|"sequence"|"slot"|"value"|"certificates"|"signature"|"content"|"link"|"moment"

---@class Doubt
---@field m Message the doubtful message
---@field genuine? Message the one that it is made from
---@field differs? Respect[] first the respect that is asked about, then those that may change with it. "moment": the
---  message is
---genuine, and only what the subject has received before makes it doubtful
---@field from integer the link
---@field to integer the subject
---@field has_stepped? fun(): any whether the subject has taken the step in question
---@field deliver? function sends it, in place of c:send

---@class Flaw why an experiment shows nothing
---@field answer "inconclusive"|"skipped"
---@field text string
---@field reason? "turncoat"|"description"|"replica"
---@field gap? string the name of the entry of `untested` that would explain it
---@field is_transient? boolean another slot may do better

local COMPARED = { "type", "signer", "epoch", "view", "sequence", "value", "certificates", "signature" }
-- the value of these covers their other parts
local IS_DIGESTED = { propose = true, view_change = true, new_view = true }
-- an inner signature may cover these
local IS_SEALED = { signer = true, epoch = true, view = true, sequence = true, value = true }
local IS_BALLOT = { propose = true, vote = true }
local TICK = 0.0001 -- seconds that end a call of the script, so that its messages are written

local current -- the experiment in progress

-- ---- the doubtful message ----

local function describe_certificates(m)
  local parts = {}
  for i, found in ipairs(m:certificates()) do
    parts[i] = ("%s %s %s %s: %s"):format(
      found.phase,
      found.view,
      found.sequence,
      found.value,
      table.concat(found.signers, ",")
    )
  end
  return table.concat(parts, "; ")
end

-- The message in each respect. One without a field for its signer speaks for its link, and can be verified only on its
-- own.
local function read_respects(m, link)
  local is_named = m:has("signer") and (m.signer ~= m.from or m:with { signer = m.signer })
  local respects = {
    type = m.type .. " " .. m.phase,
    epoch = m.epoch,
    link = link,
    signer = is_named and m.signer or link,
    signature = m:verify() or not is_named and link ~= m.from,
    certificates = describe_certificates(m),
    content = names.fingerprint(m),
  }
  for _, key in ipairs { "view", "sequence", "value" } do
    respects[key] = m:has(key) and m[key] or nil
  end
  respects.slot = ("%s %s %s"):format(respects.view, respects.sequence, respects.value)
  return respects
end

-- The respects in which the two may differ, as a set.
local function list_allowed(doubt, new, old)
  local allowed = lists.set(doubt.differs)
  allowed.value = allowed.value or IS_DIGESTED[doubt.m.kind]
  -- An aggregate signature is a part of its certificate, and not the sender's.
  local row = current and allowed.certificates and shape.find_row(current.c, doubt.m.type)
  allowed.signature = allowed.signature or row and row.aggregate
  -- A value that only a seal tells is unknown if the signer is no member.
  if allowed.signer and new.value == nil and doubt.genuine:signatures()[1] then allowed.value = true end
  if allowed.slot then
    allowed.epoch, allowed.view, allowed.sequence, allowed.value = true, true, true, true
  end
  -- One field may be both view and sequence number, and a vote may have those of the proposal that it names.
  local is_one_field = (allowed.view or allowed.sequence) and old.view == old.sequence
  for _, key in ipairs { "view", "sequence" } do
    allowed[key] = allowed[key] or is_one_field or new.value ~= old.value and not names.has_field(doubt.genuine, key)
  end
  -- Where the leader's vote is its proposal, the signer and the view decide which of the two a message is.
  if (allowed.signer or allowed.view) and IS_BALLOT[doubt.m.kind] and IS_BALLOT[doubt.genuine.kind] then
    allowed.type = allowed.type or doubt.m.kind ~= doubt.genuine.kind
  end
  return allowed
end

---Compares the doubtful message with the genuine one.
---@param doubt Doubt
---@return Flaw? flaw nil if it differs in just the asked respect, and is validly signed unless that is the question
function experiment.check(doubt)
  local asked = doubt.differs[1]
  local new, old = read_respects(doubt.m, doubt.from), read_respects(doubt.genuine, doubt.genuine.from)
  -- A signature may not be verifiable, and an unsigned message counts for its link under any name. Their fields show
  -- the change.
  local is_hidden = asked == "signature" and not old.signature or asked == "signer"
  if asked ~= "moment" and new[asked] == old[asked] and not (is_hidden and new.content ~= old.content) then
    return {
      answer = "skipped",
      text = ("the invalid message would not differ from the valid message in its %s"):format(asked),
    }
  end
  local allowed = list_allowed(doubt, new, old)
  for _, respect in ipairs(COMPARED) do
    if respect == "signature" and not allowed.signature and old.signature and not new.signature then
      return {
        answer = "inconclusive",
        reason = "description",
        text = "the changed message has no valid signature: check `sign` in the protocol file, and the keys",
      }
    elseif respect ~= "signature" and not allowed[respect] and new[respect] ~= old[respect] then
      return {
        answer = "inconclusive",
        reason = "turncoat",
        text = ("the invalid message would differ in its %s, too, and not only in its %s"):format(respect, asked),
      }
    end
  end
end

-- A refusal may be due to a signature that turncoat does not know of, or makes wrongly. A twin shows the latter only
-- for the genuine message's own signer.
local function check_signing(doubt)
  for _, name in ipairs(IS_SEALED[doubt.differs[1]] and doubt.genuine:signatures() or {}) do
    if not doubt.genuine:verify(name) then
      return {
        answer = "inconclusive",
        reason = "description",
        text = ("turncoat cannot make the %s of the changed message: check `inner` in the protocol file"):format(name),
      }
    end
  end
  if lists.has(doubt.differs, "signature") then return nil end
  if doubt.differs[1] == "signer" and doubt.genuine:spoil() and not doubt.genuine:verify() then
    return {
      answer = "inconclusive",
      reason = "description",
      text = "the replicas' own signatures do not verify: check `sign` in the protocol file, and the keys",
    }
  end
  local path = names.find_stale_signature(doubt.m, doubt.genuine)
  return path
    and {
      answer = "inconclusive",
      reason = "description",
      gap = "sign",
      text = ("the field %s looks like a signature, which was not renewed: describe it with `sign`"):format(path),
    }
end

-- ---- the course of an experiment ----

---Messages that were lost before this moment do not matter to the experiment.
---@param c table
function experiment.forget_losses(c)
  if not current then return end
  for _, node in ipairs(c.replicas) do
    current.lost[node] = c:unsent(node)
  end
end

---Begins an experiment, in place of the one before.
---@param c table
---@param q table the question, as `ask` got it
function experiment.begin(c, q)
  current = { c = c, is_control_run = q.is_control_run, lost = {} }
  experiment.forget_losses(c)
  c:report("probe.experiment", {}, "probe experiment")
end

---Checks the doubtful message and sends it, unless it has a flaw or this is the control run. It may be sent several
---times; then the last one must arrive.
---@param c table
---@param doubt Doubt
function experiment.send(c, doubt)
  local e = current or {}
  if e.has_doubt then
    experiment.forget_losses(c)
  elseif current then
    e.subject, e.has_doubt = doubt.to, true
    local can_compare = doubt.genuine and doubt.differs
    e.flaw = can_compare and experiment.check(doubt) or nil
    e.refusal_flaw = can_compare and check_signing(doubt) or nil
    if not e.flaw and doubt.has_stepped and doubt.has_stepped() then
      e.flaw = {
        answer = "inconclusive",
        reason = "turncoat",
        is_transient = true,
        text = "the reaction came before the invalid message",
      }
    end
    if not e.flaw then
      c:report("probe.doubt", {}, e.is_control_run and "probe leaves the doubtful message out" or "probe doubt")
    end
  end
  if e.flaw or e.is_control_run then return end
  if doubt.deliver then return doubt.deliver() end
  c:send(doubt.m, { from = doubt.from, to = doubt.to })
end

---Whether a message for the subject could not be written, since the experiment began.
---@param subject? integer that of the doubtful message if not given
---@return Flaw?
function experiment.find_loss(subject)
  subject = subject or current and current.subject
  if not current or not subject then return nil end
  local lost, waiting = current.c:unsent(subject)
  if lost + waiting == current.lost[subject] then return nil end
  return {
    answer = "inconclusive",
    reason = "turncoat",
    is_transient = true,
    text = ("a message of the probe did not reach replica %d: its link had no connection that could carry it"):format(
      subject
    ),
  }
end

---Waits until what was sent has arrived, and then for the subject's step.
---@param c table
---@param has_stepped fun(): any
---@param seconds number
---@param subject? integer that of the doubtful message if not given
---@return boolean has_stepped
function experiment.wait(c, has_stepped, seconds, subject)
  subject = subject or current and current.subject
  if c:await(has_stepped, TICK) then return true end
  if subject then c:await(function() return select(2, c:unsent(subject)) == 0 end, c.view_timeout) end
  if current then current.loss = experiment.find_loss(subject) end
  return c:await(has_stepped, seconds + c.latency) and true or false
end

---Records that the subject was able to act when it had the doubtful message: it has taken a step that shows this.
function experiment.note_able()
  if current then current.is_able = true end
end

local function find_flaw(e, answer)
  if answer ~= "accepted" and answer ~= "refused" and answer ~= "stuck" then
    return answer == "inconclusive" and e.flaw or nil
  end
  if e.flaw or answer ~= "refused" then return e.flaw or e.has_doubt and e.loss or nil end
  if e.loss or e.refusal_flaw then return e.loss or e.refusal_flaw end
  return not e.is_able
      and { answer = "inconclusive", reason = "turncoat", text = "no reaction showed that the replica was able to act" }
    or nil
end

---Ends the experiment. The answer stands only if all checks hold.
---@param answer string
---@param details? table|string
---@return string answer
---@return table|string|nil details
---@return boolean? is_transient the question is open, and may be answered in another slot
function experiment.conclude(answer, details)
  local flaw = current and find_flaw(current, answer)
  current = nil
  if not flaw then return answer, details end
  details = type(details) == "table" and details or {}
  if flaw.answer == "skipped" then return "skipped", { text = flaw.text, alone = details.alone } end
  details.text, details.reason, details.gap, details.variant = flaw.text, flaw.reason, flaw.gap, nil
  return flaw.answer, details, flaw.is_transient
end

return experiment
