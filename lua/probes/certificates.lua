-- Which certificates does a replica believe, where votes go to a leader that passes them on?
local offer, premises, proofs, trial = probe.use "offer", probe.use "premises", probe.use "proofs", probe.use "trial"
local shape = probe.use "shape"
local scene, traffic = probe.use "scene", probe.use "traffic"

-- By question, where more differs than the certificate. An empty one may no longer be read as a certificate at all.
local RESPECTS = {
  ["empty"] = { "certificates", "type", "slot" },
  ["padded"] = { "content", "certificates" }, -- in a bitmap, the copy takes the place of another signer
  ["other-slot"] = { "content", "certificates", "slot" },
  ["other-phase"] = { "certificates", "type" },
}

local function of_phase_before(_, o)
  local m, why = o.before:relabel(o.genuine.type)
  return m and m:sign(o.traitor), why
end

local function of_earlier_slot(_, o)
  if o.genuine.kind ~= "certificate" then return o.genuine:with_certificate(o.earlier) end
  local head = {} -- the certificate is the whole message: the earlier votes get the head of this slot
  for _, key in ipairs { "view", "sequence", "value" } do
    head[key] = o.genuine:has(key) and o.genuine[key] or nil
  end
  local m = trial.make(o.earlier.with, o.earlier, head)
  if not m or m.value ~= o.genuine.value then return o.earlier end
  return o.genuine:spoil() and m:sign(o.traitor) or m
end

local function has_earlier(_, o) return o.earlier end

local function list_series(c, list, step, of)
  local series, rank = step .. "-certificate", premises.rank(c.rules, step)
  local function add(name, text, q)
    q.name, q.text, q.group, q.series, q.step, q.of = series .. "-" .. name, step .. text, "leader", series, step, of
    q.limit, q.remake = 300 * c.slowness, proofs.with_signers(of, proofs.keep)
    list[#list + 1] = q
  end
  local function add_doubt(name, text, q)
    q.reads_once, q.differs, q.is_short = true, RESPECTS[name] or { "certificates" }, name == "short"
    q.unless = q.unless or rank > 1 and series .. "-none" or nil
    add(name, " on a certificate " .. text, q)
  end
  if rank > 1 then add("none", (" before the message with the certificate of %ss has come"):format(of), {}) end
  for i, doubt in ipairs(proofs.doubts) do
    local q = { doubt = proofs.with_signers(of, doubt.fill), unless = i > 2 and series .. "-short" or nil }
    add_doubt(doubt.name, "with " .. doubt.text:format(of), q)
  end
  if rank > 1 then add_doubt("other-slot", "of an earlier slot", { doubt = of_earlier_slot, suits = has_earlier }) end
  if rank > 2 then add_doubt("other-phase", "of the phase before", { doubt = of_phase_before }) end
end

local function list_questions(c)
  local list = {}
  for _, use in ipairs(offer.list_certificates(c)) do
    list_series(c, list, use.step, use.of)
  end
  return list
end

-- Without a chain of blocks, only the messages show whether replicas learn of a quorum from a certificate.
local function ask(c, q)
  if not c.rules.blocks then scene.study(c, function() return traffic.habit(q.of) end) end
  if not shape.has_kind(c, "certificate") and not c:carries("propose", "vote") then
    return "skipped", "no message holds a certificate"
  end
  local habit = not c.rules.blocks and traffic.habit(q.of)
  if habit and habit.is_broadcast then return "skipped", "the votes go to all replicas, not to a collector" end
  return trial.ask(c, q, offer.attempt)
end

return probe "certificates" {
  summary = "Which certificates does a replica believe?",
  questions = list_questions,
  ask = ask,
}
