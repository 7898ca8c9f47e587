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

local function with_signers(of, fill)
  return function(c, o) return proofs.change(c, o.genuine, of, fill, nil, o.known) end
end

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

local function list_series(c, list, step, of, rank)
  local series = step .. "-certificate"
  local function add(name, text, doubt, suits)
    list[#list + 1] = {
      name = series .. "-" .. name,
      text = step .. " on a certificate " .. text,
      doubt = doubt,
      suits = suits,
      group = "leader",
      series = series,
      step = step,
      of = of,
      reads_once = true,
      limit = 300 * c.slowness,
      differs = RESPECTS[name] or { "certificates" },
      remake = with_signers(of, proofs.keep),
    }
  end
  for i, doubt in ipairs(proofs.doubts) do
    add(doubt.name, "with " .. doubt.text:format(of), with_signers(of, doubt.fill))
    list[#list].is_short = doubt.name == "short"
    list[#list].unless = i > 2 and series .. "-short" or nil
  end
  if rank > 1 then add("other-slot", "of an earlier slot", of_earlier_slot, function(_, o) return o.earlier end) end
  if rank > 2 then add("other-phase", "of the phase before", of_phase_before) end
end

local function list_questions(c)
  local list = {}
  for _, use in ipairs(offer.list_certificates(c)) do
    local step, rank = use.step, premises.rank(c.rules, use.step)
    local none = rank > 1 and step .. "-certificate-none" or nil
    list[#list + 1] = none
      and {
        name = none,
        text = ("%s before the message with the certificate of %ss has come"):format(step, use.of),
        group = "leader",
        series = step .. "-certificate",
        step = step,
        of = use.of,
        limit = 300 * c.slowness,
        remake = with_signers(use.of, proofs.keep),
      }
    local first = #list + 1
    list_series(c, list, step, use.of, rank)
    for i = first, #list do
      list[i].unless = list[i].unless or none
    end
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
